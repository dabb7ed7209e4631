/**
 * The highest number that anybody gave for each key: top scores, how far somebody has read. A lower number changes nothing,
 * so none is lost and none counts twice, on however many devices a player plays.
 */
import { LightconeError } from '../../base/core/index.ts';
import { type Delta, type Entries, entriesAt, type Key, type Place } from './dot-store.ts';
import { OWNERSHIP_TEST, type OwnershipTest, ownershipTestOf } from './ownership.ts';
import type { MergeOptions, Replicated } from './replicated.ts';
import { describe } from './values.ts';

export class Highest<K extends Key> implements Replicated<ReadonlyMap<K, number>, Delta<number>> {
  readonly #store: Entries<number>;

  constructor(replica: string | Place) {
    this.#store = entriesAt(replica, 'highest', Number.isFinite);
  }

  get value(): ReadonlyMap<K, number> {
    return new Map([...(this.#store.keys as Iterable<K>)].map((key) => [key, this.get(key) as number]));
  }

  get(key: K): number | undefined {
    const numbers = this.#store.at(key).map(({ payload }) => payload);
    return numbers.length === 0 ? undefined : numbers.reduce((a, b) => Math.max(a, b));
  }

  /** Raises the value. A lower number has no effect. */
  raise(key: K, number: number): Delta<number> {
    if (!Number.isFinite(number))
      throw new LightconeError('LC_USAGE', `${describe(number)} cannot be compared with other numbers`, {
        number: typeof number === 'number' ? number : describe(number),
      });
    // The change has the highest one in any case: it may arrive before the one that set it.
    return this.#store.change(key, Math.max(number, this.get(key) ?? number));
  }

  merge(change: Delta<number>, options?: MergeOptions): boolean {
    return this.#store.merge(change, options);
  }

  state(): Delta<number> {
    return this.#store.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<number>> {
    return ownershipTestOf(this.#store);
  }
}
