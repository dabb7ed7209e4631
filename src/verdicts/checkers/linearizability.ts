/**
 * Linearizability: every operation seems to happen at one instant between its invocation and its completion (Herlihy &
 * Wing 1990). Each object is decided alone, by the fastest algorithm whose precondition it meets (decider.ts).
 * One entry for all models. Does not decide transactions.
 */
import { checkFields, type OptionFields, type Value } from '../../base/core/index.ts';
import type { TraceView } from '../trace/index.ts';
import { defaultBudget, Meter } from './budget.ts';
import type { Anomaly, Budget, Checker, CheckResult, Counterexample } from './checker.ts';
import { type Told, tellContradiction, tellStuck, tellWindow, tellWrongAnswer } from './contradiction.ts';
import { algorithms, type Decision, PartDecider } from './decider.ts';
import { Domain } from './domain.ts';
import { judgeOfOperations, tested } from './evidence.ts';
import { type Decide, type Minimised, minimise } from './minimise.ts';
import { CAS, type Model, READ } from './model.ts';
import { fittingModel, modelNamed, models } from './models.ts';
import { type Part, partition, withMachine } from './part.ts';
import { leastMembers } from './register-supply.ts';
import { smallestWindow, type WindowCounterexample } from './register-window.ts';
import { firstWrongAnswer, type WrongAnswer } from './sequential-start.ts';
import { Teller } from './story.ts';

export interface LinearizabilityOptions {
  /** A model or its name. The default is that of the header, or the first that has all functions of the history. */
  readonly model?: string | Model;
  readonly budget?: Budget;
  /** `search` always uses the general search. The default `best` chooses the fastest algorithm that applies. */
  readonly algorithm?: 'best' | 'search';
  /** False: return only the verdict, without counterexamples. The default is true. */
  readonly explain?: boolean;
}

const LINEARIZABILITY_FIELDS: OptionFields<LinearizabilityOptions> = {
  model: { method: 'step' },
  budget: { method: 'expired' },
  algorithm: 'warn',
  explain: 'warn',
};

/** Contradictions that are minimised and told; further violating keys are only named. */
const EXPLAINED_MAX = 5;
/** Steps to make all of them small, where the budget has as many left: a few seconds, or some times what deciding took. */
const EXPLAIN_STEPS = 3_000_000;
const EXPLAIN_TIMES = 4;
/** A model of the caller's own does not say which operations matter to each other: a large set is no explanation, and takes long to find. */
const OWN_EXPLAIN_STEPS = 2_000_000;
const OWN_TOLD_MAX = 16;
/** Where a shortcut exists: the steps for minimising, and the size up to which its result is preferred. */
const QUICK_STEPS = 60_000;
const QUICK_STEPS_EACH = 30;
const SMALL = 6;
/** Where no set has fewer members than this, every value that an operation needs has several writers. */
const REPEATED = 3;
/** A part of up to this many operations is short enough to read. */
const SHORT = 16;
/** Steps to see whether another initial value explains everything. */
const START_STEPS = 200_000;

/** Returns the named model, or the one that fits. Throws LC_USAGE for an unknown name, and LC_HISTORY_OPERATION if no model fits. */
export function modelOf(view: TraceView, asked: string | Model | undefined): Model {
  if (typeof asked === 'object') return asked;
  const name = asked ?? view.header.model;
  if (name !== undefined) return modelNamed(name);
  return fittingModel(view.history);
}

/** Checks whether the operations of the trace are linearizable. Throws LC_HISTORY_OPERATION if the model does not have one of them. */
export function checkLinearizability(view: TraceView, options: LinearizabilityOptions = {}): CheckResult {
  const decided = decideLinearizability(view, options);
  return options.explain === false ? decided.result : decided.explain();
}

/** A final verdict whose counterexamples are computed on demand, so that a caller can check everything else first. */
export interface DecidedLinearizability {
  readonly result: CheckResult;
  /** The result with counterexamples. They are minimised as far as the remaining budget allows. */
  explain(): CheckResult;
}

/** Like `checkLinearizability`, with counterexamples on demand. */
export function decideLinearizability(view: TraceView, options: Omit<LinearizabilityOptions, 'explain'> = {}): DecidedLinearizability {
  checkFields('the check of linearizability', options, LINEARIZABILITY_FIELDS);
  const { history } = view;
  const model = modelOf(view, options.model);
  const meter = new Meter(options.budget ?? defaultBudget);
  const domain = new Domain(history);
  const machine = model.machine(domain, (view.header.initial ?? null) as Value);
  const { parts, dropped } = partition(history, machine);
  domain.keep();
  const decider = new PartDecider(domain, machine, options.algorithm === 'search');
  const run = new Run(view, meter, decider, { parts: parts.length, unconstraining: dropped });
  // One hard key must not starve the others: first everyone gets a share, then the hard ones get what is left.
  const hard = parts.length === 1 ? parts : parts.filter((part, at) => !run.take(part, meter.share(2 * (parts.length - at))));
  for (const part of hard) if (!run.take(part, Number.POSITIVE_INFINITY)) run.giveUp();
  return { result: tested(view, run.result()), explain: () => tested(view, run.explain()) };
}

