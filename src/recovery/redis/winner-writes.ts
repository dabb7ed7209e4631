/** Follows the winner's backlog, to learn which keys it has written. Values cannot show a key that was created and deleted again. */
import { hash } from 'node:crypto';
import { type Fact, factOf } from '../implications.ts';
import { transactionsIn } from './commands.ts';
import { namesIn } from './groups.ts';
import { KeyFinder, type Place } from './keys.ts';
import { backlog } from './replication-link.ts';
import { isUnreadable, offsetOf } from './saved-point.ts';
import type { Server } from './server.ts';

/** Often enough that a busy winner's backlog does not run over. */
const CATCH_UP_MS = 1000;

/** Where a stream was left. A null database is unknown, and stands for all. */
export interface StreamPosition {
  readonly id: string;
  readonly offset: number;
  readonly database: number | null;
}

const factOfKey = (key: Buffer): Fact => factOf(hash('sha1', key));

export class WinnerWrites {
  position: StreamPosition;
  /** Whether a part of the stream could not be read. */
  hasGap = false;
  /** The names of commands that may have touched any key. */
  sweeping: string | null = null;
  readonly #winner: Server;
  readonly #finder: KeyFinder;
  /** For each key of interest, the databases in which it was written. */
  readonly #written = new Map<Fact, Set<number | null> | null>();
  #readAtMs = Number.NEGATIVE_INFINITY;

  constructor(winner: Server, from: StreamPosition) {
    this.position = from;
    this.#winner = winner;
    this.#finder = new KeyFinder(winner);
  }

  /** Only these keys are noted, so that the memory does not grow with the winner's writes. */
  track(keys: readonly Place[]): void {
    for (const { key } of keys) this.#written.set(factOfKey(key), null);
  }

  has({ database, key }: Place): boolean {
    const databases = this.#written.get(factOfKey(key));
    return databases != null && (databases.has(database) || databases.has(null));
  }

  async catchUp(progress: () => void): Promise<void> {
    const info = await this.#winner.info();
    let { database } = this.position;
    const pieces = backlog(this.#winner, this.position.id, this.position.offset, offsetOf(info));
    const select = (selected: number): void => {
      database = selected;
    };
    try {
      for await (const transaction of transactionsIn(pieces, database, select)) {
        progress();
        for (const write of transaction) {
          const places = await this.#finder.placesOf(write);
          if (places === null) this.sweeping ??= namesIn(transaction);
          for (const place of places ?? []) {
            const fact = factOfKey(place.key);
            if (this.#written.has(fact)) this.#written.set(fact, (this.#written.get(fact) ?? new Set<number | null>()).add(place.database));
          }
        }
      }
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      [this.hasGap, database] = [true, null];
    }
    // Without a backlog, writes do not move the offset.
    if (info.repl_backlog_active !== '1') this.hasGap = true;
    this.position = { id: info.master_replid ?? '', offset: offsetOf(info), database };
    this.#readAtMs = performance.now();
  }

  async catchUpIfDue(progress: () => void): Promise<void> {
    if (performance.now() - this.#readAtMs > CATCH_UP_MS) await this.catchUp(progress);
  }
}
