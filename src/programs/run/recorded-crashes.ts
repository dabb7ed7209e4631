/** Runs that go on after a crash. The supervisor restarts the process, and the run counts the crash among its goals. */
import type { Plan, Settings } from '../../simulation/index.ts';
import { withoutValues } from '../traffic/requests.ts';

const GOAL = 'crash of ';

export interface RecordedCrash {
  readonly service: string;
  /** Why the process ended. */
  readonly error: string;
}

const crashGoal = ({ service, error }: RecordedCrash): string => `${GOAL}${service}: ${error}`;

export const isCrashGoal = (goal: string): boolean => goal.startsWith(GOAL);

/** In the order in which they first happened. */
export function recordedCrashes(coverage: ReadonlyMap<string, number>): readonly RecordedCrash[] {
  return [...coverage.keys()].filter(isCrashGoal).map((goal) => {
    const end = goal.indexOf(': ');
    return { service: goal.slice(GOAL.length, end), error: goal.slice(end + 2) };
  });
}

/** The same plan, in which no crash ends the run. */
export const survivingCrashes = (plan: Plan): Plan => ({ ...plan, settings: { ...plan.settings, survivesCrashes: true } });

/** The same plan, in which this crash is the violation. It survives the others as before. */
export const endingAtCrash = (plan: Plan, crash: RecordedCrash): Plan => ({
  ...plan,
  settings: { ...plan.settings, endsAtCrash: withoutValues(crashGoal(crash)) },
});

/** Records the crash if the run survives it. Returns false if the crash is the run's violation. */
export function recordCrash({ survivesCrashes, endsAtCrash }: Settings, crash: RecordedCrash, reach: (goal: string) => void): boolean {
  const goal = crashGoal(crash);
  if (survivesCrashes !== true || withoutValues(goal) === endsAtCrash) return false;
  reach(goal);
  return true;
}
