/** Why `--apply` would be refused if a certain side is kept. */
import { type Assessment, lackOfSpace } from '../../production/recover/index.ts';
import type { Arguments } from '../shell/arguments.ts';

export const FOLDER = 'lightcone-recovery';

export const rootOf = (args: Arguments): string => args.text('folder') ?? FOLDER;

function spaceObstacles({ bytesToSave = {} }: Assessment, keep: string, root: string): readonly string[] {
  const needed = Object.entries(bytesToSave).reduce((sum, [node, bytes]) => (node === keep ? sum : sum + bytes), 0);
  const lack = lackOfSpace(root, needed);
  const advice = 'free some space, choose another --folder, or copy the losing side (for etcd, both sides) elsewhere and add --have-copy';
  return lack === null ? [] : [`the copy needs ${lack}: ${advice}`];
}

export const obstaclesOf = (assessment: Assessment, keep: string, args: Arguments): readonly string[] => [
  ...assessment.obstacles,
  ...(assessment.obstaclesIfKept?.[keep] ?? []),
  ...spaceObstacles(assessment, keep, rootOf(args)),
];
