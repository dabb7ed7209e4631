/** Each excuse has an example that needs it, and a similar counterexample that it must not hide. The outcomes are written by hand. */

import { describe, expect, it } from 'vitest';
import type { Change, Json, JsonObject } from '../../../database-changes/index.ts';
import { type Answer, type Experiment, type Outcome, SKIPPED_TIME_ABILITIES, type Timing, type Work } from '../../../experiments/index.ts';
import type { ServiceStep } from '../../../steps/index.ts';
import { wholeAccess } from '../../../wire/index.ts';
import { Effects } from '../../effects/effects.ts';
import { plainFact } from '../../effects/facts.ts';
import { EXCUSES, type ExcuseId, Excuses, isGuess } from '../../terms/excuse-table.ts';
import { verdictOf } from '../examiner.ts';
import { Judge } from '../judge.ts';
import { Outcomes } from '../outcomes.ts';

const NOW_MS = Date.UTC(2030, 0, 1);
const aim = { signature: 'read', occurrence: 0 };
const SCHEDULES = {
  overlap: { kind: 'overlap', hold: { aim, forMs: 10 }, leadMs: 0, holdsAgain: false },
  retry: { kind: 'retry', aim, fault: 'kill', waitMs: 10 },
  redelivery: { kind: 'redelivery', pauseMs: 0, lateMs: 0, repetition: { moment: 'end', request: 0, instance: 0 } },
  outage: { kind: 'retry', aim, fault: 'outage', waitMs: 10 },
  stall: { kind: 'retry', aim, fault: 'stall', waitMs: 10 },
  job: { kind: 'retry', aim, fault: 'kill', waitMs: 10, job: 'ship' },
  late: { kind: 'late-job', aim, job: 'ship' },
  replay: { kind: 'replay', fault: 'restart', changes: [1], at: [1] },
  swap: { kind: 'swap' },
  periodic: { kind: 'periodic', travelMs: 0, aim, data: ['api.example *'] },
} satisfies Record<string, Experiment['schedule']>;

type Call = Outcome['outsideCalls'][number];
type Effect = Change | Call | ServiceStep;

/** The statuses and bodies are in the order in which the calls ran. */
interface Run {
  readonly effects?: readonly Effect[];
  readonly statuses?: readonly number[];
  readonly durationMs?: number;
  readonly bodies?: readonly Json[];
  readonly more?: Partial<Outcome>;
}

interface Case {
  readonly schedule?: keyof typeof SCHEDULES;
  readonly start?: Experiment['start'];
  readonly ignore?: readonly string[];
  readonly flow?: readonly string[];
  readonly knowsNoNoise?: boolean;
  readonly accepted?: string;
  /** What an earlier call of the same operation has changed. */
  readonly earlier?: readonly Change[];
  readonly requests?: readonly string[];
  /** One call alone. */
  readonly once: Run;
  /** Two calls, one after the other. Default: the second changes nothing. */
  readonly twice?: Run;
  /** Their requests take turns. */
  readonly inTurns?: Run;
  /** Their jobs run after both. */
  readonly late?: Run;
  /** The first call is held, without an overlap. */
  readonly slow?: Run;
  /** The second call comes after a pause. */
  readonly paused?: Run;
  /** The replay with the fault, after a pause. Default: `actual`. */
  readonly healed?: Run;
  /** The operation is sent again after all calls. */
  readonly hasProbe?: true;
  readonly actual: Run;
  /** The step at which the `actual` run stalled on real processes. */
  readonly stalled?: ServiceStep;
}

const change = (table: string, before: JsonObject | null, after: JsonObject | null, store = 'postgres'): Change => ({
  store,
  table,
  keyColumns: ['id'],
  before,
  after,
});
const insert = (table: string, row: JsonObject, store?: string) => change(table, null, row, store);
const update = (table: string, before: JsonObject, after: JsonObject) => change(table, { id: 1, ...before }, { id: 1, ...after });
const key = (name: string, value: Json, ttlMs: number | null = null) => change(name, null, { type: 'string', value, ttlMs }, 'redis');
const call = (method: string, path: string, body: Json = '', more: Partial<Call> = {}): Call => ({
  origin: 'https://api.example',
  method,
  path,
  headers: {},
  body,
  status: 200,
  answer: '',
  lost: false,
  ...more,
});
const step = (more: Partial<ServiceStep> = {}): ServiceStep => ({
  ...aim,
  kind: 'write',
  node: 1,
  peer: 'postgres',
  text: 'UPDATE cards',
  atUs: 0,
  isBackground: false,
  isInTransaction: false,
  isEmpty: false,
  collision: null,
  reads: ['postgres cards'],
  writes: ['postgres cards'],
  accesses: [],
  filters: [],
  ...more,
});
const does = (...effects: Effect[]): Run => ({ effects });
const refusing = (...effects: Effect[]): Run => ({ effects, statuses: [200, 409] });

function outcomeOf(
  { requests = ['POST /cards/1 HTTP/1.1\r\n\r\n'], earlier = [] }: Case,
  run: Run,
  ids: readonly number[],
  isTwin = false,
): Outcome {
  const {
    effects = [],
    statuses = [],
    bodies = [],
  } = JSON.parse(JSON.stringify(run).replaceAll('generated', isTwin ? 'twin' : 'own')) as Run;
  const answers = ids.map((id, i): Answer => {
    const status = statuses[i] ?? 200;
    const error = status < 400 ? null : `HTTP_${status}`;
    return { id, ok: error === null, status, body: bodies[i] ?? null, error, requests, hasChoices: false, durationMs: run.durationMs ?? 1 };
  });
  return {
    answers,
    prefixAnswers: [],
    probeAnswers: [],
    prefixChanges: earlier,
    changes: effects.filter((effect) => 'table' in effect),
    outsideCalls: effects.filter((effect) => 'origin' in effect),
    steps: effects.filter((effect) => 'peer' in effect),
    stubState: {},
    hit: { step: step(), request: 1 },
    heldMs: 0,
    wasBlocked: false,
    crashes: [],
    redelivery: { requests: [{ text: '', status: 200 }], repeated: { request: 0, statuses: [200] } },
    startMs: NOW_MS,
    durationMs: 10,
    ...run.more,
  };
}

function serialOutcome(given: Case, { schedule, calls, isTwin }: Experiment): Outcome {
  const ids = schedule.kind === 'serial' ? schedule.turns.map(({ id }) => id) : calls.map(({ id }) => id);
  if (schedule.kind === 'replay') return outcomeOf(given, schedule.isReference ? given.once : (given.healed ?? given.actual), ids, isTwin);
  if (schedule.kind === 'serial' && schedule.postponesBackground === true) return outcomeOf(given, given.late ?? {}, ids, isTwin);
  if (schedule.kind === 'serial' && schedule.hold && given.slow) return outcomeOf(given, given.slow, ids, isTwin);
  if (schedule.kind === 'serial' && schedule.turns[1]?.pauseMs !== undefined && given.paused)
    return outcomeOf(given, given.paused, ids, isTwin);
  if (ids.length > 2) return outcomeOf(given, given.inTurns ?? {}, [1, 2], isTwin);
  return outcomeOf(given, [{}, given.once, given.twice ?? given.once][ids.length] as Run, ids, isTwin);
}

