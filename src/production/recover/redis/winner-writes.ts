/** Follows the winner's backlog, to learn which keys and entities it has written. Values cannot show a key that was created and deleted again. */
import { hash } from 'node:crypto';
import { Filter } from '../filter.ts';
import { transactionsIn } from './commands.ts';
import { type EntityWrite, listEntityWrites, WinnerEntities } from './entities.ts';
import { namesIn } from './groups.ts';
import { KeyFinder, type Place } from './keys.ts';
import { backlog } from './replication-link.ts';
import { isUnreadable, offsetOf, passesThrough } from './saved-point.ts';
import type { Server } from './server.ts';

/** Often enough that a busy winner's backlog does not run over. */
const CATCH_UP_MS = 1000;
/** The share of the backlog that `reapply` may fill before it is read. */
const BACKLOG_SHARE = 1 / 8;

/** Where a stream was left. A null database is unknown, and stands for all. */
export interface StreamPosition {
  readonly id: string;
  readonly offset: number;
  readonly database: number | null;
}

/** What was read of a stream without a gap, as JSON. */
export interface Checkpoint {
  readonly position: StreamPosition;
  readonly sweeping: string | null;
  /** The keys that were first seen since the previous checkpoint. */
  readonly written: readonly (readonly [keyHash: number, database: number | null])[];
  readonly entityWrites?: readonly EntityWrite[];
  /** Only an earlier release wrote this field. */
  readonly entities?: readonly string[];
}

/** 52 bits of the key's hash, and never 0. A collision only adds a conflict. */
const hashOfKey = (key: Buffer): number => Number.parseInt(hash('sha1', key).slice(0, 13), 16) + 1;

export class WinnerWrites {
  position: StreamPosition;
  /** Whether a part of the stream could not be read. */
  hasGap = false;
  /** The names of commands that may have touched any key. */
  sweeping: string | null = null;
  onCheckpoint: ((checkpoint: Checkpoint) => void) | null = null;
  readonly entities: WinnerEntities;
  readonly #winner: Server;
  readonly #finder: KeyFinder;
  /** By the hash of a key, the databases in which it was written. */
  readonly #written = new Map<number, readonly (number | null)[]>();
  readonly #entityWrites = new Set<string>();
  readonly #marker: string | undefined;
  #readAtMs = Number.NEGATIVE_INFINITY;
  #bytesUntilDue = 0;

  /** The transactions that set `marker` are those of `reapply` itself. */
  constructor(winner: Server, from: StreamPosition, marker?: string, filter = new Filter()) {
    this.entities = new WinnerEntities(filter);
    this.#marker = marker;
    this.position = from;
    this.#winner = winner;
    this.#finder = new KeyFinder(winner);
  }

  has({ database, key }: Place): boolean {
    return this.#written.get(hashOfKey(key))?.some((one) => one === null || one === database) ?? false;
  }

  /** Returns whether the key was not known to be written. */
  #note(keyHash: number, database: number | null): boolean {
    const databases = this.#written.get(keyHash) ?? [];
    if (databases.includes(database)) return false;
    this.#written.set(keyHash, [...databases, database]);
    return true;
  }

  /** Returns whether the entry is new. */
  #noteEntity(write: EntityWrite): boolean {
    const id = `${write[1]} ${write[0]}`;
    if (this.#entityWrites.has(id)) return false;
    this.#entityWrites.add(id);
    this.entities.add(write);
    return true;
  }

  resume({ position, sweeping, written, entityWrites = [], entities = [] }: Checkpoint): void {
    for (const write of entityWrites) this.#noteEntity(write);
    for (const entity of entities) this.entities.add([null, entity, false]);
    this.position = position;
    this.sweeping = sweeping;
    for (const [keyHash, database] of written) this.#note(keyHash, database);
  }

  async catchUp(progress: () => void): Promise<void> {
    const written: Checkpoint['written'][number][] = [];
    const entityWrites: EntityWrite[] = [];
    const info = await this.#winner.info();
    let { database } = this.position;
    const pieces = backlog(this.#winner, this.position.id, this.position.offset, offsetOf(info));
    const select = (selected: number): void => {
      database = selected;
    };
    try {
      for await (const transaction of transactionsIn(pieces, database, select)) {
        progress();
        const isReapplied = transaction.some(({ command: [, key] }) => String(key) === this.#marker);
        for (const write of transaction) {
          const places = await this.#finder.placesOf(write);
          if (places === null) this.sweeping ??= namesIn(transaction);
          for (const place of places ?? []) {
            if (!isReapplied)
              for (const one of listEntityWrites(write.command, place.key)) if (this.#noteEntity(one)) entityWrites.push(one);
            const keyHash = hashOfKey(place.key);
            if (this.#note(keyHash, place.database)) written.push([keyHash, place.database]);
          }
        }
      }
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      [this.hasGap, database] = [true, null];
    }
    // Without a backlog, writes do not move the offset.
    if (info.repl_backlog_active !== '1' || !passesThrough(info, this.position.id, this.position.offset)) this.hasGap = true;
    this.position = { id: info.master_replid ?? '', offset: offsetOf(info), database };
    this.#readAtMs = performance.now();
    this.#bytesUntilDue = Number(info.repl_backlog_size) * BACKLOG_SHARE;
    if (!this.hasGap) this.onCheckpoint?.({ position: this.position, sweeping: this.sweeping, written, entityWrites });
  }

  async catchUpIfDue(progress: () => void, sentBytes = 0): Promise<void> {
    this.#bytesUntilDue -= sentBytes;
    if (this.#bytesUntilDue < 0 || performance.now() - this.#readAtMs > CATCH_UP_MS) await this.catchUp(progress);
  }
}
