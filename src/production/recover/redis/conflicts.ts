/**
 * Decides which groups can be put back, and reads what both sides hold in their keys. A group is held back if the winner has written
 * one of its keys since the fork, or if putting it back would block the winner.
 */
import { actionOf, type SavedKey } from './group-file.ts';
import { type Group, type GroupKey, reasonOf } from './groups.ts';
import { statesOf } from './key-state.ts';
import { canBeBuilt } from './large-values.ts';
import { Link } from './link.ts';
import { BOTH_WROTE } from './reasons.ts';
import type { Server } from './server.ts';
import { MOST_KEYS } from './staged-group.ts';
import { PARALLEL_READS, ValueReader } from './value-reader.ts';
import type { WinnerWrites } from './winner-writes.ts';

const TOO_LARGE = 'its value is too large to be put back without blocking the winner';

export function holdWritten(groups: readonly Group[], writes: WinnerWrites): void {
  let doubt = writes.sweeping === null ? null : `the winner ran ${writes.sweeping}, which may touch any key`;
  if (writes.hasGap) doubt = "not checked, because the winner's commands since the fork cannot be read from its backlog";
  for (const group of groups) {
    group.reason ??= doubt;
    for (const key of group.keys) {
      if (!writes.has(key)) continue;
      key.conflict = BOTH_WROTE;
      key.atFork = undefined;
    }
  }
}

async function readStates(
  server: Server,
  side: 'winner' | 'loser',
  groups: readonly Group[],
  progress: () => void | Promise<void>,
): Promise<void> {
  const keys = groups.flatMap((group) => (reasonOf(group) === null ? group.keys : []));
  const states = await Link.use(server, (link) => statesOf(link, keys, progress));
  for (const [i, state] of states.entries()) (keys[i] as GroupKey)[side] = state;
}

/** A key that the winner has not written is there as it was at the fork. */
async function readPresence(link: Link, groups: readonly Group[], progress: () => Promise<void>): Promise<void> {
  const reader = new ValueReader(link);
  const keys = groups.flatMap((group) => group.keys.filter(({ conflict }) => conflict === null));
  const read = async (key: GroupKey): Promise<void> => {
    const type = key.winner?.type ?? (await reader.read(key.database, ['TYPE', key.key]));
    if (type !== undefined) key.atFork = type === 'none' ? 'absent' : 'present';
  };
  for (let at = 0; at < keys.length; at += PARALLEL_READS) {
    await progress();
    await Promise.all(keys.slice(at, at + PARALLEL_READS).map(read));
  }
}

function isTooLarge(key: SavedKey): boolean {
  const { winner, loser } = key;
  return winner.digest === null || loser.digest === null || (actionOf(key) === 'set' && loser.isLarge && !canBeBuilt(loser));
}

/** `writes` begins at the fork. It is read again after the winner's keys, so that a write in between is a conflict. */
export async function findConflicts(
  groups: readonly Group[],
  [loser, winner]: readonly [Server, Server],
  writes: WinnerWrites,
  progress: () => void,
): Promise<void> {
  for (const group of groups) {
    writes.track(group.keys);
    if (group.keys.length > MOST_KEYS)
      group.reason ??= `its ${group.keys.length} keys are too many to be put back at once without blocking the winner`;
  }
  const followWinner = (): Promise<void> => {
    progress();
    return writes.catchUpIfDue(progress);
  };
  await writes.catchUp(progress);
  holdWritten(groups, writes);
  await readStates(winner, 'winner', groups, followWinner);
  await Link.use(winner, (link) => readPresence(link, groups, followWinner));
  await readStates(loser, 'loser', groups, followWinner);
  await writes.catchUp(progress);
  holdWritten(groups, writes);
  for (const group of groups.filter((one) => reasonOf(one) === null))
    for (const key of group.keys) if (isTooLarge(key as SavedKey)) key.conflict = TOO_LARGE;
}
