/** Applies a stall or a failing step to periodic jobs. No effect may happen more often than in an undisturbed run that lasts longer. */
import { groupBy } from '../../base/core/index.ts';
import type { Outcome, PeriodicSchedule } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import type { CallFault } from './fault.ts';
import type { Interruption } from './interruption.ts';
import { approachJob, findPeriodicJobs, JOB_MS, MINUTE_MS, waitForStep } from './periodic-jobs.ts';
import { holdUntilTakeover } from './takeover.ts';

/** Two steps cover the first two items of a batch. A failure at the second item shows whether the whole batch is retried. */
const MOST_STEPS_PER_JOB = 2;

const isCallWithEffect = (step: ServiceStep): boolean => step.kind === 'call' && hasEffect(step);
const repeatsStatement = ({ steps }: Outcome): boolean =>
  [...groupBy(steps.filter(hasEffect), ({ signature }) => signature).values()].some(({ length }) => length > 1);

export const inPeriodicJobs = (fault: Interruption): CallFault<PeriodicSchedule> => ({
  name: `periodic-${fault.name}`,
  askedBy: fault.askedBy,
  ...(fault.placeKind && { placeKind: fault.placeKind }),
  ...(fault.losesNoAnswer && { losesNoAnswer: true }),
  needs: { ability: 'periodic', words: `${fault.needs.words} in a periodic job` },
  effect: 'waits',
  findingKind: 'periodic',
  isIn: ({ schedule }) => schedule.kind === 'periodic' && schedule.fault === fault.name,
  *cases(search) {
    const found = yield* findPeriodicJobs(search);
    if (found === null) return;
    for (const { newSteps, path, experimentWith } of found.jobs) {
      if (fault.needs.ability === 'fail' && !newSteps.some(isCallWithEffect)) continue;
      // `approachJob` resets the occurrence counters, so occurrences are known only for statements that this job is the first to send.
      const targets = [...fault.stepsIn(path, found.day, search)].filter((step) =>
        newSteps.some(({ signature }) => signature === step.signature),
      );
      // The first step of a job may be read-only, such as a health check. So the first step with an effect is stalled too.
      const stalled = targets.filter((step, i) => i === 0 || step === targets.find(hasEffect));
      for (const { signature, occurrence, isBefore } of fault.needs.ability === 'fail' ? targets.slice(0, MOST_STEPS_PER_JOB) : stalled)
        yield* search.attempt(experimentWith({ fault: fault.name, aim: { signature, occurrence, ...(isBefore && { isBefore }) } }));
    }
  },
  async run(stage, _, { travelMs, aim }) {
    const result = { answers: [], wasBlocked: false, hit: null as Outcome['hit'], heldMs: 0 };
    if (aim === undefined) return result;
    await approachJob(stage, travelMs);
    let isTakenOver = false;
    await fault.inject(stage, async (effect, whileHeld) => {
      result.hit = await waitForStep(stage, aim, effect);
      const [startMs, stepCount] = [stage.nowMs, stage.control.steps.length];
      if (result.hit !== null) await whileHeld?.(result.hit.step);
      result.heldMs = stage.nowMs - startMs;
      isTakenOver = stage.control.steps.slice(stepCount).some(({ signature }) => signature === aim.signature);
      stage.control.release();
    });
    await stage.recover();
    // The job may retry after a back-off, or leave the work to its next run.
    if (result.hit !== null && !isTakenOver) await holdUntilTakeover(stage, result.hit.step, stage.timing.longestStallMs ?? 0);
    await stage.sleep(JOB_MS);
    return result;
  },
  *judge({ experiment, outcome }, oracle) {
    if (!repeatsStatement(outcome)) return null;
    const { fault: _fault, aim: _aim, ...schedule } = experiment.schedule;
    const watchMs = MINUTE_MS * (Math.ceil((outcome.durationMs - schedule.travelMs) / MINUTE_MS) + 1);
    const undisturbed = yield* oracle.run({ ...experiment, schedule: { ...schedule, watchMs } });
    return yield* oracle.expectNoDuplicates(undisturbed, schedule.data ?? []);
  },
  diagnose({ before, repeated }, trial) {
    const kind = trial.outcome.stall === 'resumed' ? 'overlapping runs' : (fault.causeOfRepetition?.(trial) ?? 'repeated effect');
    return { kind, first: before.at(-1), harmful: repeated };
  },
  circumstance: ({ experiment }) => `periodic work of ${experiment.schedule.service} is ${fault.participle ?? 'interrupted'}`,
  describe: (trial, _, timing) => ({
    sides: ['undisturbed', fault.participle ?? 'interrupted'],
    reference: 'an undisturbed run',
    events: [fault.event(trial, timing)],
    answers: 'No request is in flight.',
  }),
});
