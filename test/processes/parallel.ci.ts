/** Several workers on real processes: what they find, what they must not share, and what they leave behind. */
import { existsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it, vi } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import type { ExperimentRequest } from '../../src/services/experiments/index.ts';
import { type RealResult, type SearchOptions, whyNoFence } from '../../src/services/real-runner/index.ts';
import { RealRunner, SessionPool } from '../../src/services/real-runner/testing.ts';
import { byLevel } from '../support/level.ts';
import { LOST_UPDATE, programIn, STOCK, search, service, shop, writeProject } from './projects.ts';

const SCRIPT = new URL('../../src/cli/check/program/session-thread.ts', import.meta.url);

/** The login is a variable of the module, and holds only in the database of its own session. */
const PROGRAM = `import { workerData } from 'node:worker_threads';
const isFurther = workerData?.file !== undefined;
let token;
const post = (path) => ({ url }) => fetch(url + path, { method: 'POST', headers: { token } });
export default {
  entry: './server.cjs', databases: ['postgres'], setup: './schema.sql', faults: [], env: { FURTHER: isFurther ? 'yes' : '' },
  prepare: async ({ sql }) => { [{ token }] = await sql('SELECT token FROM users'); },
  operations: { buy: post('/buy'), visit: post('/visit') },
};`;

const SCHEMA = `${STOCK} CREATE TABLE users (id int PRIMARY KEY, token text, visits int); INSERT INTO users VALUES (1, gen_random_uuid(), 0);`;
const HANDLER = `if ((await sql('SELECT token FROM users'))[0].token !== request.headers.token) return response.writeHead(401).end();
if (request.url === '/visit') await sql('UPDATE users SET visits = visits + 1'); else { ${LOST_UPDATE} }`;
const CALL_OWN_HOST = "fetch(process.env.FURTHER ? 'http://further.example/' : 'http://first.example/').catch(() => {});";
const RACE = { findings: ['race:buy+buy:stock'], gaps: [], left: [] };

const writeShop = ({ onStart = '', onRequest = '' }): string =>
  writeProject({
    'program.mjs': PROGRAM,
    'schema.sql': SCHEMA,
    'server.cjs': `const fs = require('node:fs'); ${onStart}\n${service(`${onRequest}\n${HANDLER}`)}`,
  });

const verdictOf = ({ findings, gaps, left }: RealResult) => ({ findings: findings.map(({ name }) => name), gaps, left });

