/** Gets the outcomes of experiments, and remembers them, so that no experiment runs twice. */
import { getOrCreate } from '../../../base/core/index.ts';
import {
  type Breakdown,
  type Crash,
  type Experiment,
  type ExperimentReply,
  type ExperimentRequest,
  hasMissedAim,
  isWholeRun,
  keyOfStart,
  type Outcome,
  type Patch,
  refusalsIn,
  refusesLogin,
  type Work,
} from '../../experiments/index.ts';
import type { Evidence } from './finding.ts';
import { PreparedRuns } from './prepared-runs.ts';
import { soloRun } from './serial-orders.ts';

/** A service has ended the run of an experiment, as by staying down. */
export class BrokenRun extends Error {
  readonly breakdown: Breakdown;
  readonly evidence: Evidence;

  constructor(breakdown: Breakdown, evidence: Evidence) {
    super(breakdown.summary);
    this.breakdown = breakdown;
    this.evidence = evidence;
  }
}

type FinishedRun = Pick<Evidence, 'runId'> & { readonly outcome: Outcome; readonly isFresh: boolean };

/** `visit` is as in `Origin`, and `build` as in `keptBuilds`. */
type KnownRun = FinishedRun & { readonly visit: number; readonly build: number | undefined };

/** Bounds the memory. The size of an outcome is the number of its steps, changes and calls. */
const MOST_REMEMBERED_SIZE = 150_000;

const sizeOf = ({ steps, changes, prefixChanges, prefixAnswers }: Outcome): number =>
  5 + steps.length + changes.length + prefixChanges.length + prefixAnswers.length;

/** Outcomes can be compared with each other only if they start from the same data, with the same ids and times. */
interface Origin {
  readonly id: number;
  readonly start: string;
  readonly preparedRuns: PreparedRuns;
  /** In real time: how often the worker has returned to the state, and the earliest of these visits whose outcomes count. */
  visit: number;
  firstValidVisit: number;
}

/** What used processes do when earlier experiments have exhausted a rate limit or a pool. */
function isExhausted({ answers, prefixAnswers }: Outcome): boolean {
  const hasOnlyErrors = answers.length > 1 && answers.every(({ ok, status }) => !ok && (status ?? 500) >= 500);
  return hasOnlyErrors || [...prefixAnswers.slice(0, 1), ...answers.slice(0, 1)].some(({ status }) => status === 429);
}

/** A writing request that succeeds without any step can only have changed the memory of its process, as when it sets a feature flag. */
function hasWrittenMemory({ prefixAnswers, answers, steps }: Outcome): boolean {
  const hasSteps = steps.some(({ isBackground }) => !isBackground);
  const withoutSteps = [...prefixAnswers.filter(({ signatures }) => signatures.length === 0), ...(hasSteps ? [] : answers)];
  return withoutSteps.some(({ ok, requests }) => ok && requests.some((request) => /^(POST|PUT|PATCH|DELETE) /.test(request)));
}

export class Outcomes {
  /** Operations whose results depend on the memory of a process. Their experiments always get fresh processes. */
  readonly statefulOperations = new Set<string>();
  /** Operations that leave something in memory which expires within minutes. The processes rest before and after their experiments. */
  readonly cachingOperations = new Set<string>();
  /** Operations that cannot be compared while the pollers are held, mostly because their calls do not end then. */
  readonly pollerUsers = new Set<string>();
  /** Operations whose latest experiment has refused all their calls, or has had no effect. */
  readonly failingOperations = new Set<string>();
  /** Told of each new outcome. */
  onOutcome = (_outcome: Outcome, _experiment: Experiment): void => undefined;
  /** The crashes that have not been reported yet, each with the experiment that had it. */
  readonly crashes: (Crash & { readonly experiment: Experiment })[] = [];
  /** Why each recorded request has not replayed, by its name. */
  readonly replayFailures = new Map<string, string>();
  count = 0;
  /** Has the usual refusals of all origins. */
  readonly preparedRuns = new PreparedRuns();
  readonly #isRealTime: boolean;
  /** The worker that carries out the experiments of the current task. */
  #worker = 0;
  /** For each worker: the operations of its latest experiment, if that has needed the pollers. */
  readonly #starved: (readonly string[])[] = [];
  readonly #hasFilledCaches: boolean[] = [];
  /** In the simulator, for each worker: the next experiment must not see what the latest has left in memory. */
  readonly #needsRestart: boolean[] = [];
  /** By their starting state, and in real time also by their worker. */
  readonly #origins = new Map<string, Origin>();
  /** In real time, for each worker: its current starting state, and the states that it has kept. */
  readonly #starts: string[] = [];
  readonly #keptBuilds: ExperimentReply['keptBuilds'][] = [];
  #originCount = 0;
  #patch: Patch | undefined;
  readonly #withoutLogin = new WeakSet<Outcome>();
  /** The least recently used come first. */
  readonly #known = new Map<string, KnownRun>();
  #knownSize = 0;

