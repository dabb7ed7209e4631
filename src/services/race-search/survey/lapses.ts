/** A request that is refused has no races. So a pass needs requests that have worked, and that still work at the end of the search. */
import type { Work } from '../../experiments/index.ts';
import { type Survey, succeeded } from './survey.ts';

/** Empty if some operation has succeeded. A page view does not make up for refused actions. */
export function describeOnlyRefusals({ profiles, starts }: Survey): readonly string[] {
  const views = starts.recorded?.operations.flatMap(({ name, isPageView }) => (isPageView ? name : [])) ?? [];
  const all = [...profiles.values()].filter(({ operation, found }) => !views.includes(operation) || !succeeded(found));
  if (all.length === 0 || all.some(({ found }) => succeeded(found))) return [];
  const errors = all.map(({ operation, found }) => `${operation}: ${found.outcome.answers[0]?.error}`);
  return [`no operation succeeded (${errors.join(', ')}): check the login and the stubs in \`hosts\`, or add a request that succeeds`];
}

/** Repeats the first run of each operation that has not worked in its latest experiment. It may only have lost a race there. */
export function* findLapses(survey: Survey): Work<void> {
  const { outcomes } = survey.knowledge;
  for (const { operation, found } of survey.profilesOf([...outcomes.failingOperations])) {
    const { experiment } = found;
    function* whyLapsed(processes: 'any' | 'fresh'): Work<string | null> {
      const { outcome } = yield* outcomes.run(experiment, processes);
      const [before, now] = [found.outcome.answers[0], outcome.answers[0]];
      if (now?.ok === false && now.error !== before?.error) return `it got ${now.error}`;
      return survey.starts.whyNotReplayed(found) === null ? survey.starts.whyNotReplayed({ experiment, outcome }) : null;
    }
    const reason = outcomes.replayFailures.has(operation) ? null : (yield* whyLapsed('any')) && (yield* whyLapsed('fresh'));
    const advice = 'Look for a token, signature or date that expires, and make it last longer';
    if (reason !== null) outcomes.replayFailures.set(operation, `${operation} stopped working during the search: ${reason}. ${advice}`);
  }
}
