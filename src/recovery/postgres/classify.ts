/** The three-way comparison of one row: what the loser did to it, and whether the winner did something else. */

/** A row as one side has it. */
export interface Version {
  /** A hash of all its values. */
  readonly hash: string;
  /** Whether this side wrote it after the fork. Null: that cannot be known. */
  readonly isNew: boolean | null;
  /** Whether it was written by updating a row that both sides had. Null: it may have been. */
  readonly isUpdate: boolean | null;
}

export type ChangeKind = 'inserted' | 'updated' | 'deleted' | 'undecided';

export interface Verdict {
  readonly kind: ChangeKind;
  readonly conflict: string | null;
}

export const UNDECIDED: Verdict = { kind: 'undecided', conflict: 'the sides differ, and it is not known which of them changed' };

function onBothSides(loser: Version, winner: Version): Verdict | null {
  const isEqual = loser.hash === winner.hash;
  // Two increments of one counter give equal values, and so do two users who take the same name.
  if (loser.isNew === true && winner.isNew === true) {
    const kind = loser.isUpdate ? 'updated' : 'inserted';
    const what = loser.isUpdate || winner.isUpdate ? 'both sides changed this row' : 'both sides inserted this key';
    return { kind, conflict: isEqual ? `${what}, with equal values` : what };
  }
  if (isEqual || winner.isNew === true) return null;
  return loser.isNew === true ? { kind: 'updated', conflict: null } : UNDECIDED;
}

/** Null: the loser did not change the row. */
export function classify(loser: Version | null, winner: Version | null): Verdict | null {
  if (loser !== null && winner !== null) return onBothSides(loser, winner);
  if ((loser ?? winner)?.isNew === null) return UNDECIDED;
  if (loser?.isNew === true && loser.isUpdate === null)
    return { kind: 'undecided', conflict: 'the loser inserted this row, or updated one that the winner deleted' };
  if (loser?.isNew === true)
    return loser.isUpdate
      ? { kind: 'updated', conflict: 'the winner deleted this row, or the update changed its key' }
      : { kind: 'inserted', conflict: null };
  if (winner === null) return null;
  if (winner.isNew === false) return { kind: 'deleted', conflict: null };
  if (winner.isUpdate === null)
    return { kind: 'undecided', conflict: 'the winner inserted this row, or updated one that the loser deleted' };
  return winner.isUpdate ? { kind: 'deleted', conflict: 'the winner updated this row, or changed its key' } : null;
}
