/**
 * An objective such as "99.9 % of writes visible everywhere within 500 ms", and how fast its error budget burns: at 1 the
 * missed writes are just as many as it allows. A pair of windows must agree, so that an alert comes fast, is not set off
 * by a moment, and ends soon (Google, The Site Reliability Workbook, chapter 5).
 */
import { checkFields, getOrCreate, type OptionFields } from '../../../base/core/index.ts';
import type { CanaryOperation, Measure, Observation } from '../polling/observation.ts';
import type { Alert, Severity } from './alert.ts';
import { type AlertSilence, isSilenced } from './delivery.ts';
import type { AlertRule, Runbook } from './rule.ts';
import { type Decided, Visibility } from './visibility.ts';

export interface Objective {
  /** The share of writes that must be visible in time: 0.999. */
  readonly share: number;
  readonly withinMs: number;
}

const OBJECTIVE_FIELDS: OptionFields<Objective> = { share: 'refuse', withinMs: 'refuse' };

export const usualObjective: Objective = { share: 0.999, withinMs: 500 };

const NAME = 'late-writes';
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

interface Burn {
  readonly window: string;
  readonly longMs: number;
  readonly shortMs: number;
  readonly over: number;
  readonly severity: Severity;
}

const burns: readonly Burn[] = [
  { window: '1h', longMs: HOUR_MS, shortMs: 5 * MINUTE_MS, over: 14.4, severity: 'page' },
  { window: '6h', longMs: 6 * HOUR_MS, shortMs: 30 * MINUTE_MS, over: 6, severity: 'page' },
  { window: '1d', longMs: 24 * HOUR_MS, shortMs: 2 * HOUR_MS, over: 3, severity: 'ticket' },
  { window: '3d', longMs: 72 * HOUR_MS, shortMs: 6 * HOUR_MS, over: 1, severity: 'ticket' },
];
const LONGEST_MS = 72 * HOUR_MS;

const runbook: Runbook = {
  meaning: 'Too many writes are not visible everywhere in time: more than the objective allows.',
  impact: 'A client that writes at one server and reads at another does not find what was written.',
  diagnosis: 'Which server shows old data? Its lag and its load tell when that began.',
  remedy:
    'Route reads to the leader where they need the latest state, and relieve the slow server. If it was always so, correct the objective.',
};

export const burnRules: readonly AlertRule[] = burns.map(({ window, over, severity }) => ({
  name: NAME,
  when: { measure: 'error_budget_burn', labels: { window }, over },
  forMs: 0,
  severity,
  runbook,
}));

/** Whether the writes of the `seenMs` since a restart, if they went on for the whole window, would raise this alert again. */
export function keepsBurning({ name, labels }: Alert, { measures }: Observation, seenMs: number): boolean {
  const burn = burns.find(({ window }) => name === NAME && window === labels.window);
  if (burn === undefined || seenMs >= burn.longMs) return false;
  const measure = measures.find((one) => one.name === 'error_budget_burn' && one.labels.window === burn.window);
  return ((measure?.value ?? 0) * burn.longMs) / seenMs > burn.over;
}

interface Minute extends Decided {
  /** The time in which these writes were judged. */
  readonly judgedMs: number;
}

const NOTHING: Minute = { writes: 0, missed: 0, judgedMs: 0 };
const sum = (a: Minute, b: Minute): Minute => ({
  writes: a.writes + b.writes,
  missed: a.missed + b.missed,
  judgedMs: a.judgedMs + b.judgedMs,
});

/** Writes of one cluster, counted by the minute. */
class Budget {
  readonly #visibility: Visibility;
  readonly #minutes = new Map<number, Minute>();
  #lastMs: number;
  #all = NOTHING;

  constructor(withinMs: number, firstMs: number) {
    this.#visibility = new Visibility(withinMs);
    this.#lastMs = firstMs;
  }

  take(operations: readonly CanaryOperation[], atMs: number): Decided {
    const found = this.#visibility.take(operations, atMs);
    const decided = { ...found, judgedMs: found.writes === 0 ? 0 : Math.min(MINUTE_MS, atMs - this.#lastMs) };
    this.#lastMs = atMs;
    const minute = Math.floor(atMs / MINUTE_MS);
    this.#minutes.set(minute, sum(this.#minutes.get(minute) ?? NOTHING, decided));
    for (const old of this.#minutes.keys()) {
      if (old * MINUTE_MS > atMs - LONGEST_MS) break;
      this.#minutes.delete(old);
    }
    this.#all = sum(this.#all, decided);
    return this.#all;
  }

  /** The share of missed writes. Time without judged writes counts as good: a few misses after a start are no trend. */
  missedShare(windowMs: number, nowMs: number): number {
    let [writes, missed, judgedMs] = [0, 0, 0];
    for (const [minute, decided] of this.#minutes) {
      if (minute * MINUTE_MS <= nowMs - windowMs - MINUTE_MS) continue;
      writes += decided.writes;
      missed += decided.missed;
      judgedMs += decided.judgedMs;
    }
    return writes === 0 ? 0 : (missed / writes) * Math.min(1, judgedMs / windowMs);
  }
}

/** Measures the objective from the canaries' writes, and adds the result to observations. */
export class ObjectiveWatch {
  readonly #objective: Objective;
  readonly #silences: readonly AlertSilence[];
  readonly #budgets = new Map<string, Budget>();

  /** Reads at a server with a silence do not count. */
  constructor(objective: Objective = usualObjective, silences: readonly AlertSilence[] = []) {
    checkFields('ObjectiveWatch', objective, OBJECTIVE_FIELDS);
    this.#silences = silences;
    this.#objective = objective;
  }

  /** The observation with more measures, if there are canaries. */
  judged(observation: Observation): Observation {
    const { cluster, atMs, operations, measures } = observation;
    if (operations === undefined && !this.#budgets.has(cluster)) return observation;
    const { share, withinMs } = this.#objective;
    const budget = getOrCreate(this.#budgets, cluster, () => new Budget(withinMs, atMs));
    const ofNodes = this.#silences.filter(({ node }) => node !== undefined);
    const counts = ({ f, node }: CanaryOperation): boolean =>
      f === 'write' || !isSilenced({ name: NAME, cluster, labels: { node } }, ofNodes, atMs);
    const { writes, missed } = budget.take((operations ?? []).filter(counts), atMs);
    const burning = burns.map(({ window, longMs, shortMs }): Measure => {
      const least = Math.min(budget.missedShare(longMs, atMs), budget.missedShare(shortMs, atMs));
      return { name: 'error_budget_burn', labels: { window }, value: least / (1 - share) };
    });
    const counted: readonly Measure[] = [
      { name: 'judged_writes_total', labels: {}, value: writes },
      { name: 'late_writes_total', labels: {}, value: missed },
    ];
    return { ...observation, measures: [...measures, ...counted, ...burning] };
  }
}
