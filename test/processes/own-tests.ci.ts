/** The project's own tests as the source of operations, with `node:test` and a plain HTTP server. */
import { describe, expect, it } from 'vitest';
import { observeTests, whyNoFence } from '../../src/services/real-runner/index.ts';
import { entryOf, requestOf } from '../../src/services/recording/testing.ts';
import { search } from './projects.ts';
import { projectWith, ROLLED_BACK } from './tested-shop.ts';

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
    const { findings, gaps, notTested } = await search(program, { triesRemedies: () => true });
    expect(findings.map(({ remedies }) => remedies?.[0])).toMatchObject(Array(2).fill({ kind: 'row-lock', status: 'works' }));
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

  it('a user who was refused races with the user before, and a recorded request that no test sends is no pass', async () => {
    const tests = `app.server.removeAllListeners('request').on('request', async ({ headers }, response) => {
  if ((await app.db.query('SELECT FROM seats')).rowCount > 0) response.statusCode = 409;
  else await app.db.query('INSERT INTO seats VALUES ($1) ON CONFLICT DO NOTHING', [headers.token]);
  response.end();
});
test('books', async () => {
  await app.db.query('CREATE TABLE seats (guest text PRIMARY KEY)');
  for (const guest of ['alice', 'bob']) await post('seats', guest);
});`;
    const saved = [entryOf(requestOf('POST /seats/1')), entryOf(requestOf('POST /refunds'), undefined, { name: 'createRefund' })];
    const { findings, gaps } = await search(projectWith(tests, {}, saved));
    expect(findings.map(({ name }) => name)).toContain('race:createSeat+createSeatRival:seats');
    expect(gaps).toEqual([expect.stringContaining('createRefund (POST /refunds) no longer replays: no test sends it')]);
  });

  it('tests with a mocked database are refused with that reason', async () => {
    const tests = "app.db = { query: () => ({ rows: [{}] }) }; test('buys', () => post('stocks', 'of-the-tests'));";
    await expect(observeTests(projectWith(tests), [], { isFenced: true })).rejects.toThrow(
      /^nothing was recorded: the tests sent 1 request, but connected to no temporary database, so theirs is mocked or embedded/,
    );
  });
});
