/**
 * Checks the isolation of transactions: anomalies in single reads, and cycles of dependencies, judged by an isolation
 * level. Anomalies that the level allows are reported but are not violations, as are the levels that they rule out. A
 * pass is a proof: if the order of some versions is unknown, the checker has found an order without a forbidden anomaly.
 * If it finds none, the verdict is unknown.
 */
import { checkFields, type OptionFields, type Value } from '../../../base/core/index.ts';
import { INFO, type TraceView } from '../../trace/index.ts';
import { defaultBudget, Meter } from '../budget.ts';
import type { Anomaly, Budget, Checker, CheckResult, Counterexample } from '../checker.ts';
import { tested } from '../evidence.ts';
import { skipped } from '../versions.ts';
import { componentsOf } from './components.ts';
import { type Cycle, findCycles } from './cycles.ts';
import type { Dependencies, IsolationAnomaly } from './dependencies.ts';
import { PASS, PROCESS, REALTIME, RW, WR, WW } from './graph.ts';
import {
  forbiddenAt,
  type IsolationLevel,
  impliesLevel,
  isolationLevelNamed,
  type RuledOut,
  strongestLeft,
  weakestRuledOut,
} from './levels.ts';
import { listAppendDependencies } from './list-append.ts';
import { type Refutation, refutationOf } from './refutation.ts';
import { type Access, rwRegisterDependencies } from './rw-register.ts';
import { type SerialAnswer, searchSerialOrder } from './serial-order.ts';
import { readsAndWrites, type TransactionModel, type Transactions, transactionModelOf, transactionsOf } from './transactions.ts';
import { saturated } from './version-order.ts';
import { searchVersionOrder, type VersionQuestion } from './version-search.ts';
import { weaklyBroken } from './weak-checker.ts';
import { TransactionTeller } from './words.ts';

export interface IsolationOptions {
  /**
   * Default: strict-serializable. If only completions are recorded, which do not show real time:
   * strong-session-serializable.
   */
  readonly level?: IsolationLevel;
  /** Default: recognised from the micro-operations. */
  readonly model?: TransactionModel;
  readonly budget?: Budget;
}

const ISOLATION_FIELDS: OptionFields<IsolationOptions> = {
  level: { otherNames: ['isolation', 'isolationLevel'] },
  model: 'refuse',
  budget: { method: 'expired' },
};

const LISTED_MAX = 100;
/** The number of steps for each node and edge in the search for an order that respects real time. */
const STRICT_STEPS = 30;
/**
 * Numbers of committed transactions up to which every order of their versions is tried: immediately, and after all
 * faster methods have failed.
 */
const [FEW, SEARCHED_MAX] = [24, 512];
/** In histories with more transactions than this, a search that was given up is not repeated. */
const LONG = 1000;

type Base = Pick<CheckResult, 'anomalies' | 'stats'> & { readonly counterexample: null };
type Found = Dependencies & { readonly accesses?: readonly Access[] };

/**
 * A checker for one level. Throws LC_USAGE for an unknown level, and LC_HISTORY_OPERATION for an operation that is not a
 * transaction.
 */
export function isolationAt(level: string): Checker {
  const named = isolationLevelNamed(level);
  return { name: 'isolation', needs: ['op'], needsTime: false, check: (view, budget) => checkIsolation(view, { level: named, budget }) };
}

export const isolation: Checker = {
  ...isolationAt('strict-serializable'),
  check: (view, budget) => checkIsolation(view, { budget }),
};

/** A separate check for one level. It treats each plain read and write as a transaction. */
const levelAlone = (level: IsolationLevel): Checker => ({
  ...isolationAt(level),
  name: level,
  check: (view, budget) => checkIsolation(view, { level, budget, ...(readsAndWrites(view) ? { model: 'rw-register' } : {}) }),
});

export const readCommitted: Checker = levelAlone('read-committed');
export const readAtomic: Checker = levelAlone('read-atomic');
export const causal: Checker = levelAlone('causal');

function modelOf(view: TraceView, options: IsolationOptions): TransactionModel | null {
  const named = view.header.model;
  return options.model ?? (named === 'list-append' || named === 'rw-register' ? named : transactionModelOf(view));
}

