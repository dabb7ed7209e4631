/**
 * The last observation of each cluster in the text format of Prometheus (0.0.4). What was measured keeps its name; what
 * follows from the views is added.
 */

import { replicationGraph } from '../graph/graph.ts';
import { states } from '../graph/state.ts';
import type { Measure, Observation } from '../polling/observation.ts';
import { hasAnswered } from '../polling/view.ts';
import { familiesText, type MetricFamily } from './metric-families.ts';

export const PREFIX = 'lightcone_';

/** What the metrics of `watch` mean. */
const help: { readonly [name: string]: string } = {
  observed_timestamp_seconds: 'When the servers of the cluster were last asked.',
  state: 'The state of the cluster: 1 for the state that holds.',
  claimed_leaders: 'Servers that claim to be the leader, in the shard that has most.',
  acting_leaders: 'Servers that claim to be the leader and acknowledge writes, in the shard that has most.',
  unconfigured_members: 'Members that the servers name and the configuration lacks.',
  skipped_comparisons: 'Comparisons of data or history that could not be made.',
  server_up: 'Whether the server answered.',
  server_leads: 'Whether the server claims to be the leader.',
  server_epoch: 'The timeline or term that the server is in.',
  server_position: 'How far the server has written or replayed, in bytes or entries.',
  trouble: 'The certainty of each problem, from 0 to 1.',
  staleness_seconds: 'How old the data of the server are, by its position.',
  canary_staleness_seconds: 'How old the number was that the canary read at the server.',
  canary_versions_behind: 'Acknowledged writes of the canary that the server did not show, up to 600.',
  canary_linearizable: "Whether the canary's latest operations at the leader are linearizable.",
  canary_reads_total: 'Reads of the canary, by outcome.',
  canary_writes_total: 'Writes of the canary, by outcome.',
  stale_reads_total: 'Reads of the canary that missed an acknowledged write.',
  session_violations_total: 'Reads of the canary that broke a session guarantee.',
  canary_write_duration_seconds: 'How long a write of the canary takes.',
  canary_visibility_delay_seconds: 'From the acknowledgement of a write to the last read that missed it.',
  predicted_write_seconds: 'How long a write takes according to the plan.',
  judged_writes_total: 'Writes of the canary that were judged against the objective.',
  late_writes_total: 'Writes of the canary that missed the objective.',
  error_budget_burn: 'How fast the error budget of the objective is used. At 1 it lasts exactly for its period.',
  consensus_duration_seconds: 'How long a round of consensus takes, as the service reports it.',
  consensus_total: 'Rounds of consensus that the service has reported, by result.',
  convergence_duration_seconds: 'From a change until every replica has it, as the service reports it.',
  conflicts_total: 'Conflicts between concurrent writes that the service has reported.',
};

/** The current name of each measure that was released under another. Both are served. */
const renamed: ReadonlyMap<string, string> = new Map([
  ['write_seconds', 'canary_write_duration_seconds'],
  ['visible_seconds', 'canary_visibility_delay_seconds'],
  ['consensus_latency_seconds', 'consensus_duration_seconds'],
  ['convergence_seconds', 'convergence_duration_seconds'],
]);

export const measureNames: readonly string[] = [...Object.keys(help), ...renamed.keys()];

function viewMeasures({ views }: Observation): Measure[] {
  return views.flatMap((view): Measure[] => {
    const labels = { node: view.node };
    if (!hasAnswered(view)) return [{ name: 'server_up', labels, value: 0 }];
    const { role, epoch, position } = view;
    return [
      { name: 'server_up', labels, value: 1 },
      { name: 'server_leads', labels, value: role === 'primary' ? 1 : 0 },
      ...(epoch === null ? [] : [{ name: 'server_epoch', labels, value: epoch }]),
      ...(view.unknown?.includes('position') === true ? [] : [{ name: 'server_position', labels, value: position }]),
    ];
  });
}

function clusterMeasures({ atMs, views, graph = replicationGraph(views), finding, troubles }: Observation): Measure[] {
  const { shards, unconfigured, notCompared } = graph;
  const most = (counts: readonly number[]): number => Math.max(0, ...counts);
  return [
    { name: 'observed_timestamp_seconds', labels: {}, value: atMs / 1000 },
    { name: 'claimed_leaders', labels: {}, value: most(shards.map(({ claimants }) => claimants.length)) },
    { name: 'acting_leaders', labels: {}, value: most(shards.map(({ acting }) => acting.length)) },
    { name: 'unconfigured_members', labels: {}, value: unconfigured.length },
    { name: 'skipped_comparisons', labels: {}, value: notCompared.length },
    ...states.map((state) => ({ name: 'state', labels: { state }, value: state === finding.state ? 1 : 0 })),
    ...troubles.map(({ kind, nodes, severity, certainty }) => ({
      name: 'trouble',
      labels: { kind, severity, nodes: nodes.join(',') },
      value: certainty,
    })),
  ];
}

/** Everything that an observation says in numbers. Alerts are judged by the same. */
export function measuresOf(observation: Observation): readonly Measure[] {
  const measured = new Set(observation.measures.map(({ name }) => name));
  const current = observation.measures.flatMap((measure) => {
    const name = renamed.get(measure.name);
    return name === undefined ? [] : [{ ...measure, name }];
  });
  const derived = [...current, ...clusterMeasures(observation), ...viewMeasures(observation)];
  return [...observation.measures, ...derived.filter(({ name }) => !measured.has(name))];
}

/** The name with only the characters that Prometheus allows. */
export const nameOf = (text: string): string => text.replace(/[^a-zA-Z0-9_]/g, '_').replace(/^(?=\d)/, '_');

/** The current name of a measure's metric, with the prefix. */
export const metricName = (measure: string): string => `${PREFIX}${renamed.get(measure) ?? nameOf(measure)}`;

function typeOf(name: string, samples: MetricFamily['samples']): MetricFamily['type'] {
  if (name.endsWith('_total')) return 'counter';
  if (/_(bucket|sum|count)$/.test(name)) return 'untyped';
  // Prometheus refuses a summary whose quantile is no number.
  return samples.every(({ labels }) => /^[01](\.\d+)?$/.test(labels?.quantile ?? '')) ? 'summary' : 'gauge';
}

function helpOf(name: string): string {
  if (renamed.has(name)) return `An alias of ${metricName(name)}.`;
  return Object.hasOwn(help, name) ? (help[name] as string) : 'Measured by a collector of the service.';
}

export function metricsText(observations: Iterable<Observation>): string {
  const families = new Map<string, Map<string, MetricFamily['samples'][number]>>();
  for (const observation of observations)
    for (const { name: given, labels, value } of measuresOf(observation)) {
      const name = nameOf(given);
      const pairs = Object.entries({ ...labels, cluster: observation.cluster }).map(([label, text]) => [nameOf(label), text] as const);
      const series = JSON.stringify(pairs.sort(([a], [b]) => (a < b ? -1 : 1)));
      const family = families.get(name) ?? new Map<string, MetricFamily['samples'][number]>();
      // A series that stands twice makes Prometheus refuse the whole page.
      if (!family.has(series)) family.set(series, { labels: Object.fromEntries(pairs), value });
      families.set(name, family);
    }
  const typed = [...families].map(([name, family]): MetricFamily => {
    const samples = [...family.values()];
    return { name, samples, type: typeOf(name, samples), help: helpOf(name) };
  });
  return familiesText(typed, {});
}
