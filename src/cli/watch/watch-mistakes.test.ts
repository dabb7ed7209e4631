import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { configurationIn } from './watch-clusters.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-mistakes-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Loads a configuration in which `lines` start at line 6. */
function loadConfig(section: string, lines: string) {
  const path = join(folder, 'watch.yaml');
  writeFileSync(path, `watch: 1\nclusters:\n  shop: { servers: [redis://127.0.0.1:1] }\nalerts:\n  ${section}:\n${lines}\n`);
  return configurationIn(path, {});
}

it.each([
  ['measure: lightcone_acting_leaders, over: 1', 'there is no measure "lightcone_acting_leaders"; write acting_leaders'],
  ['measure: stalenes_seconds, over: 1', 'there is no measure "stalenes_seconds"; write staleness_seconds'],
  ['measure: canary_versions_behind, over: 1', 'canary_versions_behind needs a canary'],
  ['measure: acting_leaders, over: 1, labels: { node: a }', 'acting_leaders has no label "node"'],
  ['measure: server_up, below: 1, labels: { host: a }', 'server_up has no label "host"'],
  ['measure: server_up, below: 1, labels: { cluster: shops }', 'the cluster "shops" is not one of shop'],
  ['measure: state, over: 0, labels: { state: split_brain }', 'the state "split_brain" is not one of split-brain'],
  ['measure: server_up, below: 0', 'server_up is never below 0'],
  ['measure: state, over: 1', 'state is never above 1'],
])('the rule { %s } is refused with its line', async (rule, why) => {
  await expect(loadConfig('rules', `    own: { ${rule} }`)).rejects.toThrow(`watch.yaml:6: \`alerts.rules.own\` can never fire: ${why}`);
});

it.each([
  'measure: acting_leaders, over: 1, labels: { cluster: shop }',
  'measure: server_up, below: 1, labels: { node: "127.0.0.1:1" }',
  'measure: state, over: 0, labels: { state: silence }',
  'measure: consensus_latency_seconds, over: 1, labels: { quantile: "0.99" }',
])('the rule { %s } is accepted', async (rule) => {
  expect((await loadConfig('rules', `    own: { ${rule} }`)).alerts?.rules).toHaveLength(1);
});

it('a silence without a subject is refused with its line', async () => {
  await expect(loadConfig('silences', '    - alert: degraded\n    - until: 2099-01-01T00:00:00Z')).rejects.toThrow(
    'watch.yaml:7: `alerts.silences[1]` mutes every alert',
  );
});

it.each(['02.01.2027', '2/1/2027 12:00 UTC', '02-01-27', '12', 'Jan 31'])(
  'the ambiguous date %s is refused with its line',
  async (date) => {
    await expect(loadConfig('silences', `    - { alert: degraded, until: "${date}" }`)).rejects.toThrow(
      'watch.yaml:6: `alerts.silences[0].until` must be a time such as',
    );
  },
);

it.each(['2027-01-31', '2027-01-31 12:00', '2027/01/31', '31 Jan 2027 12:00 UTC', '01/31/2027'])(
  'the date %s is accepted',
  async (date) => {
    const { alerts } = await loadConfig('silences', `    - { alert: degraded, until: "${date}" }`);
    expect(alerts?.silences[0]?.untilMs).toBe(Date.parse(date));
  },
);
