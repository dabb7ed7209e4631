/**
 * Sorts the loser's transactions into groups that share no key. Only a key's last value can be saved, so a group is put back whole or
 * not at all. A command's source keys count too. What a script or a client only read is not in the stream, and links nothing.
 */
import { type Command, nameOf, type Transaction } from './commands.ts';
import { describeMigration, listNames } from './entities.ts';
import type { KeyState } from './key-state.ts';
import type { KeyFinder, Place } from './keys.ts';

export interface GroupKey extends Place {
  /** The name of the loser's last command with this key. */
  command: string;
  /** Whether any of the loser's commands was DEL or UNLINK. */
  wasDeleted: boolean;
  /** Whether the loser's first command shows that the key existed at the fork. */
  readonly wasPresent: boolean;
  /** Known only if the winner has not written the key. */
  atFork?: 'present' | 'absent' | undefined;
  conflict: string | null;
  /** What the sides held at the save. They are read only if the group may be put back. */
  winner?: KeyState;
  loser?: KeyState;
}

export interface Group {
  /** From 1, as are the transactions. */
  number: number;
  readonly transactions: number[];
  readonly keys: GroupKey[];
  writes: number;
  /** Why it is held back, if none of its keys is in conflict. */
  reason: string | null;
  /** The groups that gave out an id that this group contains. */
  needs?: Set<Group>;
  /** The ids and words in its keys and values. */
  references?: Set<string>;
}

export interface KeyedWrite {
  /** From 0. */
  readonly transaction: number;
  readonly group: Group;
  readonly command: Command;
  readonly keys: readonly GroupKey[];
}

/** These reach the stream only if their key exists. */
const NEEDS_KEY = /^(P?EXPIRE(AT)?|PERSIST|[LR]POP|ZPOPM..|[LSZ]REM|[HX]DEL|LSET)$/;

const idOf = ({ database, key }: Place): string => `${database} ${key.toString('latin1')}`;

export const reasonOf = ({ keys, reason }: Group): string | null => keys.find(({ conflict }) => conflict !== null)?.conflict ?? reason;

export const namesIn = (transaction: Transaction): string => [...new Set(transaction.map(({ command }) => nameOf(command)))].join(' and ');

export class Groups {
  /** A reason why every group is held back. */
  doubt: string | null = null;
  readonly #finder: KeyFinder;
  readonly #databases: readonly number[];
  readonly #keys = new Map<string, { readonly key: GroupKey; readonly transaction: number }>();
  /** By transaction, from 0. The parents form a union-find forest, whose roots are the first transactions of their groups. */
  readonly #parents: number[] = [];
  readonly #writes: number[] = [];
  readonly #withFunctions = new Set<number>();

  /** A command whose database is unknown counts for each of `databases`. Where it did not run, both sides are equal. */
  constructor(finder: KeyFinder, databases: readonly number[]) {
    this.#finder = finder;
    this.#databases = databases;
  }

  #rootOf(transaction: number): number {
    const parents = this.#parents;
    let at = transaction;
    while (parents[at] !== at) at = parents[at] = parents[parents[at] as number] as number;
    return at;
  }

  #link(transaction: number, database: number, key: Buffer, command: string): void {
    const id = idOf({ database, key });
    const known = this.#keys.get(id);
    const wasDeleted = command === 'DEL' || command === 'UNLINK';
    if (known === undefined) {
      // The key is copied, because it is a part of a larger buffer.
      this.#keys.set(id, {
        key: { database, key: Buffer.from(key), command, wasDeleted, wasPresent: NEEDS_KEY.test(command), conflict: null },
        transaction,
      });
      return;
    }
    known.key.command = command;
    known.key.wasDeleted ||= wasDeleted;
    const [a, b] = [this.#rootOf(known.transaction), this.#rootOf(transaction)];
    this.#parents[Math.max(a, b)] = Math.min(a, b);
  }

  async add(transaction: Transaction): Promise<void> {
    const index = this.#parents.length;
    this.#parents.push(index);
    this.#writes.push(transaction.length);
    for (const write of transaction) {
      const [name, places] = [nameOf(write.command), await this.#finder.placesOf(write)];
      if (name === 'FUNCTION') this.#withFunctions.add(index);
      if (places === null) this.doubt ??= `the loser ran ${namesIn(transaction)}, which may touch any key`;
      for (const { database, key } of places ?? []) {
        const migration = describeMigration(listNames(write.command, key));
        if (migration !== null) this.doubt ??= `the loser ran ${migration}, which may touch any key`;
        for (const one of database === null ? this.#databases : [database]) this.#link(index, one, key, name);
      }
    }
  }

  /** The groups in the order of their first transactions, and the group of each transaction. */
  settle(): readonly [groups: readonly Group[], byTransaction: readonly Group[]] {
    const [groups, byTransaction]: [Group[], Group[]] = [[], []];
    for (const [index, writes] of this.#writes.entries()) {
      const group = byTransaction[this.#rootOf(index)] ?? {
        number: groups.length + 1,
        transactions: [],
        keys: [],
        writes: 0,
        reason: this.doubt,
      };
      if (group.transactions.push(index + 1) === 1) groups.push(group);
      group.writes += writes;
      if (this.#withFunctions.has(index)) group.reason = 'functions are not reapplied: load them yourself';
      byTransaction.push(group);
    }
    for (const { key, transaction } of this.#keys.values()) byTransaction[transaction]?.keys.push(key);
    return [groups, byTransaction];
  }

  keyAt(place: Place): GroupKey | undefined {
    return this.#keys.get(idOf(place))?.key;
  }

  /** Goes through the transactions that were added again, and finds the group and the keys of each write. */
  async *keyedWrites(
    transactions: AsyncIterable<Transaction>,
    byTransaction: readonly Group[],
    progress: () => void | Promise<void>,
  ): AsyncGenerator<KeyedWrite> {
    let transaction = 0;
    for await (const writes of transactions) {
      await progress();
      for (const write of writes) {
        const keys = ((await this.#finder.placesOf(write)) ?? []).flatMap(({ database, key }) =>
          (database === null ? this.#databases : [database]).flatMap((one) => this.keyAt({ database: one, key }) ?? []),
        );
        yield { transaction, group: byTransaction[transaction] as Group, command: write.command, keys };
      }
      transaction++;
    }
  }
}
