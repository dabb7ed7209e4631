/** The three-way comparison of one row: what the loser did to it, and whether the winner did something else. */

/** A row as one side has it. */
export interface Version {
  /** A hash of all its values. */
  readonly hash: string;
  /** Whether this side wrote it after the fork. */
  readonly isNew: boolean;
  /** Whether it was written by updating a row that both sides had. */
  readonly isUpdate: boolean;
  /** Whether the other side has updated or deleted the row from before the fork that this is, or descends from. */
  readonly isContested: boolean;
}

export type ChangeKind = 'inserted' | 'updated' | 'deleted' | 'undecided';

export interface Verdict {
  readonly kind: ChangeKind;
  readonly conflict: string | null;
}

export const UNDECIDED: Verdict = { kind: 'undecided', conflict: 'the sides differ, and it is not known which of them changed' };
const INSERTED: Verdict = { kind: 'inserted', conflict: null };
const UPDATED: Verdict = { kind: 'updated', conflict: null };
const DELETED: Verdict = { kind: 'deleted', conflict: null };
const WINNER_UPDATED: Verdict = { kind: 'deleted', conflict: 'the winner updated this row, or changed its key' };

function onBothSides(loser: Version, winner: Version): Verdict | null {
  const isEqual = loser.hash === winner.hash;
  // Two increments of one counter give equal values, and so do two users who take the same name.
  if (loser.isNew && winner.isNew) {
    const kind = loser.isUpdate ? 'updated' : 'inserted';
    const what = loser.isUpdate || winner.isUpdate ? 'both sides changed this row' : 'both sides inserted this key';
    return { kind, conflict: isEqual ? `${what}, with equal values` : what };
  }
  if (isEqual || winner.isNew) return null;
  return loser.isNew ? UPDATED : UNDECIDED;
}

/** For a table that neither side has rewritten. A change of a key is a deletion and an insert. Null: the loser did not change the row. */
export function classifyByPlace(loser: Version | null, winner: Version | null): Verdict | null {
  // A row from before the fork that the other side lacks must have been changed there.
  const isUnexplained = (version: Version | null, other: Version | null): boolean =>
    version?.isNew === false && !version.isContested && other?.isNew !== false;
  if (isUnexplained(loser, winner) || isUnexplained(winner, loser)) return UNDECIDED;
  // Also a row that has its old values again must not have been written by the winner by the time of a reapply.
  if (loser?.isNew === true && winner?.isNew === false) return UPDATED;
  if (loser !== null && winner !== null) return onBothSides(loser, winner);
  if (loser?.isNew === true)
    return loser.isContested ? { kind: 'updated', conflict: 'the winner deleted this row, or changed its key' } : INSERTED;
  if (winner?.isContested !== true) return null;
  return winner.isNew ? WINNER_UPDATED : DELETED;
}

/** For a table whose rows have changed their places on one side. Null: the loser did not change the row. */
export function classifyRewritten(loser: Version | null, winner: Version | null, mayHaveDeleted: boolean): Verdict | null {
  if (loser !== null && winner !== null) return onBothSides(loser, winner);
  if (loser !== null)
    return loser.isNew ? { kind: 'inserted', conflict: 'the loser inserted this row, or updated one that the winner deleted' } : null;
  if (winner?.isNew === true && !mayHaveDeleted) return null;
  return winner?.isNew ? { kind: 'undecided', conflict: 'the winner inserted this row, or updated one that the loser deleted' } : DELETED;
}
