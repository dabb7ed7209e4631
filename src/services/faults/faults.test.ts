import { describe, expect, it } from 'vitest';
import { allProgramFaults } from '../definition/index.ts';
import {
  type Answer,
  type Experiment,
  type Outcome,
  REAL_TIME_ABILITIES,
  type Schedule,
  type Stage,
  type Timing,
  type Turn,
  type Work,
} from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';
import type { CallFault, FaultSearch, Oracle, OverlapSearch, Trial } from './fault.ts';
import { kill } from './kill.ts';
import { lag } from './lag.ts';
import { lateJob } from './late-job.ts';
import { lostAck } from './lost-ack.ts';
import { periodic } from './periodic.ts';
import { inPeriodicJobs } from './periodic-interruption.ts';
import { redelivery } from './redelivery.ts';
import { reset } from './reset.ts';
import { stall } from './stall.ts';
import { stalledOverlap } from './stalled-overlap.ts';
import { swap } from './swap.ts';
import { CALL_FAULTS, FAULTS, faultOf, faultsAskedBy, interruptedJobOf, needsOfExperiment } from './table.ts';
import { timeout } from './timeout.ts';

const TIMING = { quietMs: 5, slackMs: 10, retryMs: 1000, longestHoldMs: 3000, stallMs: 8000, lagMs: 500, longWaitMs: 9000 } as Timing;
const CALL = { operation: 'pay', id: 1, variant: 0, instance: 0, settleMs: 5 };
const SERIAL: Schedule = { kind: 'serial', turns: [{ id: 1 }] };
const aimAt = (signature: string) => ({ signature, occurrence: 0 });

const stepOf = (text: string, more: Partial<ServiceStep> = {}) =>
  ({ ...aimAt(text), text, kind: 'read', peer: 'postgres', writes: [], isBackground: false, ...more }) as ServiceStep;
const writeOf = (text: string, more: Partial<ServiceStep> = {}) => stepOf(text, { kind: 'write', writes: ['postgres orders'], ...more });

const PATH = [
  stepOf('SELECT'),
  writeOf('INSERT', { isInTransaction: true, isSerializable: true }),
  writeOf('COMMIT', { kind: 'commit' }),
  writeOf('UPDATE in SQLite', { peer: 'sqlite' }),
  stepOf('SELECT on a replica', { isOnReplica: true }),
  writeOf('POST /charge', { kind: 'call', peer: 'payments.example' }),
  stepOf('SELECT of a job', { isBackground: true }),
];

const answerOf = (status: number, requests = ['POST /pay']): Answer =>
  ({ id: 1, ok: status < 400, status, body: null, error: null, requests, hasChoices: false, durationMs: 2 }) as const;
const experimentOf = (schedule: Schedule, calls = [CALL]): Experiment => ({ prefix: [], calls, schedule, settleMs: 5, probes: [] });

function outcomeOf(more: Partial<Outcome> = {}): Outcome {
  const redelivery = { requests: [{ text: 'POST /pay', status: 200 }], repeated: { request: 0, statuses: [200] } };
  return { steps: PATH, answers: [answerOf(200)], hit: { step: PATH[2], request: 1 }, crashes: [], redelivery, ...more } as Outcome;
}

/** Returns the result of work that needs no runner. */
const resultOf = <T>(work: Work<T>): T => work.next().value as T;

// biome-ignore lint/correctness/useYield: the result is known, so no runner is asked
function* known<T>(value: T): Work<T> {
  return value;
}

