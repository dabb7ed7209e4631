/**
 * Finds members that would leave the cluster at their next restart. etcd applies `force-new-cluster` at every start that finds data.
 * It shows its command line at `/debug/vars`, but neither its environment nor its configuration file. A command line may hold
 * secrets, so only the conclusion leaves this file.
 */
import { object } from '../../watch/index.ts';
import type { Step, StepContext } from '../step.ts';
import { type Listed, listOf, type Member } from './member.ts';

/** What the command line shows. With `config-file`, etcd ignores its other flags and its environment. */
export type ForceSetting = 'flag' | 'no-flag' | 'config-file' | 'hidden';

/** Follows Go's package `flag`: one or two dashes, and the last occurrence counts. */
export function parseForceSetting(commandLine: readonly string[]): ForceSetting {
  if (commandLine.length === 0) return 'hidden';
  if (commandLine.some((word) => /^--?config-file($|=.)/.test(word))) return 'config-file';
  const flag = commandLine.findLast((word) => /^--?force-new-cluster($|=)/.test(word));
  return flag === undefined || /=(0|f|false)$/i.test(flag) ? 'no-flag' : 'flag';
}

export async function readForceSetting(member: Member): Promise<ForceSetting> {
  const text = await member.readPage('/debug/vars');
  try {
    return parseForceSetting(listOf(object(JSON.parse(text ?? '{}')).cmdline).map(String));
  } catch {
    // A proxy may answer with a page of its own.
    return 'hidden';
  }
}

/** A forced start drops the other members from the list. A flag on one member explains that for its whole side. */
export const mayBeForcedInvisibly = (list: readonly Listed[], headIds: readonly string[], settings: readonly ForceSetting[]): boolean =>
  headIds.some((id) => list.every(({ ID }) => ID !== id)) && !settings.includes('flag');

const hiddenPlaces = {
  'no-flag': 'its environment (ETCD_FORCE_NEW_CLUSTER, or the file in ETCD_CONFIG_FILE)',
  'config-file': 'its configuration file (force-new-cluster: true)',
  hidden: 'its command line, its environment (ETCD_FORCE_NEW_CLUSTER) or its configuration file',
} as const;

/** Returns no warning for a member that shows no sign of a forced start. */
export function forceWarnings(node: string, setting: ForceSetting, mayBeHidden: boolean): readonly string[] {
  const risk = 'or its next restart splits the cluster again';
  if (setting === 'flag') return [`${node} runs with --force-new-cluster: remove --force-new-cluster from its service, ${risk}`];
  if (!mayBeHidden) return [];
  return [
    `it cannot be known whether ${node} is still forced, because etcd does not show ${hiddenPlaces[setting]}: check, and remove --force-new-cluster there, ${risk}`,
  ];
}

const WARNINGS = 'warnings about forced members';
const keyOf = ({ node }: Member): string => `may be forced invisibly: ${node}`;

/** Records which members may be forced by a setting that cannot be read. */
export async function rememberForced(context: StepContext, sides: readonly (readonly [Member, ...Member[]])[]): Promise<void> {
  const ids = await Promise.all(sides.map(async ([head]) => (await head.header()).id));
  for (const side of sides) {
    const settings = await Promise.all(side.map(readForceSetting));
    const isUnexplained = mayBeForcedInvisibly(await side[0].members(), ids, settings);
    for (const member of side) context.remember(keyOf(member), isUnexplained);
  }
}

export const recallForceWarnings = (recall: StepContext['recall']): readonly string[] => recall<readonly string[]>(WARNINGS) ?? [];

/** A replaced member is checked too: with an empty folder it joins despite the setting. */
export const checkForcedStep = (members: readonly Member[]): Step => ({
  id: 'check for forced members',
  title: 'Name the members whose next restart would split the cluster again',
  undo: 'unneeded',
  async run(context) {
    const warnings: string[] = [];
    for (const member of members) {
      // The journal of an earlier release has no such record.
      const mayBeHidden = context.recall<boolean>(keyOf(member)) ?? true;
      for (const warning of forceWarnings(member.node, await readForceSetting(member), mayBeHidden)) warnings.push(`Warning: ${warning}.`);
    }
    context.remember(WARNINGS, warnings);
    for (const warning of warnings) context.say(warning);
  },
});
