/** Reads and undoes the changes in Redis. It keeps a copy of all keys, and reads again only those that may have changed. */
import { groupBy } from '../../../../base/core/index.ts';
import {
  type Change,
  type Checkpoint,
  compareText,
  type MovableStore,
  type RowEditor,
  type ServerAddress,
  type Store,
} from '../../../database-changes/index.ts';
import type { Command, Reply } from './connection.ts';
import { rowOf, tableOf, writeCommandsOf } from './entries.ts';
import { type Entry, KeyReader, type Reading } from './key-reader.ts';
import { editKey } from './row-editor.ts';

/** `restore` renews the TTL of an unchanged key when this share of it has run down. Renewing each time would cost what Redis holds. */
const TTL_RENEWAL_SHARE = 0.1;

/** If the server's clock is this much further ahead than at the previous reading, it has skipped time. */
const LEAST_SKIP_MS = 20;

/** A name can have an entry in each numbered database. */
type Keys = Map<string, readonly Entry[]>;

interface ConsumerGroup {
  readonly name: string;
  /** As XINFO GROUPS answers. */
  readonly fields: Reply;
}

const keysOf = (entries: readonly Entry[]): Keys => groupBy(entries, ({ name }) => name);

const hashesIn = (entries: readonly Entry[] = []): string =>
  JSON.stringify(entries.flatMap((entry) => (entry.type === 'hash' ? [rowOf(entry, 0).value] : [])));

/** Names with the time at which each is due. It is searched only when the earliest time has come. */
class Deadlines {
  readonly #dueMs = new Map<string, number>();
  #earliestMs = Number.POSITIVE_INFINITY;

  set(name: string, dueMs: number): void {
    if (Number.isFinite(dueMs)) this.#dueMs.set(name, dueMs);
    else this.#dueMs.delete(name);
    this.#earliestMs = Math.min(this.#earliestMs, dueMs);
  }

  dueAt(nowMs: number): string[] {
    if (nowMs < this.#earliestMs) return [];
    const due: string[] = [];
    this.#earliestMs = Number.POSITIVE_INFINITY;
    for (const [name, dueMs] of this.#dueMs) {
      if (dueMs <= nowMs) due.push(name);
      this.#earliestMs = Math.min(this.#earliestMs, dueMs);
    }
    return due;
  }
}

class RedisStore implements Store {
  readonly #reader: KeyReader;
  readonly #openedAtMs: number;
  readonly #baseline: Keys;
  readonly #current: Keys = new Map();
  /** The server's time of the latest reading, and how far its clock is ahead of this process. */
  #readAtMs = 0;
  #clockOffsetMs = 0;
  /** The names that may differ from the baseline. */
  readonly #written = new Set<string>();
  /** The server removes an expired key only when it comes across it. */
  readonly #expiries = new Deadlines();
  readonly #renewals = new Deadlines();
  readonly #streamNames = new Set<string>();
  #groupsAtOpening = new Map<string, readonly ConsumerGroup[]>();

  private constructor(reader: KeyReader, first: Reading) {
    this.#reader = reader;
    this.#openedAtMs = first.nowMs;
    this.#baseline = keysOf(first.entries);
    this.#remember(this.#baseline.keys(), this.#baseline, first.nowMs);
    for (const [name, entries] of this.#baseline) {
      this.#scheduleRenewal(name, first.nowMs);
      if (entries.some(({ type }) => type === 'stream')) this.#streamNames.add(name);
    }
  }

  static async open(address: ServerAddress): Promise<RedisStore> {
    const reader = new KeyReader(address);
    let store: RedisStore;
    try {
      store = new RedisStore(reader, await reader.readChanged([]));
    } catch (error) {
      reader.close();
      throw error;
    }
    store.#groupsAtOpening = await store.#readConsumerGroups(store.#streamNames);
    return store;
  }

