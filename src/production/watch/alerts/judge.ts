/**
 * Turns observations into alerts. An alert fires once its rule has applied long enough, and is over only after the rule
 * has not applied for a while: what comes and goes is one alert. Time in which the watcher could not have seen it does not count.
 */
import { measuresOf } from '../http/metrics.ts';
import type { Observation } from '../polling/observation.ts';
import { type Alert, keyOf } from './alert.ts';
import { isHidden, isTooEarly, type Seen } from './doubt.ts';
import { type AlertRule, type Match, matches } from './rule.ts';

/** So long without the trouble, and it is over. */
export const KEEP_MS = 60_000;

interface Known {
  readonly alert: Alert;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly fires: boolean;
  /** An earlier process raised it, and this one has not found its trouble yet. */
  readonly isResumed?: boolean;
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

  /** Alerts that have begun or are over with this observation. */
  judge(observation: Observation): readonly Alert[] {
    const { cluster, atMs } = observation;
    const measures = measuresOf(observation);
    const begun = this.#rules.flatMap((rule) =>
      matches(rule, observation, measures).flatMap((match) => this.#matched(rule, match, observation)),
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

  #matched(rule: AlertRule, { sinceMs, severity, ...said }: Match, { cluster, atMs }: Observation): readonly Alert[] {
    const key = keyOf({ name: rule.name, cluster, labels: said.labels });
    const known = this.#known.get(key);
    const startsMs = known?.alert.startsMs ?? sinceMs;
    const alert: Alert = { ...said, name: rule.name, cluster, severity, startsMs, endsMs: null, link: this.#linkTo(rule) };
    const firstMs = known?.firstMs ?? atMs;
    const fires = known?.fires === true || atMs - firstMs >= rule.forMs;
    this.#known.set(key, { alert, firstMs, lastMs: atMs, fires });
    const isWorse = severity === 'page' && known?.alert.severity === 'ticket';
    return fires && (known?.fires !== true || known.isResumed === true || isWorse) ? [alert] : [];
  }
}
