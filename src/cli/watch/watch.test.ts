import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { loopbackPorts } from '../../clusters/nemesis/index.ts';
import { parseWatch } from '../../production/watch/index.ts';
import { run } from '../shell/main.ts';
import { recordingIo } from '../testing.ts';
import { initWatch } from './watch-init.ts';
import { pauseReporter } from './watch-pauses.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-watch-'));
const ports = loopbackPorts();
afterAll(async () => {
  await ports.close();
  rmSync(folder, { recursive: true, force: true });
});

/** The exit code, and what was printed. */
async function watch(words: readonly string[], environment = {}): Promise<readonly [code: number, out: string, err: string]> {
  const io = recordingIo(environment);
  const code = await run(['watch', ...words], io);
  return [code, io.outText(), io.errText()];
}

it('a server that is silent, and one that is not there: exit 3, and no password is shown', async () => {
  const server = createServer(() => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const address = `postgres://me:hidden@127.0.0.1:${port}`;
  const before = await watch(['--once', '--timeout', '100ms', address]);
  const sentence = `Cannot write: no primary answers; 127.0.0.1:${port} did not answer in time.`;
  expect(before).toEqual([3, expect.stringContaining(`\n${sentence}\n`), '']);
  server.close();
  const [code, out, err] = await watch(['--once', '--json', address], { PGPASSWORD: 'hidden' });
  expect([code, JSON.parse(out), err]).toMatchObject([3, { state: 'cannot-write', servers: [{ node: `127.0.0.1:${port}` }] }, '']);
  expect(before.join() + out).not.toContain('hidden');
});

it.each([
  [[], 'watch needs a SERVER, or --config FILE'],
  [['--config', 'a.yaml', 'http://HOST'], '--config names the servers: leave out those of the command line'],
  [
    ['HOST'],
    'address 1 names no system that can be watched: write postgres://USER@HOST:PORT/DATABASE, mysql://USER@HOST:PORT, mongodb://USER@HOST:PORT,HOST:PORT, http://HOST:PORT (etcd), redis://USER@HOST:PORT, zookeeper://HOST:PORT, nats://HOST:PORT, rabbitmq://USER@HOST:PORT, patroni://USER@HOST:PORT',
  ],
  [
    ['--once', 'postgres://HOST', 'postgres:/me:hidden@HOST'],
    'address 2 is not a PostgreSQL address: write postgres://USER@HOST:PORT/DATABASE',
  ],
  [['--once=postgres://me:hidden@HOST'], '--once takes no value, but was given "postgres://***@HOST"'],
  [['postgres://HOST/a', 'postgres://HOST/b'], 'address 2 has the host and port of address 1: name each server once'],
  [['redis://HOST', 'rediss://HOST'], 'address 2 has the host and port of address 1: name each server once'],
  [['exprot'], 'watch does not know "exprot"; did you mean export?'],
  [['--cluster', 'a', 'http://HOST'], '--cluster is for watch export only'],
  [['rules', '--once'], 'watch rules has no use for --once: leave it out'],
  [['rules', 'rules.yml'], 'watch rules does not know what to do with "rules.yml"'],
  [['rules', '--url', 'here'], '--url takes an address such as https://watch.example.org'],
  [['--alert', 'http://HOST/hidden', 'http://HOST'], '--alert takes KIND=URL; the kinds are alertmanager, webhook, slack'],
  [['--alert', 'slack=http://me:%zz@HOST', '--http-token', 'env:A', 'http://HOST'], '--http-token needs --http PORT'],
  [['export', '--record', 'a', '--from', '2027-01-02', '--until', '2027-01-01'], '--from is later than --until'],
  [['--timeout', 'soon', 'postgres://HOST'], '--timeout takes a time such as 20s, 500ms or 5m, not "soon"'],
])('%j: one sentence, exit 2, and nobody is asked', async (words, sentence) => {
  const host = `127.0.0.1:${await ports.take()}`;
  const code = [2, '', `LC_USAGE: ${sentence.replaceAll('@HOST"', `@${host}"`)}\n`];
  expect(await watch(words.map((word) => word.replaceAll('HOST', host)))).toEqual(code);
});

it('a configuration names the clusters, and what is wrong in it is one sentence with its line', async () => {
  const file = join(folder, 'own.yaml');
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const lines = (...more: readonly string[]): void => writeFileSync(file, ['watch: 1', 'clusters:', ...more].join('\n'));
  lines('  orders:', `    servers: [postgres://127.0.0.1:${port}]`, '  keys:', `    servers: [http://127.0.0.1:${port}]`);
  const [code, out] = await watch(['--once', '--config', file]);
  server.close();
  const silent = `Not known: 127.0.0.1:${port} hung up without an answer`;
  expect([code, out.match(/^(orders|keys|Not known.*;)/gm)]).toEqual([3, ['orders', `${silent};`, 'keys', `${silent};`]]);
  lines('  orders:', '    servers:', '      - postgres://me:hid/d@en@127.0.0.1');
  expect(await watch(['--once', '--config', file])).toEqual([
    2,
    '',
    `LC_WATCH: ${file}:5: \`clusters.orders.servers[0]\` holds an address with a password: write it to a file, and name that as \`passwordFile\`\n`,
  ]);
});

it('a watch that stood still says so once, however many clusters it has', () => {
  const told: string[] = [];
  const looked = pauseReporter({ everyMs: 1000, timeoutMs: 800 }, (sentence) => told.push(sentence));
  for (const atMs of [0, 0, 1000, 20_000, 1000, 20_000, 21_000]) looked(atMs);
  expect(told).toEqual(['Nothing was seen from 1970-01-01T00:00:01.000Z to 1970-01-01T00:00:20.000Z: the watch was held up.']);
});

it('init writes a configuration that can be read, and overwrites nothing', async () => {
  const file = join(folder, 'watch.yaml');
  const io = recordingIo();
  initWatch(file, io, join(folder, 'no-tables'));
  expect(io.outText()).toContain(`Next: npx lightcone watch --once --config ${file}\n`);
  expect(() => initWatch(file, io, folder)).toThrow('is there already');
  expect(parseWatch(parse(readFileSync(file, 'utf8')), file, { environment: {}, textOf: () => '' }).clusters).toHaveLength(1);
});