function experimentsOf(fault: CallFault, outcome = outcomeOf(), more: Partial<FaultSearch> = {}): readonly Experiment[] {
  const attempted: Experiment[] = [];
  const search: FaultSearch = {
    profile: { operation: 'pay', needs: [], data: { reads: [], writes: [] }, hasChoices: false, isReader: false },
    profiles: new Map(),
    timing: TIMING,
    abilities: ['redelivery'],
    hasSeveralInstances: false,
    groupOf: () => experimentOf(SERIAL),
    groupsBefore: () => [experimentOf(SERIAL, [CALL, { ...CALL, operation: 'cancel', id: 2 }])],
    isWaiting: () => false,
    webhookOf: () => undefined,
    replays: {} as FaultSearch['replays'],
    afterAllOperations: () => experimentOf(SERIAL, []),
    run: () => known(outcome),
    stepsOf: ({ steps }) => steps,
    pathOf: ({ steps }) => steps,
    mayAimAt: () => true,
    losesOnlyAnswer: () => false,
    learnStartUp: () => undefined,
    isOver: () => false,
    addGap: (gap) => expect.fail(gap),
    addLimit: (limit) => expect.fail(limit),
    attempt(experiment) {
      attempted.push(experiment);
      return known(outcome);
    },
    ...more,
  };
  resultOf(fault.cases(search));
  return attempted;
}

const periodicExperimentsOf = (steps: readonly ServiceStep[]): readonly Experiment[] =>
  experimentsOf(periodic, outcomeOf({ steps, heldMs: 9e7 }), { hasSeveralInstances: true });

const aimsOf = (experiments: readonly Experiment[]): readonly string[] =>
  experiments.flatMap(({ schedule }) => JSON.stringify(schedule).match(/(?<="signature":")[^"]+/) ?? []);
const trialOf = (fault: CallFault, more?: Partial<Outcome>): Trial => ({
  experiment: experimentsOf(fault)[0] as Experiment,
  outcome: outcomeOf(more),
});

/** Each fault in `CALL_FAULTS` that disturbs a call without a job needs an entry here. */
const EXPECTED: { readonly [name: string]: { aims: string[]; circumstance: string; event: string; cause: string } } = {
  lag: {
    aims: ['INSERT'],
    circumstance: 'a replica lags',
    event: 'The replicas lag by 500 ms, and are read before they have COMMIT.',
    cause: 'stale replica at SELECT on a replica',
  },
  kill: {
    aims: ['COMMIT', 'UPDATE in SQLite', 'POST /charge'],
    circumstance: 'pay is interrupted',
    event: 'After COMMIT, the process is killed.',
    cause: 'unfinished work at POST /charge',
  },
  reset: {
    aims: ['INSERT', 'COMMIT', 'POST /charge'],
    circumstance: 'pay is interrupted',
    event: 'After COMMIT, the connection breaks before its answer arrives.',
    cause: 'unfinished work at POST /charge',
  },
  stall: {
    aims: ['POST /charge', 'SELECT of a job'],
    circumstance: 'pay is delayed',
    event: 'After COMMIT, its answer takes 8 s.',
    cause: 'unfinished work at POST /charge',
  },
  timeout: {
    aims: ['POST /charge'],
    circumstance: 'pay is delayed',
    event: 'The answer to COMMIT is so late that the service stops waiting.',
    cause: 'unfinished work at POST /charge',
  },
  outage: {
    aims: ['POST /charge'],
    circumstance: 'pay is interrupted',
    event: 'COMMIT fails without any effect, because its host is unavailable.',
    cause: 'unfinished work at POST /charge',
  },
  'serialization-failure': {
    aims: ['INSERT'],
    circumstance: 'pay is interrupted',
    event: 'The transaction of COMMIT gets a serialization failure, and is rolled back.',
    cause: 'unfinished work at POST /charge',
  },
  'lost-commit': {
    aims: ['INSERT'],
    circumstance: 'pay is interrupted',
    event: 'After COMMIT, the connection breaks before its COMMIT reaches the database.',
    cause: 'unfinished work at POST /charge',
  },
  redelivery: {
    aims: ['SELECT', 'INSERT', 'COMMIT', 'SELECT on a replica', 'POST /charge', 'SELECT of a job'],
    circumstance: 'a request of pay is delivered again',
    event: 'The request of pay comes again on the same instance, straight after its answer.',
    cause: 'repeated delivery at INSERT',
  },
};

