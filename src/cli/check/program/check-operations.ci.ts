import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { whyNoFence } from '../../../services/real-runner/index.ts';
import { commandIn } from '../../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-check-operations-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** It reads the stock and then writes it, so two purchases at once take only one item. */
const SERVICE = `const pool = new (require(${JSON.stringify(createRequire(import.meta.url).resolve('pg'))}).Pool)();
require('node:http').createServer(async (_, response) => {
  const { rows } = await pool.query('SELECT amount FROM stock');
  await pool.query('UPDATE stock SET amount = $1', [rows[0].amount - 1]);
  response.end();
}).listen(process.env.PORT);`;

/** A plain object in a project without package.json. */
function writeProject(accept: object): void {
  const program = `export default {
  command: ${JSON.stringify(`exec '${process.execPath}' server.cjs`)}, databases: ['postgres'], setup: './schema.sql', faults: [],
  operations: { buy: ({ url }) => fetch(url, { method: 'POST' }) }, accept: ${JSON.stringify(accept)} };`;
  writeFileSync(join(folder, 'program.js'), program);
  writeFileSync(join(folder, 'server.cjs'), SERVICE);
  writeFileSync(join(folder, 'schema.sql'), 'CREATE TABLE stock (id int PRIMARY KEY, amount int); INSERT INTO stock VALUES (1, 100);');
}

it('check reports the race of a command in every form, repeats it by name, and passes it once it is accepted', async () => {
  const { lightcone } = commandIn(folder);
  const check = `check program.js${whyNoFence() === null ? '' : ' --no-fence'}`;
  const name = 'race:buy+buy:stock';
  writeProject({});
  const found = await lightcone(`${check} --json --junit report.xml --html report.html`);
  expect([found.code, found.err]).toEqual([1, expect.stringContaining(`found ${name}`)]);
  const { findings, engines } = JSON.parse(found.out);
  expect(findings).toMatchObject([{ name, rerun: expect.stringContaining(`--only ${name}`) }]);
  expect(findings[0].timeline).toContainEqual(expect.objectContaining({ operation: 'buy', hit: true }));
  expect(engines).toEqual({ postgres: expect.stringMatching(/^PostgreSQL/) });
  expect(readFileSync(join(folder, 'report.xml'), 'utf8')).toMatch(/name="race:buy\+buy:stock".*<failure/s);
  expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain('UPDATE stock');

  writeProject({ [name]: 'the stock is an estimate' });
  const accepted = await lightcone(`${check} --only ${name}`);
  expect([accepted.code, accepted.out]).toEqual([0, expect.stringContaining(`accepted: ${name} (the stock is an estimate)`)]);
}, 180_000);
