import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Alert } from './alert.ts';
import { jsonLines, logLines } from './formats.ts';
import { httpReceiver } from './receivers.ts';

const NOW_MS = Date.parse('2026-12-22T05:00:00Z');
const begun: Alert = {
  name: 'split-brain',
  cluster: 'orders',
  severity: 'page',
  labels: { nodes: 'a,b' },
  endsMs: null,
  sentence: 'a & b <lead>.',
  evidence: ['a says: primary'],
  startsMs: NOW_MS - 1000,
  link: 'http://watch/alerts/split-brain',
};
const over: Alert = { ...begun, name: 'partition', startsMs: NOW_MS - 300_000, endsMs: NOW_MS };
const group = { cluster: 'orders', alerts: [begun, over] };

interface Asked {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: unknown;
}

let server: Server;
let address = '';
const asked: Asked[] = [];
beforeAll(async () => {
  server = createServer((request, response) => {
    let text = '';
    request.on('data', (piece) => {
      text += piece;
    });
    request.on('end', () => {
      const { url = '', headers } = request;
      asked.push({ url, headers, body: JSON.parse(text) });
      const status = Number(/\d{3}$/.exec(url)?.[0] ?? 200);
      response.writeHead(status, status === 302 ? { location: '/elsewhere' } : {}).end('answer');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(() => {
  server.close();
  server.closeAllConnections();
});

async function received(kind: 'alertmanager' | 'webhook' | 'slack', at: string): Promise<Asked> {
  await httpReceiver(kind, at).send(group, NOW_MS);
  return asked.at(-1) as Asked;
}

it('Alertmanager: alerts that end by themselves if nobody repeats them', async () => {
  const { url, headers, body } = await received('alertmanager', `http://me:se%2Fcret@${address}/am/`);
  expect([url, headers.authorization]).toEqual(['/am/api/v2/alerts', `Basic ${Buffer.from('me:se/cret').toString('base64')}`]);
  expect(body).toMatchObject([
    {
      labels: { alertname: 'LightconeSplitBrain', cluster: 'orders', severity: 'page', nodes: 'a,b' },
      annotations: { summary: 'a & b <lead>.', description: 'a says: primary', runbook_url: 'http://watch/alerts/split-brain' },
      startsAt: '2026-12-22T04:59:59.000Z',
      endsAt: '2026-12-22T05:04:00.000Z',
    },
    { labels: { alertname: 'LightconePartition' }, endsAt: '2026-12-22T05:00:00.000Z' },
  ]);
});

it('a webhook gets what Alertmanager sends to one', async () => {
  const { body } = await received('webhook', `http://${address}/hook?key=1`);
  expect(body).toMatchObject({
    version: '4',
    status: 'firing',
    groupLabels: { cluster: 'orders' },
    externalURL: 'http://watch',
    commonLabels: { cluster: 'orders', severity: 'page', nodes: 'a,b' },
    alerts: [
      { status: 'firing', endsAt: '0001-01-01T00:00:00Z', fingerprint: expect.stringMatching(/^[0-9a-f]{16}$/) },
      { status: 'resolved', endsAt: '2026-12-22T05:00:00.000Z' },
    ],
  });
});

it('Slack: texts of servers stay texts', async () => {
  const { body } = await received('slack', `http://${address}/services/T0`);
  expect((body as { readonly text: string }).text.split('\n')).toEqual([
    ':rotating_light: *split-brain* (page) orders: a &amp; b &lt;lead&gt;.',
    '• a says: primary',
    '<http://watch/alerts/split-brain|What to do>',
    '',
    ':white_check_mark: *partition* (page) orders is over after 5 min.',
  ]);
});

it('a page of the documentation is not an address: nobody gets it as one', async () => {
  const alerts = [{ ...begun, link: 'docs/reference/alerts.md#split-brain' }];
  for (const kind of ['alertmanager', 'slack', 'webhook'] as const) {
    await httpReceiver(kind, `http://${address}`).send({ cluster: 'orders', alerts }, NOW_MS);
    expect(JSON.stringify(asked.at(-1)?.body)).not.toMatch(/generatorURL|What to do|externalURL":"docs/);
  }
});

it('the log: `grep split.brain` finds it', () => {
  expect(logLines(group, NOW_MS)).toEqual([
    '2026-12-22T05:00:00.000Z ALERT split-brain (page) orders: a & b <lead>. http://watch/alerts/split-brain',
    '2026-12-22T05:00:00.000Z OVER partition (page) orders, after 5 min: a & b <lead>.',
  ]);
  expect(JSON.parse(jsonLines(group, NOW_MS)[0] ?? '')).toMatchObject({ event: 'alert', alert: 'split-brain', endsAt: null });
});

it('an answer that is no success is an error, and no redirection is followed', async () => {
  await expect(received('webhook', `http://${address}/500`)).rejects.toThrow('it answers with status 500');
  const before = asked.length;
  await expect(received('webhook', `http://${address}/302`)).rejects.toThrow('it answers with status 302');
  expect(asked.slice(before).map(({ url }) => url)).toEqual(['/302']);
});

it('an address that is none is refused without being shown', () => {
  for (const bad of ['hooks/secret', 'ftp://secret', ''])
    expect(() => httpReceiver('slack', bad)).toThrow(/^the address for alerts to slack is not an HTTP URL: write https:\/\/HOST\/PATH$/);
});
