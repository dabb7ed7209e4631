/** `record --run` and `check` of the built package, with supertest, Fastify and Hono under each test runner, and rarer kinds of test. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { command } from '../support/installed-package.ts';
import { installProject } from '../support/npm-project.ts';
import { requireOf, search } from './projects.ts';
import { projectWith } from './tested-shop.ts';

const SECRET = 'sk-4f9a2c7e51b3d806';
const PACKAGES = { express: '5.3.0', fastify: '5.12.10', hono: '5.0.6', pg: '8.23.1', supertest: '7.3.2' };
const OLDER_PACKAGES = { ...PACKAGES, fastify: '4.29.1', hono: '4.9.0' };
const LAUNCHER = `import { main } from ${JSON.stringify(join(root, 'dist/cli/shell/process-io.js'))};\nawait main(process.argv.slice(2));`;

/** The large bodies exceed the buffers of streams. */
const REQUESTS = {
  stocks: `const app = express().use(express.text({ limit: '1mb' }));
    app.post('/stocks/:name/take', async (request, response) => response.json(await take(request.body)));
    await supertest(app).post('/stocks/first/take').set('x-key', '${SECRET}').type('text').send(body);`,
  seats: `const app = fastify().post('/seats/:name/take', (request) => take(request.body));
    await app.inject({ method: 'POST', url: '/seats/first/take', headers: { 'content-type': 'text/plain' }, payload: Readable.from([body]) });`,
  rooms: `const app = new Hono().post('/rooms/:name/take', async (c) => c.json(await take(await c.req.text())));
    await app.request('/rooms/first/take', { method: 'POST', body });`,
};
const IMPORTS = {
  pg: 'pg',
  express: 'express',
  supertest: 'supertest',
  fastify: 'fastify',
  '{ Hono }': 'hono',
  '{ Readable }': 'node:stream',
};

const testOf = (table: string, request: string): string => `test('takes one', async () => {
  const [pool, body] = [new pg.Pool(), 'x'.repeat(200000)];
  await pool.query('CREATE TABLE ${table} (id int PRIMARY KEY, amount int); INSERT INTO ${table} VALUES (1, 100)');
  const take = async (given) => {
    if (given !== body) throw new Error('the body is not whole');
    const { rows } = await pool.query('SELECT amount FROM ${table}');
    await pool.query('UPDATE ${table} SET amount = $1', [rows[0].amount - 1]);
    return {};
  };
  ${request}
  await pool.query('DROP TABLE ${table}');
  await pool.end();
});`;