const hitsOneCall = (fault: CallFault): boolean =>
  ['interrupts', 'repeats'].includes(fault.effect) && fault.needs.ability !== 'jobs' && fault !== swap;

describe.each(CALL_FAULTS.filter(hitsOneCall))('the fault $name', (fault) => {
  const expected = EXPECTED[fault.name];

  it('targets the steps to which it applies', () => {
    expect(aimsOf(experimentsOf(fault))).toEqual(expected?.aims);
  });

  it('is the only fault of its experiments, also after they were saved', () => {
    for (const experiment of JSON.parse(JSON.stringify(experimentsOf(fault))) as Experiment[]) {
      expect(FAULTS.filter((each) => each.isIn(experiment))).toEqual([fault]);
      expect(needsOfExperiment(experiment)).toBe(fault.needs);
    }
  });

  it('says what happened', () => {
    const trial = trialOf(fault, fault.name === 'timeout' ? { stall: 'gave-up' } : {});
    expect(fault.circumstance(trial)).toBe(expected?.circumstance);
    expect(fault.describe(trial, SERIAL, TIMING).events[0]).toBe(expected?.event);
  });

  it('names a cause and its harmful step', () => {
    const steps = { path: PATH, before: PATH.slice(0, 3), after: PATH.slice(3), repeated: undefined, hasMoreMissingThanExtra: true };
    const { kind, harmful } = fault.diagnose(
      {
        ...steps,
        hasStuckRow: false,
        isWrite: ({ writes }) => writes.length > 0,
        isDamaging: (s) => s.kind === 'call',
      },
      trialOf(fault),
    );
    expect(`${kind} at ${harmful?.text}`).toBe(expected?.cause);
  });
});

it.each([
  ['about one object with different times', { objectIds: ['plan_1'], clocks: { created: '2' } }, 1],
  ['about another object', { objectIds: ['plan_2'], clocks: { created: '2' } }, 0],
  ['with the same time', { objectIds: ['plan_1'], clocks: { created: '1' } }, 0],
  ['without a time', { objectIds: ['plan_1'], clocks: {} }, 0],
])('two events are swapped only if they can be ordered: events %s', (_, later, count) => {
  const events = { pay: { objectIds: ['plan_1'], clocks: { created: '1' } }, cancel: later };
  const cancel = { operation: 'cancel', needs: [], data: { reads: [], writes: [] }, hasChoices: false, isReader: false };
  const webhookOf = (name: string) => ({ sign: 'its route', ...events[name as 'pay'] });
  expect(experimentsOf(swap, outcomeOf(), { profiles: new Map([['cancel', cancel]]), webhookOf })).toHaveLength(count);
});

describe('the faults of a job', () => {
  const job = { isBackground: true, job: { name: 'ship', run: 0 }, reads: ['postgres orders'] };
  const steps = [
    writeOf('INSERT', { reads: [] }),
    writeOf('LPUSH', { peer: 'redis', reads: [], writes: ['redis celery'], queues: { name: 'ship', library: 'Celery' } }),
    writeOf('worker background: UPDATE', { ...job, statement: 'UPDATE' }),
  ];
  const outcome = outcomeOf({
    steps,
    jobs: [{ name: 'ship', library: 'Celery', attempt: 1, hasFailed: false, hasStarted: true, ack: aimAt('ack') }],
  });
  const profileOf = (operation: string, table: string) =>
    [operation, { operation, needs: [], data: { reads: [], writes: [table] }, hasChoices: false, isReader: false }] as const;

  it('a job is held before its first statement, for each request that shares its data', () => {
    const profiles = new Map([profileOf('cancel', 'postgres orders'), profileOf('rename', 'postgres users')]);
    const experiments = experimentsOf(lateJob, outcome, { profiles });
    expect(aimsOf(experiments)).toEqual(['worker background: UPDATE']);
    expect(lateJob.circumstance({ experiment: experiments[0], outcome } as Parameters<typeof lateJob.circumstance>[0])).toBe(
      'the job ship of pay runs after cancel',
    );
  });

  it('lost-ack applies only to a job that its worker acknowledges to a broker', () => {
    expect([aimsOf(experimentsOf(lostAck, outcome)), experimentsOf(lostAck)]).toEqual([['ack'], []]);
  });

  it.each([kill, reset, timeout])('$name never targets the statement that queues a job, and names the interrupted job', (fault) => {
    const targets = experimentsOf(fault, outcome).map((experiment) => `${aimsOf([experiment])} ${interruptedJobOf(experiment)}`);
    expect(targets).toEqual(fault === timeout ? [] : ['INSERT undefined', 'worker background: UPDATE ship']);
  });
});

