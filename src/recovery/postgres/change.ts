/** A row that the loser changed, and what its comparison works with. */

import type { Implications } from '../implications.ts';
import type { ChangeKind } from './classify.ts';
import type { Histories } from './histories.ts';
import type { Row, Session } from './session.ts';
import type { Table } from './tables.ts';

export interface Change {
  readonly table: number;
  readonly identity: string;
  readonly kind: ChangeKind;
  conflict: string | null;
  /** The loser's values, in the order of the columns. Null: it has no such row. */
  readonly row: Row | null;
  /** The winner's row with the same key, or the one that it collides with. */
  winnerRow: Row | null;
  /** The hash of the winner's row with the same key. */
  readonly winnerHash: string | null;
  /** The loser's transaction that made the change. Null: it is not known. */
  readonly transaction: number | null;
}

export interface ComparedSide {
  /** It is in a transaction with one snapshot. */
  readonly session: Session;
  readonly tables: ReadonlyMap<number, Table>;
}

/** One database on both sides. */
export interface Comparison {
  readonly loser: ComparedSide;
  readonly winner: ComparedSide;
  readonly histories: Histories | null;
  readonly dependencies: Implications;
  progress(text: string): void;
}
