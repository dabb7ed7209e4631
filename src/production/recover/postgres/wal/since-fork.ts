/**
 * What one side has committed since the fork, from its WAL. The writes of a transaction wait until its commit record, so those of
 * aborted transactions and savepoints, and of transactions that committed before the fork, leave no trace.
 */
import { getOrCreate } from '../../../../base/core/index.ts';
import { FileHistory } from './file-history.ts';
import { Transactions } from './transactions.ts';
import { KEEPS_INDEXES, MAY_CHANGE_KEY, precedes, type TransactionEnd, UnreadableWal, type WalListener } from './wal-records.ts';

/** About 24 bytes each. Beyond this, only the full copy has the loser's writes. */
const MOST_WRITES = 30_000_000;
/** A waiting write is four numbers: its place in the log, its file, the replaced version and the new one. With neither, it created the file. */
const WRITE_FIELDS = 4;
/** The place in the log is multiplied by this, and the write's change of indexes is added. */
const INDEX_CHANGES = MAY_CHANGE_KEY + 1;
/** These take the place of the new version in a waiting write that only locks a row. */
const [EXCLUSIVE_LOCK, SHARED_LOCK] = [-1, -2];
const EMPTY = new FileHistory();

export const databaseOf = (file: string): string => file.slice(0, file.indexOf('/'));

/** Another loser has the same WAL up to a position. */
export interface SharedHistory {
  readonly node: string;
  readonly until: number;
}

/** The values that a sequence has logged since the fork. */
export interface SequenceLog {
  lowest: bigint;
  highest: bigint;
  /** The number of the first transaction that committed after the first record. */
  readonly firstTransaction: number;
}

/** The writes of several subtransactions in the order of the log. */
function inOrder(lists: readonly (readonly number[])[]): readonly number[] {
  if (lists.length === 1) return lists[0] as readonly number[];
  const all = lists.flat();
  const starts = Uint32Array.from({ length: all.length / WRITE_FIELDS }, (_, i) => i * WRITE_FIELDS);
  starts.sort((a, b) => (all[a] as number) - (all[b] as number));
  return Array.from(all, (_, i) => all[(starts[Math.floor(i / WRITE_FIELDS)] as number) + (i % WRITE_FIELDS)] as number);
}

export class SinceFork implements WalListener {
  readonly transactions = new Transactions();
  /** By file. */
  readonly #sequences = new Map<string, SequenceLog>();
  readonly #fork: number;
  readonly #horizon: number | null;
  readonly #shared: readonly SharedHistory[];
  readonly #waiting = new Map<number, number[]>();
  readonly #fileNames: string[] = [];
  readonly #fileNumbers = new Map<string, number>();
  readonly #histories = new Map<string, FileHistory>();
  /** Null: the record did not name the transaction. */
  readonly #creators = new Map<string, number | null>();
  readonly #dropped = new Map<number, readonly string[]>();
  #writes = 0;

  /** Transactions before `horizon` may have written before the first record that this gets. */
  constructor(fork: number, horizon: number | null, shared: readonly SharedHistory[] = []) {
    this.#shared = shared;
    this.#fork = fork;
    this.#horizon = horizon;
  }

