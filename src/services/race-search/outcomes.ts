/** Gets the outcomes of experiments, and remembers them, so that no experiment runs twice. */
import { getOrCreate } from '../../base/core/index.ts';
import {
  type Breakdown,
  type Crash,
  type Experiment,
  type ExperimentRequest,
  hasMissedAim,
  keyOfStart,
  type Outcome,
  type Patch,
  refusalsIn,
  refusesLogin,
  type Work,
} from '../experiments/index.ts';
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

/** Bounds the memory. The size of an outcome is the number of its steps, changes and calls. */
const MOST_REMEMBERED_SIZE = 150_000;

const sizeOf = ({ steps, changes, prefixChanges, prefixAnswers }: Outcome): number =>
  5 + steps.length + changes.length + prefixChanges.length + prefixAnswers.length;

/** Outcomes can be compared with each other only if they start from the same data, with the same ids and times. */
interface Origin {
  readonly id: number;
  readonly start: string;
  readonly preparedRuns: PreparedRuns;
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
  /** Operations whose calls do not end while the pollers are held. */
  readonly pollerUsers = new Set<string>();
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
  readonly #hasFilledCaches: boolean[] = [];
  /** In the simulator, for each worker: the next experiment must not see what the latest has left in memory. */
  readonly #needsRestart: boolean[] = [];
  /** In the simulator by their starting state. In real time by their worker, and only the latest. */
  readonly #origins = new Map<string | number, Origin>();
  #originCount = 0;
  #patch: Patch | undefined;
  readonly #withoutLogin = new WeakSet<Outcome>();
  /** The least recently used come first. */
  readonly #known = new Map<string, FinishedRun>();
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

  needsFreshProcesses({ prefix, calls, probes }: Experiment): boolean {
    return [...prefix, ...calls, ...probes].some(({ operation }) => this.statefulOperations.has(operation));
  }

  /** Whether a login of `prepare` expired or was lost within the experiment itself. Its outcome then shows nothing about the service. */
  hasLostLogin(outcome: Outcome): boolean {
    return this.#withoutLogin.has(outcome);
  }

  /** In real time, a state that is reached again, or on another worker, has other ids and times. */
  #enter(experiment: Experiment): Origin {
    const start = keyOfStart(experiment.start);
    const key = this.#isRealTime ? this.#worker : start;
    if (this.#origins.get(key)?.start !== start) this.#origins.delete(key);
    return getOrCreate(this.#origins, key, () => ({ id: this.#originCount++, start, preparedRuns: this.preparedRuns.inOtherState() }));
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

  #remember(key: string, run: FinishedRun): void {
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
    const isUsable = known !== undefined && (known.isFresh || !needsFresh);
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
    for (const { operation } of outcome.hasNeededPollers ? [...prefix, ...calls] : []) this.pollerUsers.add(operation);
    this.onOutcome(outcome, experiment);
    this.crashes.push(...outcome.crashes.map((crash) => ({ ...crash, experiment })));
    this.#remember(this.#keyOf(experiment), { outcome, isFresh, runId });
    return { outcome, isFresh, runId };
  }
}
