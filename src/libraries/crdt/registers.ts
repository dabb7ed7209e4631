/** A map whose values are written as a whole. Values that were written at the same time are siblings, until one of them, or another, is chosen. */
import { compareTimestamps, type HybridClock, type Timestamp } from '../../base/clocks/index.ts';
import { checkFields, type OptionFields, type Value } from '../../base/core/index.ts';
import { type Delta, type Entries, type Entry, entriesAt, type Key, type Place } from './dot-store.ts';
import { OWNERSHIP_TEST, type OwnershipTest, ownershipTestOf } from './ownership.ts';
import type { MergeOptions, Replicated } from './replicated.ts';
import { hasTimeAhead, isStamped, observeWith, restamp, type Stamped } from './times.ts';
import { clone, copyWritten } from './values.ts';

export interface Sibling<V> {
  readonly value: V;
  /** The replica that wrote the value. */
  readonly replica: string;
  /** The time of the write; 0 without a clock. */
  readonly at: Timestamp;
}

/** Merges concurrent values into one. The result must not depend on their order. */
export type Resolver<V, R = V> = (siblings: readonly [Sibling<V>, ...Sibling<V>[]]) => R;

/** Keeps all concurrent values: a multi-value register. */
export const keepAll = <V>(siblings: readonly Sibling<V>[]): readonly V[] => siblings.map(({ value }) => value);

/** Keeps the value with the latest timestamp. `conflicts` counts the values that are lost. */
export const lastWriter = <V>(siblings: readonly [Sibling<V>, ...Sibling<V>[]]): V => siblings[siblings.length - 1]?.value as V;

export const REGISTERS = 'register-map';

export interface RegisterOptions<V, R> {
  readonly resolve: Resolver<V, R>;
  /** Orders siblings by time. Without a clock they are ordered by the names of their replicas. */
  readonly clock?: HybridClock;
}

const REGISTER_FIELDS: OptionFields<RegisterOptions<Value, Value>> = { resolve: 'refuse', clock: { method: 'receive' } };

/** A single value that is written as a whole. */
export class Register<V extends Value, R = V> implements Replicated<R | undefined, Delta<Stamped>> {
  readonly #only: RegisterMap<V, R>;

  constructor(replica: string | Place, options: RegisterOptions<V, R>) {
    this.#only = new RegisterMap(replica, options);
  }

  /** Undefined before the first `set`. */
  get value(): R | undefined {
    return this.#only.get(null);
  }

  get siblings(): readonly Sibling<V>[] {
    return this.#only.siblings(null);
  }

  /** See `RegisterMap`. */
  get conflicts(): number {
    return this.#only.conflicts;
  }

  set(value: V): Delta<Stamped> {
    return this.#only.set(null, value);
  }

  /** See `RegisterMap`. */
  isAhead(change?: Delta<Stamped>): boolean {
    return this.#only.isAhead(change);
  }

  /** See `RegisterMap`. */
  correctTimes(): Delta<Stamped> {
    return this.#only.correctTimes();
  }

  merge(change: Delta<Stamped>, options?: MergeOptions): boolean {
    return this.#only.merge(change, options);
  }

  state(): Delta<Stamped> {
    return this.#only.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<Stamped>> {
    return ownershipTestOf(this.#only);
  }
}

/** A map whose values are written as a whole (a CRDT). Concurrent values are siblings until `resolve` or a later write chooses. */
export class RegisterMap<V extends Value, R = V> implements Replicated<ReadonlyMap<Key, R>, Delta<Stamped>> {
  readonly #store: Entries<Stamped>;
  readonly #options: RegisterOptions<V, R>;

  constructor(replica: string | Place, options: RegisterOptions<V, R>) {
    checkFields('a register', options, REGISTER_FIELDS);
    this.#store = entriesAt<Stamped>(replica, REGISTERS, isStamped, options.clock && observeWith(options.clock));
    this.#options = options;
  }

  get value(): ReadonlyMap<Key, R> {
    return new Map([...this.#store.keys].map((key) => [key, this.get(key) as R]));
  }

  /** How many values arrived while a concurrent value existed. `lastWriter` throws as many values away. */
  get conflicts(): number {
    return this.#store.besides;
  }

  get(key: Key): R | undefined {
    const [first, ...others] = this.siblings(key);
    return first === undefined ? undefined : this.#options.resolve([first, ...others]);
  }

  /** Returns copies of the concurrent values, oldest first. */
  siblings(key: Key): readonly Sibling<V>[] {
    const siblingOf = (entry: Entry<Stamped>): Sibling<V> => {
      const [ms, count, value] = entry.payload;
      return { value: clone(value as V), replica: this.#store.authorOf(entry), at: { ms, count } };
    };
    // Without a clock, two values of one replica differ only in their dots. Both exist while a change between them is missing.
    return [...this.#store.at(key)]
      .sort((a, b) => a.dot - b.dot)
      .map(siblingOf)
      .sort((a, b) => compareTimestamps(a.at, b.at) || Number(a.replica > b.replica) - Number(a.replica < b.replica));
  }

  /** Stores a copy of the value. Throws LC_VALUE, and changes nothing, for a key or value that would not be read back equal. */
  set(key: Key, value: V): Delta<Stamped> {
    const copy = copyWritten(value);
    const { ms, count } = this.#options.clock?.tickNearNow() ?? { ms: 0, count: 0 };
    return this.#store.change(key, [ms, count, copy]);
  }

  delete(key: Key): Delta<Stamped> {
    return this.#store.change(key, undefined);
  }

  /** Whether a value of the change, or by default of the state, has a time so far ahead that other replicas refuse it. */
  isAhead(change?: Delta<Stamped>): boolean {
    const { clock } = this.#options;
    if (clock === undefined) return false;
    if (change !== undefined) return hasTimeAhead(change, () => clock);
    return [...this.#store.keys].some((key) => this.#store.at(key).some(({ payload: [ms, count] }) => clock.isAhead({ ms, count })));
  }

  /** Writes the values whose time is too far ahead again, with the present time. Returns the whole state: publish it. */
  correctTimes(): Delta<Stamped> {
    restamp(this.#store, () => this.#options.clock);
    return this.state();
  }

  /** Throws LC_CLOCK, and changes nothing, if a value comes from too far in the future. */
  merge(change: Delta<Stamped>, options?: MergeOptions): boolean {
    return this.#store.merge(change, options);
  }

  state(): Delta<Stamped> {
    return this.#store.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<Stamped>> {
    return ownershipTestOf(this.#store);
  }
}
