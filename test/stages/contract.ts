/**
 * What every stage promises, stated as experiments and their outcomes. `real.ci.ts` and `simulated.ci.ts` run these tests.
 * An overlap is shown by a rendezvous in the service, and a duration only by a lower bound, so no test depends on speed.
 */
import { describe, expect, it, type TestContext } from 'vitest';
import { SLOW_ROW_MS } from '../../src/services/database-changes/index.ts';
import type { Ability, Experiment, ExperimentReply, Outcome, Runner, Work } from '../../src/services/experiments/index.ts';
import type { Aim, ServiceStep } from '../../src/services/steps/index.ts';
import { type Operation, REMINDER_MS, ROW_COUNT } from './service.ts';

type Schedule = Experiment['schedule'];
type Test = (runner: Runner) => Promise<void>;
type Tests = { readonly [title: string]: Test };

/** A hold that ends only with the other call. */
const LONG_HOLD_MS = 60_000;
const SHORT_MS = 100;
const OFFSET_US = SHORT_MS * 1000;
const PROBE_ID = 9;

const callOf = (operation: Operation, id: number, instance = 0) => ({ operation, id, variant: 0, instance, settleMs: 0 });
const inTurn = (...ids: number[]): Schedule => ({ kind: 'serial', turns: ids.map((id) => ({ id })) });
const overlap = (aim: Aim, forMs = LONG_HOLD_MS, leadMs = 0): Schedule => ({
  kind: 'overlap',
  hold: { aim, forMs },
  leadMs,
  holdsAgain: false,
});

/** The calls have the ids 1, 2 and so on. */
function experimentOf(operations: readonly Operation[], schedule: Schedule, more: Partial<Experiment> = {}): Experiment {
  return { prefix: [], calls: operations.map((operation, i) => callOf(operation, i + 1)), schedule, settleMs: 0, probes: [], ...more };
}

async function repliesTo(runner: Runner, experiments: readonly Experiment[]): Promise<readonly ExperimentReply[]> {
  const replies: ExperimentReply[] = [];
  function* ask(): Work<void> {
    for (const experiment of experiments) replies.push(yield { experiment, processes: 'any' });
  }
  await runner.run(ask(), () => true);
  return replies;
}

async function run(runner: Runner, ...parts: Parameters<typeof experimentOf>): Promise<Outcome> {
  const [reply] = await repliesTo(runner, [experimentOf(...parts)]);
  expect(reply).not.toHaveProperty('breakdown');
  return reply?.outcome as Outcome;
}

/** The entries of the log after the experiment, separated by spaces. */
async function logAfter(runner: Runner, operations: readonly Operation[], schedule: Schedule): Promise<string> {
  const { probeAnswers } = await run(runner, operations, schedule, { probes: [callOf('readLog', PROBE_ID)] });
  return ((probeAnswers[0]?.body ?? []) as readonly string[]).join(' ');
}

/** Aims at the step whose text begins with `start`, as the search does: by its signature in a run of the operation alone. */
async function aimAt(runner: Runner, operation: Operation, start: string): Promise<Aim> {
  const { steps } = await run(runner, [], inTurn(3), { calls: [callOf(operation, 3)] });
  const { signature, occurrence } = steps.find(({ text }) => text.startsWith(start)) as ServiceStep;
  return { signature, occurrence };
}

/** The id and the body of each answer, in the order in which the calls ended. */
const bodiesOf = ({ answers }: Outcome) => answers.map(({ id, body }) => [id, body]);
const verbsOf = ({ steps }: Outcome): string => steps.map(({ text }) => text.split(' ')[0]).join(' ');
const msBetween = (earlier?: ServiceStep, later?: ServiceStep): number => (Number(later?.atUs) - Number(earlier?.atUs)) / 1000;