/** Judges the case with `verdictOf`, or by a judge that lacks one excuse, and with an argument all guesses. Returns the guess or the kind of each objection. */
function judge(given: Case, without?: ExcuseId): readonly string[] {
  const { schedule = 'overlap' } = given;
  const ids = schedule === 'retry' ? [1, 1] : ['overlap', 'late', 'swap', 'replay'].includes(schedule) ? [1, 2] : [1];
  const calls = [...new Set(ids)].map((id) => ({
    operation: 'spend',
    id,
    variant: 0,
    instance: 0,
    settleMs: 0,
    ...(given.flow && { variation: { flow: given.flow } }),
  }));
  const experiment: Experiment = {
    prefix: given.earlier ? calls.slice(0, 1) : [],
    calls,
    schedule: SCHEDULES[schedule],
    settleMs: 0,
    probes: given.hasProbe ? calls.slice(0, 1) : [],
    ...(given.start && { start: given.start }),
  };
  const actual = schedule === 'retry' ? { statuses: [502, 200], ...given.actual } : given.actual;
  const stall = given.stalled && ({ stall: 'resumed', hit: { step: given.stalled, request: 1 } } as const);
  const trial = { experiment, outcome: { ...outcomeOf(given, actual, ids), ...stall } };
  const effects = new Effects(given.ignore ?? [], ['api-1', 'api-2'], NOW_MS - 1000);
  const [first, twin] = [false, true].map((isTwin) => ({ experiment, outcome: outcomeOf(given, given.once, [1], isTwin) }));
  if (!given.knowsNoNoise) effects.learnNoise(first as typeof trial, twin as typeof trial);
  effects.caches.add('page:#');
  effects.pageTables.add('forms');
  const knowledge = {
    outcomes: new Outcomes(),
    effects,
    timing: {} as Timing,
    abilities: schedule === 'replay' ? SKIPPED_TIME_ABILITIES : [],
    operations: ['spend', 'view'],
    isAccepted: (name: string) => name === given.accepted,
  };
  const drive = <T>(work: Work<T>): T => {
    for (let next = work.next(); ; next = work.next({ outcome: serialOutcome(given, next.value.experiment), isFresh: true }))
      if (next.done === true) return next.value;
  };
  const verdict =
    without === undefined
      ? drive(verdictOf(knowledge, trial))
      : [
          drive(new Judge(knowledge, trial, new Excuses((id) => id !== without && (isGuess(without) || !isGuess(id))), false).judge()) ??
            [],
        ].flat();
  return verdict.map(({ excuse, kind }) => excuse ?? `wrong ${kind}`);
}

const losingJob = (actual: Run): Case => ({
  schedule: 'job',
  once: does(sale, closed),
  actual: { ...actual, more: { lostJob: 'killed' } },
});
function failingJob(...failures: boolean[]): Case {
  const jobs = failures.map((hasFailed, i) => ({ name: 'ship', library: 'Sidekiq', attempt: i + 1, hasFailed, hasStarted: true }));
  return { schedule: 'late', once: does(sale), actual: { ...does(sale), more: { jobs } } };
}
/** The job of the first call sends the older name after the second call has sent the newer name. */
function swapping(method: string): Case {
  const [older, newer] = ['Ann', 'Anna'].map((name) => call(method, '/contacts/1', { name })) as [Call, Call];
  const sending = { kind: 'call', peer: 'api.example', writes: ['api.example *'] } as const;
  const steps = [step({ call: '1' }), step({ ...sending, call: '2' }), step({ ...sending, job: { name: 'ship', run: 0 } })];
  const jobs = [{ name: 'ship', library: 'Sidekiq', attempt: 1, hasFailed: false, hasStarted: true }];
  return { schedule: 'late', once: does(older), twice: does(older, newer), actual: { ...does(newer, older, ...steps), more: { jobs } } };
}

const sale = insert('sales', { item: 'lamp' });
const charge = call('POST', '/charges', { cents: 5 });
const job = (id: number, state: string) => insert('pgboss.job', { name: 'mail', data: { id }, state });
const keyed = (value: string) => call('POST', '/charges', { cents: 5 }, { headers: { 'idempotency-key': value } });
const removed = change('items', { id: 1, name: 'lamp' }, null);
const closed = update('cards', { state: 'open' }, { state: 'closed' });
const victim = step({ collision: 'a deadlock' });
const row = (fields: JsonObject) => update('jobs', { state: 'new' }, { state: 'done', ...fields });
const numbered = (last: number, ...numbers: number[]) =>
  does(key('invoice:seq', String(last)), ...numbers.map((number, i) => insert('invoices', { customer: 'ab'[i] as string, number })));
const linked = (...references: number[]) =>
  does(
    ...[1, 2].map((id) => insert('orders', { id }, 'sqlite')),
    ...references.map((id, i) => insert('lines', { order_id: id, name: 'ab'[i] as string }, 'sqlite')),
  );
const rates = (asked: number[], stored: number[]) =>
  does(...asked.map((answer) => call('GET', '/rate', '', { answer })), ...stored.map((rate) => insert('quotes', { rate })));
const put = (title: string, version: number) => call('PUT', '/articles/1', { title, version });
const twoRequests = ['GET /cards/1 HTTP/1.1\r\n\r\n', 'PUT /cards/1 HTTP/1.1\r\n\r\n'];

/** A retry or a redelivery leaves the effect once more. */
const repeating = (schedule: 'retry' | 'redelivery', effect: Effect): Case => ({
  schedule,
  once: does(closed, effect),
  actual: does(closed, effect, effect),
});
const leaving = (effect: Effect, ...usual: Effect[]): Case => ({
  schedule: 'redelivery',
  once: does(sale, ...usual),
  actual: does(sale, effect),
});
const bothAcknowledged = (request: string, ...effects: Effect[]): Case => ({
  requests: [`${request} HTTP/1.1\r\n\r\n`],
  once: does(...effects),
  twice: refusing(...effects),
  actual: does(...effects),
});
const differing = (serial: Run, actual: Run, more: Partial<Case> = {}): Case => ({ once: serial, actual, ...more });

function withJobs(once: Effect, twice: Effect, together: Effect): Case {
  const [read, write] = [step({ isBackground: true, writes: [] }), step({ isBackground: true, signature: 'write' })];
  const actual = does(together, read, read, write, write);
  return { once: does(once, read, write), twice: does(twice, read, write, read, write), late: actual, actual };
}

function losingWith(body: Json, success: Json = { added: 1 }): Case {
  const adding = (count: number, ...bodies: Json[]): Run => ({ effects: [update('carts', { count: 0 }, { count })], bodies });
  return { once: adding(1, success), twice: adding(2, success, success), actual: adding(1, success, body) };
}

const using = (name: string, action: 'read' | 'update') =>
  step({ reads: [`postgres ${name}`], accesses: [{ name, action, writes: action === 'update', isWhole: false, where: {}, rows: [] }] });
const worker = { ...using('pgboss.job', 'update'), isBackground: true };
const CONFLICT = { errorCode: '40001' };
const failing = (...steps: Effect[]): Case =>
  differing(does(sale), { effects: [sale, ...steps], statuses: [200, 500] }, { twice: refusing(sale) });
/** The write of each call changes nothing that is compared, and fails in one of the overlapping calls. */
const dropping = (error: Partial<ServiceStep>, ...later: Effect[]): Case =>
  differing(does(step()), does(step(), step(error), ...later), { twice: does(step(), step()) });
const note = (text: Json) => insert('notes', { text });
/** Both calls succeed in a serial run. */
const refusedWith = (...effects: Effect[]): Case =>
  differing(does(sale, note('seat A1')), refusing(sale, note('seat A1'), ...effects), {
    twice: does(sale, sale, note('seat A1'), note('seat B1')),
  });

