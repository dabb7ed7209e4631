/** The order and the headlines of the findings of a service with many races, on PostgreSQL. */
import { writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import type { OperationContext } from '../../../definition/index.ts';
import { causeLines, FindingList } from '../../../findings/index.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import type { Finding } from '../finding.ts';
import { searchedProgram } from '../searched-program.ts';
import { compareWithSerialRuns } from './compare.ts';

afterAll(createFolder());

const NOTES = Array.from({ length: 30 }, (_, i) => `long_note_${i}`);
const SCHEMA = `
  CREATE TABLE users (email text UNIQUE);
  CREATE TABLE staff (is_admin bool);
  CREATE TABLE sites (name text);
  CREATE TABLE tags (name text);
  CREATE TABLE bills (number text);
  CREATE TABLE posts AS SELECT 1 AS id, 0 AS likes;
  ALTER TABLE posts ADD PRIMARY KEY (id);
  CREATE TABLE seats (taken bool);
  CREATE TABLE cards (id int PRIMARY KEY, balance int, ${NOTES.map((name) => `${name} text`)});
  INSERT INTO cards (id, balance) VALUES (1, 100)`;
const CLIENT = `const db = new (await import(${JSON.stringify(import.meta.resolve('pg'))})).default.Pool({ connectionString: process.env.DATABASE_URL });
  const first = async (sql) => (await db.query(sql)).rows[0];`;
const REFUSE = 'return void (response.statusCode = 409);';
const ROUTES = {
  like: `await db.query('UPDATE posts SET likes = $1', [(await first('SELECT likes FROM posts')).likes + 1]);`,
  signup: `if (await first("SELECT 1 FROM users WHERE email = 'ann'")) ${REFUSE}
    await db.query("INSERT INTO users VALUES ('ann')").catch(() => { response.statusCode = 500; });`,
  hire: `await db.query('INSERT INTO staff VALUES ($1)', [(await first('SELECT count(*) FROM staff')).count === '0']);`,
  install: `if (!(await first('SELECT name FROM sites LIMIT 1'))) await db.query("INSERT INTO sites VALUES ('main')");`,
  tag: `if (!(await first("SELECT 1 FROM tags WHERE name = 'new'"))) await db.query("INSERT INTO tags VALUES ('new')");`,
  bill: `await db.query('INSERT INTO bills VALUES ($1)', ['B-' + (await first('SELECT count(*) FROM bills')).count]);`,
  book: `if ((await first('SELECT count(*) FROM seats')).count >= 1) ${REFUSE} await db.query('INSERT INTO seats VALUES (true)');`,
  pay: `const { balance } = await first('SELECT balance FROM cards WHERE id = 1');
    await db.query("UPDATE cards SET ${NOTES.map((name) => `${name} = NULL`).join(', ')}, balance = $1 WHERE id = 1", [balance - 10]);`,
};

it('wrong amounts and exceeded limits are listed first, and minor findings last', async () => {
  writeFileSync(new URL('schema.sql', folder), SCHEMA);
  const handler = Object.entries(ROUTES).map(([name, code]) => `if (request.url.startsWith('/v1/${name}')) { ${code} }`);
  const operationOf = (name: string) => (context: OperationContext) => fetch(`${context.url}/v1/${name}?token=abc`, { method: 'POST' });
  const operations = Object.fromEntries(Object.keys(ROUTES).map((name) => [name, operationOf(name)]));
  const services = { api: { entry: writeService(CLIENT + serving(handler.join('\n'))) } };
  const program = searchedProgram({ services, databases: ['postgres'], setup: './schema.sql', faults: [], operations }, 'test', folder);
  const list = new FindingList<Finding>(program);
  await compareWithSerialRuns(program, { nodes: 1, faults: [], keepGoing: true, quick: true, onFinding: list.add.bind(list) });

  const ranked = list.sorted.map((finding) => `${Object(finding).impact} ${Object(finding).requests[0].route}`);
  expect([ranked.slice(0, 2).sort(), ranked.slice(2, 4).sort(), ranked[4], ranked.slice(5, 7).sort(), ...ranked.slice(7)]).toEqual([
    ['amount POST /v1/book', 'amount POST /v1/pay'],
    ['data POST /v1/bill', 'data POST /v1/tag'],
    'counter POST /v1/like',
    ['empty-table POST /v1/hire', 'empty-table POST /v1/install'],
    'server-error POST /v1/signup',
  ]);
  const payment = list.sorted.find(({ name }) => name.includes('pay')) as Finding;
  expect(causeLines(payment, 120).join('\n')).toContain('UPDATE cards SET balance = 90, ... WHERE id = 1');
});
