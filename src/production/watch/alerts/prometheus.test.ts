import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { findBinary } from '../../../clusters/adapters/index.ts';
import { CanaryMeasures } from '../canary/canary-measures.ts';
import { consequences } from '../graph/state.ts';
import { metricsText } from '../http/metrics.ts';
import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { OwnMeasures } from '../polling/own-measures.ts';
import { healthy, splitBrain } from '../testing.ts';
import { linkFrom, rulesWith } from './alerting.ts';
import { alertName } from './formats.ts';
import { AlertJudge } from './judge.ts';
import { ObjectiveWatch } from './objective.ts';
import { grafanaDashboard, prometheusRules } from './prometheus.ts';

const promtool = findBinary({ binary: 'promtool', package: 'prometheus' });
const rules = rulesWith([]);
const trouble = { kind: 'split-brain', nodes: ['a', 'b'], severity: 'page', sinceMs: 0, certainty: 1, sentence: '', evidence: [] } as const;
const folder = mkdtempSync(join(tmpdir(), 'lightcone-rules-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const written = (name: string, value: unknown): string => {
  writeFileSync(join(folder, name), JSON.stringify(value));
  return name;
};

function asked(args: readonly string[], input = ''): readonly [status: number | null, said: string] {
  const { status, stdout, stderr } = spawnSync(promtool ?? '', args, { cwd: folder, input, encoding: 'utf8' });
  return [status, `${stdout}${stderr}`];
}

const annotationsOf = (name: string): unknown => {
  const summary = rules.find((rule) => rule.name === name)?.runbook?.meaning;
  return summary === undefined
    ? { summary: 'lightcone watch has not asked the servers for a minute, or Prometheus cannot reach it.' }
    : { summary, runbook_url: `http://watch/alerts/${name}` };
};

it.skipIf(promtool === null)('promtool (Debian: prometheus) finds no fault in metrics and rules, and the rules fire', () => {
  const trouble = {
    kind: 'split-brain',
    nodes: ['a', 'b'],
    severity: 'page',
    sinceMs: 0,
    certainty: 1,
    sentence: '',
    evidence: [],
  } as const;
  expect(asked(['check', 'metrics'], metricsText([splitBrain(0, { troubles: [trouble] })]))).toEqual([0, '']);
  const file = written('rules.json', prometheusRules(rules, linkFrom('http://watch')));
  expect(asked(['check', 'rules', file])).toEqual([0, expect.stringContaining(`SUCCESS: ${rules.length + 1} rules found`)]);
  const series = (name: string, values: string): unknown => ({ series: name, values });
  const firing = (at: string, alertname: string, exp_labels?: unknown, name = ''): unknown => ({
    eval_time: at,
    alertname,
    exp_alerts: exp_labels === undefined ? [] : [{ exp_labels, exp_annotations: annotationsOf(name) }],
  });
  const labels = { cluster: 'orders', kind: 'split-brain', nodes: 'a,b', severity: 'page' };
  const test = {
    interval: '15s',
    input_series: [
      series('lightcone_trouble{cluster="orders",kind="split-brain",nodes="a,b",severity="page"}', '1x3 _x40'),
      series('lightcone_trouble{cluster="orders",kind="server-silent",nodes="b",severity="ticket"}', '_x6 1x40'),
      series('lightcone_observed_timestamp_seconds{cluster="orders"}', '0+15x20 300x40'),
    ],
    alert_rule_test: [
      firing('30s', 'LightconeSplitBrain', labels, 'split-brain'),
      firing('8m', 'LightconeSplitBrain'),
      firing('1m', 'LightconeServerSilent'),
      firing('3m', 'LightconeServerSilent', { cluster: 'orders', kind: 'server-silent', nodes: 'b', severity: 'ticket' }, 'server-silent'),
      firing('5m', 'LightconeWatchIsBlind'),
      firing('8m', 'LightconeWatchIsBlind', { cluster: 'orders', severity: 'ticket' }, ''),
    ],
  };
  const [, said] = asked(['test', 'rules', written('test.json', { rule_files: [file], tests: [test] })]);
  expect(said).toMatch(/SUCCESS\s*$/);
});

/** An observation with every measure of the canary, the objective and a service. */
function fullyMeasured(): Observation {
  const operation = (f: 'write' | 'read', value: number, calledMs: number): CanaryOperation => ({
    node: 'a',
    f,
    value,
    outcome: 'ok',
    calledMs,
    answeredMs: calledMs + 5,
  });
  const operations = [operation('write', 1, 0), operation('read', 0, 10), operation('write', 2, 20)];
  const own = new OwnMeasures();
  own.lag('b', 1000);
  own.consensus(20, true);
  own.convergence(300);
  const measures = [...new CanaryMeasures().after(operations), ...own.measures(), { name: 'queue_length', labels: {}, value: 3 }];
  return new ObjectiveWatch().judged(splitBrain(100, { measures, operations, troubles: [trouble] }));
}

it.skipIf(promtool === null)('promtool accepts the metrics of the canary and of a service, aliases included', () => {
  expect(asked(['check', 'metrics'], metricsText([fullyMeasured()]))).toEqual([0, '']);
});

it.each([
  ['write_seconds', 'canary_write_duration_seconds'],
  ['visible_seconds', 'canary_visibility_delay_seconds'],
  ['consensus_latency_seconds', 'consensus_duration_seconds'],
  ['convergence_seconds', 'convergence_duration_seconds'],
])('the released name %s has the samples of %s, and rules use the latter', (released, current) => {
  const lines = metricsText([fullyMeasured()]).split('\n');
  const samplesOf = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`lightcone_${name}{`)).map((line) => line.replace(name, ''));
  expect(samplesOf(released)).toHaveLength(2);
  expect(samplesOf(current)).toEqual(samplesOf(released));
  const rule = { name: 'slow', when: { measure: released, over: 1 }, forMs: 0, severity: 'page' } as const;
  expect(JSON.stringify(prometheusRules([rule], () => ''))).toContain(`lightcone_${current} > 1`);
});

