/** Why `--apply` would be refused if a certain side is kept. */
import { existsSync, statfsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Assessment } from '../../recovery/index.ts';
import type { Arguments } from '../shell/arguments.ts';

export const FOLDER = 'lightcone-recovery';

export const rootOf = (args: Arguments): string => args.text('folder') ?? FOLDER;

const existingParent = (path: string): string => (existsSync(path) ? path : existingParent(dirname(path)));
const megabytes = (bytes: number): string => `${(bytes / 2 ** 20).toLocaleString('en', { maximumFractionDigits: 1 })} MB`;

function spaceObstacles({ bytesToSave = {} }: Assessment, keep: string, root: string): readonly string[] {
  const needed = Object.entries(bytesToSave).reduce((sum, [node, bytes]) => (node === keep ? sum : sum + bytes), 0);
  const { bavail, bsize, blocks } = statfsSync(existingParent(resolve(root)));
  // Some network file systems report no size at all.
  if (blocks === 0 || bavail * bsize >= needed) return [];
  const advice = 'free some space, choose another --folder, or copy the losing side elsewhere and add --have-copy';
  return [`the copy needs about ${megabytes(needed)} in ${root}, where ${megabytes(bavail * bsize)} are free: ${advice}`];
}

export const obstaclesOf = (assessment: Assessment, keep: string, args: Arguments): readonly string[] => [
  ...assessment.obstacles,
  ...(assessment.obstaclesIfKept?.[keep] ?? []),
  ...spaceObstacles(assessment, keep, rootOf(args)),
];
