/** The project's own tests as the source of operations, with `node:test` and a plain HTTP server. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { observeTests, type RealProgram, whyNoFence } from '../../src/processes/index.ts';
import { writeHar } from '../../src/recording/index.ts';
import { programIn, requireOf, search, writeProject } from './projects.ts';

const APP = `const pool = new (${requireOf('pg')}.Pool)({ allowExitOnIdle: true, database: process.env.SHOP_DATABASE });
const app = (module.exports = { pool, db: pool, isLoggedIn: (request) => request.headers.token === (process.env.SECRET ?? 'real') });
app.server = require('node:http').createServer(async (request, response) => {
  const [, table, id] = request.url.split('/');
  if (!(await app.isLoggedIn(request))) return response.writeHead(401).end();
  const { rows: [row] } = await app.db.query('SELECT amount FROM ' + table + ' WHERE id = $1', [id]);
  if (row) await app.db.query('UPDATE ' + table + ' SET amount = $1 WHERE id = $2', [row.amount - 1, id]);
  response.writeHead(row ? 200 : 404).end();
});
if (require.main === module) app.server.listen(process.env.PORT);`;

/** Each test has a table of its own, whose row has another id in every pass. */
const HELPERS = `const { test } = require('node:test');
const assert = require('node:assert');
Object.assign(process.env, { SECRET: 'of-the-tests', SHOP_DATABASE: 'shop_test' });
const app = require('./app.cjs');
const urlOf = (server) => 'http://localhost:' + server.listen(0).unref().address().port;
const [url, id] = [urlOf(app.server), require('node:crypto').randomUUID()];
const prepare = (table) => app.db.query(\`CREATE TABLE \${table} (id uuid PRIMARY KEY, amount int); INSERT INTO \${table} VALUES ('\${id}', 100)\`);
const post = (table, token = '') => fetch(url + '/' + table + '/' + id, { method: 'POST', headers: { token, connection: 'close' } });
`;

const ROLLED_BACK = `test('rolls back', async () => {
  app.db = await app.pool.connect();
  await app.db.query('BEGIN');
  await prepare('drafts');
  await post('drafts', 'of-the-tests');
  await app.db.query('ROLLBACK');
  app.db.release();
});`;

function projectWith(tests: string, more: object = {}): RealProgram {
  const folder = writeProject({ 'app.cjs': APP, 'shop.test.cjs': HELPERS + tests });
  const command = `${JSON.stringify(process.execPath)} --test`;
  writeHar(join(folder, 'program.recording.har'), { entries: [], notTested: [], tests: { command, cwd: '.' } });
  return programIn(folder, { entry: './app.cjs', databases: ['postgres'], ...more });
}

describe.skipIf(whyNoFence() !== null)('in the fence', { timeout: 240_000 }, () => {
  it("a request is raced on the started service, or in the test's process if it needs a mock, and a rollback is listed", async () => {
    const program = projectWith(`test('buys', async (t) => {
  await prepare('stocks');
  await post('stocks', 'of-the-tests');
  assert.deepEqual((await app.db.query('SELECT amount FROM stocks')).rows, [{ amount: 99 }]);
  await app.db.query('DELETE FROM stocks');
  const logins = urlOf(require('node:http').createServer((_, response) => response.end()));
  t.mock.method(app, 'isLoggedIn', () => fetch(logins, { method: 'POST', headers: { connection: 'close' } }));
  await prepare('seats');
  await post('seats');
});
${ROLLED_BACK}`);
    const { findings, gaps, notTested } = await search(program);
    const found = findings.map(({ name, isInTestProcess, timeline }) => [
      name,
      isInTestProcess,
      [...new Set(timeline.map((step) => step.instance))],
    ]);
    expect([gaps, ...found]).toEqual([
      [],
      ['race:updateStock+updateStock:stocks', false, ['n1', 'n2']],
      ['race:updateSeat+updateSeat:seats', true, ['test']],
    ]);
    expect(findings.map(({ summary }) => summary.includes("in the test's own process"))).toEqual([false, true]);
    expect(findings[1]?.details.at(-1)).toContain('because on the started service it got status 401');
    expect(findings[1]?.timeline[0]?.source).toMatch(/app\.cjs:6$/);
    expect(notTested.filter((line) => line.startsWith('the requests'))).toEqual([
      'the requests POST /drafts/{}, whose writes stayed in a transaction that the test rolls back',
    ]);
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
  require('node:fs').mkdirSync('only-once');
  await post('drafts');
});`;
    const { findings, gaps } = await search(projectWith(tests, { entry: undefined, command: 'exit 7' }));
    expect(findings.map(({ details }) => details.at(-1))).toEqual([expect.stringMatching(/n1 does not start.*exit code 7/)]);
    expect(gaps).toEqual([
      expect.stringMatching(/^updateSeat .* it worked at first, but later it got status 401/),
      'updateDraft (POST /drafts/{}) could not be compared: the tests did not send it when they ran again',
    ]);
  });

  it('tests with a mocked database are refused with that reason', async () => {
    const tests = "app.db = { query: () => ({ rows: [{}] }) }; test('buys', () => post('stocks', 'of-the-tests'));";
    await expect(observeTests(projectWith(tests), [], { isFenced: true })).rejects.toThrow(
      /^nothing was recorded: the tests sent 1 request, but connected to no temporary database, so theirs is mocked or embedded/,
    );
  });
});