const VITEST = { packages: { ...PACKAGES, vitest: '5.1.2', vite: '8.3.8' }, head: "import { test, vi } from 'vitest';" };
const RUNNERS = [
  {
    run: 'npx jest --maxWorkers 3 --testRegex test.cjs',
    packages: { ...OLDER_PACKAGES, jest: '29.7.0' },
    head: "jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });",
  },
  { run: 'node --experimental-vm-modules node_modules/jest/bin/jest.js', packages: { ...OLDER_PACKAGES, jest: '30.5.2' }, head: '' },
  { ...VITEST, run: 'npx vitest --maxWorkers=3', head: `${VITEST.head} vi.useFakeTimers({ toFake: ['setTimeout', 'Date'] });` },
  { ...VITEST, run: 'npx vitest run --pool=threads' },
  { run: 'node --test --test-concurrency=3', packages: PACKAGES, head: "import { test } from 'node:test';" },
];

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 900_000 }, () => {
  it('a request of the tests is killed and repeated on the service, beside skipped and hand-written operations', async () => {
    const tests = `test('buys', async () => {
  for (const table of ['stocks', 'seats']) await prepare(table).then(() => post(table, 'of-the-tests'));
});`;
    const program = projectWith(tests, {
      recording: { skip: ['*Seat'] },
      atLeastOnce: ['updateStock'],
      prepare: ({ sql }: { sql(text: string): unknown }) => sql('CREATE TABLE rooms AS SELECT 1 AS id, 100 AS amount'),
      operations: { book: ({ url }: { url: string }) => fetch(`${url}/rooms/1`, { method: 'POST', headers: { token: 'real' } }) },
    });
    const { findings, gaps, notTested, coverage } = await search(program, { interruptions: ['kill'] });
    const names = findings.map(({ name }) => name).sort();
    expect(names).toEqual(['race:book+book:rooms', 'race:updateStock+updateStock:stocks', 'redelivery:updateStock:stocks']);
    expect([gaps, coverage.retries]).toEqual([[], { done: 2, total: 2 }]);
    expect(notTested).toContain('the requests updateSeat, which `recording.skip` leaves out');
    await expect(search(program, { only: 'race:buy+buy' })).rejects.toThrow(
      '"buy", which is no request of the tests; there are: updateStock',
    );
  });

  it('a request that stops working or does not come again is a gap, and a further pass reaches the requests after it', async () => {
    const tests = `test('buys', async () => {
  let calls = 0;
  app.isLoggedIn = () => ++calls;
  for (const table of ['stocks', 'seats', 'drafts']) await prepare(table);
  await post('stocks');
  assert.equal(calls, 1);
  app.isLoggedIn = () => ++calls <= 3;
  await post('seats');
  assert.ok((await fetch('http://once.example')).ok);
  await post('drafts');
});`;
    let calls = 0;
    const hosts = { 'http://once.example': () => new Response(null, { status: ++calls === 1 ? 200 : 410 }) };
    const { findings, gaps, notes } = await search(projectWith(tests, { entry: undefined, command: 'exit 7', hosts }));
    expect(notes).toEqual(["requests of the tests: 0 raced on the started service, 1 in the test's own process"]);
    expect(findings.map(({ details }) => details.at(-1))).toEqual([expect.stringMatching(/n1 does not start.*exit code 7/)]);
    expect(gaps).toEqual([
      expect.stringMatching(/^updateSeat .* it worked at first, but later it got status 401/),
      'updateDraft (POST /drafts/{}) could not be compared: the tests did not send it when they ran again',
    ]);
  });

  it('findings name the plain table when each test creates a database of its own', async () => {
    const tests = `for (const table of ['stocks', 'stocks', 'stocks', 'stocks', 'seats']) test('buys', async () => {
  const database = 'shop_' + process.hrtime.bigint();
  await app.pool.query('CREATE DATABASE ' + database);
  app.db = new (${requireOf('pg')}.Pool)({ database });
  await prepare(table);
  await post(table, 'of-the-tests');
  await app.db.end();
});`;
    const { findings, gaps } = await search(projectWith(tests));
    expect([gaps, ...findings.map(({ name }) => name)]).toEqual([
      [],
      'race:updateStock+updateStock:stocks',
      'race:updateSeat+updateSeat:seats',
    ]);
  });

  it.each([
    [1, [expect.stringContaining('the transactions of updateStock never overlapped')]],
    [5, []],
  ])('a transaction with a row lock passes only if the pool has several connections: %i', async (max, gaps) => {
    const tests = `app.pool.options.max = ${max};
app.server.removeAllListeners('request').on('request', async ({ method }, response) => {
  if (method === 'GET') return response.end();
  const client = await app.pool.connect();
  for (const text of ['BEGIN', 'SELECT amount FROM stocks FOR UPDATE', 'UPDATE stocks SET amount = amount - 1', 'COMMIT']) await client.query(text);
  client.release();
  response.end();
});
test('buys', () => prepare('stocks').then(() => post('stocks')));`;
    expect(await search(projectWith(tests))).toMatchObject({ findings: [], gaps });
  });

  it("a request that writes otherwise without the test's mocks is raced in the test's process", async () => {
    const tests = `app.db = { query: (text, values) => app.pool.query(text.replace('SET amount = $1', 'SET amount = abs($1::int)'), values) };
test('buys', () => prepare('stocks').then(() => post('stocks', 'of-the-tests')));`;
    expect(await search(projectWith(tests))).toMatchObject({ findings: [{ isInTestProcess: true }] });
  });

  it.each(RUNNERS)('each kind of request shows its lost update under $run', ({ run, packages, head }) => {
    const isCommonJs = run.endsWith('.cjs');
    const imports = Object.entries(IMPORTS).map(([name, from]) =>
      isCommonJs ? `const ${name} = require('${from}');` : `import ${name} from '${from}';`,
    );
    const files = Object.entries(REQUESTS).map(([table, request]) => [
      `${table}.test.${isCommonJs ? 'cjs' : 'js'}`,
      `${imports.join('')}${head}\n${testOf(table, request)}`,
    ]);
    const folder = installProject(packages, {
      ...Object.fromEntries(files),
      '.env': `API_KEY=${SECRET}`,
      'launcher.js': LAUNCHER,
      'program.js': "export default { command: 'true', databases: ['postgres'] };",
    });
    const lightcone = (...args: readonly string[]) => command(process.execPath, ['launcher.js', ...args], folder);
    const recorded = lightcone('record', 'program.js', '--run', run);
    expect([recorded.code, recorded.out], recorded.err).toEqual([
      0,
      expect.stringContaining('Of 3 requests, 3 succeeded and changed data'),
    ]);
    expect(readFileSync(join(folder, 'program.recording.har'), 'utf8')).not.toMatch(new RegExp(`x-key|${SECRET}`));
    const checked = lightcone('check', './program.js', '--json');
    expect(checked.code, checked.out + checked.err).toBe(1);
    const findings: { name: string; in_test_process: boolean; timeline: { source: string }[] }[] = JSON.parse(checked.out).findings;
    expect(findings.map((each) => [each.name.split(':')[2], each.in_test_process, each.timeline[0]?.source]).sort(), checked.out).toEqual(
      ['rooms', 'seats', 'stocks'].map((table) => [table, true, expect.stringMatching(`^${table}.test.c?js:7$`)]),
    );
  });
});