describe('the table', () => {
  it('has unique names, and `askedBy` lists only valid entries of `faults`', () => {
    expect(new Set(FAULTS.map(({ name }) => name)).size).toBe(FAULTS.length);
    expect(allProgramFaults).toEqual(expect.arrayContaining(FAULTS.flatMap(({ askedBy }) => askedBy)));
  });

  it('returns the faults that a definition enables and the runner supports', () => {
    expect(faultsAskedBy(['pause', 'restart', 'calendar'])).toEqual([
      'late-job',
      'kill',
      'stall',
      'timeout',
      'stalled-overlap',
      'restart',
      'periodic',
      'periodic-stall',
    ]);
    expect(faultsAskedBy(allProgramFaults, REAL_TIME_ABILITIES)).toEqual([
      'late-job',
      'lost-ack',
      'kill',
      'reset',
      'outage',
      'serialization-failure',
      'lost-commit',
    ]);
  });

  it('treats an overlap as a fault only if it has a lead and a second call', () => {
    const overlap = (leadMs: number, calls: (typeof CALL)[]): Experiment =>
      experimentOf({ kind: 'overlap', hold: { aim: aimAt('SELECT'), forMs: 9000 }, leadMs, holdsAgain: false }, calls);
    const experiments = [experimentOf(SERIAL), overlap(0, [CALL, CALL]), overlap(4000, [CALL]), overlap(4000, [CALL, CALL])];
    expect(experiments.map((each) => needsOfExperiment(each)?.ability)).toEqual([undefined, undefined, undefined, 'stall']);
    expect(experiments.flatMap((each) => faultOf(each) ?? [])).toEqual([]);
  });
});

const REAL_TIMING = { ...TIMING, longestStallMs: 3_900_000 };

/** Returns the stall durations that are tried if the other call is always blocked. */
function leadsAt(step: ServiceStep, more: Partial<OverlapSearch>, result: Partial<Outcome> = {}): readonly number[] {
  const [leads, blocked] = [[] as number[], outcomeOf({ wasBlocked: true, ...result })];
  const attempt = (leadMs: number) => {
    leads.push(leadMs);
    return known(blocked);
  };
  resultOf(
    stalledOverlap.casesAt(step, {
      alone: blocked,
      other: blocked,
      overlap: blocked,
      meetsLock: true,
      timing: TIMING,
      attempt,
      hasLostLogin: () => false,
      ...more,
    }),
  );
  return leads;
}

