/**
 * What one side has done since the fork, from its WAL. Both sides use the same transaction ids for different transactions, so each has
 * its own set. For a row version it also knows whether it descends from one that both sides had: only that tells a row that this side
 * updated and the other deleted from a row that this side inserted.
 */
import type { Session } from './session.ts';
import { TUPLES_PER_BLOCK, UnreadableWal, type WalListener } from './wal-records.ts';

/** Eight bytes each. Beyond this, a full copy is the better way. */
const MOST_TUPLES = 30_000_000;
/** Beyond this, a subtransaction is shown as a transaction of its own. */
const MOST_SUBTRANSACTIONS = 2_000_000;
const INSERTED = 0;
/** It descends from a version in another partition. No row has this place, because offsets begin at 1. */
const MOVED = TUPLES_PER_BLOCK;
const FIRST_NORMAL_XID = 3;

/** `txid_status` wants ids with their epoch, and refuses those of the future. */
const NOT_COMMITTED = `SELECT xid FROM unnest($1::bigint[]) xid, txid_snapshot_xmax(txid_current_snapshot()) newest,
  LATERAL (SELECT newest - ((newest - xid) % 4294967296 + 4294967296) % 4294967296 AS whole) id
  WHERE CASE WHEN whole >= ${FIRST_NORMAL_XID} AND whole < newest THEN txid_status(whole) <> 'committed' END`;

/** A number for each of some row versions, in an array for each block. */
class TupleMap {
  readonly #files = new Map<string, Map<number, number[]>>();
  #size = 0;

  get(file: string, tuple: number): number | undefined {
    return this.#files.get(file)?.get(Math.floor(tuple / TUPLES_PER_BLOCK))?.[tuple % TUPLES_PER_BLOCK];
  }

  set(file: string, tuple: number, value: number): void {
    const blocks = this.#files.get(file) ?? new Map<number, number[]>();
    const block = Math.floor(tuple / TUPLES_PER_BLOCK);
    const offsets = blocks.get(block) ?? [];
    this.#files.set(file, blocks.set(block, offsets));
    this.#size -= offsets.length;
    offsets[tuple % TUPLES_PER_BLOCK] = value;
    this.#size += offsets.length;
    if (this.#size > MOST_TUPLES) throw new UnreadableWal(`it has more than ${MOST_TUPLES.toLocaleString('en')} new row versions`);
  }
}

export class SinceFork implements WalListener {
  /** A bit for each transaction id, in pages of 65,536. */
  readonly #transactions = new Map<number, Uint8Array>();
  /** The version from before the fork that a version descends from, `INSERTED` or `MOVED`. */
  readonly #origins = new TupleMap();
  /** For a version from before the fork, the last transaction that deleted its row. */
  readonly #writers = new TupleMap();
  /** The versions from before the fork whose rows went to another partition. */
  readonly #moved = new TupleMap();
  /** The transactions that are between the two halves of such a move. */
  readonly #moving = new Set<number>();
  readonly #created = new Set<string>();
  /** The files in which a version from before the fork was deleted or replaced. */
  readonly #touched = new Set<string>();
  readonly #tops = new Map<number, number>();

  transaction(xid: number): void {
    const bits = this.#transactions.get(xid >>> 16) ?? new Uint8Array(8192);
    this.#transactions.set(xid >>> 16, bits);
    bits[(xid & 0xffff) >> 3] = (bits[(xid & 0xffff) >> 3] as number) | (1 << (xid & 7));
  }

  created(file: string): void {
    this.#created.add(file);
  }

  subtransaction(xid: number, top: number): void {
    if (this.#tops.size < MOST_SUBTRANSACTIONS) this.#tops.set(xid, top);
  }

  tuple(file: string, tuple: number, replaced: number | null, xid: number): void {
    if (replaced !== null) this.#touched.add(file);
    if (replaced === null) this.#origins.set(file, tuple, this.#moving.delete(xid) ? MOVED : INSERTED);
    else this.#origins.set(file, tuple, this.#origins.get(file, replaced) ?? replaced);
  }

  deleted(file: string, tuple: number, xid: number, isMove: boolean): void {
    const origin = this.#origins.get(file, tuple) ?? tuple;
    if (origin === INSERTED) return;
    this.#touched.add(file);
    if (isMove) this.#moving.add(xid);
    if (origin === MOVED) return;
    this.#writers.set(file, origin, xid);
    if (isMove) this.#moved.set(file, origin, xid);
  }

  isRewritten(file: string): boolean {
    return this.#created.has(file);
  }

  /** Whether a key from before the fork may have left the table. */
  mayHaveDeleted(file: string): boolean {
    return this.#touched.has(file) || this.#created.has(file);
  }

  /** Whether a version descends from one before the fork. Null: it has no record, because it was written before the fork or was copied. */
  isUpdate(file: string, tuple: number): boolean | null {
    const origin = this.#origins.get(file, tuple);
    return origin === undefined ? null : origin !== INSERTED;
  }

  /** The version from before the fork that this one descends from. Null: there is none, or the table was rewritten. */
  originOf(file: string, tuple: number): number | null {
    return this.#origins.get(file, tuple) || null;
  }

  /** The transaction that deleted the row of a version from before the fork. Null: none did, as in a TRUNCATE. */
  deleterOf(file: string, tuple: number): number | null {
    return this.#writers.get(file, tuple) ?? null;
  }

  wasMoved(file: string, tuple: number): boolean {
    return this.#moved.get(file, tuple) !== undefined;
  }

  topOf(xid: number): number {
    return this.#tops.get(xid) ?? xid;
  }

  has(xid: number): boolean {
    return (((this.#transactions.get(xid >>> 16)?.[(xid & 0xffff) >> 3] ?? 0) >> (xid & 7)) & 1) === 1;
  }

  /**
   * A subtransaction or a prepared transaction may have written before the fork and committed after it, without a record under its own
   * id. The other side has not committed it, so this adds those of the ids that `other` does not show as committed.
   */
  async complete(xids: readonly number[], other: Session): Promise<void> {
    const doubtful = [...new Set(xids)].filter((xid) => xid >= FIRST_NORMAL_XID && !this.has(xid));
    if (doubtful.length > 0) for (const [xid] of await other.rows(NOT_COMMITTED, [doubtful])) this.transaction(Number(xid));
  }
}
