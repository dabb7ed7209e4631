/** From a finding to its fix, with the commands and the tests that Lightcone prints and writes. */
import { spawn } from 'node:child_process';
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { createRepository, validRunOf } from '../../../../test/support/repository.ts';
import { whyNoFence } from '../../../services/real-runner/index.ts';
import { commandIn, ended } from '../../testing.ts';

const NAME = 'race:join+join:members';
const PROGRAM = `export default { entry: './server.cjs', nodes: 2, databases: ['postgres'], setup: './schema.sql', faults: [],
  operations: { join: ({ url }) => fetch(url, { method: 'POST' }) } };`;
const serverWith = (insert: string): string => `const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
async function join() {
  if ((await pool.query("SELECT 1 FROM members WHERE name = 'ann'")).rowCount > 0) return;
  await pool.query("${insert}");
}
require('node:http').createServer((_, response) => join().then(() => 200, () => 500).then((status) => response.writeHead(status).end())).listen(process.env.PORT);`;
const INSERT = "INSERT INTO members (name) VALUES ('ann')";
const TABLE = 'CREATE TABLE members (id serial PRIMARY KEY, name text);';

it('the written tests fail for a race, for half a fix and without a verdict, and pass for the whole fix', {
  timeout: 600_000,
}, async () => {
  const root = createRepository({
    'api/package.json': '{}',
    'api/program.mjs': PROGRAM,
    'api/server.cjs': serverWith(INSERT),
    'api/schema.sql': TABLE,
    'api/test/.keep': '',
  });
  symlinkSync(fileURLToPath(new URL('../../../../node_modules/pg', import.meta.url)), join(root, 'node_modules/pg'));
  const path = (name: string): string => join(root, 'api', name);
  const { started, lightcone } = commandIn(path('.'));
  const runTest = () => ended(spawn(process.execPath, ['--test', 'api/test/races.test.js'], { cwd: root }));
  const endWith = (code: number, out: RegExp) => ({ code, out: expect.stringMatching(out) });

  const onGitHub = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: path('summary.md') };
  const found = await started('simulate ./program.mjs --seeds 1 --parallel 1 --sarif a.sarif --write-test test/races.test.js', onGitHub)
    .ended;
  expect(found.err.match(/^::.*/gm)).toEqual([expect.stringContaining(`file=api/server.cjs,line=4::${NAME}`)]);
  expect(readFileSync(path('summary.md'), 'utf8').match(/^## \w+/gm)).toEqual(['## VIOLATION']);
  expect(validRunOf(readFileSync(path('a.sarif'), 'utf8')).results).toMatchObject([{ ruleId: NAME }]);

  const real = `${/npx lightcone (check .*)/.exec(found.out)?.[1]}${whyNoFence() === null ? '' : ' --no-fence'}`;
  expect(await lightcone(`${real} --sarif b.sarif --write-test test/races.sh`)).toMatchObject({ code: 1 });
  expect(validRunOf(readFileSync(path('b.sarif'), 'utf8')).results).toMatchObject([{ ruleId: NAME }]);

  writeFileSync(path('schema.sql'), `${TABLE} CREATE UNIQUE INDEX ON members (name);`);
  expect(await runTest()).toMatchObject(endWith(1, /found a violation.*error:join\+join/s));

  writeFileSync(path('server.cjs'), serverWith('SELECT 1'));
  expect(await runTest()).toMatchObject(endWith(1, /could not reach a verdict/));

  writeFileSync(path('server.cjs'), serverWith(`${INSERT} ON CONFLICT DO NOTHING`));
  expect(await runTest()).toMatchObject(endWith(0, /members stays fixed/));
  expect(await ended(spawn('sh', ['api/test/races.sh'], { cwd: root }))).toMatchObject(endWith(0, /members is gone.*\d+\s+orders/s));

  writeFileSync(path('program.mjs'), PROGRAM.replace('join:', 'enrol:'));
  expect(await lightcone(real)).toMatchObject({ code: 2, err: expect.stringContaining('has no operation "join"') });
});

const TWO_RACES = (pointsUpdate: string): string => `const pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
const read = async (column) => (await pool.query('SELECT ' + column + ' FROM cards')).rows[0][column];
async function join() {
  ${pointsUpdate}
  await pool.query('UPDATE cards SET visits = $1', [(await read('visits')) + 1]);
}
require('node:http').createServer((_, response) => join().then(() => response.end())).listen(process.env.PORT);`;

it('of two races in one table, the fixed race is gone and its written test passes', { timeout: 600_000 }, async () => {
  const root = createRepository({
    'program.mjs': PROGRAM,
    'server.cjs': TWO_RACES(`await pool.query('UPDATE cards SET points = $1', [(await read('points')) + 1]);`),
    'schema.sql': 'CREATE TABLE cards (id int PRIMARY KEY, points int, visits int); INSERT INTO cards VALUES (1, 0, 0);',
    'package.json': '{}',
  });
  symlinkSync(fileURLToPath(new URL('../../../../node_modules/pg', import.meta.url)), join(root, 'node_modules/pg'));
  const { lightcone } = commandIn(root);
  const [points, visits] = ['race:join+join:cards:points', 'race:join+join:cards:visits'];
  const simulate = (options: string) => lightcone(`simulate ./program.mjs --parallel 1 --no-remedies ${options}`);
  expect(await simulate('--quick --write-test races.test.js')).toMatchObject({ code: 1 });

  writeFileSync(join(root, 'server.cjs'), TWO_RACES(`await pool.query('UPDATE cards SET points = points + 1');`));
  const { code, out } = await simulate(`--only ${points} --json`);
  expect([code, JSON.parse(out)]).toMatchObject([
    1,
    { comparison: { only: { name: points, answer: 'gone' } }, findings: [{ other_race: true, aliases: expect.arrayContaining([visits]) }] },
  ]);
  const tests = await ended(spawn(process.execPath, ['--test', '--test-reporter=tap', 'races.test.js'], { cwd: root }));
  expect(tests.out.match(/^(not )?ok .*/gm)).toEqual([`ok 1 - ${points} stays fixed`, `not ok 2 - ${visits} stays fixed`]);
  expect(await simulate(`--only ${points} --accept race:join+join:cards`)).toMatchObject({
    code: 2,
    err: expect.stringContaining(`would also accept ${points}`),
  });
});