/** A step that reads these columns of all rows. */
const scanning = (...readColumns: string[]) => step({ writes: [], accesses: [{ ...wholeAccess('bills', false), readColumns }] });
/** In a serial run, the two calls get `first` and `second`. In the overlap, both get `second`. */
const sharing = (effects: readonly Effect[], first: Json, second: Json): Case => ({
  once: { effects: effects.slice(0, 1), bodies: [first] },
  twice: { effects, bodies: [first, second] },
  actual: { effects, bodies: [second, second] },
});
const counter = (field: string, value: number) => update('counters', { [field]: 0 }, { [field]: value });

const sendingBack = (field: string, firstId = 1, ...reads: Effect[]): Case => ({
  flow: ['getForm'],
  requests: ['POST /bills HTTP/1.1\r\n\r\nvalue=7'],
  once: does(insert('bills', { id: firstId, [field]: 7 })),
  twice: does(insert('bills', { id: firstId, [field]: 7 }), insert('bills', { id: firstId + 1, [field]: 8 })),
  actual: does(insert('bills', { id: firstId, [field]: 7 }), insert('bills', { id: firstId + 1, [field]: 7 }), ...reads),
});
const payingWith = (discount: number): Case => ({
  flow: ['applyCoupon'],
  once: does(insert('orders', { discount: 10 })),
  twice: refusing(insert('orders', { discount: 10 })),
  actual: does(insert('orders', { discount: 10 }), insert('orders', { discount })),
});

const taking = (...ids: number[]): Effect[] => [
  step({ accesses: [{ ...wholeAccess('cards', false), action: 'lock', lock: { mode: 'exclusive', ifLocked: 'skip' } }] }),
  ...ids.map((id) => change('cards', { id, used: false }, { id, used: true })),
];

const pay = step({ kind: 'call', idleSignature: 'pay', writes: ['api.example *'] });
const mark = step({ idleSignature: 'mark', peer: 'redis' });
const takenOver = (lateMark: Partial<ServiceStep>): Case => ({
  schedule: 'stall',
  stalled: pay,
  once: does(charge, pay, mark),
  actual: does(charge, charge, pay, ...[pay, mark].map((each) => ({ ...each, isDuringHold: true as const })), { ...mark, ...lateMark }),
});
const stalledAt = (stalled: ServiceStep): Case => ({ stalled, once: does(sale), actual: does(sale, sale) });
const onEachInstance = (effect: Call): Case => ({ schedule: 'periodic', once: does(effect), actual: does(effect, effect) });

const replaying = (usual: Json, actual: Json, healed = actual): Case => ({
  schedule: 'replay',
  once: { bodies: [{}, usual] },
  actual: { bodies: [{}, actual] },
  healed: { bodies: [{}, healed] },
});
const withStaleKey = (name: string): Case => {
  const start = { before: 'spend', without: [] };
  const [live, other] = [key('page:2', 'new', 60_000), key(name, 'old', 60_000)];
  return { start, hasProbe: true, once: does(live), actual: name === 'page:2' ? does(other) : does(live, other) };
};
const [planned, activated] = ['trial', 'active'].map((state) => update('plans', { state: 'new' }, { state })) as [Change, Change];
const swappingEvents = (...actual: Effect[]): Case => ({
  schedule: 'swap',
  once: does(planned, charge),
  twice: does(activated, charge),
  actual: does(...actual),
});

