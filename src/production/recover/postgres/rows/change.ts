/** A row that the loser changed, and what its comparison works with. */

import type { Server } from '../server.ts';
import type { Row, Session } from '../session.ts';
import type { Table } from '../tables.ts';
import type { Histories } from '../wal/histories.ts';
import type { Transactions } from '../wal/transactions.ts';
import type { ChangeGraph } from './change-graph.ts';
import type { ChangeKind } from './classify.ts';
import { TableHistory } from './table-history.ts';

export interface Change {
  readonly table: number;
  readonly identity: string;
  readonly kind: ChangeKind;
  conflict: string | null;
  /** The loser's values, in the order of the columns. Null: it has no such row. */
  readonly row: Row | null;
  /** The winner's row with the same key. */
  readonly winnerRow: Row | null;
  /** Another row of the winner, which has one of its unique values. */
  collidesWith: Row | null;
  /** The `ctid` of `winnerRow`, if the table has no key. */
  readonly winnerPlace: string | null;
  /** The `xmin` of `winnerRow`, which changes with every write of the row. */
  readonly winnerVersion: string | null;
  /** How often the loser has updated the row. */
  readonly updates: number;
  /** The same for `winnerRow`. Null: the winner has not written it. */
  readonly winnerUpdates: number | null;
  /** The number of the loser's transaction that wrote the row last. Null: it is not known. */
  readonly writer: number | null;
  /** Whether the loser has given the key of `winnerRow` to another row. */
  readonly replacesRow: boolean;
}

export interface ComparedSide {
  readonly server: Server;
  /** It is in a transaction with one snapshot. */
  readonly session: Session;
  readonly tables: ReadonlyMap<number, Table>;
}

/** One database on both sides. */
export interface Comparison {
  /** The oid of the database on the loser. */
  readonly database: string;
  readonly loser: ComparedSide;
  readonly winner: ComparedSide;
  readonly histories: Histories | null;
  /** The loser's. There are none without `histories`. */
  readonly transactions: Transactions;
  readonly graph: ChangeGraph;
  progress(text: string): void;
}

export function historyOf(
  { loser, winner, histories }: Pick<Comparison, 'loser' | 'winner' | 'histories'>,
  oid: number,
): TableHistory | null {
  return histories && new TableHistory(histories, loser.tables.get(oid)?.file ?? '', winner.tables.get(oid)?.file ?? null);
}
