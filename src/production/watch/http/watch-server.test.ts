import { request } from 'node:http';
import { afterEach, expect, it } from 'vitest';
import { healthy, observed, server, splitBrain } from '../testing.ts';
import { parseHttpAddress } from './access.ts';
import { metricsText } from './metrics.ts';
import { startWatchServer, type WatchServer, type WatchServerOptions } from './watch-server.ts';

const NOW_MS = 1_800_000_000_000;
const TOKEN = 'a-token-of-some-length';

const open: WatchServer[] = [];
afterEach(async () => {
  await Promise.all(open.splice(0).map((each) => each.close()));
});

async function started(options: Partial<WatchServerOptions> = {}): Promise<WatchServer> {
  const watch = await startWatchServer({ host: '127.0.0.1', port: 0, token: null, clock: () => NOW_MS, ...options });
  open.push(watch);
  return watch;
}

/** `fetch` sets `host` itself. */
function asked(url: string, headers: { readonly [name: string]: string } = {}, method = 'GET'): Promise<readonly [number, string]> {
  return new Promise((resolve, reject) => {
    const sent = request(url, { method, headers }, (response) => {
      let body = '';
      response.on('data', (piece) => {
        body += piece;
      });
      response.on('end', () => resolve([response.statusCode ?? 0, body]));
    });
    sent.on('error', reject);
    sent.end();
  });
}

it('metrics: what was measured, who leads, and what is wrong, each series once', () => {
  const lag = { name: 'staleness_seconds', labels: { node: 'b' }, value: 0.25 };
  const trouble = { kind: 'split-brain', nodes: ['a', 'b'], severity: 'page', sinceMs: NOW_MS, certainty: 1 } as const;
  const text = metricsText([
    splitBrain(NOW_MS, { measures: [lag, lag], troubles: [{ ...trouble, sentence: 'Two lead.', evidence: [] }] }),
    healthy(NOW_MS, { cluster: 'say "hi"\n', measures: [{ name: '2-writes_total', labels: {}, value: Number.POSITIVE_INFINITY }] }),
  ]);
  expect(text.split('\n')).toEqual(
    expect.arrayContaining([
      '# TYPE lightcone_staleness_seconds gauge',
      'lightcone_staleness_seconds{cluster="orders",node="b"} 0.25',
      'lightcone_acting_leaders{cluster="orders"} 2',
      'lightcone_state{cluster="orders",state="split-brain"} 1',
      'lightcone_state{cluster="orders",state="one-truth"} 0',
      'lightcone_trouble{cluster="orders",kind="split-brain",nodes="a,b",severity="page"} 1',
      'lightcone_server_leads{cluster="say \\"hi\\"\\n",node="a"} 1',
      '# TYPE lightcone__2_writes_total counter',
      'lightcone__2_writes_total{cluster="say \\"hi\\"\\n"} +Inf',
    ]),
  );
  const series = text.split('\n').filter((line) => !line.startsWith('#'));
  expect(new Set(series).size).toBe(series.length);
  expect(text.match(/TYPE lightcone_server_up /g)).toHaveLength(1);
});

it('readiness: only when every cluster was asked a moment ago', async () => {
  const watch = await started();
  const ready = (): Promise<readonly [number, string]> => asked(`${watch.url}/readyz`);
  expect(await asked(`${watch.url}/livez`)).toEqual([200, 'ok\n']);
  expect(await ready()).toEqual([503, 'no server has been asked yet\n']);
  watch.take(healthy(NOW_MS - 11_000));
  expect(await ready()).toEqual([503, 'not asked for more than 10 s: orders\n']);
  watch.take(healthy(NOW_MS));
  expect(await ready()).toEqual([200, 'ok\n']);
});

it('health: one truth is 200, a split brain 503, and the quorum is counted', async () => {
  const watch = await started();
  const health = async (): Promise<readonly [number, unknown]> => {
    const [status, body] = await asked(`${watch.url}/health/consensus?verbose`);
    return [status, JSON.parse(body)];
  };
  expect(await health()).toEqual([503, { status: 'fail', clusters: {} }]);
  watch.take(healthy(NOW_MS));
  const orders = { status: 'pass', quorum_healthy: true, responsive_nodes: 3, required_quorum: 2, can_accept_writes: true };
  expect(await health()).toMatchObject([200, { status: 'pass', clusters: { orders } }]);
  const silence = 'did not answer in time';
  watch.take(observed(NOW_MS, [server('a', 'primary'), { node: 'b', silence }, { node: 'c', silence }]));
  expect(await health()).toMatchObject([200, { status: 'warn', clusters: { orders: { quorum_healthy: false, responsive_nodes: 1 } } }]);
  watch.take(splitBrain(NOW_MS));
  expect(await health()).toMatchObject([503, { status: 'fail', clusters: { orders: { state: 'split-brain' } } }]);
  watch.take(healthy(NOW_MS - 60_000));
  expect(await health()).toMatchObject([503, { clusters: { orders: { output: expect.stringContaining('have not been asked') } } }]);
});