const CASES: Record<ExcuseId, readonly [example: Case, counterexample: Case]> = {
  'lost-job': [losingJob(does(sale)), losingJob(does(sale, update('cards', { state: 'open' }, { state: 'processing' })))],
  'failed-job': [failingJob(true, false), failingJob(true, true)],
  'old-answer': [replaying({ days: 30 }, { days: 25 }, { days: 30 }), replaying({ days: 30 }, { days: 25 })],
  'answer-origin': [
    replaying({ days: 30, cached: true }, { days: 30, cached: false }),
    replaying({ days: 30, cached: false }, { days: 25, cached: true }),
  ],
  'unread-key': [withStaleKey('page:1'), withStaleKey('page:2')],
  'skipped-event': [swappingEvents(activated), swappingEvents(planned, charge)],
  'reordered-call': [swapping('POST'), swapping('PUT')],
  'missing-effect': [
    { schedule: 'outage', once: does(sale, charge), actual: does(sale) },
    { schedule: 'outage', once: does(sale, charge), actual: does(sale, sale) },
  ],
  'call-in-flight': [takenOver({ hasChangedNothing: true }), takenOver({})],
  'stalled-statement': [stalledAt(step({ kind: 'read' })), stalledAt(pay)],
  'per-instance': [onEachInstance(call('POST', '/heartbeat')), onEachInstance(charge)],
  'short-lived-key': [
    differing(does(sale), does(sale, key('lock', '1', 4000))),
    differing(does(sale), does(sale, key('lock', '1', 60_000))),
  ],
  'cache-miss': [
    differing(does(sale, key('page:1', 'new', 60_000)), does(sale)),
    differing(does(sale, key('page:1', 'new', 60_000)), does(sale, key('page:1', 'old', 60_000))),
  ],
  'queue-state': [
    differing(does(job(1, 'active'), worker), does(job(1, 'done'), worker)),
    differing(does(job(1, 'done'), worker), does(job(1, 'done'), job(1, 'done'), worker)),
  ],
  'refusal-record': [refusedWith(note('too late'), step({ reads: ['postgres notes'], isPlainInsert: true })), refusedWith(sale)],
  'queue-name': [
    differing(does(job(1, 'active')), does(job(1, 'done'))),
    differing(does(job(1, 'done')), does(job(1, 'done'), job(1, 'done'))),
  ],
  'assigned-name': [
    differing(does(row({ note: 'by api-1' })), does(row({ note: 'by api-2' }))),
    differing(does(row({ note: 'by api-1' })), does(row({ note: 'by user-2' }))),
  ],
  'idempotency-key': [differing(does(keyed('a')), does(keyed('a'), keyed('a'))), differing(does(keyed('a')), does(keyed('a'), keyed('b')))],
  'replaced-resource': [
    differing(does(call('PUT', '/a', 'new')), does(call('PUT', '/a', 'old'), call('PUT', '/a', 'new'))),
    differing(does(call('PUT', '/a', 'new')), does(call('PUT', '/a', 'new'), call('PUT', '/a', 'old'))),
  ],
  'repeated-delete': [
    bothAcknowledged('DELETE /items/1', removed),
    bothAcknowledged('DELETE /items/1', update('cards', { left: 50 }, { left: 20 })),
  ],
  'requests-take-turns': [
    differing(does(closed), does(closed, sale), { requests: twoRequests, inTurns: does(closed, sale) }),
    differing(does(closed), does(closed, sale), { requests: twoRequests, twice: refusing(closed), inTurns: does(closed, sale) }),
  ],
  'same-end-state': [
    bothAcknowledged('POST /end', closed),
    bothAcknowledged('POST /end', update('cards', { prepaid: 50 }, { prepaid: 20 })),
  ],
  removal: [bothAcknowledged('POST /close', closed), bothAcknowledged('POST /close', update('cards', { balance: 50 }, { balance: 20 }))],
  'newer-answer': [
    differing({ bodies: [{ total: 1 }] }, { bodies: [{ total: 2 }, { total: 3 }] }, { twice: { bodies: [{ total: 1 }, { total: 3 }] } }),
    sharing([counter('seat', 2)], { seat: 1 }, { seat: 2 }),
  ],
  'unusual-answer': [losingWith({ errors: 'conflict' }), losingWith({ added: 1 })],
  'server-error': [
    failing(step({ errorCode: '55P03' })),
    differing(does(sale), { effects: [sale, step({ collision: 'a duplicate key' })], statuses: [200, 500] }),
  ],
  'handled-error': [dropping({ errorCode: '55P03', isDuringHold: true }), dropping({ errorCode: '23503', isDuringHold: true })],
  'overlapping-jobs': [
    withJobs(row({ note: 'first' }), row({ note: 'last' }), row({ note: 'mixed' })),
    withJobs(row({ sum: 1 }), row({ sum: 2 }), row({ sum: 1 })),
  ],
  'deadlock-retried': [
    differing(does(sale, step()), does(sale, victim, step(), step()), { twice: does(sale, step(), step()) }),
    differing(does(sale, step()), does(sale, victim, step()), { twice: does(sale, step(), step()) }),
  ],
  'version-field': [
    differing(does(row({ version: 2 })), does(row({ version: 3 }))),
    differing(does(row({ version: 2 })), refusing(row({ version: 3 })), { twice: refusing(row({ version: 2 })) }),
  ],
  'attempts-field': [
    differing(does(row({ attempts: 2 })), does(row({ attempts: 3 }))),
    differing(does(row({ attempts: 2 })), does(row({ attempts: 1 }))),
  ],
  'recovery-field': [
    differing(does(row({})), does(row({ last_error: 'lost' })), { schedule: 'retry' }),
    differing(does(row({})), does(row({ last_error: 'lost' }))),
  ],
  'process-field': [
    differing(does(row({ pid: 7 })), does(row({ pid: 8 }))),
    differing(does(row({ worker: 'ann' })), does(row({ worker: 'bob' }))),
  ],
  'counter-gap': [differing(numbered(2, 1, 2), numbered(3, 3, 1)), differing(numbered(2, 1, 2), numbered(2, 1, 1))],
  'skipped-row': [differing(does(...taking(1)), refusing(...taking(2))), differing(does(...taking(1)), refusing(...taking(1, 2)))],
  'row-reference': [differing(linked(1, 2), linked(2, 1)), differing(linked(1, 2), linked(1, 3))],
  'expiring-leftover': [
    differing(does(sale), refusing(sale, key('lock', '1', 60_000)), { twice: does(sale, sale) }),
    differing(does(key('quota', '1', 60_000)), refusing(key('quota', '2', 60_000)), { twice: refusing(key('quota', '1', 60_000)) }),
  ],
  'session-store': [
    {
      ...differing(does(insert('sessions', { payload: 'a' })), does(insert('sessions', { payload: 'b' }))),
      start: { before: 'a', without: [] },
    },
    {
      ...differing(does(insert('sessions', { trainer: 'a' })), does(insert('sessions', { trainer: 'b' }))),
      start: { before: 'a', without: [] },
    },
  ],
  'page-row': [
    differing(does(sale), refusing(sale, insert('forms', { page: 'a' })), { twice: refusing(sale) }),
    differing(does(sale), does(sale, insert('forms', { page: 'a' }))),
  ],
  'missing-expiring-key': [
    differing(does(sale, key('session', 'a', 60_000)), does(sale)),
    differing(does(sale, key('session', 'a')), does(sale)),
  ],
  'given-up-row': [
    differing(does(insert('ledger', { type: 'sale' })), refusing(insert('ledger', { type: 'sale' }), insert('ledger', { type: 'failed' }))),
    differing(
      does(insert('ledger', { type: 'refund' })),
      refusing(insert('ledger', { type: 'refund' }), insert('ledger', { type: 'refund' })),
    ),
  ],
  'unused-credential': [repeating('retry', insert('tokens', { expires_at: null })), repeating('retry', insert('tokens', { scope: 'all' }))],
  'compensated-call': [
    differing(does(charge), does(charge, charge, call('POST', '/refunds'))),
    differing(does(charge, call('POST', '/release')), does(charge, call('POST', '/release'), charge, call('POST', '/release'))),
  ],
  'repeated-notification': [repeating('retry', call('POST', '/mail')), repeating('retry', charge)],
  'repeated-query': [repeating('retry', call('POST', '/search')), repeating('redelivery', call('POST', '/searches'))],
  'message-id': [
    repeating('retry', call('POST', '/events', { eventId: 7 })),
    repeating('redelivery', call('POST', '/events', { eventId: 7 })),
  ],
  'replacing-patch': [repeating('retry', call('PATCH', '/a', { plan: 'pro' })), repeating('retry', call('PATCH', '/a', { increment: 5 }))],
  'versioned-call': [
    differing(does(put('old', 1), put('new', 2)), does(put('new', 2), put('old', 1))),
    differing(does(put('old', 1), put('new', 1)), does(put('new', 1), put('old', 1))),
  ],
  'other-input': [differing(rates([5], [5, 5]), rates([5, 6], [5, 6])), differing(rates([5], [5, 5]), rates([5, 6], [5, 6, 6]))],
  'delivery-field': [
    leaving(row({ delivery_count: 2 }), row({ delivery_count: 1 })),
    leaving(row({ payment_attempts: 2 }), row({ payment_attempts: 1 })),
  ],
  'delivery-record': [
    repeating('redelivery', insert('audit_log', { path: '/' })),
    repeating('redelivery', insert('audit_log', { cents: 5 })),
  ],
  metric: [leaving(key('metrics:hits', '2'), key('metrics:hits', '1')), leaving(key('credits', '2'), key('credits', '1'))],
  'repeated-job': [leaving(insert('jobs', { name: 'mail' }), step({ isBackground: true })), leaving(insert('jobs', { name: 'mail' }))],
  'expiring-trace': [
    leaving(key('rate', '2', 60_000), key('rate', '1', 60_000)),
    leaving(key('cart', '2', 60_000), key('cart', '1', 60_000)),
  ],
  'stale-form': [sendingBack('position'), sendingBack('number', 1, scanning('number'))],
  'checked-again': [payingWith(0), payingWith(10)],
  'skip-record': [leaving(insert('payments', { status: 'duplicate' })), leaving(insert('payments', { status: 'paid' }))],
};

describe.each(Object.keys(EXCUSES) as ExcuseId[])('the excuse %s', (id) => {
  const [example, counterexample] = CASES[id];

  it(isGuess(id) ? 'puts its example under review' : 'explains its example', () => {
    expect(judge(example)).toEqual(isGuess(id) ? [id] : []);
    expect(judge(example, id)).toHaveLength(1);
  });

  it('does not hide its counterexample', () => expect(judge(counterexample)).toEqual([expect.stringMatching(/^wrong /)]));
});

it.each<[string, Case, string]>([
  ['without a reason', failing(), 'wrong error'],
  ['after a broken foreign key', failing(step({ errorCode: '23503' })), 'wrong error'],
  ['for a repeated code of OAuth', { ...failing(), requests: ['GET /back?code=a&state=b HTTP/1.1'] }, 'server-error'],
  ['for a repeated voucher', { ...failing(), requests: ['GET /redeem?code=a HTTP/1.1'] }, 'wrong error'],
  ['after a serialization failure', failing(step(CONFLICT)), 'wrong error'],
  ['after a write conflict of MongoDB', failing(step({ peer: 'mongodb', errorCode: '112' })), 'wrong error'],
  [
    'after a serialization failure that ends a long wait',
    { ...failing(), actual: { ...failing(step(CONFLICT)).actual, durationMs: 5000 } },
    'wrong error',
  ],
  ['after retries that the hold may have outlasted', failing(step(CONFLICT), step(CONFLICT)), 'server-error'],
  ['after a lock timeout', failing(step({ peer: 'mysql', errorCode: '1205' })), 'server-error'],
  ['after a long wait for the held call', { ...failing(), actual: { ...failing().actual, durationMs: 5000 } }, 'server-error'],
  ['after a long hold', differing(does(sale), { effects: [sale], statuses: [500, 200], durationMs: 5000 }), 'wrong error'],
  [
    'that the hold alone gives',
    differing(does(sale), { effects: [sale], statuses: [500, 200] }, { slow: { statuses: [500, 200] } }),
    'server-error',
  ],
  ['that is accepted as an item to review', { ...failing(), accepted: 'error:spend+spend:server-error' }, 'server-error'],
  ['that is accepted with another rival', { ...failing(), accepted: 'error:spend+view:server-error' }, 'server-error'],
])('status 500 under overlap, %s', (_, given, verdict) => expect(judge(given)).toEqual([verdict]));