describe('the steps to which a fault applies', () => {
  it('a kill also comes before the first lasting write of an operation that changes files', () => {
    expect(aimsOf(experimentsOf(kill, outcomeOf({ hasChangedFiles: true })))[0]).toBe('INSERT');
  });

  it('a kill skips the last step once an earlier kill has shown which data a process uses at start-up', () => {
    let knowsStartUp = false;
    const experiments = experimentsOf(kill, outcomeOf(), {
      learnStartUp() {
        knowsStartUp = true;
      },
      losesOnlyAnswer: (_, step) => knowsStartUp && step.kind === 'call',
    });
    expect(aimsOf(experiments)).toEqual(['COMMIT', 'UPDATE in SQLite']);
  });

  it('lag does not apply to an operation that reads a replica only before its writes', () => {
    expect(experimentsOf(lag, outcomeOf({ steps: [stepOf('SELECT', { isOnReplica: true }), writeOf('INSERT')] }))).toEqual([]);
  });

  it.each([
    ['just outlasts a lock whose time is known', {}, 2000, true, [2001]],
    ['is tried with two lengths if the time of the lock is unknown', {}, undefined, true, [4000, 8000]],
    ['needs a lock that blocks the other call', {}, 2000, false, []],
    ['does not apply to a step within a transaction', { isInTransaction: true }, 2000, true, []],
  ])('the stall of an overlap %s', (_, step, lockMs, meetsLock, leads) => {
    const alone = outcomeOf({ steps: [stepOf('SET lock', { lockMs })] });
    expect(leadsAt(stepOf('SELECT', step), { alone, meetsLock })).toEqual(leads);
  });

  it.each([
    ['outlasts a lock with a known expiry', 30_000, { stall: 'resumed' }, [31_000]],
    ['gets longer while the other call is still blocked', undefined, { stall: 'resumed' }, [70_000, 970_000]],
    ["gets shorter than the holder's own timeout", undefined, { stall: 'gave-up', heldMs: 20_000 }, [70_000, 16_000]],
  ] as const)('on real processes, the stall of an overlap %s', (_, lockMs, result, leads) => {
    const search = { alone: outcomeOf({ steps: [stepOf('SET lock', { lockMs, atUs: 0 })] }), timing: REAL_TIMING };
    expect(leadsAt(stepOf('POST /charge', { kind: 'call', atUs: 1 }), search, result)).toEqual(leads);
  });

  it('on real processes, a job stalls at its outside calls, or else before its first write after the claim', () => {
    const [claim, write] = ['claim', 'UPDATE'].map((text) => writeOf(text, { isBackground: true })) as [ServiceStep, ServiceStep];
    const aimsIn = (...steps: ServiceStep[]) =>
      experimentsOf(stall, outcomeOf({ steps }), { timing: REAL_TIMING }).map(({ schedule }) => 'aim' in schedule && schedule.aim);
    expect(aimsIn(claim, stepOf('GET', { kind: 'call', isBackground: true }), write)).toEqual([aimAt('GET')]);
    expect(aimsIn(claim, write)).toEqual([{ ...aimAt('UPDATE'), isBefore: true }]);
  });

  it('a periodic job is held after and before its lock, or else at its last read, in services with several instances', () => {
    const at = (hours: number, node: number) => ({ atUs: hours * 3.6e9, node, accesses: [] });
    const send = (text: string, more: object) => writeOf(text, { kind: 'call', ...more });
    const steps = [
      ...[stepOf('web SELECT', at(1, 1)), send('web POST /a', at(1, 1)), send('alone POST /b', at(2, 3))],
      ...[stepOf('web LOCK', { kind: 'lock', ...at(3, 2) }), stepOf('web SELECT again', at(3, 2)), send('web POST /c', at(3, 2))],
    ];
    expect(aimsOf(periodicExperimentsOf(steps))).toEqual(['web SELECT', 'web LOCK', 'web LOCK']);
  });

  it('a periodic job that only takes and releases a Redis lock gets no experiments', () => {
    const inRedis = (text: string, kind: string, key: string, node = 1) =>
      writeOf(text, { kind, peer: 'redis', writes: [`redis ${key}`], accesses: [{ action: 'update' }], atUs: 3.6e9, node } as object);
    const locking = [inRedis('web SET NX', 'lock', 'mutex'), inRedis('web EVALSHA', 'script', 'mutex', 2)];
    expect(aimsOf(periodicExperimentsOf(locking))).toEqual([]);
    expect(aimsOf(periodicExperimentsOf([...locking, inRedis('web LPUSH', 'write', 'jobs')]))).toEqual(['web SET NX', 'web SET NX']);
  });

  it('a periodic job stalls at its first call, and also at its first call with an effect', () => {
    const at = { kind: 'call', isBackground: true, atUs: 3.6e9, accesses: [] } as const;
    const steps = [stepOf('web GET /health', at), writeOf('web POST /mail', at), writeOf('web POST /log', at)];
    const timing = { ...TIMING, longestStallMs: 60_000 };
    const experiments = experimentsOf(inPeriodicJobs(stall), outcomeOf({ steps, heldMs: 9e7 }), { timing });
    expect(aimsOf(experiments)).toEqual(['web GET /health', 'web POST /mail']);
  });

  it('the timeout fault applies to the Redis writes of a request, but not to its Redis reads and locks', () => {
    const redis = { peer: 'redis' };
    const steps = [stepOf('GET', redis), writeOf('SET NX', { ...redis, kind: 'lock' }), writeOf('INCR', redis)];
    expect(aimsOf(experimentsOf(timeout, outcomeOf({ steps })))).toEqual(['INCR']);
  });

  it('if a driver resends the INSERT that queues a job, the INSERT is blamed for the job running twice', () => {
    const [insert, call] = [writeOf('INSERT'), writeOf('POST /mail', { kind: 'call', isBackground: true })];
    const steps = {
      path: [insert, call],
      before: [insert],
      after: [call],
      repeated: call,
      hasMoreMissingThanExtra: false,
      hasStuckRow: false,
    };
    const blamedIn = (...sent: ServiceStep[]) =>
      (reset as CallFault).diagnose({ ...steps, isWrite: () => true, isDamaging: () => true }, trialOf(reset, { steps: sent })).harmful
        ?.text;
    expect([blamedIn(insert, insert, call, call), blamedIn(insert, call, call)]).toEqual(['INSERT', 'POST /mail']);
  });

  it('if a driver resends an INSERT before the queueing, the cause is the repeated INSERT and not a missing job', () => {
    const [insert, queueing] = [writeOf('INSERT'), writeOf('LPUSH', { queues: { name: 'ship', library: 'Sidekiq' } })];
    const steps = { path: [insert, queueing], before: [insert], after: [queueing], repeated: insert };
    const traits = { hasMoreMissingThanExtra: false, hasStuckRow: false, isWrite: () => true, isDamaging: () => true };
    const causeAfter = (...answers: ReturnType<typeof answerOf>[]) => {
      const trial = trialOf(reset, { steps: [insert, insert, queueing], hit: { step: insert, request: 1 }, answers });
      return (reset as CallFault).diagnose({ ...steps, ...traits }, trial).kind;
    };
    expect([causeAfter(answerOf(200)), causeAfter(answerOf(500), answerOf(200))]).toEqual(['repeated effect', 'job never queued']);
  });

  it('a periodic job is held at its read even if one instance reads first and another writes first', () => {
    const at = { atUs: 3.6e9, accesses: [] };
    const steps = [stepOf('web SELECT', { ...at, node: 1 }), writeOf('web POST /a', { ...at, kind: 'call', node: 2 })];
    expect(aimsOf(periodicExperimentsOf(steps))).toEqual(['web SELECT']);
  });
});

