import { expect, it } from 'vitest';
import type { Experiment, ExperimentRequest, Outcome, Work } from '../experiments/index.ts';
import { Outcomes } from './outcomes.ts';
import { ModelRunner } from './testing.ts';

const calls = [1, 2].map((id) => ({ operation: 'signUp', id, variant: 0, instance: 0, settleMs: 0 }));
const twice: Experiment = { prefix: [], calls, schedule: { kind: 'serial', turns: [{ id: 1 }, { id: 2 }] }, settleMs: 0, probes: [] };

/** The processes that are asked for if the second call gets status 401 whenever `isRefused`. */
function processesFor(isRefused: (request: ExperimentRequest) => boolean): readonly string[] {
  const runner = new ModelRunner({
    *signUp() {
      yield ['ADD', 'users', 1, 1];
    },
  });
  const work = new Outcomes().of(twice);
  for (let step = work.next(); step.done !== true; ) {
    const { outcome, isFresh } = runner.carryOut(step.value) as { outcome: Outcome; isFresh: boolean };
    const refusal = isRefused(step.value) ? { ok: false, status: 401 } : {};
    const answers = outcome.answers.map((answer) => (answer.id === 2 ? { ...answer, ...refusal } : answer));
    step = work.next({ outcome: { ...outcome, answers, prepared: { texts: [], hasExpired: false, mayBeGone: false } }, isFresh });
  }
  return runner.requests.map(({ processes }) => processes);
}

it('status 401 for a duplicate costs no new processes, because the call succeeds alone', () => {
  expect(processesFor(({ experiment }) => experiment.calls.length === 2)).toEqual(['any', 'any']);
});

it('an experiment runs again on new processes if its login is gone', () => {
  expect(processesFor(({ processes }) => processes === 'any')).toEqual(['any', 'any', 'fresh', 'fresh']);
});

it('the experiment after a writing request without any step gets new processes', async () => {
  const [runner, outcomes] = [new ModelRunner({ *signUp() {} }), new Outcomes()];
  const idle: Experiment = { ...twice, calls: [] };
  function* runAll(): Work<void> {
    for (const experiment of [twice, idle, idle]) yield* outcomes.run(experiment, 'any');
  }
  await runner.run(runAll());
  expect(runner.requests.map(({ processes }) => processes)).toEqual(['any', 'fresh', 'any']);
});