it.each<[string, Json, RegExp]>([
  ['repeats a success without its last field is a success', { item: 'pen', note: 'added', log: null }, /^wrong /],
  ['has another text may be a refusal', { item: 'pen', note: 'busy' }, /^unusual-answer$/],
  ['lacks most fields may be a refusal', { item: 'pen' }, /^unusual-answer$/],
])('an answer that %s', (_, body, verdict) =>
  expect(judge(losingWith(body, { item: 'pen', note: 'added', log: 7 }))).toEqual([expect.stringMatching(verdict)]),
);

it.each<[Json, Json, RegExp]>([
  [{ code: 0, msg: 'ok' }, { code: 1001, msg: 'sold out' }, /^unusual-answer$/],
  [{ code: 1 }, { code: 0 }, /^unusual-answer$/],
  [{ status: '00000' }, { status: 'B0001' }, /^unusual-answer$/],
  [{ head: { retCode: 20_000 } }, { head: { retCode: 20_001 } }, /^unusual-answer$/],
  [{ note: 'added' }, { note: '库存不足' }, /^unusual-answer$/],
  ['done', 'busy', /^unusual-answer$/],
  [{ code: 0, at: '10:00:01' }, { code: 0, at: '10:00:02' }, /^wrong /],
  [{ code: 0, left: 5 }, { code: 0, left: 4 }, /^wrong /],
])('if every serial call answers %j, a lost update with the answer %j gets the verdict %s', (success, body, verdict) =>
  expect(judge(losingWith(body, success))).toEqual([expect.stringMatching(verdict)]),
);

it.each<[Json, string, RegExp]>([
  [{ page: true }, 'count', /^unusual-answer$/],
  [{ location: '/cart' }, 'count', /^unusual-answer$/],
  [{ page: true }, 'id', /^wrong /],
  [{}, 'count', /^wrong /],
])('with the answer %j, an update that checks %s and changes no row gets the verdict %s', (body, checked, verdict) => {
  const columnWrites = [{ column: 'count', value: '1', isRelative: false }];
  const missed = step({
    call: '2',
    accesses: [{ ...wholeAccess('carts', true), writes: false, readColumns: [checked], columnWrites }],
  });
  const { actual, ...serial } = losingWith(body, body);
  expect(judge({ ...serial, actual: { ...actual, effects: [...(actual.effects ?? []), missed] } })).toEqual([
    expect.stringMatching(verdict),
  ]);
});

it('a code that differs between serial runs is data, so a lost update stays a finding', () => {
  const { once, actual } = losingWith({ code: 7031 }, { code: 4821 });
  const twice = { effects: [update('carts', { count: 0 }, { count: 2 })], bodies: [{ code: 5512 }, { code: 9204 }] };
  expect(judge({ once, twice, actual })).toEqual([expect.stringMatching(/^wrong /)]);
});

const DUPLICATE = { collision: 'a duplicate key', errorCode: '23505' } as const;
const LATE = { peer: 'sqlite', errorCode: 'SQLITE_BUSY', isBackground: true };
/** The second serial call finds the row, and the second overlapping call gets a duplicate key. */
const colliding = (serial: Run, actual: Run): Case =>
  differing({ ...serial, effects: [sale, step()] }, { ...actual, effects: [sale, step(), step(DUPLICATE)] });
const answering = (serial: Json, actual: Json): Case => colliding({ bodies: [{ tag: 1 }, serial] }, { bodies: [{ tag: 1 }, actual] });
const unlock = step({ signature: 'unlock', accesses: [{ ...wholeAccess('cards', true), action: 'delete' }] });
const refusedAfter = (error: Partial<ServiceStep>, ...later: Effect[]): Case =>
  differing(does(step(), ...later), { effects: [step(), step(error), ...later], statuses: [200, 400] });

it.each<[string, Case, string[]]>([
  ['is a finding if its call is acknowledged', dropping({ errorCode: '40001' }), ['wrong error']],
  ['is a finding after the answer', dropping(LATE), ['wrong error']],
  [
    'is a finding if only the late work of the other call gets through',
    { ...dropping(LATE), actual: does(step(LATE), step({ isBackground: true, connection: 2 })) },
    ['wrong error'],
  ],
  [
    'is a finding although late work also meets the next serial request',
    { ...dropping(LATE), twice: does(step(), step(LATE)), paused: does(step(), step()) },
    ['wrong error'],
  ],
  ['is a finding with an unknown code', dropping({ errorCode: 'XX999' }), ['wrong error']],
  ['is handled by a retry', dropping({ errorCode: '40001' }, step()), []],
  [
    'is usual if a serial run has the error',
    { ...dropping({ errorCode: '23503' }), twice: does(step(), step({ errorCode: '23503' })) },
    [],
  ],
  ['goes to review if it has waited for the held call', dropping({ ...LATE, isDuringHold: true }), ['handled-error']],
  [
    'goes to review if the hold alone causes it',
    { ...dropping({ errorCode: '25P03' }), slow: does(step({ errorCode: '25P03' })) },
    ['handled-error'],
  ],
  ['goes to review if it only tries a lock', dropping({ errorCode: '55P03', writes: [] }), ['handled-error']],
  ['is handled if a duplicate key gives the serial result', colliding({ bodies: ['done', 'done'] }, { bodies: ['done', 'done'] }), []],
  [
    'is handled if a duplicate key stands for an insert whose condition does not hold in a serial run',
    { ...colliding({}, {}), twice: does(sale, step(), step({ isEmpty: true })) },
    [],
  ],
  [
    'is handled if its call is refused as in a serial run, where its condition does not hold',
    differing(does(sale, step()), refusing(sale, step(), step({ errorCode: '40001' })), {
      twice: refusing(sale, step(), step({ hasChangedNothing: true })),
    }),
    [],
  ],
  [
    'is a finding after the answer, even if it would have changed nothing',
    { ...dropping(LATE), twice: does(step(), step({ hasChangedNothing: true })) },
    ['wrong error'],
  ],
  [
    'is handled by a retry, although MongoDB then refuses to abort the ended transaction',
    differing(
      { statuses: [302] },
      { statuses: [302, 302], effects: [step({ errorCode: '251', isRollback: true, writes: [] })] },
      { twice: { statuses: [302, 302] } },
    ),
    [],
  ],
  [
    'is a finding before a redirect that no serial run gives',
    colliding({ statuses: [200, 422] }, { statuses: [200, 302] }),
    ['wrong error'],
  ],
  [
    'is a finding before a page in place of a refusal',
    colliding({ statuses: [201, 422] }, { statuses: [201, 200], bodies: ['', 'Sorry'] }),
    ['wrong error'],
  ],
  ['goes to review before the usual redirect', colliding({ statuses: [302, 302] }, { statuses: [302, 302] }), ['handled-error']],
  [
    'goes to review before another page',
    colliding({ bodies: ['done', 'done'] }, { bodies: ['done', 'Sorry'] }),
    ['newer-answer', 'handled-error'],
  ],
  ['is a finding before a client error in place of a success', colliding({}, { statuses: [200, 400] }), ['wrong error']],
  ['is handled by status 429 in place of a success', colliding({}, { statuses: [200, 429] }), []],
  ['is a finding before an error in the body in place of a success', answering({ tag: 1 }, { errors: 'duplicate' }), ['wrong error']],
  ['is no finding before a success with a further field', answering({ tag: 1 }, { tag: 1, note: 'exists' }), ['newer-answer']],
  ['is no finding if a serial order refuses in the body too', answering({ taken: 1 }, { errors: 'duplicate' }), ['newer-answer']],
  ['goes to review before a client error if it only tries a lock', refusedAfter({ errorCode: 'XX999', writes: [] }), ['handled-error']],
  ['goes to review before a client error if its row serves as a lock', refusedAfter(DUPLICATE, unlock), ['handled-error']],
  ['is a finding before a client error if it is a serialization failure', refusedAfter(CONFLICT), ['wrong error']],
  ['is a finding if a serialization failure during the hold loses a write', dropping({ ...CONFLICT, isDuringHold: true }), ['wrong error']],
  ['is a finding before a client error if a locking read fails to serialize', refusedAfter({ ...CONFLICT, writes: [] }), ['wrong error']],
  ['goes to review before a client error if it may be a timeout', refusedAfter({ errorCode: '55P03' }), ['handled-error']],
])('a statement that fails only under overlap %s', (_, given, verdict) => expect(judge(given)).toEqual(verdict));

