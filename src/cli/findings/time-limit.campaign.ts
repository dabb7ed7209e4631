/** `--time` and `--quick` in the real commands. A step that the limit has to end would otherwise outlast its test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { whyNoFence } from '../../services/real-runner/index.ts';
import { commandIn, type Ended } from '../testing.ts';

vi.setConfig({ testTimeout: 120_000 });

const SERVICE = `const pool = new (require(${JSON.stringify(createRequire(import.meta.url).resolve('pg'))}).Pool)();
require('node:http').createServer(async (request, response) => {
  if (request.url === '/hang') return;
  const { rows } = await pool.query('SELECT amount FROM stock WHERE id = 1');
  await pool.query('UPDATE stock SET amount = ' + (request.url === '/safe' ? 'amount' : rows[0].amount) + ' - 1 WHERE id = 1');
  response.end();
}).listen(process.env.PORT);`;
const CHECK = `check program.mjs --json${whyNoFence() === null ? '' : ' --no-fence'}`;
const NEVER = 'new Promise(() => {})';

function runOn(path: string, fields: string, line: string): Promise<Ended> {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-time-limit-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const program = `export default { entry: './server.cjs', databases: ['postgres'], setup: './schema.sql', faults: [],
      operations: { buy: ({ url }) => fetch(url + '${path}', { method: 'POST' }) }, ${fields} };`;
  writeFileSync(join(folder, 'program.mjs'), program);
  writeFileSync(join(folder, 'server.cjs'), SERVICE);
  writeFileSync(join(folder, 'schema.sql'), 'CREATE TABLE stock (id int PRIMARY KEY, amount int); INSERT INTO stock VALUES (1, 100);');
  return commandIn(folder).lightcone(line);
}

it.each([
  ['setup', "setup: [{ command: 'sleep 600' }]"],
  ['an experiment', 'timeoutMs: 60_000'],
])('check cuts off %s at its limit, and reports', async (_, fields) => {
  // Run in real time: if time is skipped, the hanging request times out before the limit of 20 s is reached.
  const { code, out, err } = await runOn('/hang', fields, `${CHECK} --no-skip-time --time 20s`);
  expect(err).not.toMatch(/LC_|could not be stopped/);
  expect([code, JSON.parse(out)]).toMatchObject([3, { interrupted: false, reason: expect.stringContaining('the search was stopped') }]);
});

it('a trial that the limit cuts off leaves the finding, with a remedy that was not tried', async () => {
  // Only the trial of a lock remedy sends COMMIT.
  const fields = `timeoutMs: 600_000, operations: { async buy({ url, sql }) {
    const response = await fetch(url + '/racy', { method: 'POST' });
    return (await sql("SELECT FROM pg_stat_activity WHERE query = 'COMMIT'")).length > 0 ? ${NEVER} : response;
  } }`;
  const { code, out } = await runOn('/racy', fields, `${CHECK} --only race:buy+buy:stock --time 60s`);
  const remedy = { status: 'not-tried', result: expect.stringContaining('the time limit') };
  expect([code, JSON.parse(out).findings[0].remedies[0]]).toMatchObject([1, remedy]);
});

it.each([CHECK, 'simulate program.mjs'])('%s ends by force if a step blocks its thread', async (command) => {
  const { code, err } = await runOn('/safe', 'prepare() { for (;;); }', `${command} --time 15s`);
  expect([code, err]).toEqual([3, expect.stringContaining('ended by the time limit of 15 s')]);
});

it.each([
  ['leaves out the seeds', '', true],
  ['runs the seeds that a `check` needs', 'compare: true, check() {}', false],
])('simulate --quick %s', async (_, fields, isLeftOut) => {
  const { out } = await runOn('/safe', `accept: { 'retry:buy': 'known' }, ${fields}`, 'simulate program.mjs --quick --parallel 1 --json');
  const { verdict, seeds, comparison, accepted_not_seen } = JSON.parse(out);
  expect([verdict, seeds === 0, comparison.left_out.includes('seeds'), accepted_not_seen]).toEqual(['pass', isLeftOut, isLeftOut, []]);
});
