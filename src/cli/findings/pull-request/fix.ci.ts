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