const GATES: Tests = {
  async 'a gate lets exactly the allowed requests pass'(runner) {
    const turns = [{ id: 2, requests: 1 }, { id: 1, requests: 2 }, { id: 2, requests: 0 }, { id: 1 }, { id: 2 }];
    expect(await logAfter(runner, ['appendThree', 'appendThree'], { kind: 'serial', turns })).toBe('2a 1a 1b 1c 2b 2c');
  },
  async 'a lost request never reaches the service, and a lost answer comes after its effect'(runner) {
    const losing = (loses: 'request' | 'answer'): Schedule => ({ kind: 'serial', turns: [{ id: 1, requests: 2, loses }, { id: 1 }] });
    expect(await logAfter(runner, ['appendThree'], losing('request'))).toBe('1a 1a 1b 1c');
    expect(await logAfter(runner, ['appendThree'], losing('answer'))).toBe('1a 1b 1a 1b 1c');
  },
  async 'the calls of a serial schedule do not overlap, even while a step is held'(runner) {
    const hold = { id: 2, aim: await aimAt(runner, 'increment', 'SELECT'), forMs: SHORT_MS };
    const outcome = await run(runner, ['increment', 'increment'], { kind: 'serial', turns: [{ id: 2 }, { id: 1 }], hold });
    expect(bodiesOf(outcome)).toEqual([
      [2, 0],
      [1, 1],
    ]);
    expect(verbsOf(outcome)).toBe('SELECT UPDATE SELECT UPDATE');
    expect(msBetween(outcome.steps[0], outcome.steps[1])).toBeGreaterThan(SHORT_MS / 2);
  },
  async 'each call goes to the instance that it names'(runner) {
    const calls = [callOf('append', 1, 1), callOf('append', 2, 0), callOf('append', 3, 1)];
    const { steps } = await run(runner, [], inTurn(1, 2, 3), { calls });
    expect(steps.map(({ node }) => node === steps[0]?.node)).toEqual([true, false, true]);
  },
};

const HOLDS: Tests = {
  async 'a held answer keeps its call waiting while another call runs, and the hold ends with that call'(runner) {
    const aim = await aimAt(runner, 'increment', 'SELECT');
    const outcome = await run(runner, ['increment', 'increment'], overlap(aim));
    expect(bodiesOf(outcome)).toEqual([
      [2, 0],
      [1, 0],
    ]);
    expect(outcome).toMatchObject({ hit: { step: aim, request: 1 }, wasBlocked: false });
    expect(outcome.steps.map(({ isDuringHold }) => isDuringHold === true)).toEqual([false, true, true, false]);
    expect(outcome.heldMs).toBeLessThan(LONG_HOLD_MS);
  },
  async 'a write has taken effect while its answer is held, but not while it is held before its statement'(runner) {
    const aim = await aimAt(runner, 'increment', 'UPDATE');
    expect(bodiesOf(await run(runner, ['increment', 'increment'], overlap(aim)))).toEqual([
      [2, 1],
      [1, 0],
    ]);
    expect(bodiesOf(await run(runner, ['increment', 'increment'], overlap({ ...aim, isBefore: true })))).toEqual([
      [2, 0],
      [1, 0],
    ]);
  },
  async 'a hold hits the targeted occurrence of a step'(runner) {
    const aim = { ...(await aimAt(runner, 'appendThree', 'INSERT')), occurrence: 1 };
    expect(await logAfter(runner, ['appendThree', 'append'], overlap(aim))).toBe('1a 1b 2 1c');
  },
  async 'a call that waits for a lock in the database is reported as blocked, and ends after the hold'(runner) {
    const aim = await aimAt(runner, 'incrementInTransaction', 'SELECT');
    const outcome = await run(runner, ['incrementInTransaction', 'incrementInTransaction'], overlap(aim, SHORT_MS));
    expect(outcome.wasBlocked).toBe(true);
    expect(bodiesOf(outcome).toSorted()).toEqual([
      [1, 0],
      [2, 1],
    ]);
  },
  async 'a call that waits for a mutex in the service is reported as blocked when the limit of the hold is over'(runner) {
    const aim = await aimAt(runner, 'incrementInMutex', 'SELECT');
    const outcome = await run(runner, ['incrementInMutex', 'incrementInMutex'], overlap(aim, SHORT_MS));
    expect(outcome.wasBlocked).toBe(true);
    expect(outcome.heldMs).toBeGreaterThanOrEqual(SHORT_MS);
    expect(bodiesOf(outcome).toSorted()).toEqual([
      [1, 0],
      [2, 1],
    ]);
  },
  async 'a hold whose target step never comes is reported, and holds no step of the next call'(runner) {
    const outcome = await run(runner, ['append', 'increment'], overlap(await aimAt(runner, 'increment', 'SELECT')));
    expect(outcome).toMatchObject({
      hit: null,
      wasBlocked: false,
      answers: [
        { id: 1, ok: true },
        { id: 2, ok: true },
      ],
    });
  },
};

