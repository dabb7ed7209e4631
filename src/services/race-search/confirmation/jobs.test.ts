import { expect, it } from 'vitest';
import type { Change } from '../../database-changes/index.ts';
import type { Experiment, Outcome } from '../../experiments/index.ts';
import { pathsOf } from '../causes/suspects.ts';
import { Effects } from '../effects/effects.ts';
import { Examiner } from '../judge/examiner.ts';
import type { Knowledge, Objection } from '../judge/judge.ts';
import { Outcomes } from '../judge/outcomes.ts';
import { serialRun } from '../judge/serial-orders.ts';
import type { Survey } from '../survey/survey.ts';
import { MODEL_DATE_MS, ModelRunner } from '../testing.ts';

const runner = new ModelRunner({
  *add() {
    yield ['SET', 'totals', 1, (yield ['SELECT', 'totals', 1]) + 5];
  },
});
const OVERLAP: Experiment = {
  prefix: [],
  calls: [1, 2].map((id) => ({ operation: 'add', id, variant: 0, instance: id - 1, settleMs: 100 })),
  schedule: {
    kind: 'overlap',
    hold: { aim: { signature: 'api request: SELECT totals', occurrence: 0 }, forMs: 10 },
    leadMs: 0,
    holdsAgain: false,
  },
  settleMs: 100,
  probes: [],
};
const run = (experiment: Experiment) => ({ experiment, outcome: runner.carryOut({ experiment, processes: 'any' }).outcome as Outcome });

it('two jobs that race after the hold of a request belong to different calls', () => {
  const { outcome } = run(OVERLAP);
  const steps = outcome.steps.map(({ call, ...step }) => ({ ...step, isBackground: true }));
  const paths = pathsOf({ stepsOf: () => steps } as unknown as Survey, { experiment: OVERLAP, outcome: { ...outcome, steps } });
  expect([...paths].map(([call, path]) => `${call}: ${path.map(({ node }) => node)}`)).toEqual(['1: 1,1', '2: 2,2']);
});

it.each([
  ['heartbeats', 'no', true],
  ['totals', 'further', false],
])('a late write to %s needs %s serial runs to show whether the damage in totals is mended', (table, _, isDone) => {
  const effects = new Effects([], [], MODEL_DATE_MS);
  const examiner = new Examiner({
    effects,
    outcomes: new Outcomes(true),
    timing: runner.timing,
    abilities: [],
    isRealTime: true,
  } as unknown as Knowledge);
  const [trial, order] = [run(OVERLAP), run(serialRun(OVERLAP, [{ id: 1 }, { id: 2 }]))];
  const suspicion: Objection = { kind: 'effects', trial, order, difference: effects.differenceOf(trial, order) };
  const late: Change = { store: 'postgres', table, keyColumns: [], before: null, after: { amount: 5 } };
  const work = examiner.awaitMending(suspicion, true);
  work.next();
  expect(work.next({ outcome: { ...trial.outcome, changes: [...trial.outcome.changes, late] }, isFresh: false }).done).toBe(isDone);
});
