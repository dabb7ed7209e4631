/**
 * What one side has done since the fork, from its WAL. Both sides use the same transaction ids for different transactions, so each has
 * its own set. For a row version it also knows whether it descends from one that both sides had: only that tells a row that this side
 * updated and the other deleted from a row that this side inserted.
 */
import type { Session } from './session.ts';
import { TUPLES_PER_BLOCK, UnreadableWal, type WalListener } from './wal-records.ts';

/** Eight bytes each. Beyond this, a full copy is the better way. */
const MOST_TUPLES = 30_000_000;
const INSERTED = 0;
const FIRST_NORMAL_XID = 3;

/** `txid_status` wants ids with their epoch, and refuses those of the future. */
const NOT_COMMITTED = `SELECT xid FROM unnest($1::bigint[]) xid, txid_snapshot_xmax(txid_current_snapshot()) newest,
  LATERAL (SELECT newest - ((newest - xid) % 4294967296 + 4294967296) % 4294967296 AS whole) id
  WHERE CASE WHEN whole >= ${FIRST_NORMAL_XID} AND whole < newest THEN txid_status(whole) <> 'committed' END`;

export class SinceFork implements WalListener {
  /** A bit for each transaction id, in pages of 65,536. */
  readonly #transactions = new Map<number, Uint8Array>();
  /** By file, block and offset: the version from before the fork that a version descends from, or `INSERTED`. */
  readonly #origins = new Map<string, Map<number, number[]>>();
  #tuples = 0;

  transaction(xid: number): void {
    const bits = this.#transactions.get(xid >>> 16) ?? new Uint8Array(8192);
    this.#transactions.set(xid >>> 16, bits);
    bits[(xid & 0xffff) >> 3] = (bits[(xid & 0xffff) >> 3] as number) | (1 << (xid & 7));
  }

  tuple(file: string, tuple: number, replaced: number | null): void {
    const origin = replaced === null ? INSERTED : (this.#recorded(file, replaced) ?? replaced);
    const blocks = this.#origins.get(file) ?? new Map<number, number[]>();
    const block = Math.floor(tuple / TUPLES_PER_BLOCK);
    const offsets = blocks.get(block) ?? [];
    this.#origins.set(file, blocks.set(block, offsets));
    this.#tuples -= offsets.length;
    offsets[tuple % TUPLES_PER_BLOCK] = origin;
    this.#tuples += offsets.length;
    if (this.#tuples > MOST_TUPLES) throw new UnreadableWal(`it has more than ${MOST_TUPLES.toLocaleString('en')} new row versions`);
  }

  #recorded(file: string, tuple: number): number | undefined {
    return this.#origins.get(file)?.get(Math.floor(tuple / TUPLES_PER_BLOCK))?.[tuple % TUPLES_PER_BLOCK];
  }

  /** The version from before the fork that this one descends from. Null: there is none, or the table was rewritten. */
  originOf(file: string, tuple: number): number | null {
    return this.#recorded(file, tuple) || null;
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