/** What violates, until it is explained. */
interface Broken {
  readonly part: Part;
  readonly suspects: Decision['suspects'];
  readonly stuckAt: number;
}

type Found = Minimised | WindowCounterexample | (WrongAnswer & { readonly minimal: true });

/** A counterexample that relies on the times of the other operations, and so needs few. */
function shortcut({ part, stuckAt }: Broken, decide: Decide, meter: Meter): Found | null {
  if (part.count <= SHORT) return null;
  const wrong = firstWrongAnswer(part);
  const alone = wrong === null ? null : { ...wrong, minimal: true as const };
  if (!part.machine.registers) return alone;
  const share = meter.rest(QUICK_STEPS);
  const window = smallestWindow(part, wrong === null ? stuckAt : (part.ret[wrong.index] as number), decide, share);
  meter.add(share);
  return window ?? alone;
}

/** A small set that contradicts itself whenever the other updates took effect is the better proof, if it is found quickly. */
function smallest(broken: Broken, decide: Decide, meter: Meter): Found {
  const { part, suspects } = broken;
  const short = shortcut(broken, decide, meter);
  if (short === null) return minimise(part, suspects, decide, meter);
  const most = mostPreferred(part, short);
  if (most === 0) return short;
  const share = meter.rest(QUICK_STEPS + QUICK_STEPS_EACH * part.count);
  const quick = minimise(part, suspects, decide, share, most);
  meter.add(share);
  return quick.minimal ? quick : short;
}

/**
 * The size up to which a set is preferred to `short`, or 0 if no such set exists. Where values repeat, a set mostly lists the writers
 * of one value, so it has to be shorter than the window.
 */
function mostPreferred(part: Part, short: Found): number {
  if (!('rows' in short)) return SMALL;
  const length = short.rows.length + 1;
  const least = leastMembers(part, Math.max(REPEATED, length));
  if (least < REPEATED || !short.minimal) return Math.max(SMALL, length);
  return least < length ? length - 1 : 0;
}

class Run {
  readonly #view: TraceView;
  readonly #meter: Meter;
  readonly #decider: PartDecider;
  readonly #of: { readonly parts: number; readonly unconstraining: number };
  /** The first ones, with what explaining them needs; and the keys of the others. */
  readonly #broken: Broken[] = [];
  readonly #named: number[] = [];
  #passed = 0;
  #undecided = 0;
  #covered = 0;
  #states = 0;
  #reached = 0;
  #furthest = '';
  #why = '';
  readonly #by = new Map(algorithms.map((name) => [name, 0]));

  constructor(view: TraceView, meter: Meter, decider: PartDecider, of: { readonly parts: number; readonly unconstraining: number }) {
    this.#view = view;
    this.#meter = meter;
    this.#decider = decider;
    this.#of = of;
  }