it('health and metrics do not call a cluster healthy while a threshold pages for it', async () => {
  const late = {
    name: 'late-writes',
    cluster: 'orders',
    severity: 'page',
    labels: {},
    sentence: 'Late.',
    evidence: [],
    startsMs: 0,
    endsMs: null,
    link: '',
    isSilenced: false,
  } as const;
  const watch = await started({ alerts: () => [late] });
  for (const cluster of ['orders', 'users']) watch.take(healthy(NOW_MS, { cluster }));
  const [status, body] = await asked(`${watch.url}/health/consensus`);
  expect([status, JSON.parse(body).clusters]).toMatchObject([
    503,
    { orders: { status: 'fail', state: 'degraded', output: 'Late.' }, users: { status: 'pass' } },
  ]);
  expect((await asked(`${watch.url}/metrics`))[1]).toContain('lightcone_state{cluster="orders",state="degraded"} 1');
});

it('with a token, only who knows it sees what the watch knows', async () => {
  const { url } = await started({ token: TOKEN });
  const basic = (password: string): { authorization: string } => ({
    authorization: `Basic ${Buffer.from(`me:${password}`).toString('base64')}`,
  });
  const statuses = [
    {},
    { authorization: `Bearer ${TOKEN}` },
    { authorization: 'Bearer other' },
    basic(TOKEN),
    basic(''),
    basic(`x:${TOKEN}`),
  ];
  expect(await Promise.all(statuses.map(async (headers) => (await asked(`${url}/metrics`, headers))[0]))).toEqual([
    401, 200, 401, 200, 401, 401,
  ]);
  expect((await asked(`${url}/livez`))[0]).toBe(200);
});

it('without a token, a name that is led to this machine does not open it to a page of another site', async () => {
  const { url } = await started();
  const [status, sentence] = await asked(`${url}/metrics`, { host: 'example.org' });
  expect([status, sentence]).toEqual([403, 'without a token, only requests to localhost or an IP address are answered\n']);
  expect((await asked(`${url}/metrics`, { host: 'localhost:9100' }))[0]).toBe(200);
});

it('the page of an alert is open to whoever has its link', async () => {
  const { url } = await started({ token: TOKEN });
  const [status, page] = await asked(`${url}/alerts/split-brain`);
  expect([status, page.match(/<h[12]>.*?<.h[12]>/g)?.join()]).toEqual([
    200,
    '<h1>split-brain</h1>,<h2>Meaning</h2>,<h2>Impact</h2>,<h2>Diagnosis</h2>,<h2>Remedy</h2>',
  ]);
});

it('answers what it does not know or do with one sentence', async () => {
  const { url } = await started();
  expect(await asked(`${url}/__proto__`)).toEqual([404, 'there are: /, /events, /metrics, /health/consensus, /livez, /readyz\n']);
  expect(await asked(`${url}/metrics`, {}, 'POST')).toEqual([405, 'only GET and HEAD are answered\n']);
  expect(await asked(`${url}/livez`, {}, 'HEAD')).toEqual([200, '']);
});

it.each([
  [{ host: '0.0.0.0' }, '0.0.0.0 can be reached from other machines: set a token in LIGHTCONE_HTTP_TOKEN'],
  [{ token: 'short' }, 'the token for HTTP needs at least 16 characters'],
  [{ token: 'a token with spaces in it' }, 'the token for HTTP may contain only visible characters of ASCII'],
])('%j is refused before anything listens', async (options, sentence) => {
  await expect(started(options)).rejects.toThrow(sentence);
});

it('says which port is taken', async () => {
  const { port } = new URL((await started()).url);
  await expect(started({ port: Number(port) })).rejects.toThrow(`HTTP cannot listen on 127.0.0.1:${port}: another program uses the port`);
});

it('an address is a port, or a host with one', () => {
  expect(['9100', 'localhost:9100', '[::1]:0'].map(parseHttpAddress)).toEqual([
    { host: '127.0.0.1', port: 9100 },
    { host: 'localhost', port: 9100 },
    { host: '::1', port: 0 },
  ]);
  for (const bad of ['', 'here', '70000', ':1', '::1:9100']) expect(() => parseHttpAddress(bad)).toThrow('HTTP needs a PORT or HOST:PORT');
});

it('a watch that looks once a minute is healthy between its looks', async ({ onTestFinished }) => {
  let clockMs = 59_000;
  const slow = await startWatchServer({ host: '127.0.0.1', port: 0, token: null, lookMs: 60_000, clock: () => clockMs });
  onTestFinished(() => slow.close());
  slow.take(healthy(0));
  const statuses = () => Promise.all(['readyz', 'health/consensus'].map(async (path) => (await fetch(`${slow.url}/${path}`)).status));
  expect(await statuses()).toEqual([200, 200]);
  clockMs = 181_000;
  expect(await statuses()).toEqual([503, 503]);
});
