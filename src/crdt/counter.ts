/** A counter that goes up and down, or only up. Each replica counts its own steps; the value is the sum of all. */
import { LightconeError } from '../core/index.ts';
import { refuseOther, refuseTwin } from './dot-store.ts';
import type { Replicated } from './replicated.ts';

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

export class Counter implements Replicated<number, CounterChange> {
  readonly replica: string;
  readonly #others = new Map<string, Steps>();
  readonly #type: CounterChange['type'];
  #up = 0;
  #down = 0;
  /** It has counted since it was created. Before that, it takes its own steps from where they were saved. */
  #begun = false;

  /** `only: 'up'`: a counter that never decreases, such as a number of events. */
  constructor(replica: string, { only }: { readonly only?: 'up' } = {}) {
    this.replica = replica;
    this.#type = only === 'up' ? 'up-counter' : 'counter';
  }

  get value(): number {
    let sum = this.#up - this.#down;
    for (const { up, down } of this.#others.values()) sum += up - down;
    return sum;
  }

  /** `by` is a whole number; negative only in a counter that goes down, too. */
  add(by = 1): CounterChange {
    const [up, down] = by < 0 ? [this.#up, this.#down - by] : [this.#up + by, this.#down];
    if (!Number.isSafeInteger(by) || !Number.isSafeInteger(up) || !Number.isSafeInteger(down))
      throw new LightconeError('LC_USAGE', `a counter takes whole numbers whose sum stays below 2^53, not ${by}`, { by });
    if (by < 0 && this.#type === 'up-counter') throw new LightconeError('LC_USAGE', `this counter only goes up, not by ${by}`, { by });
    this.#begun = true;
    this.#up = up;
    this.#down = down;
    return { type: this.#type, steps: [{ replica: this.replica, up, down }] };
  }

  /** Throws LC_DELTA, and changes nothing, for an invalid change. */
  merge({ type, steps }: CounterChange): boolean {
    refuseOther(type, this.#type);
    for (const { replica, up, down } of steps) {
      if (down > 0 && type === 'up-counter')
        throw new LightconeError('LC_DELTA', `${replica} went down by ${down} in a counter that only goes up`, { down });
      if (replica === this.replica && this.#begun) refuseTwin(replica, up + down, this.#up + this.#down);
    }
    let changed = false;
    for (const { replica, up, down } of steps) {
      const before = replica === this.replica ? { up: this.#up, down: this.#down } : this.#others.get(replica);
      const next = { replica, up: Math.max(up, before?.up ?? 0), down: Math.max(down, before?.down ?? 0) };
      if (next.up === (before?.up ?? 0) && next.down === (before?.down ?? 0)) continue;
      changed = true;
      if (replica === this.replica) [this.#up, this.#down] = [next.up, next.down];
      else this.#others.set(replica, next);
    }
    return changed;
  }

  state(): CounterChange {
    const own = this.#up + this.#down > 0 ? [{ replica: this.replica, up: this.#up, down: this.#down }] : [];
    return { type: this.#type, steps: [...own, ...this.#others.values()] };
  }
}
