/** Gets the outcomes of experiments, and remembers those of serial runs. */
import {
  type Breakdown,
  type Crash,
  type Experiment,
  type ExperimentRequest,
  hasMissedAim,
  keyOfStart,
  type Outcome,
  type Work,
} from '../experiments/index.ts';
import type { Evidence } from './finding.ts';
import { PreparedRuns } from './prepared-runs.ts';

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

const MOST_REMEMBERED = 2000;

/** What used processes do when earlier experiments have exhausted a rate limit or a pool, or filled a cache. */
function isDoubtful(experiment: Experiment, outcome: Outcome): boolean {
  const { answers, prefixAnswers } = outcome;
  const hasOnlyErrors = answers.length > 1 && answers.every(({ ok, status }) => !ok && (status ?? 500) >= 500);
  return (
    hasMissedAim(experiment, outcome) ||
    hasOnlyErrors ||
    [...prefixAnswers.slice(0, 1), ...answers.slice(0, 1)].some(({ status }) => status === 429)
  );
}

const aimOf = ({ calls, schedule }: Experiment): string =>
  JSON.stringify([
    calls[0]?.operation,
    schedule.kind === 'overlap' ? schedule.hold.aim : schedule.kind === 'retry' ? schedule.aim : schedule,
  ]);

export class Outcomes {
  /** Operations whose results depend on the memory of a process. Their experiments always get fresh processes. */
  readonly statefulOperations = new Set<string>();
  /** Operations that leave something in memory which expires within minutes. The processes rest before and after their experiments. */
  readonly cachingOperations = new Set<string>();
  /** The crashes that have not been reported yet, each with the experiment that had it. */
  readonly crashes: (Crash & { readonly experiment: Experiment })[] = [];
  /** Why each recorded request has not replayed, by its name. */
  readonly replayFailures = new Map<string, string>();
  count = 0;
  #start = keyOfStart(undefined);
  #hasFilledCaches = false;
  readonly preparedRuns = new PreparedRuns();
  readonly #withoutLogin = new WeakSet<Outcome>();
  readonly #known = new Map<string, { readonly outcome: Outcome; readonly isFresh: boolean }>();
  /** In real time: the aims that fresh processes have missed too, so that no further start is spent on them. */
  readonly #unreachableAims: Set<string> | null;

  constructor(isRealTime = false) {
    this.#unreachableAims = isRealTime ? new Set() : null;
  }

  needsFreshProcesses({ prefix, calls, probes }: Experiment): boolean {
    return [...prefix, ...calls, ...probes].some(({ operation }) => this.statefulOperations.has(operation));
  }

  /** Whether a login of `prepare` expired or was lost within the experiment itself. Its outcome then shows nothing about the service. */
  hasLostLogin(outcome: Outcome): boolean {
    return this.#withoutLogin.has(outcome);
  }

  /** A state that is reached again has other ids and times, so its earlier outcomes cannot be compared with later ones. */
  #enter({ start }: Experiment): void {
    if (keyOfStart(start) === this.#start) return;
    this.#start = keyOfStart(start);
    this.#known.clear();
    this.preparedRuns.beginState();
  }

  /** A remembered outcome if there is one. With `mustBeFresh`, it comes from processes that had served no other experiment. */
  *of(experiment: Experiment, mustBeFresh = false): Work<Outcome> {
    const needsFresh = mustBeFresh || this.needsFreshProcesses(experiment);
    const known = this.#known.get(JSON.stringify(experiment));
    if (known !== undefined && (known.isFresh || !needsFresh)) return known.outcome;
    const { outcome, isFresh } = yield* this.run(experiment, needsFresh ? 'fresh' : 'any');
    if (isFresh || !isDoubtful(experiment, outcome)) return outcome;
    if (hasMissedAim(experiment, outcome) && this.#unreachableAims?.has(aimOf(experiment)) === true) return outcome;
    const fresh = (yield* this.run(experiment, 'fresh')).outcome;
    if (hasMissedAim(experiment, fresh)) this.#unreachableAims?.add(aimOf(experiment));
    return fresh;
  }

  /** Throws a BrokenRun. */
  *run(experiment: Experiment, processes: ExperimentRequest['processes']): Work<FinishedRun> {
    this.count++;
    this.#enter(experiment);
    const { prefix, calls, probes } = experiment;
    const fillsCaches = [...prefix, ...calls, ...probes].some(({ operation }) => this.cachingOperations.has(operation));
    const needsRest = processes === 'any' && (fillsCaches || this.#hasFilledCaches);
    this.#hasFilledCaches = fillsCaches || processes === 'rested';
    const reply = yield { experiment, processes: needsRest ? 'rested' : processes };
    const { isFresh, runId } = reply;
    if (reply.outcome === null) throw new BrokenRun(reply.breakdown, { experiment, outcome: null, runId });
    const outcome = this.preparedRuns.align(reply.outcome);
    if (this.preparedRuns.hasLostLogin(experiment, outcome, isFresh)) {
      if (!isFresh) return yield* this.run(experiment, 'fresh');
      this.#withoutLogin.add(outcome);
    }
    for (const [name, reason] of Object.entries(outcome.replayFailures ?? {}))
      if (!this.replayFailures.has(name)) this.replayFailures.set(name, reason);
    this.crashes.push(...outcome.crashes.map((crash) => ({ ...crash, experiment })));
    if (this.#known.size >= MOST_REMEMBERED) this.#known.delete(this.#known.keys().next().value as string);
    const { schedule } = experiment;
    const isSerial = schedule.kind === 'serial' || (schedule.kind === 'redelivery' && schedule.repetition === undefined);
    if (isSerial || isFresh) this.#known.set(JSON.stringify(experiment), { outcome, isFresh });
    return { outcome, isFresh, runId };
  }
}
