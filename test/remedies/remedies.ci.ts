/** Remedies on real servers, with both runners and with drivers of several languages. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import type { DescribedFinding } from '../../src/services/race-search/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { php } from '../../tools/servers.ts';
import { LOST_UPDATE, programIn, requireOf, STOCK, search, service, shop, writeProject } from '../processes/projects.ts';
import { lightcone } from '../support/command-line.ts';

const trialsOf = ({ remedies = [] }: DescribedFinding) =>
  remedies.flatMap(({ kind, status }) => (status === 'not-tried' ? [] : `${kind} ${status}`));

async function simulate(folder: string, ...options: string[]): Promise<readonly DescribedFinding[]> {
  const { out } = await lightcone(folder, ['simulate', 'program.js', '--json', '--seeds', '1', '--parallel', '1', ...options]);
  return JSON.parse(out).findings;
}

describe('in the simulator', { timeout: 600_000 }, () => {
  it('each race gets remedies that work, and a remedy that leaves damage or breaks a serial run is not recommended', async () => {
    const script = join(writeProject({}), 'races.sh');
    const findings = await simulate(join(import.meta.dirname, 'postgres'), '--write-test', script);
    const of = (operation: string) => findings.find(({ name }) => name.startsWith(`race:${operation}+${operation}:`)) as DescribedFinding;
    expect(Object.fromEntries(findings.map((finding) => [finding.name, trialsOf(finding)]))).toEqual({
      'race:register+register:user': ['unique-index works', 'advisory-lock works'],
      'race:subscribe+subscribe:subscriptions': ['partial-index works', 'advisory-lock works'],
      'race:buy+buy:products': ['check-constraint works', 'row-lock works'],
      'race:book+book:bookings': ['serializable works'],
      'race:redeem+redeem:redemptions:rows:read-by-coupon_id-user_id': ['parent-lock works', 'unique-index fails'],
      'race:sign+sign:contracts': ['parent-lock works'],
      'race:openProject+openProject:projects': ['advisory-lock works', 'unique-index fails'],
      'race:order+order:order_items': ['advisory-lock works', 'transaction fails'],
      'race:tag+tag:tags': ['advisory-lock works', 'unique-index fails'],
    });
    expect(of('register').remedies?.[0]).toMatchObject({
      code: ['CREATE UNIQUE INDEX user_email_unique ON "user" (lower("eMail"));'],
      query: 'SELECT lower("eMail"), count(*) FROM "user" WHERE "eMail" IS NOT NULL GROUP BY lower("eMail") HAVING count(*) > 1;',
      result: expect.stringMatching(/^Tried in \d+ orders: the race was gone/),
      follow_up: expect.stringContaining('error 23505'),
    });
    expect(of('subscribe').remedies?.[0]?.code[0]).toContain("(user_id) WHERE phase = 'active'");
    expect(of('tag').remedies?.at(-1)?.result).toBe('It breaks a serial run with error 23505 (tag, then copyTags).');
    expect(of('sign').cause?.statements.map(({ source }) => source?.line)).toEqual([44, 44, 45]);
    expect(of('order').cause?.statements.map(({ source }) => source?.line)).toEqual([57, 58, 58]);
    expect(of('order').remedies?.[0]?.result).toContain('It does not end race:addToCart+order:order_items');
    expect(readFileSync(script, 'utf8')).toContain('--only race:addToCart+order:order_items');
    expect(of('openProject').harm).toMatch(/^projects gets 2 new rows instead of 1, with code = "PP"/);
    // Line 34 has the atomic decrement.
    expect(of('redeem').cause?.statements.map(({ source }) => source?.line)).toEqual([32, 35, 35]);
  });

  it('with --only, an index is tried against an operation that was not surveyed', async () => {
    const args = ['simulate', 'only.js', '--json', '--parallel', '1', '--only', 'race:tag+tag:tags'];
    const { out } = await lightcone(join(import.meta.dirname, 'postgres'), args);
    expect(JSON.parse(out).findings.map(trialsOf)).toEqual([['advisory-lock works', 'unique-index fails']]);
  });

  it('a snapshot of MySQL that is older than the lock gets READ COMMITTED, and its stale read is blamed', async () => {
    const findings = await simulate(join(import.meta.dirname, 'mysql'));
    expect(findings.length).toBeGreaterThan(0);
    for (const finding of findings) {
      expect(finding.cause?.statements.map(({ source }) => source?.line)).toEqual([10, 12, 12]);
      expect(trialsOf(finding)).toEqual(['read-committed works']);
    }
  });

  it('an index is tried on SQLite, unless --no-remedies is given', async () => {
    const folder = writeProject({
      'package.json': '{ "type": "module" }',
      'program.js': `import { defineProgram } from 'lightcone/programs';
export default defineProgram({ entry: './server.js', nodes: 1, faults: [], operations: { join: ({ url }) => fetch(url, { method: 'POST' }) } });`,
      'server.js': `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const db = new DatabaseSync(':memory:');
db.exec('CREATE TABLE members (id INTEGER PRIMARY KEY, name TEXT)');
createServer(async (_, response) => {
  if (db.prepare('SELECT id FROM members WHERE name = ?').get('ann')) return response.writeHead(409).end();
  await new Promise((resolve) => setTimeout(resolve, 10));
  try { db.prepare('INSERT INTO members (name) VALUES (?)').run('ann'); } catch { response.statusCode = 500; }
  response.end();
}).listen(process.env.PORT);`,
    });
    expect((await simulate(folder)).map(trialsOf)).toEqual([['unique-index works']]);
    expect((await simulate(folder, '--no-remedies'))[0]?.remedies?.[0]).toMatchObject({ kind: 'unique-index', status: 'not-tried' });
  });
});

describe.skipIf(whyNoFence() !== null)('on real processes', { timeout: 600_000 }, () => {
  const triesRemedies = () => true;

  it.skipIf(findBinary(php) === null)("a lock is added to PHP's statements, after the finding was reported", async () => {
    const folder = join(root, 'examples', 'php');
    const program = programIn(folder, (await import(pathToFileURL(join(folder, 'program.mjs')).href)).default);
    const reported: string[][] = [];
    await search(program, { triesRemedies, onFinding: (finding) => reported.push(trialsOf(finding)) });
    expect([reported[0], reported.at(-1)]).toEqual([['parent-lock pending'], ['parent-lock works']]);
  });

  it('a column that is empty by default gets no index', async () => {
    const handler = `if ((await sql("SELECT 1 FROM teams WHERE code = 'a'")).length === 0) await sql("INSERT INTO teams VALUES ('a')");`;
    const folder = writeProject({ 'server.cjs': service(handler), 'schema.sql': "CREATE TABLE teams (code varchar(9) DEFAULT '')" });
    expect((await search(programIn(folder, shop), { triesRemedies })).findings.map(trialsOf)).toEqual([
      ['advisory-lock works', 'unique-index fails'],
    ]);
  });

  it.each([
    [1, 'Retry the whole transaction after a serialization failure (error 40001).'],
    [5, undefined],
  ])('a serializable transaction is asked for a retry only if it has none (%i attempts)', async (attempts, followUp) => {
    const handler = `for (let attempt = 1; ; attempt++) {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    if ((await client.query('SELECT count(*) FROM seats WHERE room_id = 1')).rows[0].count >= 1) response.statusCode = 409;
    else await client.query('INSERT INTO seats (room_id) VALUES (1)');
    await client.query('COMMIT');
    break;
  } catch (error) {
    await client.query('ROLLBACK');
    if (attempt === ${attempts}) throw error;
  } finally { client.release(); }
}`;
    const folder = writeProject({
      'server.cjs': service(handler),
      'schema.sql': 'CREATE TABLE seats (id serial PRIMARY KEY, room_id int)',
    });
    const [remedy] = (await search(programIn(folder, shop), { triesRemedies })).findings[0]?.remedies ?? [];
    expect([remedy?.kind, remedy?.status, remedy?.followUp]).toEqual(['serializable', 'works', followUp]);
  });

  it('a `prepare` that fails in a trial leaves the search complete', async () => {
    let isTrying = false;
    const prepare = ({ url }: { readonly url: string }) => {
      expect(isTrying).toBe(false);
      return fetch(`${url}/login`);
    };
    // Only a login in memory is prepared again after a start.
    const handler = `if (request.url === '/login') globalThis.isLoggedIn = true;
else if (!globalThis.isLoggedIn) response.statusCode = 401;
else { ${LOST_UPDATE} }`;
    const folder = writeProject({ 'server.cjs': service(handler), 'schema.sql': STOCK });
    const beginTrials = (): boolean => {
      isTrying = true;
      return true;
    };
    const { findings, left, gaps } = await search(programIn(folder, { ...shop, nodes: 1, prepare }), { triesRemedies: beginTrials });
    expect([left, gaps]).toEqual([[], []]);
    expect(findings[0]?.remedies?.[0]).toMatchObject({ status: 'not-tried', result: expect.stringContaining('`prepare` failed') });
  });

  it('a transaction around statements on two connections is not tried, and its lines are named', async () => {
    const handler = `globalThis.writer ??= new (${requireOf('pg')}.Pool)().on('error', () => {});
await { async 'POST /buy'() { const [{ amount }] = await sql('SELECT amount FROM stock');
await writer.query('UPDATE stock SET amount = $1', [amount - 1]); } }['POST /buy']();`;
    const folder = writeProject({ 'server.cjs': service(handler), 'schema.sql': STOCK });
    const { findings } = await search(programIn(folder, shop), { triesRemedies });
    expect(findings[0]?.remedies?.[0]).toMatchObject({
      status: 'not-tried',
      advice: expect.stringMatching(/server\.cjs:5 reads .* one transaction from the SELECT at line 5 to the UPDATE at line 6/),
      result: 'The service does not keep one connection for these statements.',
    });
  });
});