  get bytes(): number {
    return [...this.#baseline.values()].reduce((sum, entries) => sum + JSON.stringify(entries).length, 0);
  }

  async #readChangedAndExpired(mostWrites?: number): Promise<Reading> {
    const reading = await this.#reader.readChanged(this.#expiries.dueAt(Date.now() + this.#clockOffsetMs), mostWrites);
    const hasSkippedTime = reading.nowMs - (Date.now() + this.#clockOffsetMs) > LEAST_SKIP_MS;
    const expired = hasSkippedTime && reading.names !== null ? this.#expiries.dueAt(reading.nowMs) : [];
    return expired.length === 0 ? reading : this.#reader.readChanged([...(reading.names ?? []), ...expired]);
  }

  async takeChanges(mostWrites?: number): Promise<readonly Change[]> {
    const { nowMs, names, entries } = await this.#readChangedAndExpired(mostWrites);
    const found = keysOf(entries);
    const candidates = names ?? [...new Set([...this.#current.keys(), ...found.keys()])];
    const changes: Change[] = [];
    for (const name of candidates) {
      const [before, after] = [this.#current.get(name) ?? [], found.get(name) ?? []];
      if (JSON.stringify(before) === JSON.stringify(after)) continue;
      this.#written.add(name);
      for (const database of new Set([...before, ...after].map((entry) => entry.database))) {
        const [old, now] = [before, after].map((list) => list.find((entry) => entry.database === database));
        if (old && now && JSON.stringify(rowOf(old, nowMs)) === JSON.stringify(rowOf(now, nowMs))) continue;
        changes.push({
          store: 'redis',
          table: tableOf((old ?? now) as Entry),
          keyColumns: [],
          before: old === undefined ? null : rowOf(old, this.#readAtMs),
          after: now === undefined ? null : rowOf(now, nowMs),
        });
      }
    }
    this.#remember(candidates, found, nowMs);
    return changes.sort((a, b) => compareText(a.table, b.table));
  }

  async restore(): Promise<boolean> {
    await this.takeChanges();
    for (const [name, groups] of await this.#readConsumerGroups(new Set([...this.#streamNames, ...this.#written]))) {
      const originals = this.#groupsAtOpening.get(name) ?? [];
      // A consumer that reads from a new group would get an error when the group is removed.
      if (groups.some((group) => !originals.some((original) => original.name === group.name))) return false;
      if (JSON.stringify(groups) !== JSON.stringify(originals)) this.#written.add(name);
    }
    const names = [...new Set([...this.#written, ...this.#renewals.dueAt(this.#readAtMs)])].sort();
    if (names.length === 0) return true;
    const reading = await this.#reader.writeAndRead(this.#commandsToRestore(names), names);
    if (reading === null) return false;
    this.#remember(names, keysOf(reading.entries), reading.nowMs);
    for (const name of names) this.#scheduleRenewal(name, reading.nowMs);
    this.#written.clear();
    // RESTORE leaves out the fields of a hash whose own TTL has run out since the opening.
    return names.every((name) => hashesIn(this.#current.get(name)) === hashesIn(this.#baseline.get(name)));
  }

  editorOf(change: Change): RowEditor | undefined {
    return change.store === 'redis' ? editKey(this.#reader, change, this.#written) : undefined;
  }

  async close(): Promise<void> {
    this.#reader.close();
  }

  #commandsToRestore(names: readonly string[]): Command[] {
    const commands: Command[] = [];
    let selected: number | null = null;
    const add = (database: number, ...more: readonly Command[]): void => {
      if (database !== selected) commands.push(['SELECT', database]);
      selected = database;
      commands.push(...more);
    };
    for (const name of names) {
      const originals = this.#baseline.get(name) ?? [];
      for (const { database } of this.#current.get(name) ?? [])
        if (!originals.some((entry) => entry.database === database)) add(database, ['DEL', name]);
      for (const entry of originals) {
        add(entry.database, ...writeCommandsOf(entry));
        if (Number.isFinite(entry.expiresAtMs)) add(entry.database, ['PEXPIRE', name, Math.max(1, entry.expiresAtMs - this.#openedAtMs)]);
      }
    }
    return commands;
  }

  /** XREADGROUP, XACK and XGROUP send no invalidation message. */
  async #readConsumerGroups(names: Iterable<string>): Promise<Map<string, readonly ConsumerGroup[]>> {
    const readStream = async ({ database, name }: Entry): Promise<ConsumerGroup[]> => {
      const [, groups] = await this.#reader.send([
        ['SELECT', database],
        ['XINFO', 'GROUPS', name],
      ]);
      return Array.isArray(groups) ? groups.map((fields) => ({ name: fields[1], fields })) : [];
    };
    const read = async (name: string): Promise<[string, ConsumerGroup[]]> => {
      const streams = (this.#current.get(name) ?? []).filter(({ type }) => type === 'stream');
      return [name, (await Promise.all(streams.map(readStream))).flat()];
    };
    return new Map(await Promise.all([...names].map(read)));
  }

  #remember(names: Iterable<string>, found: Keys, nowMs: number): void {
    for (const name of names) {
      const entries = found.get(name) ?? [];
      if (entries.length === 0) this.#current.delete(name);
      else this.#current.set(name, entries);
      this.#expiries.set(name, Math.min(...entries.map((entry) => entry.expiresAtMs)));
    }
    this.#readAtMs = nowMs;
    this.#clockOffsetMs = nowMs - Date.now();
  }

  #scheduleRenewal(name: string, nowMs: number): void {
    const shortestTtlMs = Math.min(...(this.#baseline.get(name) ?? []).map((entry) => entry.expiresAtMs - this.#openedAtMs));
    this.#renewals.set(name, nowMs + shortestTtlMs * TTL_RENEWAL_SHARE);
  }
}

/** Each checkpoint is a store, to which the restores of the others are ordinary writes. A closed store reconnects, and reads all keys. */
export async function openRedisStore(address: ServerAddress): Promise<MovableStore> {
  const first = await RedisStore.open(address);
  let latest = first;
  async function switchTo(store: RedisStore): Promise<void> {
    if (latest !== first && latest !== store) await latest.close();
    latest = store;
  }
  return {
    takeChanges: (mostWrites) => latest.takeChanges(mostWrites),
    editorOf: (change) => latest.editorOf(change),
    restore: () => latest.restore(),
    async tryCheckpoint(): Promise<boolean> {
      await switchTo(await RedisStore.open(address));
      return true;
    },
    saveCheckpoint(): Checkpoint {
      const store = latest;
      return { bytes: store.bytes, select: () => switchTo(store).then(() => true) };
    },
    close: () => switchTo(first).then(() => first.close()),
  };
}
