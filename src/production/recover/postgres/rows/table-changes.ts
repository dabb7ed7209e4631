/**
 * The rows of one table that the loser changed. Both sides send a hash for each row, sorted by the hash of its key. Only the rows
 * that the loser changed are then fetched whole.
 */

import { merged, type Pair } from '../../merge.ts';
import type { Row, Session } from '../session.ts';
import { columnsOf, identityOf, labelOf, rowTextOf, sourceOf, type Table } from '../tables.ts';
import type { Change, Comparison } from './change.ts';
import { UNDECIDED, type Verdict } from './classify.ts';
import { checkConstraints, joinOf } from './constraints.ts';
import { type Scanned, scanned, type TableHistory } from './table-history.ts';

const [IDENTITY, XMIN, HASH, CTID, BYTES] = [0, 1, 2, 3, 4];
const FETCHED_BYTES = 2 << 20;
const FETCHED_ROWS = 2000;
const LARGEST_ROW = 64 << 20;

const MAY_REVIVE: Verdict = { kind: 'inserted', conflict: 'both sides had deleted a row of this table, which may have had this key' };
const NOT_EXACT = "a value would change on its way through UTF-8, from the database's encoding";

/** A table cannot be compared row by row. */
export class NotComparable extends Error {}

/** `OFFSET 0` makes the server build the text of a row only once. */
const scanOf = (table: Table): string => `SELECT identity, xid, md5(text), place, octet_length(text)
  FROM (SELECT ${identityOf(table, 't')}, t.xmin, t.ctid, ${rowTextOf(table, 't')}
  FROM ${sourceOf(table)} t OFFSET 0) s(identity, xid, place, text) ORDER BY identity COLLATE "C"`;

/** Some encodings have two spellings of one character. */
const survivesEncoding = (table: Table): string => `CASE WHEN getdatabaseencoding() IN ('UTF8', 'SQL_ASCII') THEN true
  ELSE convert_from(convert_to(${rowTextOf(table, 't')}, 'UTF8'), 'UTF8') = ${rowTextOf(table, 't')} END`;

const NOTHING = "SELECT '' WHERE false";

const versionOf = (row: Row | null): Scanned | null => row && scanned(row[HASH] as string, row[CTID] as string, row[XMIN] as string);

/** The values of the rows, by `ctid`. `more` are further expressions after them. */
async function fetched(session: Session, table: Table, rows: readonly Row[], more: readonly string[]): Promise<ReadonlyMap<unknown, Row>> {
  if (rows.length === 0) return new Map();
  const selected = ['t.ctid', columnsOf(table, 't'), ...more].filter((part) => part !== '');
  const found = await session.rows(`SELECT ${selected.join(', ')} FROM ${sourceOf(table)} t WHERE t.ctid = ANY($1::tid[])`, [
    rows.map((row) => row[CTID]),
  ]);
  if (found.length !== rows.length) throw new NotComparable('its rows moved while they were read');
  return new Map(found.map((row) => [row[0], row.slice(1)]));
}

type Found = readonly [pair: Pair, verdict: Verdict, writer: number | null, isSameRow: boolean];

function* portionsOf(found: readonly Found[]): Generator<readonly Found[]> {
  let [from, bytes] = [0, 0];
  for (const [i, [[loser, winner]]] of found.entries()) {
    const size = Math.max(Number(loser?.[BYTES] ?? 0), Number(winner?.[BYTES] ?? 0));
    if (size > LARGEST_ROW) throw new NotComparable(`a changed row has more than ${LARGEST_ROW >> 20} MB`);
    bytes += size;
    if (bytes < FETCHED_BYTES && i + 1 - from < FETCHED_ROWS && i + 1 < found.length) continue;
    yield found.slice(from, i + 1);
    [from, bytes] = [i + 1, 0];
  }
}

export class TableChanges {
  readonly #comparison: Comparison;
  readonly #own: Table;
  /** The winner's table. Null: it has none with the same rows. */
  readonly #other: Table | null;
  /** Why none of the changes can be applied. */
  readonly #obstacle: string | null;
  /** Null: the WAL cannot be read. */
  readonly #history: TableHistory | null;
  /** From this transaction on, an insert may take the key of a row that the winner deleted. */
  readonly #mayReviveFrom: number;

  constructor(comparison: Comparison, own: Table, other: Table | null, history: TableHistory | null, obstacle: string | null) {
    this.#comparison = comparison;
    this.#own = own;
    this.#other = other;
    this.#history = history;
    this.#mayReviveFrom = own.key === null || history === null ? Number.POSITIVE_INFINITY : history.firstSharedDeletion();
    this.#obstacle = obstacle;
  }

