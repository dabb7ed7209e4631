/** The findings of a program in each output of the command, on a real PostgreSQL. */

import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it, vi } from 'vitest';
import { readRuns } from '../findings/page/testing.ts';
import { commandIn } from '../testing.ts';

vi.setConfig({ testTimeout: 600_000 });
vi.stubEnv('LIGHTCONE_SHRINK_SECONDS', '0');
const folder = mkdtempSync(join(tmpdir(), 'lightcone-findings-'));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true, force: true });
});
symlinkSync(fileURLToPath(new URL('../../../node_modules', import.meta.url)), join(folder, 'node_modules'));
const { lightcone } = commandIn(folder);
const read = (file: string): string => readFileSync(join(folder, file), 'utf8');

// It migrates without a lock, and its pool has no error listener.
writeFileSync(
  join(folder, 'server.mjs'),
  `import http from 'node:http';
  import pg from 'pg';
  const db = new pg.Pool({ connectionString: process.env.DATABASE_URL });
  if ((await db.query("SELECT to_regclass('notes') AS name")).rows[0].name === null) await db.query('CREATE TABLE notes (id serial)');
  http.createServer((_, response) => db.query('INSERT INTO notes DEFAULT VALUES')
    .then(() => response.end(), () => response.writeHead(500).end())).listen(process.env.PORT);`,
);

function writeProgram(file: string, fields: string): string {
  const services = "services: { api: { entry: './server.mjs', nodes: 2 } }, databases: ['postgres'], compare: false";
  writeFileSync(join(folder, file), `export default { ${services}, operations: { add: ({ url }) => fetch(url) }, ${fields} };`);
  return `./${file}`;
}

const EXACT = `async check({ sql, history }) {
  if ((await sql('SELECT id FROM notes')).length > history.filter(({ ok }) => ok).length) throw new Error('a note was not acknowledged');
}`;
const strict = writeProgram('strict.mjs', EXACT);

interface Report {
  readonly name: string;
  readonly seeds: number;
  readonly findings: readonly { readonly name: string; readonly seed: number; readonly rerun: string }[];
}

it('lists the same findings with threads as without, in JSON, JUnit and HTML, and each rerun command repeats its finding', async () => {
  const line = `simulate ${strict} --keep-going --seeds 24 --json`;
  const alone = await lightcone(`${line} --parallel 1 --junit all.xml --html all.html --save first.json`);
  const report = JSON.parse(alone.out) as Report;
  const found = ({ findings }: Report) => findings.map(({ name, seed }) => [name, seed]);
  expect([alone.code, report.name]).toEqual([1, 'check:a-note-was-not-acknowledged']);
  expect(report.findings.map(({ name }) => name)).toContain('crash:api:Connection-terminated-unexpectedly');
  expect(found(JSON.parse((await lightcone(`${line} --parallel 2`)).out) as Report)).toEqual(found(report));
  expect(readRuns(read('all.html'))).toHaveLength(report.findings.length);
  for (const { name, rerun } of report.findings) {
    expect([alone.err, read('all.xml')]).toEqual([
      expect.stringContaining(`found ${name} (seed `),
      expect.stringContaining(`name="${name}"`),
    ]);
    expect((await lightcone(rerun.replace('npx lightcone ', ''))).out).toMatch(new RegExp(`^FINDING \\d+  ${name}$`, 'm'));
  }
  const saved = await lightcone(`simulate ${strict} --scenario first.json`);
  expect([saved.code, saved.out]).toEqual([1, expect.stringContaining('the one that was saved, to the byte')]);
});

it('passes with accepted crashes of instances that start together, and mentions an entry that is not needed', async () => {
  const accept = "faults: ['start-together'], accept: { 'crash:api:*': 'the migration', 'broken:add': 'old' }, check() {}";
  const { code, out } = await lightcone(`simulate ${writeProgram('accepting.mjs', accept)} --junit passed.xml`);
  expect([code, out]).toEqual([0, expect.stringMatching(/^PASS .* 50 seeds.*accepted: crash:api:\S+\s+\(the\s+migration\)/ms)]);
  expect(out).toContain('accepted, but no longer found: broken:add');
  expect(read('passed.xml')).toMatch(/failures="0" errors="0" skipped="[1-9]/);
});

it('gives up a request that no fault can hit', async () => {
  const { code, out } = await lightcone(`simulate ${writeProgram('unhit.mjs', "faults: ['burst']")} --verbose --html none.html`);
  expect([code, out, existsSync(join(folder, 'none.html'))]).toEqual([0, expect.stringContaining('not hit: api to postgres'), false]);
});

it.each([
  [`${strict} --only race:add+add`, '--only repeats a finding of the serial comparison'],
  [`${strict} --until covered --seeds 3`, '--until covered and --seeds do not go together'],
  ['raft --keep-going', '--keep-going is for programs with `operations`'],
  ['raft --until covered', '--until covered is for programs with `operations`'],
  ['raft --junit raft.xml', '--junit is for programs'],
])('refuses simulate %s', async (line, sentence) => {
  const { code, err } = await lightcone(`simulate ${line}`);
  expect([code, err]).toEqual([2, expect.stringContaining(sentence)]);
});
