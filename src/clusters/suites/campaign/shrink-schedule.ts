/** Shrinks a failing fault schedule on the real system. A smaller schedule counts only if it fails in m of n runs. */
import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import { type Scenario, smallerSchedules } from '../../../verdicts/scenario/index.ts';
import { failsOften, type TrialLimits } from './repeated-trial.ts';

export interface ShrinkOptions extends TrialLimits {
  /** Runs the scenario once. True if the wanted violation occurred, null if the run gave no answer. */
  readonly fails: (scenario: Scenario) => Promise<boolean | null>;
  /** Called before every run; false ends the shrinking with the smallest schedule so far. */
  readonly mayRun: () => boolean;
  readonly onCandidate?: (candidate: Scenario, best: Scenario) => void;
}

const SHRINK_FIELDS: OptionFields<ShrinkOptions> = {
  wanted: 'refuse',
  tries: 'refuse',
  slots: 'refuse',
  fails: 'refuse',
  mayRun: 'refuse',
  onCandidate: 'warn',
};

export interface ShrunkSchedule {
  readonly scenario: Scenario;
  /**
   * True if the original schedule failed again. False if it did not; it is then kept unchanged. null if time ran out
   * first.
   */
  readonly again: boolean | null;
  /** True if every smaller schedule was tried and did not fail. False if time ran out first. */
  readonly minimal: boolean;
}

export async function shrinkSchedule(failing: Scenario, options: ShrinkOptions): Promise<ShrunkSchedule> {
  checkFields('shrinkSchedule', options, SHRINK_FIELDS);
  let best = failing;
  /** Null: no more runs are allowed. */
  const ask = async (candidate: Scenario): Promise<boolean | null> => {
    options.onCandidate?.(candidate, best);
    const fails = await failsOften(() => options.fails(candidate), options, options.mayRun);
    if (fails === true) best = candidate;
    return fails;
  };
  const again = await ask(failing);
  if (again !== true) return { scenario: failing, again, minimal: false };
  const candidates = smallerSchedules(failing);
  for (let next = candidates.next(); next.done !== true; ) {
    const fails = await ask(next.value);
    if (fails === null) return { scenario: best, again, minimal: false };
    next = candidates.next(fails);
  }
  return { scenario: best, again, minimal: true };
}
