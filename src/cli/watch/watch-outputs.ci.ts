import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it } from 'vitest';
import { loopbackPorts } from '../../clusters/nemesis/index.ts';
import { Recorder, readRecording } from '../../production/watch/index.ts';
import { observed, server } from '../../production/watch/testing.ts';
import { run } from '../shell/main.ts';
import { commandIn, type RecordingIo, recordingIo } from '../testing.ts';

const PATIENCE = { timeout: 100_000 };
const TOKEN = 'a-token-of-some-length';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-watch-'));
const ports = loopbackPorts();
afterAll(async () => {
  await ports.close();
  rmSync(folder, { recursive: true, force: true });
});

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) {
    server.close();
    server.closeAllConnections();
  }
});

/** A server on a free port; returns its address, and what it was sent. */
async function answering(answer: string): Promise<readonly [address: string, received: string[]]> {
  const received: string[] = [];
  const server = createServer((request, response) => {
    let body = '';
    request.on('data', (piece) => {
      body += piece;
    });
    request.on('end', () => {
      received.push(body);
      response.end(answer);
    });
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return [`http://127.0.0.1:${(server.address() as AddressInfo).port}`, received];
}

/** A member of etcd that takes itself for the leader. */
const leader = async (member: string): Promise<string> =>
  (await answering(JSON.stringify({ header: { cluster_id: '7', member_id: member }, leader: member, raftTerm: '3', raftIndex: '9' })))[0];

/** The address that the command says it listens on. */
async function urlOf(io: RecordingIo): Promise<string> {
  await expect.poll(() => io.errText(), PATIENCE).toMatch(/^HTTP: /m);
  return /^HTTP: (\S+)/m.exec(io.errText())?.[1] ?? '';
}

it('two leaders: an alert on standard output and at a webhook, with a page that explains it, and metrics for who knows the token', async () => {
  const [hook, received] = await answering('');
  const io = recordingIo({ LIGHTCONE_HTTP_TOKEN: TOKEN, HOOK: `${hook}/secret` });
  const addresses = [await leader('1'), await leader('2')];
  const ended = run(['watch', '--http', '0', '--alert', 'webhook=env:HOOK', '--record', join(folder, 'seen'), ...addresses], io);
  const url = await urlOf(io);
  await expect.poll(() => io.outText(), PATIENCE).toMatch(/ ALERT split.brain \(page\) etcd: Split brain: .*\/alerts\/split-brain$/m);
  await expect.poll(() => received.length, PATIENCE).toBe(1);
  expect(JSON.parse(received[0] ?? '')).toMatchObject({ status: 'firing', alerts: [{ labels: { alertname: 'LightconeSplitBrain' } }] });
  const [, link = ''] = / (http\S+split-brain)$/m.exec(io.outText()) ?? [];
  expect(await (await fetch(link)).text()).toContain('<h2>Remedy</h2>');
  expect((await fetch(`${url}/metrics`)).status).toBe(401);
  const metrics = await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${TOKEN}` } });
  expect(await metrics.text()).toContain('lightcone_state{cluster="etcd",state="split-brain"} 1');
  io.interrupt();
  expect(await ended).toBe(130);
  expect(io.outText() + io.errText()).not.toContain('secret');
  expect(readRecording(join(folder, 'seen')).observations.at(-1)).toMatchObject({ cluster: 'etcd', finding: { state: 'split-brain' } });
  await expect(fetch(`${url}/livez`)).rejects.toThrow('fetch failed');
});

it('a folder belongs to one watch, and is free again after kill -9', async () => {
  const [seen, address] = [join(folder, 'contested'), await leader('1')];
  const first = commandIn(folder).started(`watch --record ${seen} ${address}`);
  try {
    await expect.poll(first.out, PATIENCE).toContain('One truth');
    const io = recordingIo();
    expect(await run(['watch', '--record', seen, address], io)).toBe(2);
    expect(io.errText()).toBe(`LC_FILE: another watch records in ${seen}: give each watch a folder of its own\n`);
  } finally {
    first.child.kill('SIGKILL');
    await first.ended;
  }
  const next = new Recorder({ folder: seen, everyMs: 1000, tell: () => {} });
  next.take(observed(1000, [server('a', 'primary')]));
  await next.close();
  expect(readRecording(seen, { cluster: 'orders' }).observations).toHaveLength(1);
});

it('open alerts outlive kill -9 without any option, and those of a cluster that is no longer watched are resolved', async () => {
  const [hook, received] = await answering('');
  const [config, environment] = [join(folder, 'restarted.json'), { XDG_STATE_HOME: join(folder, 'state') }];
  const watching = (clusters: object): void =>
    writeFileSync(
      config,
      JSON.stringify({ watch: 1, everyMs: 100, timeoutMs: 60_000, clusters, alerts: { to: { webhook: { url: hook } } } }),
    );
  watching({ old: { servers: [await leader('1'), await leader('2')] } });
  const first = commandIn(folder).started(`watch --config ${config}`, environment);
  try {
    await expect.poll(() => received.length, PATIENCE).toBe(1);
  } finally {
    first.child.kill('SIGKILL');
    await first.ended;
  }
  watching({ new: { servers: [await leader('1')] } });
  const io = recordingIo(environment);
  const ended = run(['watch', '--config', config], io);
  await expect.poll(() => received.length, PATIENCE).toBe(2);
  io.interrupt();
  await ended;
  const [fired, resolved] = received.map((body) => JSON.parse(body));
  const [{ fingerprint, startsAt }] = fired.alerts;
  expect(resolved).toMatchObject({ status: 'resolved', groupKey: fired.groupKey, alerts: [{ status: 'resolved', fingerprint, startsAt }] });
  expect(readdirSync(join(folder, 'state/lightcone'))).toEqual([]);
});

it('the section `http` of a configuration starts the server without a warning', async () => {
  const config = { watch: 1, clusters: { keys: { servers: [await leader('1')] } }, http: { port: 0 } };
  writeFileSync(join(folder, 'http.json'), JSON.stringify(config));
  const watch = commandIn(folder).started('watch --config http.json');
  await expect.poll(() => watch.out(), PATIENCE).toContain('One truth');
  watch.child.kill('SIGINT');
  expect((await watch.ended).err).toMatch(/^HTTP: \S+\ninterrupted: .*\n$/);
});

it('--alert-state refuses a file with other contents, and leaves it as it is', async () => {
  const [path, io] = [join(folder, 'notes.json'), recordingIo()];
  writeFileSync(path, '{"mine":1}');
  expect(await run(['watch', '--alert-state', path, await leader('1')], io)).toBe(2);
  expect([io.errText(), readFileSync(path, 'utf8')]).toEqual([
    `LC_FILE: ${path} cannot be read: it is not a file of open alerts\n`,
    '{"mine":1}',
  ]);
});

it('what was seen becomes a trace that `check` judges, and a scenario that `simulate` repeats', async () => {
  const [incident, seen] = [join(folder, 'incident'), join(folder, 'two-leaders')];
  const recorder = new Recorder({ folder: seen, everyMs: 1000, tell: () => {} });
  const leaders = [server('a', 'primary', 3), server('b', 'primary', 3)];
  for (const second of [1, 2, 3]) recorder.take(observed(second * 1000, leaders));
  await recorder.close();
  const printed = async (exit: number, ...words: readonly string[]): Promise<string> => {
    const io = recordingIo();
    expect([await run(words, io), io.errText()]).toEqual([exit, '']);
    return io.outText();
  };
  expect(await printed(0, 'watch', 'export', incident, '--record', seen)).toContain(`${incident}.yaml: 1 fault\n`);
  expect(await printed(1, 'check', '--history', `${incident}.jsonl`)).toMatch(/2 leaders in epoch 3 of group/);
  expect(await printed(0, 'simulate', 'raft', '--scenario', `${incident}.yaml`)).toContain('PASS');
});

it.each([
  [['--http', 'here'], 'LC_USAGE: HTTP needs a PORT or HOST:PORT, not "here"'],
  [['--http', '0.0.0.0:0'], 'LC_USAGE: 0.0.0.0 can be reached from other machines: set a token in LIGHTCONE_HTTP_TOKEN'],
  [['--http', '0', '--http-token', 'file:absent'], 'LC_FILE: absent cannot be used: there is no such file or folder'],
  [['--http', '0', '--http-token', 'visible'], 'LC_USAGE: --http-token takes env:NAME or file:PATH: others can read arguments'],
  [['--http', '0', '--once'], 'LC_USAGE: --http and --once do not go together: leave one out'],
  [['--alert', 'slak=http://127.0.0.1'], 'LC_USAGE: --alert does not know "slak"; did you mean slack?'],
  [['--alert', 'slack'], 'LC_USAGE: --alert slack needs an address: slack=URL'],
  [['export', '--record', 'absent'], 'LC_FILE: absent cannot be read: ENOENT'],
  [['export', '--record', 'absent', '--from', 'soon'], 'LC_USAGE: --from takes a time such as 2026-12-22T05:00Z, not "soon"'],
  [['--alert', 'slack=env:SLACK_URL'], 'LC_USAGE: the environment has no SLACK_URL'],
])('%j: one sentence, exit 2', async (words, sentence) => {
  const io = recordingIo();
  const server = words[0] === 'export' ? [] : [`http://127.0.0.1:${await ports.take()}`];
  expect([await run(['watch', ...words, ...server], io), io.errText()]).toEqual([2, `${sentence}\n`]);
});

it('rules for Prometheus and a dashboard for Grafana are printed', async () => {
  const printed = async (...words: readonly string[]): Promise<string> => {
    const io = recordingIo();
    expect(await run(['watch', ...words], io)).toBe(0);
    return io.outText();
  };
  expect(await printed('rules', '--url', 'https://watch.example.org/')).toContain(
    'runbook_url: https://watch.example.org/alerts/split-brain\n',
  );
  expect(JSON.parse(await printed('dashboard'))).toMatchObject({ title: 'Lightcone: one truth?' });
});