  constructor(isRealTime = false) {
    this.#isRealTime = isRealTime;
  }

  switchTo(worker: number): void {
    this.#worker = worker;
  }

  /** All further experiments get the patch. No earlier outcome holds for them. */
  usePatch(patch: Patch | undefined): void {
    this.#patch = patch;
    this.#worker = 0;
    this.#origins.clear();
    this.#needsRestart.length = 0;
  }

  needsFreshProcesses(experiment: Experiment): boolean {
    const { prefix, calls, probes } = experiment;
    return isWholeRun(experiment) || [...prefix, ...calls, ...probes].some(({ operation }) => this.statefulOperations.has(operation));
  }

  /** Whether a login of `prepare` expired or was lost within the experiment itself. Its outcome then shows nothing about the service. */
  hasLostLogin(outcome: Outcome): boolean {
    return this.#withoutLogin.has(outcome);
  }

  /** In real time, a state that is replayed again, or on another worker, has other ids and times. */
  #enter(experiment: Experiment): Origin {
    const start = keyOfStart(experiment.start);
    const key = this.#isRealTime ? `${this.#worker} ${start}` : start;
    const revisited = this.#isRealTime && this.#starts[this.#worker] !== start ? this.#origins.get(key) : undefined;
    this.#starts[this.#worker] = start;
    if (revisited !== undefined) revisited.visit++;
    if (revisited !== undefined && this.#buildOf(revisited) === undefined) this.#origins.delete(key);
    const preparedRuns = this.preparedRuns.inOtherState();
    return getOrCreate(this.#origins, key, () => ({ id: this.#originCount++, start, preparedRuns, visit: 0, firstValidVisit: 0 }));
  }

  #buildOf({ start }: Origin): number | undefined {
    return this.#keptBuilds[this.#worker]?.get(start);
  }

  /** Within a visit an outcome outlasts its build, because an operation that uses its state up gets a new build for each experiment. */
  #isValid({ visit, build }: KnownRun, origin: Origin): boolean {
    return visit === origin.visit || (visit >= origin.firstValidVisit && build !== undefined && build === this.#buildOf(origin));
  }

  /** A kept state ages, so a difference from the serial runs of earlier visits proves nothing. False: there was no such visit. */
  forgetEarlierVisits(experiment: Experiment): boolean {
    const origin = this.#enter(experiment);
    const hadEarlierVisits = origin.firstValidVisit < origin.visit;
    origin.firstValidVisit = origin.visit;
    return hadEarlierVisits;
  }

