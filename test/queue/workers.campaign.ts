/** What `simulate --queue` says when workers are missing, differ or fail, and how it works with the other options. */
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Ended, Started } from '../../src/cli/testing.ts';
import { eventually, GREETER, Machines, natsServer, SECRET, WITHOUT_NATS } from './machines.ts';

vi.setConfig({ testTimeout: 900_000 });

const KEY_VALUE = {
  'server.mjs': `import http from 'node:http';
    const values = new Map();
    http.createServer(({ url }, response) => {
      const [, key, value] = url.split('/');
      if (value !== undefined) values.set(key, Number(value));
      response.end(JSON.stringify(values.get(key) ?? null));
    }).listen(process.env.PORT);`,
  'program.mjs': `export default { entry: './server.mjs', nodes: 2, faults: [], model: 'kv',
    write: (url, key, value) => fetch(url + '/' + key + '/' + value), read: async (url, key) => (await fetch(url + '/' + key)).json() };`,
};
const COUNTER = {
  'server.mjs': `import http from 'node:http';
    const get = (path) => fetch('https://store.example/' + path);
    http.createServer(async (_, response) => {
      await fetch('https://store.example/', { method: 'PUT', body: String(Number(await (await get('')).text()) + 1) });
      response.end();
    }).listen(process.env.PORT);`,
  'program.mjs': `export default { entry: './server.mjs', nodes: 2, faults: [], state: () => ({ count: '0' }),
    hosts: { 'https://store.example': async (request, { state }) => new Response(request.method === 'PUT' ? (state.count = await request.text()) : state.count) },
    operations: { add: ({ url }) => fetch(url, { method: 'POST' }) } };`,
};

const withoutTimes = ({ code, out }: Ended): unknown => [
  code,
  JSON.parse(out, (key, value: unknown) => (['seconds', 'experiments'].includes(key) ? undefined : value)),
];
const childrenOf = ({ child }: Started): readonly number[] =>
  execFileSync('ps', ['-o', 'pid=', '--ppid', String(child.pid)], { encoding: 'utf8' })
    .trim()
    .split(/\s+/)
    .map(Number);

