/** The alerts of a `DistributedKnowledgeMonitor`. Each is announced when it begins and when it ends. */

export interface KnowledgeAlert {
  readonly name: 'replication-lag' | 'consensus-latency' | 'split-brain' | 'several-leaders' | 'no-leader' | 'quorum-lost';
  readonly severity: 'warning' | 'critical';
  readonly status: 'firing' | 'resolved';
  /** The replica or operation. For the other alerts it is the cluster. */
  readonly subject: string;
  readonly message: string;
  /** Unix time. */
  readonly sinceMs: number;
}

type Condition = Pick<KnowledgeAlert, 'name' | 'severity' | 'subject'>;

export class OpenAlerts {
  readonly #open = new Map<string, { readonly alert: KnowledgeAlert; readonly lastSeenMs: number }>();
  /** The keys of firing alerts whose announcement failed. It is repeated with their next report. */
  readonly #undelivered = new Set<string>();
  readonly #announce: (alert: KnowledgeAlert) => unknown;
  readonly #nowMs: () => number;

  constructor(announce: (alert: KnowledgeAlert) => unknown, nowMs: () => number) {
    this.#announce = announce;
    this.#nowMs = nowMs;
  }

  /** `message` is null if the condition does not hold. The alert then ends, once the condition has not held for `quietMs`. */
  update(condition: Condition, message: string | null, quietMs = 0): void {
    const key = `${condition.name} ${condition.subject}`;
    const known = this.#open.get(key);
    if (message === null) {
      if (known === undefined || this.#nowMs() - known.lastSeenMs < quietMs) return;
      this.#open.delete(key);
      this.#undelivered.delete(key);
      this.#deliver(key, { ...known.alert, status: 'resolved' });
      return;
    }
    const lastSeenMs = this.#nowMs();
    const alert: KnowledgeAlert = { ...condition, status: 'firing', message, sinceMs: known?.alert.sinceMs ?? lastSeenMs };
    this.#open.set(key, { alert, lastSeenMs });
    if (this.#undelivered.delete(key) || known === undefined) this.#deliver(key, alert);
  }

  /** A pager that fails must not end the service that reports. The alert is logged instead. */
  #deliver(key: string, alert: KnowledgeAlert): void {
    const failed = (error: unknown): void => {
      if (this.#open.has(key)) this.#undelivered.add(key);
      console.error(JSON.stringify({ ...alert, onAlertFailed: error instanceof Error ? error.name : 'thrown' }));
    };
    try {
      Promise.resolve(this.#announce(alert)).catch(failed);
    } catch (error) {
      failed(error);
    }
  }

  /** Critical alerts come first. */
  list(): KnowledgeAlert[] {
    const alerts = [...this.#open.values()].map(({ alert }) => alert);
    return alerts.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
  }
}
