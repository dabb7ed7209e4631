/**
 * The rows of one table that the loser changed. Both sides send a hash for each row, sorted by the hash of its key. Only the rows
 * that the loser changed are then fetched whole.
 */

import { merged, type Pair } from '../merge.ts';
import type { Change, Comparison } from './change.ts';
import { classify, type Verdict, type Version } from './classify.ts';
import { checkConstraints, joinOf } from './constraints.ts';
import { inConflict, isAbsent, updateInConflict } from './dependencies.ts';
import type { Row, Session } from './session.ts';
import type { SinceFork } from './since-fork.ts';
import { columnsOf, hashOf, identityOf, labelOf, rowTextOf, sourceOf, type Table } from './tables.ts';
import { tupleAt } from './wal-records.ts';

const [IDENTITY, XMIN, HASH, CTID, BYTES, REFERENCED] = [0, 1, 2, 3, 4, 5];
const FETCHED_BYTES = 2 << 20;
const FETCHED_ROWS = 2000;
const LARGEST_ROW = 64 << 20;

/** A table cannot be compared row by row. */
export class NotComparable extends Error {}

/** `OFFSET 0` makes the server build the text of a row only once. `referenced` are columns besides the key that other rows refer to. */
const scanOf = (
  table: Table,
  referenced: readonly string[],
): string => `SELECT identity, xid, md5(text), place, octet_length(text), referenced
  FROM (SELECT ${identityOf(table, 't')}, t.xmin, t.ctid, ${rowTextOf(table, 't')}, ${referenced.length === 0 ? "''" : hashOf('t', referenced)}
  FROM ${sourceOf(table)} t OFFSET 0) s(identity, xid, place, text, referenced) ORDER BY identity COLLATE "C"`;

const NOTHING = "SELECT '' WHERE false";

function tupleOf(row: Row): number {
  const ctid = row[CTID] as string;
  const comma = ctid.indexOf(',');
  return tupleAt(Number(ctid.slice(1, comma)), Number(ctid.slice(comma + 1, -1)));
}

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

type Found = readonly [pair: Pair, verdict: Verdict];