it.each([
  [409, []],
  [412, []],
  [423, []],
  [429, []],
  [503, ['server-error']],
])('status %i after a serialization failure is no finding', (status, verdict) => {
  const actual = { effects: [sale, step(CONFLICT)], statuses: [200, status] };
  expect(judge(differing(does(sale), actual, { twice: does(sale, sale) }))).toEqual(verdict);
});

const lockedOut = (atUs = 0) => step({ peer: 'sqlite', errorCode: 'SQLITE_BUSY', call: '2', atUs });

it.each([
  ['is a finding if the call has not waited', 500, [lockedOut()], 'wrong error'],
  ['goes to review if the hold has outlasted its retries', 500, [lockedOut(), lockedOut()], 'server-error'],
  ['also goes to review with a client error', 400, [lockedOut(), lockedOut()], 'handled-error'],
  ['is a finding if its retries have gone on long after the hold', 500, [lockedOut(), lockedOut(1e6)], 'wrong error'],
])('a call that fails with a locked database %s', (_, status, steps, verdict) => {
  const actual = { effects: [sale, ...steps], statuses: [200, status] };
  expect(judge(differing(does(sale), actual, { twice: does(sale, sale) }))).toEqual([verdict]);
});

const polls = (...seconds: number[]) =>
  seconds.map((second) => step({ ...using('cards', 'read'), call: '2', kind: 'read', writes: [], atUs: second * 1e6 }));

it.each([
  ['is a finding if the call has kept polling after the other call had ended', [step({ call: '1' }), ...polls(1, 2, 3)], ['wrong error']],
  ['goes to review while the other call is at work', [...polls(1, 2, 3), step({ call: '1' })], ['server-error']],
  ['goes to review while a job is at work', [step({ call: '1' }), ...polls(1, 2, 3), step({ isBackground: true })], ['server-error']],
  ['goes to review after a loop without pauses', [step({ call: '1' }), ...polls(1, 1, 1)], ['server-error']],
])('status 503 %s', (_, steps, verdict) => {
  const actual = { effects: [sale, ...steps], statuses: [200, 503] };
  expect(judge(differing(does(sale), actual, { twice: does(sale, sale) }))).toEqual(verdict);
});

it.each([
  ['goes to review if the call succeeds in every serial order', 503, [200, 200], ['server-error']],
  ['is a finding if a serial order refuses the call with a client error', 503, [200, 409], ['wrong error']],
  ['is a finding with status 502', 502, [200, 200], ['wrong error']],
  ['is a refusal if its status tells of a conflict', 409, [200, 200], []],
  ['is a refusal if a serial order gives its status', 422, [200, 422], []],
  ['goes to review if no serial order gives its client error', 400, [200, 422], ['handled-error']],
])('a failure after a duplicate key, other than status 500, %s', (_, status, statuses, verdict) => {
  const actual = { effects: [sale, step(DUPLICATE)], statuses: [200, status] };
  const twice = { effects: statuses.filter((each) => each === 200).map(() => sale), statuses };
  expect(judge(differing(does(sale), actual, { twice }))).toEqual(verdict);
});

it.each<[string, Effect[], string]>([
  ['a row in a table of its own', [insert('misses', { card: 1 })], 'refusal-record'],
  ['its status', [note(409)], 'refusal-record'],
  ['the row of a second success', [note('seat B1')], 'wrong effects'],
  ['the row of a success with another number', [note('seat A2')], 'wrong effects'],
  ['a row that a call reads', [note('too late'), using('notes', 'read')], 'wrong effects'],
  ['a row that a call would complete', [note('pending'), using('notes', 'update')], 'wrong effects'],
  ['a real row beside its log', [note('too late'), sale], 'wrong effects'],
])('a refused call leaves %s', (_, effects, verdict) => expect(judge(refusedWith(...effects))).toEqual([verdict]));

it('a random value does not make the row of a refused call a log', () => {
  const own = note('generated-first');
  const given = differing(does(own), refusing(own, note('generated-other')), { knowsNoNoise: true });
  expect(judge(given)).toEqual(['wrong effects']);
});

it('a refused call may log its address as a successful call does', () => {
  const visit = note('POST /cards/1');
  expect(judge(differing(does(sale, visit), refusing(sale, visit, visit), { twice: does(sale, sale, visit, visit) }))).toEqual([
    'refusal-record',
  ]);
});

it.each([{ body: { cents: 6 } }, { answer: 'another charge' }])('calls with one idempotency key go to review if one has %j', (other) =>
  expect(judge(differing(does(keyed('a')), does(keyed('a'), { ...keyed('a'), ...other })))).toEqual(['message-id']),
);

it('a place that a request updates is a queue only by its name', () => {
  const ending = (state: string): Run => does(job(1, state), worker, using('pgboss.job', 'update'));
  expect(judge(differing(ending('active'), ending('done')))).toEqual(['queue-name']);
});

