import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, describe, expect, it } from 'vitest';
import { judgeRun, runOnSystem, type SystemReport } from '../../clusters/suites/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import type { DatabaseAddresses, ProgramDefinition } from '../definition/index.ts';
import { clients, createFolder, folder, store } from '../simulated-runner/testing.ts';
import { programSystem } from './real-nodes.ts';

afterAll(createFolder());

const root = mkdtempSync(join(tmpdir(), 'lightcone-real-nodes-'));
afterAll(() => {
  rmSync(root, { recursive: true, force: true });
});

/** One real run of the service whose text is `source`. */
async function check(
  file: string,
  source: string,
  more: Partial<ProgramDefinition> = {},
  change: Partial<Scenario> = {},
  signal = new AbortController().signal,
): Promise<SystemReport> {
  writeFileSync(new URL(file, folder), source);
  const system = programSystem({ ...clients, entry: file, nodes: 1, ...more }, file, folder);
  const made = { ...(system.scenarios.default?.({ nodes: more.nodes ?? 1, durationMs: 3000, seed: 1 }) as Scenario), ...change };
  const run = await runOnSystem(system, made, { root, signal, settleMs: 0 });
  return judgeRun(run, made, system, { rerun: '' });
}

/** Stores values in `DATA_DIR`, which is also its working directory. Without the rename, a kill during a write would empty the file. */
const lasting = `import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
${store(
  "const name = request.url.slice(1); const path = process.env.DATA_DIR + '/' + name;" +
    " if (request.method === 'PUT') { writeFileSync(path + '.new', body); renameSync(path + '.new', path); }" +
    " else return response.end(existsSync(name) ? readFileSync(name, 'utf8') : '');",
)}`;

describe('a program on real processes', () => {
  it('loses what it kept in memory when it is killed, and is found out', async () => {
    // It stays down until the final reads, so any one write that it acknowledged before is enough.
    const killedAtTheEnd: Partial<Scenario> = { durationMs: 6000, faults: [{ fault: 'kill', node: 'n1', atMs: 5000 }] };
    const { verdict, checks } = await check('memory.mjs', store(), { faults: ['kill'] }, killedAtTheEnd);
    const [linearizability] = checks;
    expect([verdict, linearizability?.check, linearizability?.result.verdict]).toEqual(['violation', 'linearizability', 'violation']);
  });

  it('keeps what is in its own folder, and passes', async () => {
    expect((await check('lasting.mjs', lasting, { faults: ['kill'] })).verdict).toBe('pass');
  });

  it('starts with its preloads, env file, arguments and working directory', async () => {
    writeFileSync(new URL('preload.mjs', folder), 'globalThis.preloaded = true;');
    writeFileSync(new URL('.env', folder), 'FROM_FILE=yes');
    const start = { cwd: '.', execArgv: ['--import', './preload.mjs', '--env-file=.env'], args: ['serve'] };
    const source = "throw new Error([globalThis.preloaded, process.env.FROM_FILE, process.argv[2]].join(' '));";
    await expect(check('command.mjs', source, start)).rejects.toThrow('Error: true yes serve');
  });

  it.each([
    [
      'whose clients read what nobody wrote',
      'says.mjs',
      store("if (request.method === 'GET') return response.end('NaN');"),
      {},
      '`read` gave NaN, which nobody wrote',
    ],
    [
      'whose environment names simulated nodes',
      'named.mjs',
      store(),
      { nodes: 2, env: { PEERS: 'n1,n2' } },
      '`env` gives PEERS names that only simulated nodes have (n1,n2): let it be a function',
    ],
    [
      'with a setup command and no fence',
      'migrated.mjs',
      store(),
      { databases: ['redis'], setup: { command: 'true' } } as const,
      'does not run the `setup` step',
    ],
    [
      'whose setup function throws',
      'unseeded.mjs',
      store(),
      { databases: ['redis'], setup: () => Promise.reject(new Error('no seed')) } as const,
      'failed: no seed',
    ],
    ['that ends at once', 'ends.mjs', "throw new Error('no database');", {}, 'n1 ended while it started (exit code 1): Error: no database'],
  ])('is refused in words: one %s', async (_, file, source, more, sentence) => {
    await expect(check(file, source, more)).rejects.toThrow(sentence);
  });
});

it('a setup script that reads the env file itself cannot connect to the database in it', async ({ onTestFinished }) => {
  const own = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void own.close());
  await once(own, 'listening');
  const { port } = own.address() as AddressInfo;
  writeFileSync(new URL('.env', folder), `REDIS_HOST=127.0.0.1\nREDIS_PORT=${port}`);
  const seed = `const { REDIS_HOST, REDIS_PORT } = require('util').parseEnv(require('fs').readFileSync('.env', 'utf8'));
require('net').connect(REDIS_PORT, REDIS_HOST);`;
  writeFileSync(new URL('seed.cjs', folder), seed);
  await expect(check('seeded.mjs', store(), { cwd: '.', databases: ['redis'], setup: './seed.cjs' })).rejects.toThrow(
    `the connection to ${port} was refused`,
  );
});

it('without a fence, a setup function may block on a client of its database, and a script keeps its own proxy', async () => {
  writeFileSync(new URL('proxy.cjs', folder), "throw new Error('the proxy is ' + process.env.HTTP_PROXY);");
  const ping = ({ redis }: DatabaseAddresses) =>
    expect(execFileSync('redis-cli', ['-u', redis.url, 'PING'], { encoding: 'utf8', timeout: 60_000 })).toBe('PONG\n');
  const setup = [ping, './proxy.cjs'];
  const checked = check('proxied.mjs', store(), { databases: ['redis'], env: { HTTP_PROXY: 'http://proxy.example' }, setup });
  await expect(checked).rejects.toThrow('the proxy is http://proxy.example');
});

it('an interruption during the setup is no failure of the environment, and raises no error in a client that was left open', async () => {
  const interruption = new AbortController();
  const errors: Error[] = [];
  const setup = async ({ postgres }: DatabaseAddresses) => {
    await new pg.Client(postgres.url).on('error', (error) => errors.push(error)).connect();
    interruption.abort();
    await new Promise(() => {});
  };
  const checked = check('interrupted.mjs', store(), { databases: ['postgres'], setup }, {}, interruption.signal);
  await expect(checked).rejects.toMatchObject({ code: 'LC_INTERRUPTED' });
  expect(errors).toEqual([]);
});
