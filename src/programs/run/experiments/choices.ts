/** The `random` of an operation in an experiment. Races need requests that meet on the same data, so its choices are not left to chance. */
import { Random } from '../../../core/index.ts';

/** A larger range is taken for the source of a unique value, such as an e-mail address. */
const LONGEST_LIST = 16;

export class Choices extends Random {
  draws = 0;
  readonly #variant: number;

  constructor(variant: number) {
    super(variant, 'choices');
    this.#variant = variant;
  }

  override u32(): number {
    this.draws++;
    return super.u32();
  }

  /** Successive choices differ, so that a transfer gets two accounts. */
  override below(n: number): number {
    return n > LONGEST_LIST ? super.below(n) : (this.#variant + this.draws++) % n;
  }
}
