/** Scenario runs whose checks have their time budget on the real clock. Browsers have that clock too. */
import { type BudgetLimits, defaultLimits } from '../../verdicts/checkers/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import type { Subject } from '../index.ts';
import { type JudgedScenario, judgeScenario as judgeWithClock, type ScenarioRun, smallerScenario as shrinkWithClock } from '../index.ts';

const realClock = (): number => performance.now();

/** Runs a scenario on the simulator and checks it. Throws LC_SCENARIO before the run starts. */
export function judgeScenario(
  whole: Scenario,
  subject: Subject,
  limits: BudgetLimits = defaultLimits,
  nowMs = realClock,
): JudgedScenario & ScenarioRun {
  return judgeWithClock(whole, subject, limits, nowMs);
}

/** Reduces the faults of a scenario that breaks `check`. Returns the smallest scenario so far when `mayRun` returns false. */
export function smallerScenario(failing: Scenario, subject: Subject, check: string, mayRun: () => boolean): Scenario {
  return shrinkWithClock(failing, subject, check, mayRun, realClock);
}