describe('on a stage', () => {
  /** Returns the fault's actions on a stub stage, where the step is hit immediately and the first attempt of the call fails. */
  async function actionsOf(fault: CallFault): Promise<readonly string[]> {
    const actions: string[] = [];
    const note = (action: string) => (detail: unknown) => void actions.push(typeof detail === 'number' ? `${action} ${detail}` : action);
    const arm: Stage['control']['arm'] = (_, effect, onHit) => {
      actions.push(effect);
      onHit(PATH[2] as ServiceStep);
    };
    const stage = {
      timing: TIMING,
      control: { arm, release: note('release'), steps: [] },
      callerOf: () => ({ answer: answerOf(500), allow: () => undefined }),
      until: () => Promise.resolve(true),
      changed: () => undefined,
      ...Object.fromEntries(['begin', 'sleep', 'recover', 'delayReplication'].map((name) => [name, note(name)])),
    };
    const { calls, schedule } = trialOf(fault).experiment;
    await fault.run(stage as unknown as Stage, calls, schedule);
    return actions;
  }

  it.each([
    [kill.name, kill, ['kill', 'release']],
    [reset.name, reset, ['reset', 'release']],
    [stall.name, stall, ['hold', 'sleep 8000', 'release']],
    [lag.name, lag, ['delayReplication 500', 'hold', 'release', 'sleep 500']],
  ])('%s disturbs the call, and its client tries again when the service is up', async (_, fault, injection) => {
    expect(await actionsOf(fault)).toEqual(['begin', ...injection, 'sleep 1000', 'recover', 'begin', 'release']);
  });
});

