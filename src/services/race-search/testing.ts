/** For tests: a runner whose service is a list of generators, on a model of a database with read committed and row locks. */

import type { Change, Extrapolation } from '../database-changes/index.ts';
import type { Answer, Experiment, ExperimentReply, ExperimentRequest, OperationCall, Outcome, Runner, Work } from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';
import type { Access } from '../wire/index.ts';
import type { ComparisonOptions } from './report/result.ts';
import { Comparison } from './search/comparison.ts';
import type { Extent } from './search/search-order.ts';

export { SLOWEST_REDELIVERY_MS, SLOWEST_SWEEP_MS } from './judge/examiner.ts';
export { MOST_POINTS } from './reduction/hold-points.ts';
export { MOST_TIMES } from './survey/made-rows.ts';

/** A statement uses the column `amount`, unless it names `TABLE.COLUMN`. A row has 0 there until it is written. INSERT ignores its row. */
export type Statement =
  | readonly ['BEGIN' | 'COMMIT' | 'ROLLBACK']
  | readonly ['SELECT' | 'LOCK', table: string, row: number]
  | readonly ['SET' | 'ADD' | 'INSERT', table: string, row: number, amount: number];

/** Gets the amount of each statement's row. It may return 'refused' or 'fails'. */
export type Handler = (state: Set<string>) => Generator<Statement, unknown, number>;

const KINDS = {
  BEGIN: 'begin',
  COMMIT: 'commit',
  ROLLBACK: 'write',
  SELECT: 'read',
  LOCK: 'lock',
  SET: 'write',
  ADD: 'write',
  INSERT: 'write',
} as const;
/** A LOCK of this table is an advisory lock of the transaction. */
export const ADVISORY = 'advisory';
const ADVISORY_STEP = { usesNoTable: true, usesNamedLock: true, reads: ['postgres *'], accesses: [] } as const;
export const MODEL_DATE_MS = Date.UTC(2027, 0, 1);

function accessOf(verb: Statement[0], place: string, row: number | undefined, amount: number): Access {
  const [name = '', column = 'amount'] = place.split('.');
  const ofRow = {
    name,
    isWhole: false,
    where: { id: [String(row)] },
    ...(place !== name && { readColumns: verb === 'SET' ? ['id'] : ['id', column] }),
  };
  if (verb === 'INSERT') return { ...ofRow, where: {}, action: 'insert', insert: 'plain', writes: true, rows: [] };
  if (verb === 'SET' || verb === 'ADD')
    return { ...ofRow, action: 'update', writes: true, rows: [], columnWrites: [{ column, isRelative: verb === 'ADD' }] };
  return { ...ofRow, action: verb === 'LOCK' ? 'lock' : 'read', writes: false, rows: [{ [column]: String(amount) }] };
}

class Database {
  readonly rows = new Map<string, number>();
  readonly locks = new Map<string, Request>();
  /** Stands for the `state` of a test. */
  readonly state = new Set<string>();
  readonly steps: ServiceStep[] = [];
  readonly answers: Answer[] = [];

  extrapolate(earlier: ReadonlyMap<string, number>, { times, tables, undoesCall }: Extrapolation): void {
    for (const [key, amount] of this.rows) {
      const steps = (tables.some(({ table }) => key.startsWith(table)) ? times : 0) - Number(undoesCall);
      this.rows.set(key, amount + steps * (amount - (earlier.get(key) ?? 0)));
    }
  }

  changesSince(earlier: ReadonlyMap<string, number>): readonly Change[] {
    return [...this.rows].sort().flatMap(([key, amount]): Change | Change[] => {
      const [place = '', id = ''] = key.split(' ');
      const [table = '', column = 'amount'] = place.split('.');
      if (id === 'new') return earlier.has(key) ? [] : { store: 'postgres', table, keyColumns: [], before: null, after: { amount } };
      const before = { id, [column]: earlier.get(key) ?? 0 };
      return before[column] === amount ? [] : { store: 'postgres', table, keyColumns: ['id'], before, after: { id, [column]: amount } };
    });
  }
}

