/**
 * Brings alerts to one receiver: those of one cluster together, each change once, and again only where it failed. The
 * time comes from the observations. What somebody has silenced waits, and is told if it still holds after the silence.
 */
import type { TroubleKind } from '../polling/observation.ts';
import { type Alert, keyOf } from './alert.ts';
import type { AlertGroup } from './formats.ts';

export interface Receiver {
  /** The receiver's name in messages, such as `slack`. It does not include the address. */
  readonly name: string;
  /** Sends a group of alerts. Rejects if they did not arrive. */
  send(group: AlertGroup, nowMs: number): Promise<void>;
  /** The interval at which firing alerts are sent again. Absent: they are not repeated. */
  readonly repeatMs?: number;
  /** After a message, alerts that are not urgent are collected for this long. The default is 30 s. */
  readonly groupMs?: number;
  /** Whether each message also has the cluster's alerts that still fire, as Alertmanager's webhooks do. The default is only changes. */
  readonly wantsWholeGroup?: boolean;
}

/** A planned silence. An absent field matches every alert. */
export interface AlertSilence {
  readonly alert?: string;
  readonly cluster?: string;
  /** Covers the alerts about this server, and never those about the whole cluster. */
  readonly node?: string;
  readonly untilMs?: number;
}

const GROUP_MS = 30_000;
const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 60_000;

/** These alerts name servers, but are about the whole cluster. */
const CLUSTER_ALERTS: readonly string[] = [
  'split-brain',
  'several-clusters',
  'second-primary',
  'lost-write',
  'spreading-inconsistency',
  'quorum-lost',
  'cannot-write',
  'agreement-fails',
  'prediction-missed',
] satisfies readonly TroubleKind[];

/** A silence on a node never covers an alert of the cluster. An alert about several servers needs a silence for each. */
export function isSilenced(
  { name, cluster, labels }: Pick<Alert, 'name' | 'cluster' | 'labels'>,
  silences: readonly AlertSilence[],
  nowMs: number,
): boolean {
  const fitting = silences.filter(
    ({ alert = name, cluster: whole = cluster, untilMs = Number.POSITIVE_INFINITY }) =>
      nowMs < untilMs && alert === name && whole === cluster,
  );
  if (fitting.some(({ node }) => node === undefined)) return true;
  const nodes = labels.node === undefined ? (labels.nodes?.split(',') ?? []) : [labels.node];
  return !CLUSTER_ALERTS.includes(name) && nodes.length > 0 && nodes.every((node) => fitting.some((silence) => silence.node === node));
}

export class Delivery {
  readonly #receiver: Receiver;
  readonly #silences: readonly AlertSilence[];
  readonly #failed: (sentence: string) => void;
  /** What the receiver does not know yet. */
  readonly #waiting = new Map<string, Alert>();
  /** What it believes to hold. */
  readonly #told = new Set<string>();
  #firing: readonly Alert[] = [];
  readonly #sentMs = new Map<string, number>();
  #repeatedMs = Number.NEGATIVE_INFINITY;
  #failures = 0;
  #notBeforeMs = Number.NEGATIVE_INFINITY;
  #underWay: Promise<void> | null = null;

  /** `failed` is called once for each time of trouble. `resumed`: what an earlier process has told it, or still had to. */
  constructor(receiver: Receiver, silences: readonly AlertSilence[], failed: (sentence: string) => void, resumed: readonly Alert[] = []) {
    for (const alert of resumed) {
      this.#told.add(keyOf(alert));
      if (alert.endsMs !== null) this.#waiting.set(keyOf(alert), alert);
    }
    this.#receiver = receiver;
    this.#silences = silences;
    this.#failed = failed;
  }

