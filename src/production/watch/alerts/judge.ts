/**
 * Turns observations into alerts. An alert fires once its rule has applied long enough, and is over only after the rule
 * has not applied for a while: what comes and goes is one alert. Time in which the watcher could not have seen it does not count.
 */
import { measuresOf } from '../http/metrics.ts';
import type { Observation } from '../polling/observation.ts';
import { type Alert, keyOf } from './alert.ts';
import { type AlertSilence, isSilenced } from './delivery.ts';
import { isHidden, isTooEarly, type Seen } from './doubt.ts';
import { type AlertRule, type Match, matches } from './rule.ts';

/** So long without the trouble, and it is over. */
export const KEEP_MS = 60_000;

/** Alerts that are computed from past polls, and so outlast their cause. */
const AFTER_EFFECTS = ['lost-write', 'spreading-inconsistency', 'late-writes'];
const OF_LOSS = [...AFTER_EFFECTS, 'stale-information', 'replica-diverged', 'replica-detached'];
const OF_SPLIT_BRAIN = [...OF_LOSS, 'contradiction', 'second-primary', 'partition', 'degraded'];
/** Maps a paging alert to the alerts that it inhibits. An outage is never inhibited, because it needs a different response. */
const symptoms = new Map(Object.entries({ 'split-brain': OF_SPLIT_BRAIN, 'lost-write': OF_LOSS, 'late-writes': ['late-writes'] }));

interface Known {
  readonly alert: Alert;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly fires: boolean;
  /** An earlier process raised it, and this one has not found its trouble yet. */
  readonly isResumed?: boolean;
  /** Whether the alert is an after-effect of an incident that has already paged. It is then only a ticket. */
  readonly isAfterEffect?: boolean;
}

export class AlertJudge {
  readonly #rules: readonly AlertRule[];
  readonly #linkTo: (rule: AlertRule) => string;
  readonly #known = new Map<string, Known>();
  readonly #seen = new Map<string, Seen>();

  /** `resumed`: the alerts that fired when an earlier process ended. */
  constructor(rules: readonly AlertRule[], linkTo: (rule: AlertRule) => string, resumed: readonly Alert[] = []) {
    this.#rules = rules;
    this.#linkTo = linkTo;
    for (const alert of resumed)
      this.#known.set(keyOf(alert), { alert, firstMs: alert.startsMs, lastMs: alert.startsMs, fires: true, isResumed: true });
  }

  /** The alerts that fire at the moment, of all clusters. */
  firing(): readonly Alert[] {
    return [...this.#known.values()].filter(({ fires }) => fires).map(({ alert }) => alert);
  }

  /** Alerts that have begun or are over with this observation. A silenced page explains no other alert. */
  judge(observation: Observation, silences: readonly AlertSilence[] = []): readonly Alert[] {
    const { cluster, atMs } = observation;
    const measures = measuresOf(observation);
    const begun = this.#rules.flatMap((rule) =>
      matches(rule, observation, measures).flatMap((match) => this.#matched(rule, match, observation, silences)),
    );
    this.#keepDoubtful(observation);
    const over = [...this.#known].flatMap(([key, { alert, lastMs, fires }]) => {
      if (alert.cluster !== cluster || lastMs === atMs || (fires && atMs - lastMs < KEEP_MS)) return [];
      this.#known.delete(key);
      return fires ? [{ ...alert, endsMs: lastMs }] : [];
    });
    return [...begun, ...over];
  }

  /** Keeps the alerts whose trouble may only be out of sight. */
  #keepDoubtful(observation: Observation): void {
    const { cluster, atMs } = observation;
    const { sinceMs = atMs, observations = 0 } = this.#seen.get(cluster) ?? {};
    const seen = { sinceMs, observations: observations + 1 };
    this.#seen.set(cluster, seen);
    for (const [key, known] of this.#known) {
      const { alert, fires, isResumed = false } = known;
      if (alert.cluster !== cluster || !fires) continue;
      if (isHidden(alert, observation) || (isResumed && isTooEarly(alert, observation, seen)))
        this.#known.set(key, { ...known, lastMs: atMs });
    }
  }

  /** Pages once per incident: a symptom waits until its cause ends. Lost writes never wait, and page if the graph shows the loss. */
  #matched(rule: AlertRule, { sinceMs, ...said }: Match, observation: Observation, silences: readonly AlertSilence[]): readonly Alert[] {
    const { cluster, atMs, finding } = observation;
    const key = keyOf({ name: rule.name, cluster, labels: said.labels });
    const known = this.#known.get(key);
    const explains = ({ alert, fires, isAfterEffect }: Known): boolean =>
      isAfterEffect ? alert.name === rule.name : fires && alert.severity === 'page' && (symptoms.get(alert.name) ?? []).includes(rule.name);
    const causes = [...this.#known.values()].filter((other) => other !== known && other.alert.cluster === cluster && explains(other));
    const told = known?.fires ? [] : causes.filter(({ alert }) => !isSilenced(alert, silences, atMs));
    const waits = rule.name !== 'lost-write' && told.some(({ alert }) => alert.name !== rule.name);
    const isDataLoss = finding.problems?.some(({ state, sentence }) => state === 'data-loss' && sentence === said.sentence);
    const isAfterEffect = !isDataLoss && (known?.isAfterEffect || (told.length > 0 && AFTER_EFFECTS.includes(rule.name)));
    const severity = isAfterEffect ? 'ticket' : said.severity;
    const startsMs = known?.alert.startsMs ?? sinceMs;
    const alert: Alert = { ...said, name: rule.name, cluster, severity, startsMs, endsMs: null, link: this.#linkTo(rule) };
    const firstMs = known?.firstMs ?? atMs;
    const fires = known?.fires === true || (!waits && atMs - firstMs >= rule.forMs);
    this.#known.set(key, { alert, firstMs, lastMs: atMs, fires, isAfterEffect });
    const isWorse = severity === 'page' && known?.alert.severity === 'ticket';
    return fires && (known?.fires !== true || known.isResumed === true || isWorse) ? [alert] : [];
  }
}
