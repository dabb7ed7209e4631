/** The same alerts for those who run Prometheus and Grafana: a file of rules, and a dashboard. */
import { metricName, nameOf, PREFIX } from '../http/metrics.ts';
import { alertName } from './formats.ts';
import { KEEP_MS } from './judge.ts';
import type { AlertRule, Condition } from './rule.ts';

const selector = (name: string, labels: { readonly [label: string]: string } = {}): string => {
  const pairs = Object.entries(labels).map(([label, text]) => `${nameOf(label)}=${JSON.stringify(text)}`);
  return `${metricName(name)}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`}`;
};

function expression(when: Condition): string {
  if ('trouble' in when) return `${selector('trouble', { kind: when.trouble })} > 0`;
  if ('state' in when) return `${selector('state', { state: when.state })} == 1`;
  const series = selector(when.measure, when.labels);
  const sides = [when.over === undefined ? [] : `${series} > ${when.over}`, when.below === undefined ? [] : `${series} < ${when.below}`];
  return sides.flat().join(' or ');
}

/** Seconds, since Prometheus takes no fractions of them. */
const seconds = (ms: number): string => `${Math.ceil(ms / 1000)}s`;

/** A watch that does not run or does not look finds nothing. Only somebody else can notice. */
const blind = {
  alert: 'LightconeWatchIsBlind',
  expr: `(time() - ${PREFIX}observed_timestamp_seconds > 60) or absent(${PREFIX}observed_timestamp_seconds)`,
  for: '1m',
  labels: { severity: 'ticket' },
  annotations: { summary: 'lightcone watch has not asked the servers for a minute, or Prometheus cannot reach it.' },
};

/** Returns the content of a Prometheus rule file as a plain value. `linkTo` gives the runbook of a rule. */
export function prometheusRules(rules: readonly AlertRule[], linkTo: (rule: AlertRule) => string): unknown {
  const alerts = rules.map((rule) => ({
    alert: alertName(rule.name),
    expr: expression(rule.when),
    ...(rule.forMs === 0 ? {} : { for: seconds(rule.forMs) }),
    keep_firing_for: seconds(KEEP_MS),
    // A trouble carries its own severity.
    ...('trouble' in rule.when ? {} : { labels: { ...('measure' in rule.when ? rule.when.labels : {}), severity: rule.severity } }),
    annotations: {
      summary: rule.runbook?.meaning ?? `${rule.name} applies.`,
      runbook_url: linkTo(rule),
    },
  }));
  return { groups: [{ name: 'lightcone', rules: [...alerts, blind] }] };
}

interface Panel {
  readonly title: string;
  readonly type: 'timeseries' | 'state-timeline' | 'table';
  readonly expr: string;
  readonly legend: string;
  readonly unit?: string;
}

const inCluster = (name: string): string => `${PREFIX}${name}{cluster=~"$cluster"}`;

const over = (title: string, name: string, legend: string, unit?: string): Panel => ({
  title,
  type: 'timeseries',
  expr: inCluster(name),
  legend: `{{cluster}} ${legend}`.trim(),
  ...(unit === undefined ? {} : { unit }),
});

const panels: readonly Panel[] = [
  { title: 'State', type: 'state-timeline', expr: `${inCluster('state')} == 1`, legend: '{{cluster}} {{state}}' },
  { title: 'Troubles', type: 'state-timeline', expr: inCluster('trouble'), legend: '{{cluster}} {{severity}} {{kind}} {{nodes}}' },
  { title: 'Who leads', type: 'state-timeline', expr: inCluster('server_leads'), legend: '{{cluster}} {{node}}' },
  over('Acting leaders', 'acting_leaders', ''),
  over('Replication lag', 'staleness_seconds', '{{node}}', 's'),
  over('Epochs', 'server_epoch', '{{node}}'),
  over('Canary write latency', 'canary_write_duration_seconds', '{{quantile}}', 's'),
  over('Time to agree', 'consensus_duration_seconds', '{{quantile}}', 's'),
  { title: 'Conflict rate', type: 'timeseries', expr: `rate(${inCluster('conflicts_total')}[5m])`, legend: '{{cluster}}', unit: 'ops' },
  over('Comparisons not made', 'skipped_comparisons', ''),
];

const WIDTH = 12;
const HEIGHT = 8;
const source = { type: 'prometheus', uid: '$datasource' };

function panelJson({ title, type, expr, legend, unit }: Panel, i: number): unknown {
  return {
    id: i + 1,
    title,
    type,
    datasource: source,
    gridPos: { x: (i % 2) * WIDTH, y: Math.floor(i / 2) * HEIGHT, w: WIDTH, h: HEIGHT },
    targets: [{ refId: 'A', datasource: source, expr, legendFormat: legend }],
    fieldConfig: { defaults: unit === undefined ? {} : { unit }, overrides: [] },
  };
}

/** Returns a dashboard to import into Grafana as JSON. */
export function grafanaDashboard(): unknown {
  const list = [
    { name: 'datasource', label: 'Prometheus', type: 'datasource', query: 'prometheus' },
    {
      name: 'cluster',
      label: 'Cluster',
      type: 'query',
      datasource: source,
      multi: true,
      includeAll: true,
      refresh: 2,
      query: { query: `label_values(${PREFIX}state, cluster)`, refId: 'cluster' },
    },
  ];
  return {
    uid: 'lightcone-watch',
    title: 'Lightcone: one truth?',
    tags: ['lightcone'],
    schemaVersion: 39,
    version: 1,
    time: { from: 'now-1h', to: 'now' },
    refresh: '10s',
    templating: { list },
    panels: panels.map(panelJson),
  };
}
