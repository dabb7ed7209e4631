/** Caches that share one memory limit, so that a server with many replicas keeps no more than one with a single replica. */
import { unref } from './pacing.ts';

const KEEP_MS = 10 * 60_000;
const MAX_ENTRIES = 1000;

interface Entry<T> {
  readonly value: T;
  readonly bytes: number;
  drop(): void;
}

export class CacheBudget {
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #entries = new Set<Entry<unknown>>();
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Drops the oldest entries beyond the limits. */
  add(entry: Entry<unknown>): void {
    this.#entries.add(entry);
    this.#bytes += entry.bytes;
    for (const oldest of this.#entries) {
      if (this.#bytes <= this.#maxBytes && this.#entries.size <= MAX_ENTRIES) return;
      oldest.drop();
    }
  }

  remove(entry: Entry<unknown>): void {
    if (this.#entries.delete(entry)) this.#bytes -= entry.bytes;
  }
}

/** Drops an entry ten minutes after it was set, or earlier if the budget is exceeded. */
export class ExpiringCache<T> {
  readonly #budget: CacheBudget;
  readonly #entries = new Map<string, Entry<T>>();

  constructor(budget: CacheBudget) {
    this.#budget = budget;
  }

  get entries(): readonly (readonly [string, T])[] {
    return [...this.#entries].map(([id, { value }]) => [id, value]);
  }

  get(id: string): T | undefined {
    return this.#entries.get(id)?.value;
  }

  set(id: string, value: T, bytes: number): void {
    this.#entries.get(id)?.drop();
    const drop = (): void => {
      clearTimeout(timer);
      this.#entries.delete(id);
      this.#budget.remove(entry);
    };
    const entry = { value, bytes, drop };
    const timer = unref(setTimeout(drop, KEEP_MS));
    this.#entries.set(id, entry);
    this.#budget.add(entry);
  }
}