class Request {
  hasEnded = false;
  readonly #database: Database;
  readonly #call: OperationCall;
  readonly #handler: ReturnType<Handler>;
  #next: ReturnType<ReturnType<Handler>['next']>;
  /** Null outside a transaction. */
  #uncommitted: Map<string, number> | null = null;

  constructor(database: Database, call: OperationCall, handler: Handler) {
    this.#database = database;
    this.#call = call;
    this.#handler = handler(database.state);
    this.#next = this.#handler.next(0);
  }

  end(status: number): void {
    const { id, operation } = this.#call;
    const requests = [`POST /${operation} HTTP/1.1\r\n\r\n`];
    const error = status === 200 ? null : `HTTP_${status}`;
    this.#endTransaction();
    this.hasEnded = true;
    this.#database.answers.push({ id, ok: error === null, status, body: null, error, requests, hasChoices: false, durationMs: 2 });
  }

  #endTransaction(): void {
    this.#uncommitted = null;
    for (const [key, owner] of this.#database.locks) if (owner === this) this.#database.locks.delete(key);
  }

  /** Returns false if the request has ended before, or waits for a lock. */
  advance(): boolean {
    const { done, value } = this.#next;
    if (this.hasEnded) return false;
    if (done !== true) return this.#execute(value);
    this.end(value === 'refused' ? 409 : value === 'fails' ? 500 : 200);
    return true;
  }