  /** Throws NotComparable and ServerError. */
  async *read(): AsyncGenerator<readonly Change[]> {
    const { loser, winner, progress } = this.#comparison;
    const winnerRows = winner.session.batches(this.#other === null ? NOTHING : scanOf(this.#other));
    let count = 0;
    progress(`comparing ${labelOf(this.#own)}`);
    for await (const pairs of merged(loser.session.batches(scanOf(this.#own)), winnerRows)) {
      count += pairs.length;
      const all = Math.max(count, this.#own.estimatedRows).toLocaleString('en');
      progress(`comparing ${labelOf(this.#own)}: ${count.toLocaleString('en')} of about ${all} rows`);
      for (const group of portionsOf(pairs.flatMap((pair) => this.#classified(pair)))) yield await this.#changes(group);
    }
  }

  #classified(pair: Pair): readonly Found[] {
    const [history, { transactions }] = [this.#history, this.#comparison];
    const [own, other] = [versionOf(pair[0]), versionOf(pair[1])];
    // An unlogged table is empty after a promotion, so every row of it is the loser's own.
    if (this.#own.isUnlogged) return [[pair, { kind: 'inserted', conflict: null }, transactions.numberOf(own?.xmin ?? 0), false]];
    if (history === null) return own?.hash === other?.hash ? [] : [[pair, UNDECIDED, null, false]];
    const writer = own && history.loser.writerOf(own);
    if (this.#other === null) return writer === null ? [] : [[pair, { kind: 'inserted', conflict: null }, writer, false]];
    const verdict = history.classify(own, other);
    const replacer = other && history.replacerOf(other);
    // One transaction has freed the key, and another has taken it.
    if (writer !== null && replacer !== null) transactions.join(writer, replacer, this.#own.file);
    const isSameRow = own !== null && other !== null && history.isSameRow(own, other);
    if (verdict !== null && verdict.conflict === null && other === null && (writer ?? 0) >= this.#mayReviveFrom)
      return [[pair, MAY_REVIVE, writer, false]];
    return verdict === null ? [] : [[pair, verdict, writer ?? replacer, isSameRow]];
  }

  async #changes(group: readonly Found[]): Promise<readonly Change[]> {
    const { loser, winner, graph } = this.#comparison;
    const table = this.#own;
    const parents = table.foreignKeys.map((key) => {
      const parent = loser.tables.get(key.parent) as Table;
      return `(SELECT ${identityOf(parent, 'p')} FROM ${sourceOf(parent)} p WHERE ${joinOf(key, 't', 'p')} LIMIT 1)`;
    });
    const rowsAt = (side: 0 | 1): Row[] => group.flatMap(([pair]) => (pair[side] === null ? [] : [pair[side]]));
    const fetching = [
      fetched(loser.session, table, rowsAt(0), [survivesEncoding(table), ...parents]),
      fetched(winner.session, table, rowsAt(1), []),
    ] as const;
    // Neither session may still be busy when an error is handled.
    await Promise.allSettled(fetching);
    const [ownRows, otherRows] = await Promise.all(fetching);
    const changes = group.map(([[own, other], { kind, conflict }, writer, isSameRow]): Change => {
      const identity = (own ?? other)?.[IDENTITY] as string;
      const values = ownRows.get(own?.[CTID]);
      for (const parent of values?.slice(table.columns.length + 1) ?? []) if (parent !== null) graph.refersTo(identity, parent);
      return {
        table: table.oid,
        identity,
        kind,
        conflict: this.#obstacle ?? conflict ?? (values?.[table.columns.length] === 'f' ? NOT_EXACT : null),
        row: values?.slice(0, table.columns.length) ?? null,
        winnerRow: otherRows.get(other?.[CTID]) ?? null,
        collidesWith: null,
        winnerPlace: table.key === null ? (other?.[CTID] ?? null) : null,
        winnerVersion: other?.[XMIN] ?? null,
        updates: this.#history?.loser.updatesOf(versionOf(own)) ?? 0,
        winnerUpdates: this.#history?.winner.updatesOf(versionOf(other)) ?? null,
        writer,
        replacesRow: own !== null && other !== null && !isSameRow,
      };
    });
    if (this.#other !== null) await checkConstraints(this.#comparison, this.#other, changes);
    return changes;
  }
}