function* groupsOf(found: readonly Found[]): Generator<readonly Found[]> {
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
  readonly #isReferenced: boolean;
  readonly #referenced: readonly string[];

  constructor(comparison: Comparison, own: Table, other: Table | null, obstacle: string | null) {
    this.#comparison = comparison;
    this.#own = own;
    this.#other = other;
    this.#obstacle = obstacle;
    const keys = [...comparison.loser.tables.values()].flatMap(({ foreignKeys }) =>
      foreignKeys.filter(({ parent }) => own.within.includes(parent)),
    );
    const columns = keys.flatMap((key) => key.columns.map(({ parent }) => parent));
    this.#isReferenced = keys.length > 0;
    this.#referenced = [...new Set(columns)].filter((name) => own.key?.includes(name) !== true);
  }

  /** Throws NotComparable and ServerError. */
  async *read(): AsyncGenerator<readonly Change[]> {
    const { loser, winner, progress } = this.#comparison;
    const winnerRows = winner.session.batches(this.#other === null ? NOTHING : scanOf(this.#other, this.#referenced));
    let count = 0;
    progress(`comparing ${labelOf(this.#own)}`);
    for await (const pairs of merged(loser.session.batches(scanOf(this.#own, this.#referenced)), winnerRows)) {
      count += pairs.length;
      const all = Math.max(count, this.#own.estimatedRows).toLocaleString('en');
      progress(`comparing ${labelOf(this.#own)}: ${count.toLocaleString('en')} of about ${all} rows`);
      for (const group of groupsOf(await this.#classified(pairs))) yield await this.#changes(group);
    }
  }

  async #classified(pairs: readonly Pair[]): Promise<readonly Found[]> {
    const { loser, winner, histories } = this.#comparison;
    // An unlogged table is empty after a promotion, so every row of it is the loser's own.
    if (this.#own.isUnlogged) return pairs.map((pair) => [pair, { kind: 'inserted', conflict: null }]);
    const differing = pairs.filter(([a, b]) => a?.[HASH] !== b?.[HASH] || histories?.loser.has(Number(a?.[XMIN])) === true);
    const xidsAt = (side: 0 | 1): number[] => differing.flatMap((pair) => (pair[side] === null ? [] : [Number(pair[side][XMIN])]));
    await histories?.loser.complete(xidsAt(0), winner.session);
    await histories?.winner.complete(xidsAt(1), loser.session);
    const [ownFile, otherFile] = [this.#own.file, this.#other?.file ?? ''];
    const version = (row: Row | null, since: SinceFork | undefined, file: string, isDoubtful: boolean): Version | null =>
      row && {
        hash: row[HASH] as string,
        isNew: since?.has(Number(row[XMIN])) ?? null,
        isUpdate: since?.isUpdate(file, tupleOf(row)) ?? (isDoubtful ? null : false),
      };
    // A row of the winner without a record could hide a deletion of the loser, which would then be saved nowhere.
    const mayHideDeletion = histories?.loser.mayHaveDeleted(ownFile) === true || histories?.winner.isRewritten(otherFile) === true;
    return differing.flatMap((pair): Found[] => {
      const [own, other] = pair;
      const verdict = classify(
        version(own, histories?.loser, ownFile, histories?.loser.isRewritten(ownFile) === true),
        version(other, histories?.winner, otherFile, mayHideDeletion),
      );
      if (own !== null && this.#isReferenced) this.#linkReferences(own, other, verdict);
      return verdict === null ? [] : [[pair, verdict]];
    });
  }

  async #changes(group: readonly Found[]): Promise<readonly Change[]> {
    const { loser, winner, dependencies } = this.#comparison;
    const table = this.#own;
    const parents = table.foreignKeys.map((key) => {
      const parent = loser.tables.get(key.parent) as Table;
      return `(SELECT ${identityOf(parent, 'p')} FROM ${sourceOf(parent)} p WHERE ${joinOf(key, 't', 'p')} LIMIT 1)`;
    });
    const rowsAt = (side: 0 | 1): Row[] => group.flatMap(([pair]) => (pair[side] === null ? [] : [pair[side]]));
    const ownRows = await fetched(loser.session, table, rowsAt(0), parents);
    const otherRows = await fetched(winner.session, table, rowsAt(1), []);
    const changes = group.map(([[own, other], { kind, conflict }]): Change => {
      const identity = (own ?? other)?.[IDENTITY] as string;
      const values = ownRows.get(own?.[CTID]);
      for (const parent of values?.slice(table.columns.length) ?? [])
        if (parent !== null) dependencies.implies(isAbsent(parent), inConflict(identity));
      this.#linkKeyChange(own, other, identity);
      return {
        table: table.oid,
        identity,
        kind,
        conflict:
          this.#obstacle ??
          conflict ??
          (own === null && this.#wasMoved(other as Row) ? 'an update moved this row to another partition' : null),
        row: values?.slice(0, table.columns.length) ?? null,
        winnerRow: otherRows.get(other?.[CTID]) ?? null,
        winnerHash: other?.[HASH] ?? null,
        transaction: this.#transactionOf(own, other),
      };
    });
    await checkConstraints(this.#comparison, this.#other ?? table, changes);
    return changes;
  }

  #wasMoved(other: Row): boolean {
    return this.#comparison.histories?.loser.wasMoved(this.#own.file, tupleOf(other)) === true;
  }

  #transactionOf(own: Row | null, other: Row | null): number | null {
    const since = this.#comparison.histories?.loser;
    const xid = own === null ? since?.deleterOf(this.#own.file, tupleOf(other as Row)) : Number(own[XMIN]);
    return xid == null ? null : (since?.topOf(xid) ?? null);
  }

  /** Rows may still refer to one that both sides updated, if it has kept the values that they refer to: it is the same row. */
  #linkReferences(own: Row, other: Row | null, verdict: Verdict | null): void {
    const { dependencies } = this.#comparison;
    const identity = own[IDENTITY] as string;
    const isSameRow = own[REFERENCED] === other?.[REFERENCED] && (verdict === null || verdict.kind === 'updated');
    if (isSameRow) return;
    if (verdict === null) dependencies.assert(isAbsent(identity));
    else dependencies.implies(inConflict(identity), isAbsent(identity));
  }

  /** An update of a key looks like a deletion and another change. The deletion must not be applied alone. */
  #linkKeyChange(own: Row | null, other: Row | null, identity: string): void {
    const { histories, dependencies } = this.#comparison;
    const { oid, file } = this.#own;
    // After a rewrite the places no longer match, so any such conflict holds back every deletion.
    const isRewritten = histories?.loser.isRewritten(file) === true || histories?.winner.isRewritten(this.#other?.file ?? '') === true;
    if (own === null) return dependencies.implies(updateInConflict(oid, isRewritten ? 0 : tupleOf(other as Row)), inConflict(identity));
    const origin = histories?.loser.originOf(file, tupleOf(own)) ?? null;
    if (isRewritten && histories?.loser.isUpdate(file, tupleOf(own)) !== false)
      dependencies.implies(inConflict(identity), updateInConflict(oid, 0));
    else if (origin !== null && (other === null || tupleOf(other) !== origin))
      dependencies.implies(inConflict(identity), updateInConflict(oid, origin));
  }
}