  #execute([verb, table, row, amount]: Statement): boolean {
    const { rows, locks, steps } = this.#database;
    const key = `${table} ${verb === 'INSERT' ? `new ${this.#call.id} ${steps.length}` : row}`;
    const lock = key.replace(/\.\w+/, '');
    const needsLock = verb === 'LOCK' || amount !== undefined;
    if (needsLock && (locks.get(lock) ?? this) !== this) return false;
    if (needsLock && this.#uncommitted !== null) locks.set(lock, this);
    const stored = this.#uncommitted?.get(key) ?? rows.get(key) ?? 0;
    const result = verb === 'SET' ? amount : stored + (amount ?? 0);
    const written = verb === 'COMMIT' ? [...(this.#uncommitted ?? [])] : amount === undefined ? [] : [[key, result] as const];
    if (verb === 'BEGIN') this.#uncommitted = new Map();
    if (verb === 'COMMIT' || verb === 'ROLLBACK') this.#endTransaction();
    for (const [each, value] of written) (this.#uncommitted ?? rows).set(each, value);
    const signature = `api request: ${table === ADVISORY ? 'SELECT pg_advisory_xact_lock(?)' : `${verb} ${table ?? ''}`}`;
    const reads = table === undefined ? [] : [`postgres ${table.split('.')[0]}`];
    steps.push({
      kind: KINDS[verb],
      signature,
      occurrence: steps.filter((step) => step.signature === signature).length,
      node: this.#call.instance + 1,
      call: String(this.#call.id),
      connection: this.#call.id,
      peer: 'postgres',
      text: signature,
      verb,
      ...(verb === 'ROLLBACK' && { undoesWrites: true }),
      atUs: steps.length,
      isBackground: false,
      isInTransaction: this.#uncommitted !== null,
      isEmpty: false,
      collision: null,
      reads,
      writes: written.map(([each]) => `postgres ${each.split(/[ .]/)[0]}`),
      filters: [],
      impliedLocks: [],
      accesses: table === undefined ? [] : [accessOf(verb, table, row, result)],
      ...(verb === 'INSERT' && { isPlainInsert: true }),
      ...(table === ADVISORY && ADVISORY_STEP),
    });
    this.#next = this.#handler.next(result);
    return true;
  }
}

/** The requests take turns until all have ended. A deadlock ends the first with a server error. */
function finish(requests: readonly Request[]): void {
  for (let open = requests; open.length > 0; open = open.filter(({ hasEnded }) => !hasEnded))
    if (!open.map((request) => request.advance()).includes(true)) open[0]?.end(503);
}

function runGroup(database: Database, { calls, schedule }: Experiment, begin: (call: OperationCall) => Request) {
  if (schedule.kind === 'serial') for (const turn of schedule.turns) finish(calls.filter(({ id }) => id === turn.id).map(begin));
  if (schedule.kind === 'together') finish(calls.map(begin));
  if (schedule.kind !== 'overlap') return { hit: null, wasBlocked: false };
  const { signature, occurrence } = schedule.hold.aim;
  const findHit = () => database.steps.find((step) => step.signature === signature && step.occurrence === occurrence);
  const [held, ...others] = calls.map(begin) as [Request, ...Request[]];
  while (findHit() === undefined && held.advance());
  const step = findHit();
  for (const other of others) while (other.advance());
  const wasBlocked = others.some(({ hasEnded }) => !hasEnded);
  finish([held, ...others]);
  return { hit: step === undefined ? null : { step, request: 1 }, wasBlocked };
}

export class ModelRunner implements Runner {
  readonly abilities = ['together', 'skip-time'] as const;
  readonly instanceNames = ['n1', 'n2'];
  readonly frontCount = 2;
  readonly hasSeveralInstances = true;
  readonly timing = {
    setupDateMs: MODEL_DATE_MS,
    roundTripMs: 2,
    quietMs: 5,
    slackMs: 10,
    retryMs: 10,
    longestHoldMs: 10,
    stallMs: 10,
    lagMs: 10,
    longWaitMs: 1000,
    recoveryMs: 10,
  };
  /** All that were asked for. */
  readonly requests: ExperimentRequest[] = [];
  readonly #handlers: { readonly [operation: string]: Handler };
  readonly #rows: readonly (readonly [string, number])[];

  /** `rows` has the first amounts, by table and row, as in `accounts 1`. */
  constructor(handlers: { readonly [operation: string]: Handler }, rows: { readonly [key: string]: number } = {}) {
    this.#handlers = handlers;
    this.#rows = Object.entries(rows);
  }

  carryOut(request: ExperimentRequest): ExperimentReply {
    this.requests.push(request);
    const database = new Database();
    for (const [key, amount] of this.#rows) database.rows.set(key, amount);
    const begin = (call: OperationCall): Request => new Request(database, call, this.#handlers[call.operation] as Handler);
    const prefixAnswers = request.experiment.prefix.map((call) => {
      const earlier = new Map(database.rows);
      finish([begin(call)]);
      if (call.extrapolation) database.extrapolate(earlier, call.extrapolation);
      return { ...(database.answers.pop() as Answer), signatures: database.steps.splice(0).map(({ signature }) => `${signature} false`) };
    });
    const [prefixChanges, prepared] = [database.changesSince(new Map(this.#rows)), new Map(database.rows)];
    const outcome: Outcome = {
      ...runGroup(database, request.experiment, begin),
      answers: database.answers,
      steps: database.steps,
      changes: database.changesSince(prepared),
      prefixAnswers,
      prefixChanges,
      probeAnswers: [],
      outsideCalls: [],
      stubState: {},
      heldMs: 0,
      crashes: [],
      startMs: MODEL_DATE_MS,
      durationMs: 10,
    };
    return { outcome, isFresh: request.processes !== 'any' };
  }

  async run(work: Work<void>): Promise<void> {
    for (let step = work.next(); step.done !== true; ) step = work.next(this.carryOut(step.value));
  }

  newComparison(options: Partial<ComparisonOptions> = {}, extent?: Extent): Comparison {
    const program = { operations: this.#handlers, atLeastOnce: [], compare: true, comparesRedelivery: false, ignore: [], accept: {} };
    return new Comparison(program, this, { interruptions: [], keepGoing: true, ...options }, extent);
  }

  async compare(options?: Partial<ComparisonOptions>) {
    const comparison = this.newComparison(options);
    await this.run(comparison.run());
    return { ...comparison.result, names: comparison.result.findings.map(({ name }) => name) };
  }
}

/** Leaves out the first overlap of each operation with itself on one instance, which only shows whether its calls share a connection. */
export function withoutConnectionTests(requests: readonly ExperimentRequest[]): readonly ExperimentRequest[] {
  const tested = new Set<string>();
  return requests.filter(({ experiment: { schedule, calls } }) => {
    const [first, second] = calls;
    const isOnOneInstance = schedule.kind === 'overlap' && first?.operation === second?.operation && first?.instance === second?.instance;
    return !isOnOneInstance || tested.size === tested.add(first?.operation ?? '').size;
  });
}