  /** An operation's first run does not know its tables yet, which makes no difference without MySQL. */
  #keyOf(experiment: Experiment): string {
    const calls = experiment.calls.map(({ tables = [], ...call }) => ({ ...call, tables }));
    return `${this.#enter(experiment).id} ${JSON.stringify({ ...experiment, calls })}`;
  }

  #drop(key: string): void {
    const known = this.#known.get(key);
    if (known !== undefined) this.#knownSize -= sizeOf(known.outcome);
    this.#known.delete(key);
  }

  #remember(key: string, run: KnownRun): void {
    this.#drop(key);
    while (this.#knownSize > MOST_REMEMBERED_SIZE) this.#drop(this.#known.keys().next().value as string);
    this.#known.set(key, run);
    this.#knownSize += sizeOf(run.outcome);
  }

  forget(experiment: Experiment): void {
    this.#drop(this.#keyOf(experiment));
  }

  /** A remembered outcome if there is one. With `mustBeFresh`, it comes from processes that had served no other experiment. */
  *of(experiment: Experiment, mustBeFresh = false): Work<Outcome> {
    const needsFresh = mustBeFresh || this.needsFreshProcesses(experiment);
    const key = this.#keyOf(experiment);
    const known = this.#known.get(key);
    const isUsable = known !== undefined && this.#isValid(known, this.#enter(experiment)) && (known.isFresh || !needsFresh);
    if (isUsable) this.#remember(key, known);
    const { outcome, isFresh } = isUsable ? known : yield* this.run(experiment, needsFresh ? 'fresh' : 'any');
    if (isFresh || !(hasMissedAim(experiment, outcome) || isExhausted(outcome))) return outcome;
    // In real time, a step that has not come is not worth a start.
    const hasOnlyMissed = this.#isRealTime && hasMissedAim(experiment, outcome) && !isExhausted(outcome);
    return hasOnlyMissed && isUsable ? outcome : (yield* this.run(experiment, hasOnlyMissed ? 'any' : 'fresh')).outcome;
  }

  /**
   * Some services refuse a duplicate with status 401 or 403. If the refused call then succeeds alone on the same processes, its login
   * is intact. That is much cheaper to find out than by a new start.
   */
  *#isStillLoggedIn(experiment: Experiment, outcome: Outcome): Work<boolean> {
    const { hasExpired, mayBeGone } = outcome.prepared ?? {};
    const refusals = refusalsIn(experiment, outcome);
    const refused = experiment.calls.find((call) => outcome.answers.some(({ id, status }) => id === call.id && refusesLogin(status)));
    const hasMetOthers = experiment.calls.length > 1 && refusals.length === 1;
    if (this.#isRealTime || hasExpired || mayBeGone || refused === undefined || !hasMetOthers) return false;
    const alone = yield* this.run(soloRun(experiment, refused), 'any');
    const isLoggedIn = !alone.isFresh && alone.outcome.answers.every(({ ok }) => ok);
    if (isLoggedIn) this.preparedRuns.adoptRefusals(refusals);
    return isLoggedIn;
  }

  #noteFailures({ calls, start }: Experiment, { answers, changes, outsideCalls }: Outcome): void {
    for (const { operation } of calls) this.failingOperations.add(operation);
    if (start !== undefined && changes.length + outsideCalls.length === 0) return;
    for (const call of calls) if (answers.some(({ id, ok }) => ok && id === call.id)) this.failingOperations.delete(call.operation);
  }

  /** Throws a BrokenRun. */
  *run(experiment: Experiment, processes: ExperimentRequest['processes']): Work<FinishedRun> {
    this.count++;
    const origin = this.#enter(experiment);
    const { prefix, calls, probes } = experiment;
    const fillsCaches = [...prefix, ...calls, ...probes].some(({ operation }) => this.cachingOperations.has(operation));
    const needsRest = processes === 'any' && (fillsCaches || this.#hasFilledCaches[this.#worker] === true);
    this.#hasFilledCaches[this.#worker] = fillsCaches || processes === 'rested';
    const needsRestart = processes !== 'own' && this.#needsRestart[this.#worker] === true;
    const patched = this.#patch === undefined ? experiment : { ...experiment, patch: this.#patch };
    const reply = yield { experiment: patched, processes: needsRestart ? 'fresh' : needsRest ? 'rested' : processes };
    const { isFresh, runId } = reply;
    this.#keptBuilds[this.#worker] = reply.keptBuilds;
    if (reply.outcome === null) throw new BrokenRun(reply.breakdown, { experiment, outcome: null, runId });
    const outcome = origin.preparedRuns.align(reply.outcome);
    this.#needsRestart[this.#worker] = !this.#isRealTime && hasWrittenMemory(outcome);
    const seemsLoggedOut = origin.preparedRuns.hasLostLogin(experiment, outcome, isFresh);
    if (seemsLoggedOut && (isFresh || !(yield* this.#isStillLoggedIn(experiment, outcome)))) {
      if (!isFresh) return yield* this.run(experiment, 'fresh');
      this.#withoutLogin.add(outcome);
    }
    for (const [name, reason] of Object.entries(outcome.replayFailures ?? {}))
      if (!this.replayFailures.has(name)) this.replayFailures.set(name, reason);
    // A rare timer may have taken the remaining connections once.
    const starved = outcome.hasNeededPollers ? [...prefix, ...calls].map(({ operation }) => operation) : [];
    for (const operation of starved) if (this.#starved[this.#worker]?.includes(operation)) this.pollerUsers.add(operation);
    this.#starved[this.#worker] = starved;
    // The calls of a whole run do not begin from an operation's starting state, so the survey must not learn from them.
    if (!isWholeRun(experiment)) this.#noteFailures(experiment, outcome);
    if (!isWholeRun(experiment)) this.onOutcome(outcome, experiment);
    // A service need not survive rows that it has not written.
    if (!prefix.some((call) => call.extrapolation)) this.crashes.push(...outcome.crashes.map((crash) => ({ ...crash, experiment })));
    this.#remember(this.#keyOf(experiment), { outcome, isFresh, runId, visit: origin.visit, build: this.#buildOf(origin) });
    return { outcome, isFresh, runId };
  }
}