describe.skipIf(natsServer === null)(`a search on the queue${WITHOUT_NATS}`, () => {
  const machines = new Machines();
  const [asking, other] = [machines.checkout('asking', GREETER), machines.checkout('other', GREETER)];
  const locally = (folder: string, options: string) => machines.start(folder, `simulate ./program.mjs ${options}`).ended;

  beforeAll(() => machines.startServer());
  afterEach(() => machines.killCommands());
  afterAll(() => machines.close());

  it('is unknown if no worker comes in time, and leaves nothing in the queue', async () => {
    const { code, out } = await machines.simulate(asking, '--until 1s --json').ended;
    expect([code, JSON.parse(out)]).toMatchObject([
      3,
      { verdict: 'unknown', reason: expect.stringContaining('no worker may run ./program.mjs') },
    ]);
    expect(await machines.subjects()).toEqual([]);
  });

  it('says on both machines which files differ, and lets the worker join once they are the same', async () => {
    const folder = machines.checkout('outdated', { ...GREETER, 'server.mjs': `${GREETER['server.mjs']}\n`, 'notes.txt': '' });
    const [worker, search] = [machines.worker(folder), machines.simulate(asking, '--seeds 3')];
    const differences =
      /the file server\.mjs is \w{12} on the worker and \w{12} on the asking machine; the file notes\.txt is \w{12} on the worker and missing on/;
    for (const side of [worker, search]) await eventually(() => side.out()).toMatch(differences);
    expect(worker.out()).not.toContain('seed-');
    writeFileSync(join(folder, 'server.mjs'), GREETER['server.mjs']);
    rmSync(join(folder, 'notes.txt'));
    expect(await search.ended).toMatchObject({ code: 0, out: expect.stringContaining('PASS    no violation in 3 seeds') });
  });

  it('refuses a worker whose first run differs, and Ctrl-C then gives no verdict', async () => {
    machines.worker(other, '', { GREETING: 'hi' });
    const search = machines.simulate(asking, '--seeds 3');
    await eventually(() => search.out()).toMatch(
      /takes no part: the run without faults has the hash \w+ on the worker and \w+ on the asking/,
    );
    search.child.kill('SIGINT');
    expect(await search.ended).toMatchObject({ code: 130, out: expect.stringContaining('UNKNOWN interrupted') });
  });

  it('replaces a killed process, drops a worker whose files change, and lets that worker end at Ctrl-C', async () => {
    const folder = machines.checkout('edited', GREETER);
    const [worker, search] = [machines.worker(folder), machines.simulate(asking, '--seeds 100000')];
    await eventually(() => worker.out()).toContain('seed-1: done');
    const [first] = childrenOf(worker);
    await eventually(() => worker.out()).toContain('seed-3: done');
    expect(childrenOf(worker)).toEqual([first]);
    process.kill(first as number, 'SIGKILL');
    const seeds = (): number => worker.out().match(/: done/g)?.length ?? 0;
    const before = seeds();
    await eventually(seeds).toBeGreaterThan(before + 2);
    writeFileSync(join(folder, 'server.mjs'), `${GREETER['server.mjs']}\n`);
    await eventually(() => search.out()).toContain('takes no part: the file server.mjs is ');
    expect(worker.out()).toMatch(/seed-\d+: a file of the project changed while it ran/);
    worker.child.kill('SIGINT');
    expect(await worker.ended).toMatchObject({ code: 130, out: expect.stringMatching(/\d+ runs done/) });
  });

  it('is unknown if a seed hangs, or fails only on a worker', async () => {
    const reasonWith = async (AT_FAULT: string): Promise<unknown> => {
      machines.worker(other, '', { AT_FAULT, LIGHTCONE_STUCK_SECONDS: AT_FAULT === 'loop' ? '10' : '' });
      const { code, out } = await machines.simulate(asking, '--seeds 5 --json').ended;
      await machines.killCommands();
      return [code, (JSON.parse(out) as { reason?: string }).reason];
    };
    expect(await reasonWith('loop')).toEqual([
      3,
      expect.stringMatching(/seed \d has no result \(LC_STUCK: a run made no progress for 10 s\)/),
    ]);
    expect(await reasonWith('fail')).toEqual([3, expect.stringMatching(/seed \d does not repeat: \S+ found check:a-call-failed/)]);
  });

  it('gives the results of local searches when two share a worker, and sends neither code nor secrets', async () => {
    const lines = ['--until covered --json', '--seeds 8 --shard 2/2 --jitter --json'];
    const heard: string[] = [];
    const queued = await machines.withQueue(async ({ connection }) => {
      for (const subject of ['lightcone.runs.>', 'lightcone.results.>', 'lightcone.workers'])
        connection.subscribe(subject, {
          callback: (_, message) => void heard.push(message.subject + Buffer.from(message.data).toString('latin1')),
        });
      machines.worker(other, '--parallel 2');
      return await Promise.all(lines.map((line) => machines.simulate(asking, line).ended));
    });
    for (const [i, line] of lines.entries())
      expect(withoutTimes(queued[i] as Ended)).toEqual(withoutTimes(await locally(asking, `${line} --parallel 1`)));
    expect(queued.map(({ code }) => code)).toEqual([0, 0]);
    expect(heard.join()).toContain('seed-50');
    expect(heard.join()).not.toMatch(new RegExp(`${SECRET}|api\\.example|createServer`));
  });

  it('finds the violation of a key-value program', async () => {
    const folder = machines.checkout('key-value', KEY_VALUE);
    machines.worker(folder);
    const queued = await machines.simulate(folder, '--seeds 5 --json').ended;
    expect(queued.code).toBe(1);
    expect(withoutTimes(queued)).toEqual(withoutTimes(await locally(folder, '--seeds 5 --json')));
  });

  it('repeats one finding of the comparison with --only', async () => {
    const folder = machines.checkout('counter', COUNTER);
    const local = await locally(folder, '--no-keep-going --json');
    const { name } = JSON.parse(local.out) as { name: string };
    const worker = machines.worker(folder);
    const { code, out } = await machines.simulate(folder, `--only ${name} --json`).ended;
    expect([code, JSON.parse(out)]).toMatchObject([1, { name: expect.stringMatching(/^race:add\+add/) }]);
    expect([worker.out().includes('portion-0: done'), worker.out().includes('seed-')]).toEqual([true, false]);
  });

  it.each([
    ['raft', '--queue is for programs, not for raft: split its seeds with --shard instead'],
    ['./program.mjs --upgrade-from main', '--queue cannot be used with --upgrade-from'],
    ['./program.mjs --parallel 2', '--queue and --parallel'],
  ])('refuses simulate %s', async (words, sentence) => {
    const { code, err } = await machines.start(asking, `simulate ${words} --queue ${machines.url}`).ended;
    expect([code, err]).toEqual([2, expect.stringContaining(sentence)]);
  });
});
