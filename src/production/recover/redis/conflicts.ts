/**
 * Reads what both sides hold in the loser's keys. A key is in conflict if the winner has written it since the fork, or if putting it back
 * would block the winner.
 */
import { actionOf, type SavedKey } from './group-file.ts';
import type { GroupKey } from './groups.ts';
import { statesOf } from './key-state.ts';
import { canBeBuilt } from './large-values.ts';
import { Link } from './link.ts';
import { BOTH_WROTE } from './reasons.ts';
import type { Server } from './server.ts';
import type { WinnerWrites } from './winner-writes.ts';

const TOO_LARGE = 'a value is too large to be put back without blocking the winner';

/** Returns a reason why no key can be put back, or null. */
export function markWritten(keys: readonly GroupKey[], writes: WinnerWrites): string | null {
  for (const key of keys) if (writes.has(key)) [key.conflict, key.atFork] = [BOTH_WROTE, undefined];
  if (writes.hasGap) return "not checked, because the winner's commands since the fork cannot be read from its backlog";
  return writes.sweeping === null ? null : `the winner ran ${writes.sweeping}, which may touch any key`;
}

function isTooLarge(key: SavedKey): boolean {
  const { winner, loser } = key;
  return winner.digest === null || loser.digest === null || (actionOf(key) === 'set' && loser.isLarge && !canBeBuilt(loser));
}

/** `writes` must be read again afterwards, so that a write in between is a conflict. */
export async function readStates(all: readonly GroupKey[], loser: Server, winner: Server, progress: () => Promise<void>): Promise<void> {
  const keys = all.filter(({ conflict }) => conflict === null);
  const ofWinner = await Link.use(winner, (link) => statesOf(link, keys, progress));
  const ofLoser = await Link.use(loser, (link) => statesOf(link, keys, progress));
  for (const [i, key] of keys.entries()) {
    Object.assign(key, { winner: ofWinner[i], loser: ofLoser[i] });
    // A key that the winner has not written is there as it was at the fork.
    key.atFork = key.winner?.type === 'none' ? 'absent' : 'present';
    if (isTooLarge(key as SavedKey)) key.conflict = TOO_LARGE;
  }
}