  /** False when `steps` were not enough to decide the part. */
  take(part: Part, steps: number): boolean {
    if (this.#meter.exhausted !== null) return false;
    const own = this.#meter.rest(steps);
    const decision = this.#decider.decide(part, own);
    this.#meter.add(own);
    this.#states += decision.states;
    if (decision.verdict === 'unknown') {
      this.#why = own.exhausted ?? '';
      this.#reached = Math.max(this.#reached, decision.reached);
      const name = new Teller(this.#view.history, this.#view.timed).key(part.key);
      this.#furthest = `${name === '' ? 'the search' : `the search of key ${name}`} linearized ${decision.reached} of ${decision.completions} completed operations`;
      return false;
    }
    this.#by.set(decision.algorithm, (this.#by.get(decision.algorithm) ?? 0) + 1);
    this.#covered += part.count;
    if (decision.verdict === 'pass') this.#passed++;
    else if (this.#broken.length < EXPLAINED_MAX) this.#broken.push({ part, suspects: decision.suspects, stuckAt: decision.stuckAt });
    else this.#named.push(part.key);
    return true;
  }

  giveUp(): void {
    this.#undecided++;
    if (this.#meter.exhausted !== null) this.#why = this.#meter.exhausted;
  }

  /** The verdict, with the violating keys named. */
  result(): CheckResult {
    return this.#result(
      [...this.#broken.map(({ part }) => part.key), ...this.#named].map((key) => this.#name(key)),
      null,
      1,
    );
  }

  explain(): CheckResult {
    const teller = new Teller(this.#view.history, this.#view.timed);
    const anomalies: Anomaly[] = [];
    let best: { readonly counterexample: Counterexample; readonly minimal: boolean } | null = null;
    let minimal = 1;
    const decide = (smaller: Part, test: Meter): Decision['verdict'] => this.#decider.decideWeakened(smaller, test);
    const all = this.#meter.rest(Math.max(EXPLAIN_STEPS, EXPLAIN_TIMES * this.#meter.steps));
    // The smallest first: they cost least, and are read most easily.
    const broken = this.#broken.toSorted((x, y) => x.part.count - y.part.count);
    for (const [at, one] of broken.entries()) {
      const { part } = one;
      const own = part.machine.assume !== undefined;
      const meter = all.rest(own ? Math.min(all.share(broken.length - at), OWN_EXPLAIN_STEPS) : all.share(broken.length - at));
      const found = smallest(one, decide, meter);
      all.add(meter);
      const { sentence, story, operations } = this.#tell(teller, one, found, all);
      anomalies.push({ kind: 'non-linearizable', message: sentence, operations, ...(part.key < 0 ? {} : { key: part.key }) });
      if (!found.minimal) minimal = 0;
      if (best === null || (found.minimal && !best.minimal)) best = { counterexample: { operations, story }, minimal: found.minimal };
    }
    this.#meter.add(all);
    return this.#result([...anomalies, ...this.#named.map((key) => this.#name(key))], best?.counterexample ?? null, minimal);
  }

  #tell(teller: Teller, { part, stuckAt }: Broken, found: Found, meter: Meter): Told & Counterexample {
    if ('index' in found) return { ...tellWrongAnswer(teller, part, found), operations: [part.row[found.index] as number] };
    if ('anchor' in found) return { ...tellWindow(teller, found), operations: [found.anchor, ...found.rows] };
    if (part.machine.assume !== undefined && !found.minimal && found.members.length > OWN_TOLD_MAX) return tellStuck(teller, part, stuckAt);
    const operations = found.members.map((index) => found.part.row[index] as number).sort((x, y) => x - y);
    const start = this.#start(part, teller, meter.rest(START_STEPS));
    return { ...tellContradiction(teller, found.part, found.members, found.minimal, start), operations };
  }

  /** What the first answer shows, where everything is right if it was there from the start; undefined: that explains nothing. */
  #start(part: Part, teller: Teller, meter: Meter): Value | undefined {
    const { machine, count, kind, a, ret } = part;
    const plain = machine.registers
      ? !machine.perArgument && !this.#view.history.functions.includes('acquire')
      : machine.growth !== undefined;
    if (!plain && machine.counts !== true) return undefined;
    let first = -1;
    for (let i = 0; i < count; i++)
      if ((kind[i] === READ || kind[i] === CAS) && (first < 0 || (ret[i] as number) < (ret[first] as number))) first = i;
    const initial = a[first];
    if (initial === undefined || initial === machine.initial || teller.failedSource(part.row[first] as number) !== null) return undefined;
    const { verdict } = this.#decider.decide(withMachine(part, { ...machine, initial }), meter);
    return verdict === 'pass' ? this.#view.history.values[initial] : undefined;
  }

  #name(key: number): Anomaly {
    const name = new Teller(this.#view.history, this.#view.timed).key(key);
    const message = `the operations${name === '' ? '' : ` of key ${name}`} are not linearizable`;
    return { kind: 'non-linearizable', message, operations: [], ...(key < 0 ? {} : { key }) };
  }

  #result(anomalies: readonly Anomaly[], counterexample: Counterexample | null, minimal: number): CheckResult {
    const { parts, unconstraining } = this.#of;
    const operations = this.#view.history.count;
    const stats = {
      operations,
      unconstraining,
      operationsDecided: this.#covered,
      objects: parts,
      objectsPassed: this.#passed,
      objectsViolating: anomalies.length,
      objectsUndecided: this.#undecided,
      longestPrefix: this.#reached,
      ...Object.fromEntries(algorithms.map((name) => [`by${name[0]?.toUpperCase()}${name.slice(1)}`, this.#by.get(name) ?? 0])),
      steps: this.#meter.steps,
      states: this.#states,
      peakBytes: this.#meter.peakBytes,
      minimal,
    };
    const verdict = anomalies.length > 0 ? 'violation' : this.#undecided > 0 ? 'unknown' : 'pass';
    if (this.#undecided === 0) return { verdict, anomalies, counterexample, stats };
    const decided = `${parts - this.#undecided} of ${parts} objects (${this.#covered} of ${operations - unconstraining} operations) were decided`;
    return {
      verdict,
      anomalies,
      counterexample,
      stats,
      reason: `${this.#why}: ${decided}${this.#furthest === '' ? '' : `; ${this.#furthest}`}`,
    };
  }
}

/** The checker for linearizability. It uses the model of the header, or the one that fits, and skips models of several objects. */
export const linearizability: Checker = judgeOfOperations({
  name: 'linearizability',
  needs: ['op'],
  needsTime: false,
  check(view, budget) {
    const name = view.header.model;
    if (name === undefined || Object.hasOwn(models, name)) return checkLinearizability(view, { budget });
    const reason = `linearizability is decided for ${Object.keys(models).join(', ')}, not for ${name}`;
    return { verdict: 'skip', anomalies: [], counterexample: null, reason, stats: {} };
  },
});