const PHASES: Tests = {
  async 'the prefix runs before the group and the probes after it, and each has its own results'(runner) {
    const more = { prefix: [callOf('append', PROBE_ID - 1)], probes: [callOf('readLog', PROBE_ID)] };
    const outcome = await run(runner, ['append'], inTurn(1), more);
    expect(outcome).toMatchObject({
      prefixChanges: [{ after: { entry: '8' } }],
      changes: [{ after: { entry: '1' } }],
      probeAnswers: [{ body: ['8', '1'] }],
    });
    expect(verbsOf(outcome)).toBe('INSERT');
  },
  async 'the databases are put back between two experiments on the same processes'(runner) {
    const experiment = experimentOf(['increment', 'append', 'readLog'], inTurn(1, 2, 3));
    const [first, second] = await repliesTo(runner, [experiment, experiment]);
    expect(second?.isFresh).toBe(false);
    expect(bodiesOf(second?.outcome as Outcome)).toEqual([
      [1, 0],
      [2, []],
      [3, ['2']],
    ]);
    expect(first?.outcome?.changes).toHaveLength(2);
    expect(second?.outcome?.changes).toEqual(first?.outcome?.changes);
  },
};

/** The fault hits the INSERT of an operation that logs how many attempts its process has seen. */
async function interrupt(runner: Runner, fault: 'kill' | 'reset' | 'stall'): Promise<Outcome> {
  const aim = await aimAt(runner, 'countAttempts', 'INSERT');
  return run(
    runner,
    ['countAttempts'],
    { kind: 'retry', aim, fault, waitMs: runner.timing.retryMs },
    { prefix: [callOf('resetAttempts', PROBE_ID)] },
  );
}

async function runStatementsTogether(runner: Runner, operation: Operation, start: string): Promise<Outcome> {
  const before = { ...(await aimAt(runner, operation, start)), isBefore: true };
  const slowRows = { tables: ['stock'], aims: [before, before], waitMs: LONG_HOLD_MS };
  return run(runner, [operation, operation], { kind: 'together', offsetUs: OFFSET_US, leading: [0, 0], slowRows });
}

const redelivery = (repetition: (Schedule & { readonly kind: 'redelivery' })['repetition'] & object): Schedule => ({
  kind: 'redelivery',
  pauseMs: 0,
  lateMs: 0,
  repetition,
});