describe('two acknowledged calls with the effect of one are a finding if they', () => {
  const spent = (before: JsonObject, after: JsonObject) => update('cards', before, after);
  const spend = 'POST /cards/1/spend';

  it.each(['balance', 'prepaid', 'version', 'attempts', 'is_left', 'unused', 'issued', 'wallet_id'])('use up a column named %s', (name) => {
    for (const request of [spend, 'POST /cards/1/close'])
      expect(
        judge({ ...bothAcknowledged(request, spent({ [name]: 100 }, { [name]: 0 })), requests: [`${request} HTTP/1.1\r\n\r\n{"n":100}`] }),
      ).toEqual(['wrong results']);
  });

  it.each(['balance', 'unread'])('pay out the whole value of a column named %s (a plain reset goes to review)', (name) => {
    const emptying = (...more: Effect[]) => bothAcknowledged(spend, spent({ [name]: 70 }, { [name]: 0 }), ...more);
    const passings = [
      { ...emptying(), actual: { ...emptying().actual, bodies: [{ paid: 70 }, { paid: 70 }] } },
      emptying(update('wallets', { cents: 30 }, { cents: 100 })),
      emptying(call('PUT', '/payouts/1', { cents: 70 })),
    ];
    for (const given of passings) expect(judge(given)).toEqual(['wrong results']);
    expect(judge(emptying())).toEqual(['same-end-state']);
  });

  it.each([
    ['left', 2, 1, 0],
    ['failures', 3, 4, 5],
    ['status', 0, 1, 2],
  ])('change %s as the previous call did (a first change goes to review)', (name, first, from, to) => {
    const given = bothAcknowledged(spend, spent({ [name]: from }, { [name]: to }));
    expect(judge({ ...given, earlier: [spent({ [name]: first }, { [name]: from })] })).toEqual(['wrong results']);
    expect(judge({ ...given, earlier: [change('cards', { id: 2, [name]: from }, { id: 2, [name]: to })] })).toEqual(['same-end-state']);
    expect(judge(given)).toEqual(['same-end-state']);
  });

  it.each([
    ['stock', 'wrong results'],
    ['seatsLeft', 'wrong results'],
    ['available_quantity', 'wrong results'],
    ['in_stock', 'same-end-state'],
    ['unread', 'same-end-state'],
  ])('sell the last item of a stock (%s falls from 1 to 0: %s)', (name, verdict) => {
    expect(judge(bothAcknowledged(spend, spent({ [name]: 1 }, { [name]: 0 })))).toEqual([verdict]);
  });

  it('name the amount (a number equal to the row key does not count)', () => {
    const given = bothAcknowledged(spend, change('cards', { id: 4, n: 4 }, { id: 4, n: 0 }));
    expect(judge({ ...given, requests: [`${spend} HTTP/1.1\r\n\r\n{"card":4}`] })).toEqual(['same-end-state']);
  });

  it.each<[string, Effect[]]>([
    ['fill an empty amount', [spent({ spent: null }, { spent: 100 })]],
    ['store an amount in a new key', [key('spent:1', '100')]],
    ['use up an item of a list', [spent({ stock: [{ n: 3 }, { n: 70 }] }, { stock: [{ n: 3 }, { n: 20 }] })]],
    ['use up money', [spent({ left: '$1,050.00' }, { left: '$50.00' })]],
    ['use up an amount with a unit', [spent({ left: '60.00 EUR' }, { left: '10.00 EUR' })]],
    ['use up an interval', [spent({ left: '02:00:00' }, { left: '00:00:00' })]],
    ['use up a tiny amount', [spent({ left: 3e-7 }, { left: 1e-7 })]],
    ['use the allowance of a day', [key('quota:1', '1', 86_400_000)]],
    ['delete a key with a balance', [change('gift:1', { type: 'string', value: '50', ttlMs: null }, null, 'redis')]],
    ['leave no trace of what they used', []],
  ])('%s', (_, effects) => expect(judge(bothAcknowledged(spend, ...effects))).toEqual(['wrong results']));

  it('each write the row of an allowance at its first use', () => {
    const effects = [insert('cards', { id: 1, used: 100 }), step()];
    const twice = { ...bothAcknowledged(spend, ...effects), actual: does(...effects, step()) };
    expect(judge({ ...twice, requests: [`${spend} HTTP/1.1\r\n\r\n{"cents":100}`] })).toEqual(['wrong results']);
    // The calls have not asked for that number, so it may be a default.
    expect(judge(twice)).toEqual(['same-end-state']);
  });

  it.each([
    spent({ status: 2 }, { status: 3 }),
    spent({ state: 'open', total: null }, { state: 'final', total: 4200 }),
    spent({ unreadCount: 7 }, { unreadCount: 0 }),
    spent({ failed: 5, locked: true }, { failed: 0, locked: false }),
    spent({ kind: 2 }, { kind: 3 }),
    spent({ confirm: 0 }, { confirm: 1 }),
    spent({ tag: 'v1' }, { tag: 'v2' }),
  ])('change an amount, which $after is not', (effect) => expect(judge(bothAcknowledged(spend, effect))).toEqual(['same-end-state']));

  it('each get the balance of a deleted row', () => {
    const deleted = bothAcknowledged(spend, change('cards', { id: 1, cents: 100 }, null));
    expect(judge({ ...deleted, actual: { ...deleted.actual, bodies: [{ paid: 100 }, { paid: 100 }] } })).toEqual(['wrong results']);
    expect(judge(deleted)).toEqual(['same-end-state']);
  });

  it('each write the amount, but not if only the call that added a row writes it', () => {
    const effects = [spent({ balance: 100 }, { balance: 0 }), insert('sales', { cents: 100 }), step()];
    const withRecord = bothAcknowledged(spend, ...effects);
    expect(judge({ ...withRecord, actual: does(...effects, step()) })).toEqual(['wrong results']);
    expect(judge({ ...withRecord, actual: does(...effects, step({ hasChangedNothing: true })) })).toEqual(['same-end-state']);
  });
});

it('a key that a caller gets has to be stored if every serial order stores it', () => {
  const [first, second] = ['generated-first', 'generated-second'];
  const getting = (stored: string, ...bodies: string[]): Run => ({
    effects: [insert('keys', { value: stored })],
    bodies: bodies.map((k) => ({ k })),
  });
  const race = { once: getting(first, first), actual: getting(second, first, second) };
  expect(judge({ ...race, twice: getting(first, first, first) })).toEqual(['wrong answer']);
  // Each call replaces the key, so the first caller's key is gone in serial runs too.
  expect(judge({ ...race, twice: getting(second, first, second) })).toEqual([]);
});

it('further attempts in the row and the answer of the successful call are one doubt, also beside a refusal', () => {
  const tried = (attempts: number): Run => ({ ...refusing(insert('moves', { attempts })), bodies: [{ attempts }] });
  expect(judge({ once: tried(1), actual: tried(2) })).toEqual(['attempts-field']);
});

describe('a refusal with status 200', () => {
  const approvingBoth = (effect: Effect): Case => ({
    once: { effects: [effect], bodies: [{ approved: true }] },
    twice: { effects: [effect], bodies: [{ approved: true }, { approved: false }] },
    actual: { effects: [effect], bodies: [{ approved: true }, { approved: true }] },
  });

  it('hides no double spend', () => expect(judge(approvingBoth(update('cards', { left: 100 }, { left: 40 })))).toEqual(['wrong answer']));
  it('hides no double spend in memory', () => expect(judge(approvingBoth(step()))).toEqual(['wrong answer']));
  it('hides no amount that a flag hands out twice', () => {
    const getting = (...amounts: number[]): Run => ({ effects: [closed], bodies: amounts.map((discount) => ({ discount })) });
    expect(judge({ once: getting(20), twice: getting(20, 0), actual: getting(20, 20) })).toEqual(['wrong answer']);
  });
  it('goes to review without an amount', () => expect(judge(approvingBoth(closed))).toEqual(['same-end-state']));
});

it('two DELETE requests that both get the deleted value are not explained', () => {
  const deleted = bothAcknowledged('DELETE /items/1', removed);
  expect(judge({ ...deleted, actual: { ...deleted.actual, bodies: ['EUR 50', 'EUR 50'] } })).toEqual(['removal']);
});

it('a numeric id that looks like a time has to be stored too', () => {
  const effects = new Effects([], [], NOW_MS);
  const [first, twin] = [3_011_111_111, 3_922_222_222].map((id) => [plainFact('read', 'answer', 'open', { id })]);
  effects.noise.learn(first ?? [], twin ?? []);
  const tokensOf = (id: number) => effects.noise.tokensOf(String(id), 'answer open.id');
  expect([3_011_111_111, 7_000_000_000, NOW_MS / 1000].map(tokensOf)).toEqual([['3011111111'], ['7000000000'], []]);
});

