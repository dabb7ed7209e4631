/** What a service has reported to its `DistributedKnowledgeMonitor`, as metrics. */

import type { QuorumHealth } from '../graph/quorum-health.ts';
import type { Labels, MetricFamily } from '../http/metric-families.ts';
import { Samples } from '../polling/samples.ts';
import type { KnowledgeAlert } from './open-alerts.ts';
import type { Leadership } from './reports.ts';

/** A Prometheus summary of durations. Its quantiles are those of the latest samples. */
export class Durations {
  readonly #latest = new Samples();
  #sumSeconds = 0;
  #count = 0;

  add(ms: number): void {
    this.#latest.add(ms / 1000);
    this.#sumSeconds += ms / 1000;
    this.#count++;
  }

  samples(labels: Labels): MetricFamily['samples'] {
    if (this.#count === 0) return [];
    return [
      ...this.#latest.quantiles('').map((quantile) => ({ labels: { ...labels, ...quantile.labels }, value: quantile.value })),
      { suffix: '_sum', labels, value: this.#sumSeconds },
      { suffix: '_count', labels, value: this.#count },
    ];
  }
}

export interface Reported {
  readonly lags: Map<string, { readonly ms: number; readonly atMs: number }>;
  readonly operations: Map<string, { readonly durations: Durations; agreed: number; failed: number }>;
  readonly convergence: Durations;
  conflicts: number;
  leadership: Leadership | null;
  quorum: QuorumHealth | null;
}

const gauge = (name: string, help: string, value: number | undefined): MetricFamily => ({
  name,
  type: 'gauge',
  help,
  samples: value === undefined ? [] : [{ value }],
});

/** What was never reported has no sample. */
export function familiesOf(reported: Reported, alerts: readonly KnowledgeAlert[]): MetricFamily[] {
  const { lags, operations, convergence, conflicts, leadership, quorum } = reported;
  return [
    {
      name: 'replication_lag_seconds',
      type: 'gauge',
      help: 'The latest reported lag of each replica.',
      samples: [...lags].map(([node, { ms }]) => ({ labels: { node }, value: ms / 1000 })),
    },
    {
      name: 'replication_lag_reported_timestamp_seconds',
      type: 'gauge',
      help: 'When the lag of each replica was last reported.',
      samples: [...lags].map(([node, { atMs }]) => ({ labels: { node }, value: atMs / 1000 })),
    },
    {
      name: 'consensus_duration_seconds',
      type: 'summary',
      help: 'How long rounds of consensus take.',
      samples: [...operations].flatMap(([operation, { durations }]) => durations.samples({ operation })),
    },
    {
      name: 'consensus_total',
      type: 'counter',
      help: 'Rounds of consensus, by result.',
      samples: [...operations].flatMap(([operation, counts]) =>
        (['agreed', 'failed'] as const).map((result) => ({ labels: { operation, result }, value: counts[result] })),
      ),
    },
    {
      name: 'convergence_duration_seconds',
      type: 'summary',
      help: 'The time from a change until every replica had it.',
      samples: convergence.samples({}),
    },
    { name: 'conflicts_total', type: 'counter', help: 'Conflicts between concurrent writes.', samples: [{ value: conflicts }] },
    gauge('active_leaders', 'Nodes that claim to lead, in any epoch.', leadership?.claimants.length),
    gauge('responsive_nodes', 'Nodes that answer.', quorum?.responsiveNodes),
    gauge('required_quorum', 'The size of a majority.', quorum?.requiredQuorum),
    {
      name: 'alert_firing',
      type: 'gauge',
      help: '1 for each alert that fires.',
      samples: alerts.map(({ name, severity, subject }) => ({ labels: { alert: name, severity, subject }, value: 1 })),
    },
  ];
}