it.skipIf(promtool === null)('in every state, Prometheus fires the alerts that the watch fires', () => {
  const observations = Object.entries(consequences).map(([cluster, { alert, severity }]) =>
    healthy(0, { cluster, troubles: [{ ...trouble, kind: alert, severity }] }),
  );
  observations.push(healthy(0));
  const judge = new AlertJudge(rules, linkFrom(null));
  const exp_samples = observations
    .flatMap((observation) => judge.judge(observation))
    .map(({ name, cluster, severity }) => ({
      labels: `{alertname="${alertName(name)}",cluster="${cluster}",severity="${severity}"}`,
      value: 1,
    }));
  expect(exp_samples).toHaveLength(Object.keys(consequences).length);
  const samples = metricsText(observations).matchAll(/^(lightcone_\S+) (\S+)$/gm);
  const test = {
    input_series: [...samples].map(([, series, values]) => ({ series, values })),
    promql_expr_test: [{ expr: 'count by (alertname, cluster, severity) (ALERTS{alertstate="firing"})', eval_time: '0s', exp_samples }],
  };
  const rule_files = [written('rules.json', prometheusRules(rules, linkFrom(null)))];
  expect(asked(['test', 'rules', written('states.json', { rule_files, tests: [test] })])[1]).toMatch(/SUCCESS\s*$/);
});

it('rules and dashboard ask only for metrics that exist, and for no alias', () => {
  const there = metricsText([fullyMeasured()]);
  const asked = JSON.stringify([grafanaDashboard(), prometheusRules(rules, linkFrom(null))]).match(/lightcone_\w+/g) ?? [];
  expect([...new Set(asked)].filter((name) => !there.includes(`TYPE ${name} `) || there.includes(`HELP ${name} An alias`))).toEqual([]);
});
