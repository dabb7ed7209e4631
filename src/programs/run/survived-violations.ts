/**
 * Runs that go on after a crash, a failed assertion or a failed `check`, so that none hides what comes after it. Such a run counts
 * each violation among its goals. To show one of them, the same plan runs again and ends at it.
 */
import type { InvariantViolation } from '../../core/index.ts';
import type { Plan, Settings, Violation } from '../../simulation/index.ts';
import { withoutValues } from '../../traffic/index.ts';

const GOAL = 'survived ';

export type SurvivedViolation = Pick<Violation, 'invariant' | 'message'>;

/** Stays the same while the run is shrunk. `check` fails at most once in a run. */
const keyOf = ({ invariant, message }: SurvivedViolation): string =>
  invariant === 'check' ? invariant : withoutValues(message.split('\n', 1)[0] as string);

export const isSurvivedGoal = (goal: string): boolean => goal.startsWith(GOAL);

/** In the order in which they first happened. */
export function survivedViolations(coverage: ReadonlyMap<string, number>): readonly SurvivedViolation[] {
  const messages = [...coverage.keys()].filter(isSurvivedGoal).map((goal) => goal.slice(GOAL.length));
  return messages.map((message) => ({ invariant: message.slice(0, message.indexOf(':')), message }));
}

/** The same plan, which survives all violations that a run can survive. */
export function surviving(plan: Plan): Plan {
  const { endsAt, ...settings } = plan.settings;
  return { ...plan, settings: { ...settings, survives: true } };
}

/** The same plan, which ends at this violation. It survives the others as before. */
export const endingAt = (plan: Plan, violation: SurvivedViolation): Plan => ({
  ...plan,
  settings: { ...plan.settings, endsAt: keyOf(violation) },
});

/** Records the violation if the run survives it. Returns false if it ends the run. */
export function survive({ survives, endsAt }: Settings, violation: InvariantViolation, reach: (goal: string) => void): boolean {
  if (survives !== true || keyOf(violation) === endsAt) return false;
  reach(GOAL + violation.message);
  return true;
}
