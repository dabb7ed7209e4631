import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { parseWatch, type WatchConfiguration } from './parse.ts';

const secrets = { environment: { SLACK_URL: 'https://127.0.0.1/hidden' }, textOf: () => 'a-token-of-some-length\n' };
const parsed = (more: object): WatchConfiguration =>
  parseWatch({ watch: 1, clusters: { orders: { servers: ['http://10.0.0.1'] } }, ...more }, 'w', secrets);

it('http and alerts: secrets come from where they are named, and the rest has usual values', () => {
  const { http, alerts } = parsed({
    http: { port: 9100, tokenFile: 'token' },
    alerts: {
      to: { slack: { urlVariable: 'SLACK_URL' }, alertmanager: { url: 'http://127.0.0.1:9093' } },
      silences: [{ node: 'b', until: '2027-01-31T12:00:00Z' }],
      rules: { 'old-data': { measure: 'staleness_seconds', over: 5 } },
      objective: { withinMs: 100 },
    },
  });
  expect(http).toEqual({ host: '127.0.0.1', port: 9100, url: null, token: 'a-token-of-some-length' });
  expect(alerts).toMatchObject({
    receivers: [{ name: 'alertmanager' }, { name: 'slack' }],
    silences: [{ node: 'b', untilMs: Date.parse('2027-01-31T12:00:00Z') }],
    rules: [{ name: 'old-data', when: { measure: 'staleness_seconds', over: 5 }, forMs: 0, severity: 'ticket' }],
    objective: { share: 0.999, withinMs: 100 },
  });
});

it('the example is a whole configuration', () => {
  const text = readFileSync(new URL('../../../../examples/watch.yaml', import.meta.url), 'utf8');
  const environment = { WATCHER_PASSWORD: 'hidden', WATCH_TOKEN: 'a-token-of-some-length', SLACK_URL: 'https://127.0.0.1/hidden' };
  const { clusters, ...sections } = parseWatch(parse(text), 'examples/watch.yaml', { ...secrets, environment });
  expect(clusters.map(({ name }) => name)).toEqual(['orders', 'keys']);
  expect(Object.keys(sections).sort()).toEqual(['alerts', 'everyMs', 'http', 'recording', 'timeoutMs']);
});

it.each([
  [{ http: {} }, 'w: `http.port` is required'],
  [{ http: { port: 1, tokenVariable: 'NONE' } }, 'w: `http.tokenVariable` names NONE, which is not set in the environment'],
  [{ alerts: { to: { slack: {} } } }, 'w: `alerts.to.slack` must have a `url`, `urlFile` or `urlVariable`, not {}'],
  [
    { alerts: { to: { webhook: { url: 'here' } } } },
    'w: `alerts.to`: the address for alerts to webhook is not an HTTP URL: write https://HOST/PATH',
  ],
  [{ alerts: { to: { pager: {} } } }, 'w: `alerts.to.pager` does not exist; the fields here are alertmanager, webhook, slack'],
  [{ alerts: { rules: { lag: { measure: 'x' } } } }, 'w: `alerts.rules.lag` must have `over` or `below`, not {"measure":"x"}'],
  [
    { alerts: { rules: { 'My lag': { measure: 'x', over: 1 } } } },
    'w: `alerts.rules.My lag` must have a name of lower-case letters and dashes, not "My lag"',
  ],
  [{ alerts: { silences: [{ until: 'soon' }] } }, 'w: `alerts.silences[0].until` must be a time such as 2027-01-31T12:00:00Z, not "soon"'],
])('%j is refused in one sentence', (more, sentence) => {
  expect(() => parsed(more)).toThrow(new RegExp(`^${sentence.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}$`));
});