/** The orders that the level demands in addition to the dependencies of reads and writes. */
function orderMask(level: IsolationLevel): number {
  if (level.startsWith('strict-') || level === 'strong-snapshot-isolation') return PROCESS | REALTIME;
  return level.startsWith('strong-session-') || level === 'causal' || level === 'parallel-snapshot-isolation' ? PROCESS : 0;
}

export function checkIsolation(view: TraceView, options: IsolationOptions = {}): CheckResult {
  checkFields('checkIsolation', options, ISOLATION_FIELDS);
  if (view.history.completionsAlone !== true) return tested(view, check(view, options.level ?? 'strict-serializable', options));
  const level = options.level ?? 'strong-session-serializable';
  const result = tested(view, check(view, level, options));
  return options.level === undefined ? withLevelTold(result) : withoutRealTime(result, level);
}

const ALONE = 'only completions are recorded, which do not say what was over before a transaction began';

/** The user named no level, and the history allows only a weaker one than the default. The result states this. */
function withLevelTold(result: CheckResult): CheckResult {
  if (result.verdict === 'skip') return result;
  const message = `judged at strong-session-serializable, not at strict-serializable: ${ALONE}`;
  // What is wrong comes first.
  const at = result.verdict === 'violation' ? 1 : 0;
  const anomalies = [...result.anomalies.slice(0, at), { kind: 'level', message, operations: [] }, ...result.anomalies.slice(at)];
  return { ...result, anomalies };
}

/** Without real time, a level that depends on it cannot be proved. */
function withoutRealTime(result: CheckResult, level: IsolationLevel): CheckResult {
  if (result.verdict !== 'pass' || (orderMask(level) & REALTIME) === 0) return result;
  const weaker = level === 'strict-serializable' ? 'strong-session-serializable' : 'strong-session-snapshot-isolation';
  const reason = `${ALONE}: ${weaker} holds, ${level} cannot be decided; record the invocations too, or ask for --level ${weaker}`;
  return { ...result, verdict: 'unknown', reason };
}

function check(view: TraceView, level: IsolationLevel, options: IsolationOptions): CheckResult {
  const model = modelOf(view, options);
  if (model === null) return skipped('isolation is decided for transactions of list-append or rw-register');
  const meter = new Meter(options.budget ?? defaultBudget);
  const transactions = transactionsOf(view, model);
  const found: Found | null =
    model === 'list-append'
      ? listAppendDependencies(transactions, meter, level === 'read-uncommitted')
      : rwRegisterDependencies(transactions, (view.header.initial ?? null) as Value, meter);
  if (found === null) {
    const reason = `${meter.exhausted}: nothing was decided of ${transactions.count} transactions`;
    return { verdict: 'unknown', anomalies: [], counterexample: null, reason, stats: { transactions: transactions.count } };
  }
  if (!found.committed.includes(1)) return skipped('no transaction is known to have committed');
  return new Judgement(transactions, found, level, meter).result();
}

class Judgement {
  readonly #transactions: Transactions;
  readonly #found: Found;
  readonly #level: IsolationLevel;
  readonly #meter: Meter;
  readonly #tell: TransactionTeller;
  readonly #forbidden: ReadonlySet<string>;
  readonly #mask: number;
  /** A cycle among the constraints on the order of versions, from reads, writes and real time. */
  #clash: Cycle | undefined;
  #kinds: ReadonlySet<string> = new Set();

  constructor(transactions: Transactions, found: Found, level: IsolationLevel, meter: Meter) {
    this.#transactions = transactions;
    this.#found = found;
    this.#level = level;
    this.#meter = meter;
    this.#tell = new TransactionTeller(transactions);
    this.#forbidden = forbiddenAt(level);
    this.#mask = orderMask(level);
  }