  /** `changes`: what has begun or ended. `firing`: everything that holds. */
  take(changes: readonly Alert[], firing: readonly Alert[], nowMs: number): void {
    this.#firing = firing;
    for (const alert of changes) this.#waiting.set(keyOf(alert), alert);
    for (const [key, alert] of this.#waiting)
      if (alert.endsMs !== null && !this.#told.has(key) && isSilenced(alert, this.#silences, nowMs)) this.#waiting.delete(key);
    if (this.#underWay !== null || nowMs < this.#notBeforeMs) return;
    const group = this.#due(nowMs) ?? this.#repetition(nowMs);
    if (group !== null) this.#underWay = this.#send(group, nowMs);
  }

  /** The alerts that the receiver may believe to fire, or is about to. Those that are over have their end. */
  outstanding(nowMs: number): readonly Alert[] {
    const isSent = (alert: Alert): boolean => this.#told.has(keyOf(alert)) || !isSilenced(alert, this.#silences, nowMs);
    return [...this.#firing, ...[...this.#waiting.values()].filter(({ endsMs }) => endsMs !== null)].filter(isSent);
  }

  /** Sends what still waits, once, unless the receiver was out of reach before. */
  async close(nowMs: number): Promise<void> {
    await this.#underWay;
    if (this.#failures > 0) return;
    for (const cluster of new Set([...this.#waiting.values()].map((alert) => alert.cluster))) {
      const alerts = this.#open(cluster, nowMs);
      if (alerts.length > 0) await this.#send(this.#groupOf(cluster, alerts, nowMs), nowMs);
    }
  }

  #open(cluster: string, nowMs: number): readonly Alert[] {
    const isOwed = (alert: Alert): boolean => alert.endsMs !== null && this.#told.has(keyOf(alert));
    return [...this.#waiting.values()].filter(
      (alert) => alert.cluster === cluster && (isOwed(alert) || !isSilenced(alert, this.#silences, nowMs)),
    );
  }

  /** What the receiver knows to fire. A silence may have been added since an earlier process told it. */
  #stillFiring(nowMs: number): readonly Alert[] {
    return this.#firing.filter((alert) => this.#told.has(keyOf(alert)) && !isSilenced(alert, this.#silences, nowMs));
  }

  #groupOf(cluster: string, changes: readonly Alert[], nowMs: number): AlertGroup {
    if (this.#receiver.wantsWholeGroup !== true) return { cluster, alerts: changes };
    const changed = new Set(changes.map(keyOf));
    const others = this.#stillFiring(nowMs).filter((alert) => alert.cluster === cluster && !changed.has(keyOf(alert)));
    return { cluster, alerts: [...changes, ...others] };
  }

  #due(nowMs: number): AlertGroup | null {
    const { groupMs = GROUP_MS } = this.#receiver;
    for (const cluster of new Set([...this.#waiting.values()].map((alert) => alert.cluster))) {
      const alerts = this.#open(cluster, nowMs);
      const isUrgent = alerts.some(({ severity, endsMs }) => severity === 'page' && endsMs === null);
      const isLate = nowMs - (this.#sentMs.get(cluster) ?? Number.NEGATIVE_INFINITY) >= groupMs;
      if (alerts.length > 0 && (isUrgent || isLate)) return this.#groupOf(cluster, alerts, nowMs);
    }
    return null;
  }

  #repetition(nowMs: number): AlertGroup | null {
    const { repeatMs } = this.#receiver;
    if (repeatMs === undefined || nowMs - this.#repeatedMs < repeatMs) return null;
    const alerts = this.#stillFiring(nowMs);
    if (alerts.length === 0) return null;
    this.#repeatedMs = nowMs;
    return { cluster: alerts[0]?.cluster ?? '', alerts };
  }

  async #send(group: AlertGroup, nowMs: number): Promise<void> {
    try {
      await this.#receiver.send(group, nowMs);
      this.#failures = 0;
      for (const alert of group.alerts) this.#arrived(alert, nowMs);
    } catch (error) {
      this.#notBeforeMs = nowMs + Math.min(LAST_RETRY_MS, FIRST_RETRY_MS * 2 ** this.#failures);
      this.#failures++;
      const why = error instanceof Error ? error.message : String(error);
      if (this.#failures === 1) this.#failed(`Alerts do not reach ${this.#receiver.name}: ${why}. They are sent again until they do.`);
    } finally {
      this.#underWay = null;
    }
  }

  #arrived(alert: Alert, nowMs: number): void {
    const key = keyOf(alert);
    if (this.#waiting.get(key) === alert) {
      this.#waiting.delete(key);
      this.#sentMs.set(alert.cluster, nowMs);
    }
    if (alert.endsMs === null) this.#told.add(key);
    else this.#told.delete(key);
  }
}
