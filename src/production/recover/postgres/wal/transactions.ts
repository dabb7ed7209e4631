/**
 * The transactions that a side committed after the fork, numbered from 0 in the order of their commits. Only the last values of a row
 * are known, so those that wrote the same row are joined: they are put back together or not at all. It needs about 60 bytes for each.
 */
import { getOrCreate } from '../../../../base/core/index.ts';
import { NumberList } from '../number-list.ts';

const PAGE_BITS = 12;

/** The transactions with each join and hold. A filter can drop those that come from the file of one table. */
export interface TransactionLog {
  readonly xids: readonly number[];
  readonly timesMs: readonly number[];
  readonly databases: readonly number[];
  readonly firstMigration: number;
  /** Triples: (transaction, other transaction, file) or (transaction, reason, file). Reasons and files are indexes into `texts`. */
  readonly joins: Int32Array;
  readonly holds: Int32Array;
  readonly texts: readonly string[];
}

function replay(
  entries: Int32Array,
  texts: readonly string[],
  counts: (file: string) => boolean,
  visit: (a: number, b: number) => void,
): void {
  const counted = texts.map(counts);
  for (let at = 0; at < entries.length; at += 3)
    if (counted[entries[at + 2] as number]) visit(entries[at] as number, entries[at + 1] as number);
}

export class Transactions {
  /** Transactions that the WAL lists as running after their commit record. `next` is the first to commit after that list. */
  readonly lingering: { readonly number: number; readonly next: number }[] = [];
  /** The first transaction that may belong to a migration or another change of the catalogs. All from there on are held back. */
  firstMigration = Number.POSITIVE_INFINITY;
  readonly #xids: number[] = [];
  readonly #timesMs: number[] = [];
  readonly #positions: number[] = [];
  readonly #databases: number[] = [];
  /** A disjoint-set forest. The root of a set is its first transaction. */
  readonly #parents: number[] = [];
  readonly #holds: (string | null)[] = [];
  readonly #texts: string[] = [];
  readonly #textNumbers = new Map<string, number>();
  readonly #log = { joins: new NumberList(Int32Array), holds: new NumberList(Int32Array) };
  readonly #byDatabase = new Map<string, number[]>();
  /** By id, also that of a subtransaction, the number plus one. */
  readonly #numbers = new Map<number, Uint32Array>();

  /** Restores the transactions of a log, without their joins and holds. */
  static from({ xids, timesMs, databases, firstMigration }: TransactionLog): Transactions {
    const transactions = new Transactions();
    for (const [i, xid] of xids.entries()) transactions.add(String(databases[i]), [xid], timesMs[i] as number);
    transactions.firstMigration = firstMigration;
    return transactions;
  }

  replayJoins({ joins, texts }: TransactionLog, counts: (file: string) => boolean): void {
    replay(joins, texts, counts, (a, b) => this.join(a, b));
  }

  replayHolds({ holds, texts }: TransactionLog, counts: (file: string) => boolean): void {
    replay(holds, texts, counts, (number, reason) => this.hold(number, texts[reason] as string));
  }

  get log(): TransactionLog {
    const [{ joins, holds }, { firstMigration }] = [this.#log, this];
    return {
      xids: this.#xids,
      timesMs: this.#timesMs,
      databases: this.#databases,
      firstMigration,
      joins: joins.view,
      holds: holds.view,
      texts: this.#texts,
    };
  }

  #numberOfText(text: string): number {
    return getOrCreate(this.#textNumbers, text, () => this.#texts.push(text) - 1);
  }

  #append(list: NumberList<Int32Array>, ...entry: readonly number[]): void {
    if (entry.some((value, i) => list.at(list.length - entry.length + i) !== value)) for (const value of entry) list.push(value);
  }

  get count(): number {
    return this.#xids.length;
  }

  /** `xids` begin with that of the transaction itself. None: it stands for writes whose transaction is unknown. */
  add(database: string, xids: readonly number[], timeMs: number, position = 0): number {
    const number = this.#xids.push(xids[0] ?? 0) - 1;
    this.#timesMs.push(timeMs);
    this.#positions.push(position);
    this.#databases.push(Number(database));
    this.#parents.push(number);
    this.#holds.push(null);
    const others = getOrCreate(this.#byDatabase, database, () => []);
    others.push(number);
    for (const xid of xids) {
      const page = getOrCreate(this.#numbers, xid >>> PAGE_BITS, () => new Uint32Array(2 ** PAGE_BITS));
      page[xid % 2 ** PAGE_BITS] = number + 1;
    }
    return number;
  }

  /** A row that was frozen long ago may have the same id, so this proves nothing about a row. */
  numberOf(xid: number): number | null {
    const stored = this.#numbers.get(xid >>> PAGE_BITS)?.[xid % 2 ** PAGE_BITS] ?? 0;
    return stored === 0 ? null : stored - 1;
  }

  xidOf(number: number): number | null {
    return this.#xids[number] || null;
  }

  timeMsOf(number: number): number {
    return this.#timesMs[number] as number;
  }

  /** Where its commit record begins. */
  positionOf(number: number): number {
    return this.#positions[number] as number;
  }

  /** By the oid of the database. Those that wrote only to catalogs of the whole server have 0. */
  inDatabase(database: string): readonly number[] {
    return this.#byDatabase.get(database) ?? [];
  }

  isIn(number: number, database: string): boolean {
    return this.#databases[number] === Number(database);
  }

  get databases(): readonly string[] {
    return [...this.#byDatabase.keys()];
  }

  rootOf(number: number): number {
    const parents = this.#parents;
    let at = number;
    while (parents[at] !== at) {
      parents[at] = parents[parents[at] as number] as number;
      at = parents[at] as number;
    }
    return at;
  }

  /** `file` identifies the table whose rows join the two transactions. */
  join(a: number, b: number, file = ''): void {
    if (a !== b) this.#append(this.#log.joins, a, b, this.#numberOfText(file));
    const [first, second] = [this.rootOf(a), this.rootOf(b)];
    this.#parents[Math.max(first, second)] = Math.min(first, second);
  }

  /** The first reason stays. `file` identifies the table that the reason is about. */
  hold(number: number, reason: string, file = ''): void {
    this.#append(this.#log.holds, number, this.#numberOfText(reason), this.#numberOfText(file));
    this.#holds[number] ??= this.#texts[this.#numberOfText(reason)] as string;
  }

  /** Why the transaction itself is not put back, apart from the transactions that it is joined to. */
  holdOf(number: number): string | null {
    return this.#holds[number] ?? null;
  }
}