  written(xid: number, file: string, replaced: number, tuple: number, indexChange = KEEPS_INDEXES): void {
    if (++this.#writes > MOST_WRITES) throw new UnreadableWal(`it has more than ${MOST_WRITES.toLocaleString('en')} writes of rows`);
    if (!this.#fileNumbers.has(file)) this.#fileNumbers.set(file, this.#fileNames.push(file) - 1);
    const writes = getOrCreate(this.#waiting, xid, () => []);
    writes.push(this.#writes * INDEX_CHANGES + indexChange, this.#fileNumbers.get(file) as number, replaced, tuple);
  }

  locked(xid: number, file: string, tuple: number, isExclusive: boolean): void {
    this.written(xid, file, tuple, isExclusive ? EXCLUSIVE_LOCK : SHARED_LOCK);
  }

  sequenceLogged(file: string, value: bigint, position: number): void {
    if (position < this.#fork) return;
    const log = getOrCreate(this.#sequences, file, () => ({ lowest: value, highest: value, firstTransaction: this.transactions.count }));
    if (value < log.lowest) log.lowest = value;
    if (value > log.highest) log.highest = value;
  }

  /** Another transaction may use its place before this one commits. */
  withdrawn(xid: number, file: string, tuple: number): void {
    const writes = this.#waiting.get(xid) ?? [];
    let at = writes.length - WRITE_FIELDS;
    while (at >= 0 && (writes[at + 1] !== this.#fileNumbers.get(file) || writes[at + 3] !== tuple)) at -= WRITE_FIELDS;
    if (at >= 0) writes.splice(at, WRITE_FIELDS);
  }

  created(xid: number, file: string, position: number): void {
    if (xid !== 0) this.written(xid, file, 0, 0);
    else if (position >= this.#fork) this.#creators.set(file, null);
  }

  running(xids: readonly number[]): void {
    for (const xid of xids) {
      const number = this.transactions.numberOf(xid);
      if (number !== null) this.transactions.lingering.push({ number, next: this.transactions.count });
    }
  }

  ended({ xid, isCommit, subtransactions, dropped, timeMs }: TransactionEnd, position: number): void {
    const xids = [xid, ...subtransactions];
    const lists = xids.map((one) => this.#waiting.get(one) ?? []).filter(({ length }) => length > 0);
    for (const one of xids) this.#waiting.delete(one);
    if (!isCommit || position < this.#fork || lists.length === 0) return;
    const writes = inOrder(lists);
    const hasOnlyLocks = writes.every((value, i) => i % WRITE_FIELDS !== 3 || value < 0);
    if (hasOnlyLocks) return;
    const fileAt = (at: number): string => this.#fileNames[writes[at + 1] as number] as string;
    let database = '0';
    for (let at = 0; at < writes.length && database === '0'; at += WRITE_FIELDS) database = databaseOf(fileAt(at));
    const transaction = this.transactions.add(database, xids, timeMs, position);
    if (this.#horizon !== null && precedes(xid, this.#horizon))
      this.transactions.hold(transaction, 'it may have begun before the oldest WAL that is left');
    for (const { node, until } of this.#shared)
      if (position < until) this.transactions.hold(transaction, `the losing side ${node} has it too, and may have undone it`);
    if (dropped.length > 0) this.#dropped.set(transaction, dropped);
    for (let at = 0; at < writes.length; at += WRITE_FIELDS)
      this.#commit(transaction, fileAt(at), writes[at + 2] as number, writes[at + 3] as number, (writes[at] as number) % INDEX_CHANGES);
  }

  #commit(transaction: number, file: string, replaced: number, tuple: number, indexChange: number): void {
    if (replaced === 0 && tuple === 0) {
      this.#creators.set(file, transaction);
      return;
    }
    if (!this.#histories.has(file)) this.#histories.set(file, new FileHistory());
    if (tuple < 0) {
      this.historyOf(file).lock(transaction, replaced, tuple === EXCLUSIVE_LOCK);
      return;
    }
    const earlier = this.historyOf(file).write(transaction, replaced, tuple, indexChange);
    if (earlier !== undefined && earlier !== transaction) this.transactions.join(earlier, transaction, file);
  }

  /** The transactions and subtransactions that have written, and have not ended yet. */
  get open(): readonly number[] {
    return [...this.#waiting.keys()];
  }

  historyOf(file: string): FileHistory {
    return this.#histories.get(file) ?? EMPTY;
  }

  /** ALTER SEQUENCE gives a sequence a new file, so the earlier files count too. */
  sequenceLogOf(file: string): SequenceLog | undefined {
    const logs = this.ancestorsOf(file).flatMap((ancestor) => this.#sequences.get(ancestor) ?? []);
    if (logs.length === 0) return undefined;
    return logs.reduce((a, b) => ({
      lowest: a.lowest < b.lowest ? a.lowest : b.lowest,
      highest: a.highest > b.highest ? a.highest : b.highest,
      firstTransaction: Math.min(a.firstTransaction, b.firstTransaction),
    }));
  }

  get writtenFiles(): Iterable<string> {
    return this.#histories.keys();
  }

  /** The transactions that removed a file. */
  get droppers(): Iterable<number> {
    return this.#dropped.keys();
  }

  /** Undefined: the file was there at the fork. Null: it is newer, but its transaction is unknown. */
  creatorOf(file: string): number | null | undefined {
    return this.#creators.get(file);
  }

  /** The file and those that it has replaced. If one transaction rewrote several tables, it has the earlier files of them all. */
  ancestorsOf(file: string): readonly string[] {
    const files = new Set([file]);
    // A set's iterator also visits what is added meanwhile.
    for (const one of files) for (const earlier of this.#dropped.get(this.#creators.get(one) ?? -1) ?? []) files.add(earlier);
    return [...files];
  }
}