/** A new ability does not compile without its tests. */
const ABILITIES: { readonly [ability in Ability]: Tests } = {
  kill: {
    async 'the process dies after the step, and the client tries again on a new process'(runner) {
      const { answers, crashes } = await interrupt(runner, 'kill');
      expect(answers).toMatchObject([{ ok: false }, { ok: true, body: ['attempt 1', 'attempt 1'] }]);
      expect(crashes).toEqual([]);
    },
  },
  reset: {
    async 'the answer to the step is lost, and the client tries again on the same process'(runner) {
      expect((await interrupt(runner, 'reset')).answers).toMatchObject([{ status: 500 }, { ok: true, body: ['attempt 1', 'attempt 2'] }]);
    },
  },
  stall: {
    async 'the answer to the step comes late, and the call succeeds'(runner) {
      const { answers, steps } = await interrupt(runner, 'stall');
      expect(answers).toMatchObject([{ ok: true, body: ['attempt 1'] }]);
      expect(msBetween(steps[0], steps[1])).toBeGreaterThanOrEqual(runner.timing.stallMs);
    },
    async 'the second call begins after the lead, while the first call is still held'(runner) {
      const { stallMs } = runner.timing;
      const outcome = await run(
        runner,
        ['increment', 'increment'],
        overlap(await aimAt(runner, 'increment', 'SELECT'), LONG_HOLD_MS, stallMs),
      );
      expect(bodiesOf(outcome)).toEqual([
        [2, 0],
        [1, 0],
      ]);
      expect(msBetween(outcome.steps[0], outcome.steps[1])).toBeGreaterThanOrEqual(stallMs);
    },
  },
  fail: {
    async 'the connection is cut before the commit, so only the second attempt takes effect'(runner) {
      const aim = await aimAt(runner, 'incrementInTransaction', 'UPDATE');
      const outcome = await run(runner, ['incrementInTransaction'], { kind: 'retry', aim, fault: 'lost-commit', waitMs: 0 });
      expect(outcome).toMatchObject({ answers: [{ status: 500 }, { ok: true, body: 0 }], changes: [{ after: { n: 1 } }] });
    },
    async 'an outside call gets status 503, and does not reach its host'(runner) {
      const aim = { ...(await aimAt(runner, 'charge', 'POST')), isBefore: true };
      const outcome = await run(runner, ['charge'], { kind: 'retry', aim, fault: 'outage', waitMs: 0 });
      expect(outcome).toMatchObject({ answers: [{ body: 503 }], outsideCalls: [] });
    },
  },
  timeout: {
    async 'an outside call takes effect, and is held until the service gives up'(runner) {
      const outcome = await run(runner, ['charge'], {
        kind: 'retry',
        aim: await aimAt(runner, 'charge', 'POST'),
        fault: 'timeout',
        waitMs: 0,
      });
      expect(outcome).toMatchObject({ stall: 'gave-up', answers: [{ body: 'TimeoutError' }], outsideCalls: [{ path: '/charges' }] });
    },
  },
  periodic: {
    async 'time passes without any call, and the date is right again afterwards'(runner) {
      const outcome = await run(runner, [], { kind: 'periodic', travelMs: 2 * REMINDER_MS }, { prefix: [callOf('remind', PROBE_ID)] });
      expect(outcome.changes).toMatchObject([{ after: { entry: 'reminder' } }]);
      const { answers } = await run(runner, ['readDates'], inTurn(1));
      expect(Math.max(...((answers[0] as Outcome['answers'][number]).body as number[])) - Date.now()).toBeLessThanOrEqual(0);
    },
  },
  jobs: {
    async 'the background work of the first call is held until the second call has ended'(runner) {
      const first = { ...callOf('appendAfterAnswer', 1), settleMs: 3000 };
      const { steps } = await run(runner, [], inTurn(1), { calls: [first], settleMs: first.settleMs });
      const aim = { signature: steps[0]?.signature as string, occurrence: 0, isBefore: true };
      const logWith = async (schedule: Schedule) => {
        const more = { calls: [first, callOf('append', 2, 1)], probes: [callOf('readLog', PROBE_ID)] };
        return (await run(runner, [], schedule, more)).probeAnswers[0]?.body;
      };
      expect(await logWith({ kind: 'late-job', job: 'append' })).toEqual(['job', '2']);
      expect(await logWith({ kind: 'late-job', job: 'append', aim })).toEqual(['2', 'job']);
    },
  },
  lag: {
    async 'a replica misses a write under lag, and has the write without lag'(runner) {
      const aim = await aimAt(runner, 'readReplica', 'INSERT');
      expect(bodiesOf(await run(runner, ['readReplica'], inTurn(1)))).toEqual([[1, ['new']]]);
      expect(bodiesOf(await run(runner, ['readReplica'], { kind: 'retry', aim, fault: 'lag', waitMs: 0 }))).toEqual([[1, []]]);
    },
  },
  together: {
    async 'two requests overlap, with and without an offset'(runner) {
      for (const offsetUs of [0, OFFSET_US]) {
        const outcome = await run(runner, ['meet', 'meet'], { kind: 'together', offsetUs, leading: [0, 0] });
        expect(bodiesOf(outcome).toSorted(), `offset ${offsetUs}`).toEqual([
          [1, true],
          [2, true],
        ]);
        expect(outcome.steps.findLast(({ text }) => text.startsWith('INSERT'))?.atUs).toBeGreaterThanOrEqual(offsetUs);
      }
    },
    async 'the leading requests come first, and the remaining requests follow in turn'(runner) {
      const log = await logAfter(runner, ['appendThree', 'appendThree'], { kind: 'together', offsetUs: 0, leading: [1, 1] });
      expect(log).toMatch(/^1a 2a (1b 2b|2b 1b) 1c 2c$/);
    },
  },
  'slow-rows': {
    async 'two statements overlap, although one has a lead'(runner) {
      const { answers, steps } = await runStatementsTogether(runner, 'crossLocks', 'SELECT');
      expect(answers.map(({ status }) => status).toSorted()).toEqual([200, 500]);
      expect(steps.flatMap(({ collision }) => collision ?? [])).toEqual(['a deadlock']);
    },
    async 'a statement pauses after each row that it writes'(runner) {
      const { answers } = await runStatementsTogether(runner, 'updateRows', 'WITH');
      expect(Math.min(...answers.map(({ body }) => Number(body)))).toBeGreaterThanOrEqual((ROW_COUNT - 1) * SLOW_ROW_MS);
    },
  },
  redelivery: {
    async 'a request comes again at the moment that the schedule names'(runner) {
      const logOf = (repetition: Parameters<typeof redelivery>[0]) => logAfter(runner, ['appendThree', 'append'], redelivery(repetition));
      expect(await logOf({ moment: 'together', request: 1, instance: 0 })).toBe('1a 1b 1b 1c 2');
      expect(await logOf({ moment: 'between', request: 0, after: 1, instance: 1 })).toBe('1a 1b 1a 1c 2');
      expect(await logOf({ moment: 'end', request: 1, instance: 0 })).toBe('1a 1b 1c 2 1b');
    },
    async 'a request comes again while a step of the original is held'(runner) {
      const hold = { aim: await aimAt(runner, 'increment', 'SELECT'), forMs: 1000 };
      const outcome = await run(runner, ['increment'], redelivery({ moment: 'held', hold, instance: 0 }));
      expect(verbsOf(outcome)).toBe('SELECT SELECT UPDATE UPDATE');
      expect(outcome.redelivery?.repeated).toEqual({ request: 0, statuses: [200] });
    },
  },
  replay: {
    async 'the calls run in turn on new processes, and a restart empties the memory'(runner) {
      const attemptsAfter = async (at: number[]) => {
        const { answers } = await run(runner, ['countAttempts', 'countAttempts'], {
          kind: 'replay',
          fault: 'restart',
          changes: [1, 2],
          at,
        });
        return answers[1]?.body;
      };
      expect(await attemptsAfter([])).toEqual(['attempt 1', 'attempt 2']);
      expect(await attemptsAfter([1])).toEqual(['attempt 1', 'attempt 1']);
    },
  },
  start: {
    async 'the instances start on the result of `setup`, and the next experiment has its usual state'(runner) {
      const { started } = await run(runner, [], { kind: 'start' });
      expect(started).toMatchObject({ failure: null, rowCounts: { log: 0, stock: ROW_COUNT } });
      expect(await logAfter(runner, ['append'], inTurn(1))).toBe('1');
    },
  },
  'skip-time': {
    async 'time is skipped, so a timer longer than the timeout of this test fires'(runner) {
      const { changes } = await run(runner, ['remind'], inTurn(1), { settleMs: REMINDER_MS + 1000 });
      expect(changes).toMatchObject([{ after: { entry: 'reminder' } }]);
    },
  },
};

/** Registers the tests. `runnerOf` is called within each test, and returns a runner of the definition in `service.ts`. */
export function describeStageContract(runnerOf: () => Runner): void {
  const register = (topic: string, tests: Tests, ability?: Ability): void => {
    describe(topic, { timeout: REMINDER_MS / 2 }, () => {
      for (const [title, test] of Object.entries(tests))
        it(title, async ({ skip }: TestContext) => {
          const runner = runnerOf();
          if (ability !== undefined && !runner.abilities.includes(ability)) skip(`the runner does not declare the ability \`${ability}\``);
          await test(runner);
        });
    });
  };
  register('gates', GATES);
  register('holds', HOLDS);
  register('phases', PHASES);
  for (const [ability, tests] of Object.entries(ABILITIES)) register(ability, tests, ability as Ability);
}
