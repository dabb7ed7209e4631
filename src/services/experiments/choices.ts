/** The `random` of an operation in an experiment. Races need requests that meet on the same data, so its choices are not left to chance. */

import { Random } from '../../base/core/index.ts';
import type { Variation } from './variation.ts';

/** Up to this many choices count as a pick from a list. A larger range is drawn at random, because it usually makes a unique value. */
export const LONGEST_LIST = 16;

export class Choices extends Random {
  draws = 0;
  readonly listLengths: number[] = [];
  readonly variant: number;
  readonly variation: Variation | undefined;

  constructor(variant: number, variation?: Variation) {
    super(variant, 'choices');
    this.variant = variant;
    this.variation = variation;
  }

  override u32(): number {
    this.draws++;
    return super.u32();
  }

  override pick<T>(items: readonly T[]): T {
    this.listLengths.push(items.length);
    return super.pick(items);
  }

  /** Successive choices differ, so that a transfer gets two accounts. */
  override below(n: number): number {
    return n > LONGEST_LIST ? super.below(n) : (this.variant + this.draws++) % n;
  }
}
