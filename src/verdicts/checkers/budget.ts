/**
 * The budget of a checker. A search asks its meter before each step and before it enlarges a table. If the budget is
 * exhausted, the checker returns `unknown` with what it has decided.
 */
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import type { Budget } from './checker.ts';

const GIB = 1073741824;
/** Why a check ended when `expired()` said so. */
export const TIME_OVER = 'the time was over';
/** Steps between two questions to `expired`. */
const POLL_STEPS = 4096;

/** No limit on steps and time. Tables are still limited to 1 GiB, because larger ones could end the process. */
export const unlimitedBudget: Budget = { steps: Number.POSITIVE_INFINITY, bytes: GIB, expired: () => false };

/** The default budget: 100 million steps (some ten seconds) and 512 MiB. */
export const defaultBudget: Budget = { steps: 100_000_000, bytes: GIB / 2, expired: () => false };

const LIMIT_FIELDS: OptionFields<Parameters<typeof budgetOf>[0]> = {
  steps: { otherNames: ['maxSteps'] },
  bytes: { otherNames: ['maxBytes'] },
  expired: 'refuse',
};

/** Creates a budget. Omitted limits are unlimited. */
export function budgetOf(limits: { readonly steps?: number; readonly bytes?: number; readonly expired?: () => boolean }): Budget {
  checkFields('budgetOf', limits, LIMIT_FIELDS);
  return {
    steps: limits.steps ?? unlimitedBudget.steps,
    bytes: limits.bytes ?? unlimitedBudget.bytes,
    expired: limits.expired ?? unlimitedBudget.expired,
  };
}

/** Counts the steps and bytes of one check. Once `exhausted` is set, it stays set. */
export class Meter {
  steps = 0;
  /** The maximum number of bytes that the search tables used at one time. */
  peakBytes = 0;
  /** The limit that was reached, as text. Null while the budget lasts. */
  exhausted: string | null = null;
  readonly #budget: Budget;
  #pollAt = POLL_STEPS;

  constructor(budget: Budget) {
    this.#budget = budget;
    if (budget.expired()) this.exhausted = TIME_OVER;
  }

  /** Uses `steps`. Returns false if the budget is exhausted. */
  spend(steps: number): boolean {
    this.steps += steps;
    if (this.steps < this.#pollAt && this.steps <= this.#budget.steps) return this.exhausted === null;
    if (this.steps > this.#budget.steps) this.exhausted ??= `the budget of ${this.#budget.steps} steps was spent`;
    this.#pollAt = this.steps + POLL_STEPS;
    if (this.#budget.expired()) this.exhausted ??= TIME_OVER;
    return this.exhausted === null;
  }

  /** Whether the tables may have `bytes` bytes in total. */
  hold(bytes: number): boolean {
    if (bytes > this.#budget.bytes) {
      this.exhausted ??= `the search tables reached the limit of ${this.#budget.bytes} bytes`;
      return false;
    }
    if (bytes > this.peakBytes) this.peakBytes = bytes;
    return this.exhausted === null;
  }

  /** One of `parts` equal shares of the steps that are left. */
  share(parts: number): number {
    return Math.floor((this.#budget.steps - this.steps) / parts);
  }

  /** Adds the steps that a meter from `rest` has used. Its bytes are free again. */
  add(spent: Meter): void {
    this.peakBytes = Math.max(this.peakBytes, spent.peakBytes);
    this.spend(spent.steps);
  }

  /** Returns a meter for the remaining budget, with at most `share` of the steps. It uses the same clock. */
  rest(shareSteps: number): Meter {
    return new Meter({ ...this.#budget, steps: Math.max(0, Math.min(shareSteps, this.#budget.steps - this.steps)) });
  }
}