  result(): CheckResult {
    const { graph, committed } = this.#found;
    const linear = this.#meter.spend(graph.edges + graph.nodes) && this.#meter.hold(60 * graph.nodes + 26 * graph.edges);
    const cycles = linear ? findCycles(graph, this.#meter) : [];
    const alone = [...this.#found.anomalies, ...(cycles.length > 0 ? this.#found.withCycles() : [])];
    this.#kinds = new Set([...alone, ...cycles].map(({ kind }) => kind));
    const anomalies = this.#told(alone, cycles);
    const stats = {
      transactions: this.#transactions.count,
      committed: committed.reduce((sum, one) => sum + one, 0),
      unknownOutcome: this.#transactions.history.status.reduce((sum, status) => sum + (status === INFO ? 1 : 0), 0),
      microOperations: this.#transactions.micros,
      dependencies: graph.edges,
      anomalies: alone.length + cycles.length,
      steps: this.#meter.steps,
      peakBytes: this.#meter.peakBytes,
    };
    const counterexample = this.#counterexample(alone, cycles);
    if (counterexample !== null) return { verdict: 'violation', anomalies, counterexample, stats };
    const base = { anomalies, counterexample: null, stats };
    const { accesses, undecided } = this.#found;
    if (linear && accesses !== undefined && undecided.length === 0 && (this.#level === 'read-atomic' || this.#level === 'causal'))
      return weaklyBroken(this.#transactions, this.#found, this.#level, this.#meter, base) ?? { verdict: 'pass', ...base };
    const open = linear ? this.#open(cycles, base) : `${this.#meter.exhausted}: cycles were not looked for`;
    if (typeof open === 'string') return { verdict: 'unknown', ...base, reason: open };
    return open ?? { verdict: 'pass', ...base };
  }

  #told(alone: readonly IsolationAnomaly[], cycles: readonly Cycle[]): readonly Anomaly[] {
    const rows = (of: readonly number[]): readonly number[] => of.map((t) => this.#transactions.row[t] as number).sort((x, y) => x - y);
    const told = [
      ...alone.map(({ kind, message, transactions }): Anomaly => ({ kind, message, operations: rows(transactions) })),
      ...cycles.map(
        ({ kind, steps }): Anomaly => ({ kind, message: this.#tell.cycle(steps), operations: rows(steps.map(({ from }) => from)) }),
      ),
    ];
    // What the level forbids comes first.
    told.sort((x, y) => Number(this.#forbidden.has(y.kind)) - Number(this.#forbidden.has(x.kind)));
    const ruled = this.#kinds.size === 0 ? [] : [{ kind: 'ruled-out', message: ruledOut(this.#kinds), operations: [] }];
    return [...told.slice(0, LISTED_MAX), ...ruled];
  }

  #counterexample(alone: readonly IsolationAnomaly[], cycles: readonly Cycle[]): Counterexample | null {
    const single = alone.find(({ kind }) => this.#forbidden.has(kind));
    const cycle = cycles.filter(({ kind }) => this.#forbidden.has(kind)).sort((x, y) => x.steps.length - y.steps.length)[0];
    if (single === undefined && cycle === undefined) return null;
    const members = single?.transactions ?? (cycle as Cycle).steps.map(({ from }) => from);
    const ordered = [...members].sort((x, y) => x - y);
    const kind = single?.kind ?? cycle?.kind;
    const why = single === undefined ? (cycle as Cycle).steps.map((step) => this.#tell.step(step)) : [single.message];
    const end = `${kind}, which ${this.#level} forbids; ${ruledOut(this.#kinds)}`;
    return {
      operations: ordered.map((t) => this.#transactions.row[t] as number),
      story: [...ordered.map((t) => this.#tell.line(t)), ...why, end],
    };
  }

  /** null if the level is proved, a violation, or the reason why neither is known. */
  #open(cycles: readonly Cycle[], base: Base): CheckResult | string | null {
    const { undecided, open, accesses } = this.#found;
    if (undecided.length > 0) return `${undecided.length} keys are undecided: ${undecided.slice(0, 3).join('; ')}`;
    const acyclic = !cycles.some(({ kind }) => this.#orders(kind));
    // Below consistent view any order of versions that the certain dependencies allow will do.
    if (!impliesLevel(this.#level, 'consistent-view')) return null;
    // Unseen appends may stand in the order that an acyclic graph gives; nothing more depends on it.
    if (acyclic && accesses === undefined) return null;
    if (!acyclic && this.#meter.exhausted !== null) return `${this.#meter.exhausted}: not every cycle was classified`;
    if (open.length === 0) return null;
    const count = base.stats.committed as number;
    const early = count <= FEW ? this.#inEveryOrder(base) : undefined;
    if (early !== undefined) return early;
    // The search knows one read of a key in a transaction: where single reads contradict each other it proves nothing.
    const searches = accesses !== undefined && this.#found.anomalies.length === 0;
    let tried = false;
    if (searches && cycles.length === 0) {
      const strict = this.#inRealTime(accesses);
      // With the order of the level the next search would be the same.
      tried = strict === 'unknown' && (this.#mask & REALTIME) !== 0;
      if (strict === 'found') return null;
      if (strict === 'none' && this.#level === 'strict-serializable') return this.#notSerial(base);
    }
    if (this.#completes()) return null;
    const late = count > FEW && count <= SEARCHED_MAX ? this.#inEveryOrder(base) : undefined;
    if (late !== undefined) return late;
    if (searches && acyclic && !(tried && this.#transactions.count > LONG)) {
      const mask = WW | WR | RW | PASS | this.#mask;
      const answer = searchSerialOrder(this.#found.graph, this.#found.committed, accesses, mask, this.#meter, this.#byEnd);
      if (answer === 'found') return null;
      if (answer === 'none' && impliesLevel(this.#level, 'serializable')) return this.#notSerial(base);
    }
    const why = this.#meter.exhausted ?? 'the transactions do not tell the order of all versions';
    return `${why}: no order of the versions of ${open.length} keys was found with which ${this.#level} holds, and none of the certain anomalies rules it out`;
  }

  /**
   * Tries every order of the open versions with half of the budget. null if one satisfies the level, undefined if this
   * is unknown.
   */
  #inEveryOrder(base: Base): CheckResult | null | undefined {
    const { graph, committed, open, readersOf } = this.#found;
    const serial = impliesLevel(this.#level, 'repeatable-read');
    const cycles = serial ? 'all' : impliesLevel(this.#level, 'snapshot-isolation') ? 'nonadjacent' : 'single';
    const question: VersionQuestion = { graph, committed, open, readersOf, cycles, order: this.#mask };
    const share = this.#meter.rest(this.#meter.share(2));
    const { answer, proof } = searchVersionOrder(question, share);
    const refutation = proof === null ? null : refutationOf(question, proof, this.#forbidden, share);
    this.#meter.add(share);
    if (answer !== 'none') return answer === 'found' ? null : undefined;
    if (refutation !== null) return this.#refuted(refutation, base);
    const message = `every order of the versions of ${open.length} keys was tried, and each leads to a cycle that ${this.#level} forbids`;
    return this.#untold({ kind: 'no-version-order', message }, base);
  }

  /** A violation that occurs with every order of the versions. */
  #refuted({ because, cycle }: Refutation, base: Base): CheckResult {
    const members = [...new Set([cycle, ...because.map((one) => one.cycle)].flatMap(({ steps }) => steps.map(({ from }) => from)))];
    const operations = members.map((t) => this.#transactions.row[t] as number).sort((x, y) => x - y);
    const why = because.map(({ pair, cycle: { steps } }) => {
      const order = this.#tell.step({ from: pair.first, to: pair.second, kind: WW, key: pair.key });
      return `${order}; the other way round ${this.#tell.cycle(steps)}`;
    });
    const message = [...why, this.#tell.cycle(cycle.steps)].join('. Then ');
    // A level that forbids each of these cycles has no order either.
    const kinds = [cycle, ...because.map((one) => one.cycle)].map(({ kind }) => kind);
    const ruled = ruledOut(this.#kinds, (level) => kinds.every((kind) => forbiddenAt(level).has(kind)));
    const end = `${cycle.kind}, which ${this.#level} forbids; ${ruled}`;
    const lines = members.sort((x, y) => x - y).map((t) => this.#tell.line(t));
    const story = [...lines, ...why, ...cycle.steps.map((step) => this.#tell.step(step)), end];
    return this.#broken({ kind: cycle.kind, message, operations }, story, base, ruled);
  }

  /** The levels ruled out because this level itself is violated, whatever the single anomalies are. */
  #ruledOut(): string {
    return ruledOut(this.#kinds, (level) => impliesLevel(level, this.#level));
  }

  #broken(anomaly: Anomaly, story: readonly string[], base: Base, ruled = this.#ruledOut()): CheckResult {
    const told = base.anomalies.filter(({ kind }) => kind !== 'ruled-out');
    const counterexample = { operations: anomaly.operations, story };
    const anomalies = [anomaly, ...told, { kind: 'ruled-out', message: ruled, operations: [] }];
    return { ...base, verdict: 'violation', anomalies, counterexample };
  }

  /** Most stores order transactions by the time of their answers. */
  readonly #byEnd = (t: number): number =>
    t < this.#transactions.count ? (this.#transactions.history.complete[this.#transactions.row[t] as number] as number) : -1;

  /**
   * An order that respects real time satisfies every level. The search uses only a part of the budget, because other
   * orders may exist if it fails.
   */
  #inRealTime(accesses: readonly Access[]): SerialAnswer {
    const { graph, committed } = this.#found;
    const share = this.#meter.rest(STRICT_STEPS * (graph.nodes + graph.edges));
    const more = saturated(graph, this.#transactions, accesses, committed, share);
    if (more?.cyclic === true) {
      [this.#clash] = findCycles(more.graph, share);
      return 'none';
    }
    const mask = WW | WR | RW | PASS | PROCESS | REALTIME;
    const answer = more === null ? 'unknown' : searchSerialOrder(more.graph, committed, accesses, mask, share, this.#byEnd);
    this.#meter.add(share);
    return answer;
  }

  /** True if the level demands the order on which the anomaly depends. */
  #orders(kind: string): boolean {
    if (kind.endsWith('-realtime')) return (this.#mask & REALTIME) !== 0;
    return !(kind.endsWith('-process') || kind === 'causal-violation') || (this.#mask & PROCESS) !== 0;
  }

  /** Tries a few orders of the open versions. True if one of them leaves no anomaly that the level forbids. */
  #completes(): boolean {
    const { graph } = this.#found;
    const { history, row, count } = this.#transactions;
    const byDependency = (mask: number): Int32Array => componentsOf(graph, mask | PASS).of.map((component) => -component);
    const everything = WW | WR | RW | PROCESS | REALTIME;
    const ranks = [everything, WW | WR | RW | this.#mask, WW | WR | PROCESS | REALTIME, WW | WR | this.#mask].map(byDependency);
    // Stores often order versions by commit; times that contradict the reads show at once.
    ranks.push(Int32Array.from({ length: count }, (_, t) => history.complete[row[t] as number] as number));
    return ranks.some((rank) => {
      if (!this.#meter.spend(graph.edges) || !this.#meter.hold(120 * graph.nodes + 52 * graph.edges)) return false;
      const cycles = findCycles(this.#found.completed(rank), this.#meter);
      return this.#meter.exhausted === null && !cycles.some(({ kind }) => this.#forbidden.has(kind));
    });
  }

  /** Reports the contradictory constraints on the order of versions, along one cycle. */
  #contradicts({ steps }: Cycle, base: Base): CheckResult {
    const members = [...new Set(steps.map(({ from }) => from))].sort((x, y) => x - y);
    const operations = members.map((t) => this.#transactions.row[t] as number);
    const message = `what was read demands an order of versions that contradicts itself: ${this.#tell.cycle(steps)}`;
    const anomaly: Anomaly = { kind: 'not-serializable', message, operations };
    const story = [...members.map((t) => this.#tell.line(t)), ...steps.map((step) => this.#tell.step(step)), `${this.#level} forbids it`];
    return this.#broken(anomaly, story, base);
  }

  #notSerial(base: Base): CheckResult {
    if (this.#clash !== undefined) return this.#contradicts(this.#clash, base);
    const message = `no order of the ${base.stats.committed} committed transactions explains all reads (every one was tried, within what ${this.#level} demands)`;
    return this.#untold({ kind: 'not-serializable', message }, base);
  }

  /** A violation without a short explanation, because the search had to try too many alternatives. */
  #untold(anomaly: Pick<Anomaly, 'kind' | 'message'>, base: Base): CheckResult {
    const operations = [...this.#found.committed.keys()].filter((t) => this.#found.committed[t] === 1);
    return this.#broken({ ...anomaly, operations }, [anomaly.message], base);
  }
}

/** What is left is an upper bound: the anomalies alone do not show that the history keeps it. */
function ruledOut(kinds: ReadonlySet<string>, also?: RuledOut): string {
  const [out, left] = [weakestRuledOut(kinds, also), strongestLeft(kinds, also)];
  const rest = left.length === 0 ? 'no level is left' : `the history keeps at most ${left.join(' or ')}`;
  return `it rules out ${out.join(' and ')}, and all that is stronger; ${rest}`;
}
