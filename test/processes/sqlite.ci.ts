/** SQLite on real processes: one case for each verdict. */

import { expect, it } from 'vitest';

import { node, python, READ, searchOn, summaryOf, WAL, WRITE } from './sqlite-services.ts';

it('a lost update is found, and BEGIN IMMEDIATE is tried against it', async () => {
  const result = await searchOn(python(READ, "sql('CREATE TEMP TABLE notes (n)')", "sql('INSERT INTO notes VALUES (1)')", WRITE), '', {
    remedies: true,
  });
  expect(summaryOf(result)).toEqual(['race:buy+buy:stock, lost update, immediate-transaction works']);
  expect(result.findings[0]?.cause?.statements.at(-1)?.text).toBe('UPDATE stock SET amount = 99 WHERE id = 1');
});

it('BEGIN IMMEDIATE passes, with a full-text index, a trigger and rowids to put back', async () => {
  const schema = `${WAL} CREATE VIRTUAL TABLE words USING fts5 (text); CREATE TABLE sales (sale_no INTEGER PRIMARY KEY, rest);
    CREATE TRIGGER sold AFTER UPDATE ON stock BEGIN INSERT INTO words VALUES ('sold'); END`;
  const log = "sql('INSERT INTO sales (rest) VALUES (?)', [amount])";
  const result = await searchOn(python("sql('BEGIN IMMEDIATE')", READ, WRITE, "sql('COMMIT')", log), schema);
  expect(summaryOf(result)).toEqual([]);
  expect(result.notTested).toEqual(['1 place of buy that the search did not reach']);
  expect(result.places?.[0]).toMatchObject({
    statement: 'SELECT amount FROM stock WHERE id = #',
    following: expect.not.arrayContaining([expect.stringMatching(/\d/)]),
    obstacle: { reason: expect.stringContaining('may guard a limit') },
  });
});

it('a single statement finds the database locked without a busy timeout', async () => {
  const service = python("sql('PRAGMA busy_timeout = 0')", "sql('UPDATE stock SET amount = amount - 1')");
  expect(summaryOf(await searchOn(service, WAL))).toEqual(['error:buy+buy, locked database, busy-timeout not-tried']);
});

it('one process with a synchronous driver passes, and the result names the second process', async () => {
  const result = await searchOn(node(''), WAL);
  expect(summaryOf(result)).toEqual([]);
  expect(result.notTested).toContainEqual(expect.stringContaining('a second process'));
});

it('a service with a synchronous driver has a check-then-act race if it makes an HTTP call between its check and its write', async () => {
  const charge = `if (amount < 100) return void response.writeHead(409).end();
  await new Promise((resolve) => setTimeout(resolve, 3));
  await fetch('http://bank.example/charge', { method: 'POST' })`;
  const { findings } = await searchOn(node(charge), WAL, { hosts: { 'http://bank.example': () => Response.json({}) } });
  expect(findings.map(({ cause }) => `${cause?.kind} from ${cause?.statements[0]?.text}`)).toEqual([
    'check-then-act from SELECT amount FROM stock',
  ]);
});

it('a copy of SQLite that is not reached gives no pass, even if its file is open only during a request', async () => {
  const service = python(READ, WRITE);
  const { gaps } = await searchOn({ ...service, command: `env -u LD_PRELOAD ${service.command}` });
  expect(gaps).toContainEqual(expect.stringContaining('SQLite (shop.data), but their copy of SQLite cannot be reached'));
});
