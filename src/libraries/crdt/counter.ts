/** A counter that goes up and down, or only up. Each replica counts its own steps; the value is the sum of all. */
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { refuseOther, refuseTwin } from './dot-store.ts';
import { makerOf, OWNERSHIP_TEST, type OwnershipTest, withMaker } from './ownership.ts';
import { MERGE_FIELDS, type MergeOptions, type Replicated } from './replicated.ts';
import { checkReplicaName, describe, overflows, refuseStep } from './values.ts';

/** All steps of one replica so far, up and down. */
export interface Steps {
  readonly replica: string;
  readonly up: number;
  readonly down: number;
}

export interface CounterChange {
  readonly type: 'counter' | 'up-counter';
  readonly steps: readonly Steps[];
}

const isCount = (count: number): boolean => Number.isSafeInteger(count) && count >= 0;

const COUNTER_FIELDS: OptionFields<ConstructorParameters<typeof Counter>[1]> = { only: 'refuse' };

/**
 * A counter that replicas change independently (a CRDT). Each change returns a delta for the others to merge, in any order and any
 * number of times.
 *
 * @example
 * ```ts
 * import { Counter } from 'lightcone';
 *
 * const [east, west] = [new Counter('east'), new Counter('west')];
 * west.add(2);
 * west.merge(east.add(3));
 * west.value; // 5
 * ```
 */
export class Counter implements Replicated<number, CounterChange> {
  readonly replica: string;
  readonly #others = new Map<string, Steps>();
  readonly #type: CounterChange['type'];
  /** The sum of all other replicas: exact, and as a number. */
  #othersExact = 0n;
  #othersSum = 0;
  #up = 0;
  #down = 0;
  /** It has counted since it was created. Before that, it takes its own steps from where they were saved. */
  #begun = false;
  /** A `Replication` publishes its changes. Only then does `add` mark them, because the mark is a notable part of its time. */
  #isReplicated = false;
  /** Other counters with this replica's name whose changes were merged, as after a restore, each with the most steps merged. */
  #mergedTwins: WeakMap<object, number> | null = null;

  /** `only: 'up'`: a counter that never decreases, such as a number of events. */
  constructor(replica: string, options: { readonly only?: 'up' } = {}) {
    checkFields('Counter', options, COUNTER_FIELDS);
    const { only } = options;
    checkReplicaName(replica);
    this.replica = replica;
    this.#type = only === 'up' ? 'up-counter' : 'counter';
  }

  /** Concurrent steps may take it beyond 2^53. It is then rounded, equally on all replicas. */
  get value(): number {
    return this.#total(this.#up - this.#down);
  }

  #total(own: number): number {
    return Number.isSafeInteger(this.#othersSum) ? this.#othersSum + own : Number(this.#othersExact + BigInt(own));
  }

  /** `by` is a whole number; negative only in a counter that goes down, too. */
  add(by = 1): CounterChange {
    if (!Number.isSafeInteger(by)) refuseStep(by);
    const up = by > 0 ? this.#up + by : this.#up;
    const down = by < 0 ? this.#down - by : this.#down;
    if (!Number.isSafeInteger(up) || !Number.isSafeInteger(down) || overflows(this.#total(up - down), by)) refuseStep(by);
    if (by < 0 && this.#type === 'up-counter') throw new LightconeError('LC_USAGE', `this counter only goes up, not by ${by}`, { by });
    this.#begun = true;
    this.#up = up;
    this.#down = down;
    const change = { type: this.#type, steps: [{ replica: this.replica, up, down }] };
    return this.#isReplicated ? withMaker(change, this) : change;
  }

  /** Throws LC_DELTA or LC_VALUE, and changes nothing, for an invalid change. */
  merge(change: CounterChange, options?: MergeOptions): boolean {
    checkFields('merge', options, MERGE_FIELDS);
    const { type, steps } = change;
    refuseOther(type, this.#type);
    for (const { replica, up, down } of steps) {
      checkReplicaName(replica);
      if (!isCount(up) || !isCount(down))
        throw new LightconeError('LC_DELTA', `${replica} cannot have counted ${describe(up)} up and ${describe(down)} down`, { replica });
      if (down > 0 && type === 'up-counter')
        throw new LightconeError('LC_DELTA', `${replica} went down by ${down} in a counter that only goes up`, { down });
      if (replica === this.replica && this.#begun) refuseTwin(replica, up + down, this.#up + this.#down);
    }
    const twin = this.#twinThatMade(change);
    if (twin !== null) {
      this.#mergedTwins ??= new WeakMap();
      this.#mergedTwins.set(twin, Math.max(this.#ownStepsIn(change), this.#mergedTwins.get(twin) ?? 0));
    }
    let changed = false;
    for (const { replica, up, down } of steps) {
      const before = this.#stepsOf(replica);
      const next = { replica, up: Math.max(up, before?.up ?? 0), down: Math.max(down, before?.down ?? 0) };
      if (next.up === (before?.up ?? 0) && next.down === (before?.down ?? 0)) continue;
      changed = true;
      if (replica === this.replica) [this.#up, this.#down] = [next.up, next.down];
      else {
        this.#others.set(replica, next);
        this.#othersExact += BigInt(next.up - next.down) - BigInt((before?.up ?? 0) - (before?.down ?? 0));
      }
    }
    this.#othersSum = Number(this.#othersExact);
    return changed;
  }

  state(): CounterChange {
    const own = this.#up + this.#down > 0 ? [{ replica: this.replica, up: this.#up, down: this.#down }] : [];
    return withMaker({ type: this.#type, steps: [...own, ...Array.from(this.#others.values(), (steps) => ({ ...steps }))] }, this);
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<CounterChange> {
    this.#isReplicated = true;
    return (change) => makerOf(change) === this || this.#includes(change);
  }

  #includes(change: CounterChange): boolean {
    for (const { replica, up, down } of change.steps) {
      const known = this.#stepsOf(replica);
      if (up > (known?.up ?? 0) || down > (known?.down ?? 0)) return false;
    }
    const twin = this.#twinThatMade(change);
    if (twin === null) return true;
    // A twin's lower count looks like an earlier one of this counter.
    const steps = this.#ownStepsIn(change);
    return steps <= (this.#mergedTwins?.get(twin) ?? 0) || (!this.#begun && steps === this.#up + this.#down);
  }

  #stepsOf(replica: string): Omit<Steps, 'replica'> | undefined {
    return replica === this.replica ? { up: this.#up, down: this.#down } : this.#others.get(replica);
  }

  /** The steps up and down that a change counts under this replica's name. */
  #ownStepsIn({ steps }: CounterChange): number {
    const own = steps.find(({ replica }) => replica === this.replica);
    return own === undefined ? 0 : own.up + own.down;
  }

  /** The maker of a change, if that is another counter which counts under this replica's name. */
  #twinThatMade(change: CounterChange): object | null {
    const maker = makerOf(change);
    return maker instanceof Counter && maker !== this && maker.#begun && maker.replica === this.replica ? maker : null;
  }
}