it('a session in a cache table goes to review, unlike other entries and the rows of other tables', () => {
  const storing = (table: string, id: string): Case => ({
    ...differing(does(insert(table, { id, value: 'a' })), does(insert(table, { id, value: 'b' }))),
    start: { before: 'a', without: [] },
  });
  expect(judge(storing('cache', 'wiki:UserSession:k'))).toEqual(['session-store']);
  expect(judge(storing('cache', `\\x${Buffer.from('session:k').toString('hex')}`))).toEqual(['session-store']);
  expect(judge(storing('cache', 'wiki:possession:k'))).toEqual(['wrong effects']);
  expect(judge(storing('bookings', 'session:k'))).toEqual(['wrong effects']);
});

it('a rate limit may count the request that it refuses', () => {
  const counting = (count: string): Run => ({ effects: [key('rate', count, 60_000)], statuses: [200, 429] });
  expect(judge({ once: does(key('rate', '1', 60_000)), twice: counting('1'), actual: counting('2') })).toEqual(['expiring-leftover']);
});

it('`ignore` settles two acknowledged calls if it names all their effects', () => {
  expect(judge({ ...bothAcknowledged('POST /end', closed), ignore: ['cards'] })).toEqual([]);
});

it('two writers may be shown the same newest revision, but not get the same revision', () => {
  const getting = (wrap: (id: number) => JsonObject): Case => sharing([counter('revision', 2)], wrap(1), wrap(2));
  expect(judge(getting((id) => ({ _links: { revision: { id } } })))).toEqual(['newer-answer']);
  expect(judge(getting((id) => ({ revision: { id } })))).toEqual(['wrong answer']);
});

it('jobs that overlap are no excuse for a further outside call', () => {
  const { actual, ...serial } = withJobs(call('POST', '/mails'), call('POST', '/mails'), call('POST', '/mails'));
  const sendingTwice = { ...actual, effects: [call('POST', '/mails'), ...(actual.effects ?? [])] };
  expect(judge({ ...serial, late: sendingTwice, actual: sendingTwice })).toEqual(['wrong effects']);
});

it('two forms may refer to the same newest row', () => expect(judge(sendingBack('parent_id', 8))).toEqual([]));

const hashChange = (name: string, before: JsonObject, after: JsonObject): Change => ({
  ...change(name, { type: 'hash', ttlMs: null, value: before }, { type: 'hash', ttlMs: null, value: after }, 'redis'),
  keyColumns: [],
});
const numberRows = (numbers: readonly number[], store?: string): Change[] =>
  numbers.map((number, id) => change('bills', { id, number: null }, { id, number }, store));
const storing = (changesOf: (numbers: readonly number[]) => Change[], serial = [7, 8]): Case => ({
  ...sendingBack('number'),
  once: does(...changesOf([7])),
  twice: does(...changesOf(serial)),
  actual: does(...changesOf([7, 7]), scanning('number')),
});

it.each<[string, (numbers: readonly number[]) => Change[]]>([
  ['two updated rows', numberRows],
  ['two updated documents', (numbers) => numberRows(numbers, 'mongodb')],
  [
    'an updated and an inserted row',
    ([first = 0, ...rest]) => [...numberRows([first]), ...rest.map((number) => insert('bills', { id: 1, number }))],
  ],
  [
    'two hashes',
    (numbers) => numbers.map((number, i) => hashChange(`bill:${i}`, { title: 'Plans' }, { title: 'Plans', number: `${number}` })),
  ],
  ['one array', (numbers) => [update('books', { bills: [] }, { bills: numbers.map((number) => ({ number })) })]],
])('a number that two forms store in %s is a duplicate, unless it is equal in sequence too', (_, changesOf) => {
  expect(judge(storing(changesOf))).toEqual(['wrong effects']);
  expect(judge(storing(changesOf, [7, 7]))).toEqual([]);
});

it('the last save of a number wins, even if it is stored in two rows', () => {
  for (const count of [1, 2]) expect(judge(storing((numbers) => numberRows(Array(count).fill(numbers.at(-1)))))).toEqual([]);
});

it('the random id of a row may also be a key in its documents', () => {
  const user = (id: string) => does(insert('users', { id, rights: { [id]: 'all' } }));
  expect(judge({ once: user('generatedXk3pQz'), actual: user('Pr0DMCzab') })).toEqual([]);
});

it.each([
  ['ticket', 'wrong answer'],
  ['views', 'newer-answer'],
  ['wert', 'newer-answer'],
])('if two calls only increment a counter named %s and get the same number, the verdict is %s', (name, verdict) => {
  expect(judge(sharing([counter(name, 2)], { [name]: 1 }, { [name]: 2 }))).toEqual([verdict]);
});

describe.each(['ticket', 'token', 'position', 'wert'])('whatever the field name (here %s),', (name) => {
  const [first, second] = ['generatedXk3pQz', 'generatedB7mWc2'];
  const getting = (effects: readonly Effect[], ...values: Json[]) =>
    judge(sharing(effects, { [name]: values[0] ?? null }, { [name]: values[1] ?? null }));

  it('a shared number that may be a balance or a count goes to review', () => {
    expect(getting([counter(name, 20)], 10, 20)).toEqual(['newer-answer']);
    expect(getting([counter(name, 2), sale], 1, 2)).toEqual(['newer-answer']);
    expect(judge(sharing([counter(name, 2)], { post: 5, [name]: 1 }, { post: 5, [name]: 2 }))).toEqual(['newer-answer']);
  });

  it('two calls must not get the id of the same new row, unless an updated row refers to the newest row', () => {
    const rows = [first, second].map((id) => insert('bills', { id }));
    expect(getting(rows, first, second)).toEqual(['wrong answer']);
    expect(getting([...rows, update('books', { [name]: null }, { [name]: second })], first, second)).toEqual(['newer-answer']);
  });

  it('two forms must not store the same number if it is computed from all rows or has a prefix', () => {
    expect(judge(sendingBack(name, 1, scanning(name)))).toEqual(['wrong effects']);
    const prefixed = storing((numbers) => numbers.map((number, id) => insert('bills', { id, [name]: `A-${number}` })));
    expect(judge(prefixed)).toEqual(['wrong effects']);
  });

  it('a number that two forms store goes to review if it may be a position in a list', () => {
    for (const reads of [[], [scanning(name, 'list')]]) expect(judge(sendingBack(name, 1, ...reads))).toEqual(['stale-form']);
  });

  it('a credential that is rotated on use must not work twice, but a new password hash goes to review', () => {
    const rotated = does(update('grants', { [name]: first }, { [name]: second }));
    const given = { once: rotated, twice: { ...rotated, statuses: [200, 401] }, actual: rotated };
    expect(judge({ ...given, requests: ['POST /renew HTTP/1.1\r\ncookie: a=ownXk3pQz\r\n\r\n'] })).toEqual(['wrong results']);
    expect(judge(given)).toEqual(['same-end-state']);
  });

  it('two calls that take effect only once must not each get a token, but other differing values go to review', () => {
    const answered = (...values: string[]): Case => {
      const run = { effects: [closed], bodies: values.map((value) => ({ [name]: value })) };
      return { once: run, twice: { ...run, statuses: [200, 409] }, actual: run };
    };
    expect(judge(answered(first, second))).toEqual(['wrong results']);
    expect(judge(answered('a', 'b'))).toEqual(['same-end-state']);
  });
});

it('a flow that takes the next free name has checked again', () => {
  const [home, other] = [insert('sites', { slug: 'home' }), insert('sites', { slug: 'home1' })];
  expect(judge({ flow: ['checkSlug'], once: does(home), twice: refusing(home), actual: does(home, other) })).toEqual(['checked-again']);
});

it('a row that an interrupted job marks as failed goes to review, and is not reported as missing', () => {
  const [once, actual] = ['done', 'failed'].map((status) => does(insert('exports', { status }))) as [Run, Run];
  expect(judge({ schedule: 'stall', once, actual })).toEqual(['given-up-row']);
});
