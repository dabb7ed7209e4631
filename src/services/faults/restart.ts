/** All instances restart after a change. A new process has to answer like a process that has seen all requests. */
import { hasEffect } from '../steps/index.ts';
import type { ReplayScope, Trial } from './fault.ts';
import { changeOf, changesToTry, replayFault, runReference } from './replay.ts';

/** Ignores background writes outside jobs: a startup writes its own data, and a killed process loses the writes it has buffered. */
function scopeOf(...trials: readonly Trial[]): ReplayScope {
  const steps = trials.flatMap(({ outcome }) => outcome.steps);
  return { ignoredData: steps.flatMap((step) => (step.isBackground && step.job === undefined && hasEffect(step) ? step.writes : [])) };
}

export const restart = replayFault({
  name: 'restart',
  askedBy: ['deploy', 'restart'],
  findingKind: 'instance',
  placeKind: 'restart',
  *cases(search) {
    const { hasTwoFronts, needsOneInstance, requests } = search.replays;
    const reference = hasTwoFronts && !needsOneInstance ? yield* runReference(search) : null;
    if (reference === null) return;
    const { changes } = reference.experiment.schedule;
    const last = changes.slice(-1).filter((id) => id < requests.length);
    for (const id of new Set([...last, ...changesToTry(search, changes).filter((each) => each < requests.length)])) {
      const experiment = { ...reference.experiment, schedule: { kind: 'replay', fault: 'restart', changes, at: [id] } as const };
      const { answers } = yield* search.run(experiment);
      const refused = answers.filter(({ status }, i) => status === 401 && reference.outcome.answers[i]?.ok === true);
      if (refused.length > 0) return search.addLimit('a restart between two requests, because the logins do not survive it');
      yield* search.replays.attempt(experiment, scopeOf);
    }
  },
  disturb: async (stage) => stage.replays?.restart(),
  scopeOf,
  causeOf: () => 'state in memory',
  circumstance: ({ experiment }) => `the service restarts after ${changeOf(experiment)?.operation}`,
  describe: ({ experiment }) => ({
    sides: ['without a restart', 'after a restart'],
    reference: 'a run without a restart',
    events: [`All instances restart after ${changeOf(experiment)?.operation}.`],
  }),
});
