/** Reduces the faults of a simulated scenario that breaks a check. Equal scenarios give equal runs, so one run decides each. */
import { defaultLimits } from '../../verdicts/checkers/index.ts';
import { type Scenario, smallerSchedules } from '../../verdicts/scenario/index.ts';
import type { Subject } from '../definition/subject.ts';
import { judgeScenario } from './scenario-checks.ts';

/** Returns the smallest scenario so far when `mayRun` returns false. */
export function smallerScenario(failing: Scenario, subject: Subject, check: string, mayRun: () => boolean, nowMs: () => number): Scenario {
  let best = failing;
  const candidates = smallerSchedules(failing);
  for (let next = candidates.next(); next.done !== true && mayRun(); ) {
    const { checks } = judgeScenario(next.value, subject, defaultLimits, nowMs);
    const fails = checks.some(({ check: judged, result }) => judged === check && result.verdict === 'violation');
    if (fails) best = next.value;
    next = candidates.next(fails);
  }
  return best;
}
