/** The last step of shrinking: removes the repetitions that a failure does not need. */
import type { SmallFailure } from '../../../../clusters/suites/index.ts';
import { type Plan, type RunResult, replayOf, type Subject, simulate } from '../../../../simulator/index.ts';
import type { PlannedRedelivery } from '../../run/redelivery/planned-redelivery.ts';
import { settingsOf, withSettings } from '../../run/settings.ts';

/** Call it within a turn. */
export function withFewerRedeliveries(
  subject: Subject,
  given: SmallFailure,
  fails: (plan: Plan, result: RunResult) => boolean,
  shouldStop: () => boolean,
): SmallFailure {
  let small = given;
  const current = (): readonly PlannedRedelivery[] => settingsOf(small.replay.plan).redeliveries;
  const tryOnly = (kept: readonly PlannedRedelivery[]): boolean => {
    if (kept.length === current().length || shouldStop()) return false;
    const plan = withSettings(small.replay.plan, { redeliveries: kept });
    const result = simulate(subject, plan);
    small = { ...small, attempts: small.attempts + 1 };
    if (!fails(plan, result)) return false;
    const after = { ...small.after, steps: result.violation?.step ?? result.steps };
    small = { ...small, replay: replayOf(small.replay.subject, plan, result), after };
    return true;
  };
  if (tryOnly([])) return small;
  const ids = new Set(small.replay.plan.workload.planned?.map(({ value }) => value));
  tryOnly(current().filter(({ id }) => ids.has(id)));
  for (const redelivery of current().toReversed()) if (current().length > 1) tryOnly(current().filter((other) => other !== redelivery));
  return small;
}