/** No worker begins before all have started, so each gets work. */
async function searchWith(workers: number, folder: string, options: Partial<SearchOptions> = {}) {
  const { start } = SessionPool.prototype;
  const usedWorkers = new Set<number>();
  const spy = vi.spyOn(SessionPool.prototype, 'start').mockImplementation(function (this: SessionPool, count) {
    const started = start.call(this, count);
    return started.map(async (_, index) => {
      const worker = (await Promise.all(started))[index] ?? null;
      return worker && { carryOut: (request: ExperimentRequest) => worker.carryOut(request).finally(() => usedWorkers.add(index)) };
    });
  });
  const file = join(folder, 'program.mjs');
  const reasons: string[] = [];
  const parallel = {
    workers,
    thread: { script: SCRIPT, data: { file } },
    onFewerWorkers: (reason: string) => void reasons.push(reason),
  };
  const program = programIn(folder, (await import(pathToFileURL(file).href)).default);
  return { reasons, usedWorkers, ...(await search(program, { ...options, parallel }).finally(() => spy.mockRestore())) };
}

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 240_000 }, () => {
  it('two workers find what one finds, share neither files nor the definition, and both report their limits', async () => {
    // Each worker's cache names its owner, in the project and beside the project.
    const folder = writeShop({
      onRequest: `for (const file of ['cache.json', __dirname + '.owner']) {
  fs.appendFileSync(file, process.env.FURTHER ? '2' : '1');
  if (new Set(fs.readFileSync(file)).size > 1) process.exit(1);
}
`,
      onStart: CALL_OWN_HOST,
    });
    const two = await searchWith(2, folder);
    expect([verdictOf(two), two.reasons, two.usedWorkers.size]).toEqual([RACE, [], 2]);
    expect(two.notTested).toContainEqual(expect.stringMatching(/a call to (?=.*further\.example)(?=.*first\.example)/));
    expect([`${folder}.owner`, join(folder, 'cache.json')].filter(existsSync)).toEqual([]);
    expect(verdictOf(await searchWith(1, folder))).toEqual(RACE);
  });

  it('when a worker detects that the service breaks if its date is set back, the other worker learns that too', async () => {
    const onStart = `let latestMs = 0;
setInterval(() => { if (Date.now() >= latestMs) { latestMs = Date.now(); sql('SELECT count(*) FROM users'); } }, 500);`;
    const adopt = vi.spyOn(RealRunner.prototype, 'adopt');
    const { findings } = await searchWith(2, writeShop({ onStart }), { keepGoing: false });
    const learnt = [(adopt.mock.contexts.at(-1) as RealRunner).learnt, adopt.mock.lastCall?.[0]];
    adopt.mockRestore();
    expect([findings.map(({ name }) => name), learnt.map((each) => each?.remembersDate)]).toEqual([RACE.findings, [true, true]]);
  });

  it.each([
    { what: 'runs no `setup`, and has its rows, files, paths and certificate', secret: "'fixed'", step: '', runs: 1 },
    { what: 'runs `setup` itself if its variables differ', secret: 'crypto.randomUUID()', step: '', runs: 2 },
    { what: 'runs `setup` itself if the server has written a file', secret: "'fixed'", step: "'./export.sql'", runs: 2 },
    { what: 'runs `setup` itself if a step is a function', secret: "'fixed'", step: '() => { isSetUp = true; }', runs: 2 },
  ])('a further worker $what', async ({ secret, step, runs }) => {
    const seed =
      'mkdir .nuxt && cp "$SSL_CERT_FILE" .nuxt/ca.pem && echo "$SECRET$$$(date +%N)" > "$DATA_DIR/id" && ln -s "$DATA_DIR/id" id';
    const stub = "async (request) => { new BroadcastChannel('runs').unref().postMessage(await request.text()); return new Response(); }";
    const folder = writeShop({
      onStart: `const id = fs.readFileSync('id', 'utf8');
if (!id.startsWith(process.env.SECRET)) process.exit(1);
require('node:https').request('https://runs.example/', { method: 'POST', ca: fs.readFileSync('.nuxt/ca.pem') }).end(id);`,
    });
    const fields = `setup: ['./schema.sql', { command: ${JSON.stringify(seed)} }, ${step}], hosts: { 'https://runs.example': ${stub} }`;
    const program = PROGRAM.replace("setup: './schema.sql'", () => fields)
      .replace(/FURTHER: [^}]*/, `SECRET: ${secret}`)
      .replace('let token;', `let token, isSetUp = ${!step.includes('isSetUp')};`)
      .replace("'SELECT token FROM users'", "isSetUp && 'SELECT token FROM users'");
    writeFileSync(join(folder, 'program.mjs'), program);
    writeFileSync(join(folder, 'export.sql'), `COPY stock TO '${join(tmpdir(), 'stock.csv')}';`);
    const [ids, channel] = [new Set<string>(), new BroadcastChannel('runs')];
    channel.onmessage = ({ data }) => ids.add(data);
    const result = await searchWith(2, folder, { quick: true }).finally(() => channel.close());
    expect([verdictOf(result), result.reasons, result.usedWorkers.size, ids.size]).toEqual([RACE, [], 2, runs]);
  });

  if (byLevel({ test: true, all: false })) return;

  it('two workers find the race in a recording', async () => {
    const client = "for (const path of ['/add', '/buy']) await fetch(process.env.BASE_URL + path, { method: 'POST' });";
    const folder = writeProject({
      'program.mjs': `export default ${JSON.stringify({ ...shop, operations: undefined })};`,
      'schema.sql': STOCK,
      'server.cjs': service(`if (request.url === '/add') await sql('UPDATE stock SET amount = amount + 5'); else { ${LOST_UPDATE} }`),
    });
    writeFileSync(join(folder, 'client.mjs'), `#!${process.execPath}\n${client}`, { mode: 0o755 });
    expect((await commandIn(folder).lightcone('record ./program.mjs --run ./client.mjs')).code).toBe(0);
    const result = await searchWith(2, folder);
    expect([verdictOf(result), result.reasons]).toEqual([RACE, []]);
    expect(result.usedWorkers.size).toBe(2);
  });

  it('a worker that cannot start is no failure', async () => {
    const result = await searchWith(2, writeShop({ onStart: 'if (process.env.FURTHER) process.exit(1);' }), { keepGoing: false });
    expect([verdictOf(result).findings, result.reasons]).toEqual([
      RACE.findings,
      [expect.stringContaining('could not start (n1 does not')],
    ]);
  });

  it('an interruption removes the processes and folders of all workers', async () => {
    const folder = writeShop({
      onStart: "fetch('http://folders.example/', { method: 'POST', body: process.env.PYTHONPATH.split(':')[0] });",
    });
    const stub = "async (request) => { new BroadcastChannel('folders').unref().postMessage(await request.text()); return new Response(); }";
    writeFileSync(join(folder, 'program.mjs'), PROGRAM.replace('faults:', `hosts: { 'http://folders.example': ${stub} }, faults:`));
    const [files, channel] = [new Set<string>(), new BroadcastChannel('folders')];
    channel.onmessage = ({ data }) => files.add(data);
    const interruption = new AbortController();
    const onProgress = (): boolean => {
      interruption.abort();
      return true;
    };
    const { left } = await searchWith(2, folder, { signal: interruption.signal, onProgress });
    channel.close();
    expect([left.length > 0, [...files].map(existsSync), commandIn(folder).alive()]).toEqual([true, [false, false], []]);
  });
});

it('the command says why it has fewer workers than --parallel asks for', { timeout: 120_000 }, async () => {
  const { code, err } = await commandIn(writeShop({})).lightcone('check program.mjs --parallel 2 --no-fence --until 1s');
  expect([code, err]).toEqual([3, expect.stringContaining('Fewer than 2 workers: without the fence')]);
});
