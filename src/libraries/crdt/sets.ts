/** Two sets that differ in one case: somebody adds an element while somebody else removes it. */
import type { VersionVector } from '../../base/clocks/index.ts';
import { type Delta, type Entries, entriesAt, type Key, type Place } from './dot-store.ts';
import { OWNERSHIP_TEST, type OwnershipTest, ownershipTestOf } from './ownership.ts';
import type { MergeOptions, Replicated } from './replicated.ts';

/**
 * A set that replicas change independently (a CRDT). An addition wins over a concurrent removal.
 *
 * @example
 * ```ts
 * import { AddWinsSet } from 'lightcone';
 *
 * const [phone, laptop] = [new AddWinsSet<string>('phone'), new AddWinsSet<string>('laptop')];
 * laptop.merge(phone.add('milk'));
 * laptop.value.has('milk'); // true
 * ```
 */
export class AddWinsSet<T extends Key> implements Replicated<ReadonlySet<T>, Delta<true>> {
  readonly #store: Entries<true>;

  constructor(replica: string | Place) {
    this.#store = entriesAt(replica, 'add-wins-set', (payload) => payload === true);
  }

  get value(): ReadonlySet<T> {
    return new Set(this.#store.keys as Iterable<T>);
  }

  get size(): number {
    return this.#store.size;
  }

  has(element: T): boolean {
    return this.#store.at(element).length > 0;
  }

  add(element: T): Delta<true> {
    return this.#store.change(element, true);
  }

  delete(element: T): Delta<true> {
    return this.#store.change(element, undefined);
  }

  merge(change: Delta<true>, options?: MergeOptions): boolean {
    return this.#store.merge(change, options);
  }

  state(): Delta<true> {
    return this.#store.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<true>> {
    return ownershipTestOf(this.#store);
  }
}

/** A set in which a removal wins over a concurrent addition. It keeps tombstones until `forget`. */
export class RemoveWinsSet<T extends Key> implements Replicated<ReadonlySet<T>, Delta<boolean>> {
  readonly #store: Entries<boolean>;

  constructor(replica: string | Place) {
    this.#store = entriesAt(replica, 'remove-wins-set', (payload) => typeof payload === 'boolean');
  }

  get value(): ReadonlySet<T> {
    return new Set([...(this.#store.keys as Iterable<T>)].filter((element) => this.has(element)));
  }

  has(element: T): boolean {
    const entries = this.#store.at(element);
    return entries.length > 0 && entries.every(({ payload }) => payload);
  }

  add(element: T): Delta<boolean> {
    return this.#store.change(element, true);
  }

  delete(element: T): Delta<boolean> {
    return this.#store.change(element, false);
  }

  /** The version vector of this replica, for `forget`. */
  get vector(): VersionVector {
    return this.#store.vector;
  }

  /**
   * Drops the tombstones that every replica has seen. `vectors` must include every replica, even offline ones, or removed elements
   * may come back. Publish the change like any other.
   */
  forget(vectors: Iterable<VersionVector>): Delta<boolean> {
    return this.#store.forget(vectors, (removed) => !removed);
  }

  merge(change: Delta<boolean>, options?: MergeOptions): boolean {
    return this.#store.merge(change, options);
  }

  state(): Delta<boolean> {
    return this.#store.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<boolean>> {
    return ownershipTestOf(this.#store);
  }
}