describe('the verdict', () => {
  /** Returns the checks that the fault requests from an oracle that never objects. All other runs succeed. */
  function questionsOf(fault: CallFault, more: Partial<Outcome>): readonly string[] {
    const questions: string[] = [];
    const ask = (question: string): null => {
      questions.push(question);
      return null;
    };
    const nameOf = ({ schedule }: Experiment): string =>
      (schedule as { turns: readonly Turn[] }).turns.map(({ loses }) => (loses ? `lost ${loses}` : 'call')).join(', ');
    const oracle: Oracle<null> = {
      run: (experiment) => known({ experiment, outcome: outcomeOf() }),
      serialRun: (turns) => experimentOf({ kind: 'serial', turns }),
      expectOneOf: (experiments) => known(ask(experiments.map(nameOf).join(' or '))),
      expectNoRepetition: () => known(ask('no repetition')),
      expectNoDuplicates: () => known(ask('no duplicates')),
      expectLaterChangesKept: () => known(ask('later changes kept')),
      expectEndStateOf: () => known(ask('end state')),
      compareReplays: () => known(ask('same replay')),
      skipsTime: true,
      excuses: () => true,
      expectStoredAnswer: () => ask('stored answer'),
      expectAnswerOf: () => known(ask('same answer')),
      expectEffectsOf: ({ experiment }) => known(ask(JSON.stringify(experiment.schedule))),
      fail: (_, { name, place, harm }) => ask(`${name}:${place}: ${harm}`),
    };
    resultOf(fault.judge(trialOf(fault, more), oracle));
    return questions;
  }

  it('a retried call has to end like a single call, or like a call whose answer was lost', () => {
    expect(questionsOf(reset, { answers: [answerOf(500), answerOf(200)] })).toEqual(['call or lost answer, call', 'stored answer']);
  });

  it('under lag, a call must not fail unless it asks its client to try again', () => {
    expect(questionsOf(lag, { answers: [answerOf(404)] })).toEqual(['call', 'lag:: pay gets status 404']);
    expect(questionsOf(lag, { answers: [answerOf(503)] })).toEqual(['call']);
  });

  it('under lag, a call that reads its write back has to get its usual answer', () => {
    const answers = [answerOf(200, ['POST /pay', 'GET /order'])];
    expect(questionsOf(lag, { answers, steps: PATH.slice(0, 5) })).toEqual(['call', 'same answer']);
  });

  it('a repeated request is compared with a single delivery, and must not keep getting a server error', () => {
    const failing = { requests: [{ text: 'POST /pay', status: 200 }], repeated: { request: 0, statuses: [500, 500] } };
    expect(questionsOf(redelivery, { redelivery: failing })).toEqual([
      '{"kind":"redelivery","pauseMs":0,"lateMs":0}',
      'repetition:status-500: the sender keeps getting status 500',
    ]);
  });
});
