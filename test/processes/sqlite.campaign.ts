/** SQLite on real processes: the variants of `sqlite.ci.ts`. */

import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished, vi } from 'vitest';
import { programIn, STOCK, search, shop, writeProject } from './projects.ts';

import { node, python, READ, searchOn, summaryOf, WAL, WRITE } from './sqlite-services.ts';

it.for(['', WAL])('a deferred transaction finds the database locked, although the calls share no row (%s)', async (mode) => {
  const service = python("sql('BEGIN')", READ, "sql('INSERT INTO sales VALUES (1)')", "sql('COMMIT')");
  expect(summaryOf(await searchOn(service, `${mode} CREATE TABLE sales (n)`, { remedies: true }))).toEqual([
    'error:buy+buy, locked database, immediate-transaction works',
  ]);
});

it('a write beside an open cursor finds the database locked', async () => {
  const service = python("rows = db.execute('SELECT * FROM stock')", "sql('UPDATE stock SET amount = amount - 1')");
  expect(summaryOf(await searchOn(service, WAL))).toEqual(['error:buy+buy:locked-database, locked database, close-cursor not-tried']);
});

it('a unique index is tried against a duplicate', async () => {
  const service = python(`if not sql('SELECT 1 FROM sales WHERE code = ?', ['a']): sql('INSERT INTO sales (code) VALUES (?)', ['a'])`);
  const result = await searchOn(service, 'CREATE TABLE sales (id INTEGER PRIMARY KEY AUTOINCREMENT, code)', { remedies: true });
  expect(summaryOf(result)).toEqual(['race:buy+buy:sales, check-then-insert, unique-index works']);
});

it.for([
  ['a second process', '', 2],
  ['an await', 'await new Promise((resolve) => setTimeout(resolve, 20))', 1],
] as const)('a synchronous driver races with %s', async ([, between, nodes]) => {
  expect(summaryOf(await searchOn(node(between), '', { nodes }))).toEqual([expect.stringContaining('race:buy+buy:stock, lost update')]);
});

it.for([
  ['a replaced trace hook', "db.set_trace_callback(len); sql('UPDATE stock SET amount = amount - 1')"],
  ['a blob', "db.blobopen('sales', 'n', 1).write(b'b')"],
])('a write that %s hides gives no pass, even beside a seen write', async ([, write = '']) => {
  const { gaps } = await searchOn(python("sql('INSERT INTO sales VALUES (?)', [b'a'])", write), 'CREATE TABLE sales (n)');
  expect(gaps).toContainEqual(expect.stringContaining('without a statement that was seen'));
});

it("what the developer's own server writes during a search stays out of the copy", async () => {
  const { command, text } = python("assert sql('SELECT * FROM stock') == [(1, 100)]", "sql('INSERT INTO sales VALUES (1)')");
  const folder = writeProject({ 'server.py': text });
  const own = new DatabaseSync(join(folder, 'shop.data'));
  own.exec(`${WAL} ${STOCK} CREATE TABLE sales (n)`);
  const prepare = () => own.exec('UPDATE stock SET amount = 5');
  const result = await search(programIn(folder, { command, nodes: 1, prepare, operations: shop.operations }), { quick: true });
  own.close();
  expect(summaryOf(result)).toEqual([]);
});

it('a transaction that awaits on a shared connection is named as the cause', async () => {
  const service = node(
    "try { db.exec('BEGIN'); } catch { return response.writeHead(500).end(); } await new Promise((resolve) => setTimeout(resolve, 20)); db.exec('COMMIT')",
  );
  expect(summaryOf(await searchOn(service))).toEqual(['error:buy+buy:server-error:other, shared connection, request-state not-tried']);
});

it.for(['off', 'on'])('a server that takes one request at a time gives no pass (transaction %s)', async (transaction) => {
  const service = transaction === 'on' ? python("sql('BEGIN')", READ, WRITE, "sql('COMMIT')") : python(READ, WRITE);
  const { gaps } = await searchOn({ ...service, text: service.text.replace('Threading', '') });
  expect(gaps).toEqual([expect.stringContaining('serves one at a time')]);
});

const ARCHIVE = '/usr/lib/x86_64-linux-gnu/libsqlite3.a';

it.skipIf(!existsSync(ARCHIVE))('a copy of SQLite without symbols is reached (needs libsqlite3-dev on x86-64)', async () => {
  const folder = writeProject({
    'buy.c': `#include <sqlite3.h>
int keep(void *sql, int n, char **values, char **names) { *(char **)sql = sqlite3_mprintf("UPDATE stock SET amount = %s - 1", *values); return 0; }
int main() { sqlite3 *db; char *sql; sqlite3_open("shop.data", &db); sqlite3_busy_timeout(db, 30000);
  return sqlite3_exec(db, "SELECT amount FROM stock", keep, &sql, 0) || sqlite3_exec(db, sql, 0, 0, 0); }`,
  });
  execSync(`cc -s buy.c ${ARCHIVE} -lm -o buy`, { cwd: folder });
  const result = await searchOn(python(`assert os.system('${folder}/buy') == 0`));
  expect(summaryOf(result)).toEqual([expect.stringContaining('race:buy+buy:stock, lost update')]);
});

it('without a compiler the service runs, and the verdict says what to install', async () => {
  const folder = writeProject({});
  execSync('ln -s /usr/bin/* . && rm -f cc gcc clang', { cwd: folder });
  vi.stubEnv('PATH', folder).stubEnv('XDG_CACHE_HOME', folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await searchOn(node(''))).gaps[0]).toContain('SQLite (shop.data), but no C compiler is installed (Debian: apt-get install');
});

it('a shared cache is named as the reason for a locked table, and BEGIN IMMEDIATE is not advised', async () => {
  const service = python("sql('BEGIN')", READ, WRITE, "sql('COMMIT')");
  const text = service.text.replace("'shop.data'", "'file:shop.data?cache=shared', uri=True");
  const { findings } = await searchOn({ ...service, text });
  expect(new Set(findings.flatMap(({ remedies = [] }) => remedies.map(({ kind }) => kind)))).toEqual(new Set(['private-cache']));
});

it('BEGIN IMMEDIATE works beside a write in autocommit, such as that of a session', async () => {
  const service = python("sql('BEGIN')", READ, WRITE, "sql('COMMIT')", "sql('UPDATE visits SET n = n + 1')");
  const result = await searchOn(service, 'CREATE TABLE visits (n); INSERT INTO visits VALUES (0)', { remedies: true });
  expect(summaryOf(result)).toEqual(['error:buy+buy:locked-database, locked database, immediate-transaction works']);
});

it('a lost update of user_version is found', async () => {
  const count = ["[(version,)] = sql('PRAGMA user_version')", "sql(f'PRAGMA user_version = {version + 1}')"];
  const result = await searchOn(python(...count, "sql('UPDATE stock SET amount = amount - 1')"));
  expect(summaryOf(result)).toEqual([expect.stringContaining('race:buy+buy:pragma_user_version, lost update, immediate-transaction')]);
});

it('a lock error that the service ignores is not blamed', async () => {
  const ignored = ["sql('PRAGMA busy_timeout = 0')", "try: sql('PRAGMA application_id = 0')", 'except sqlite3.Error: pass'];
  const service = python(...ignored, "sql('PRAGMA busy_timeout = 30000')", "sql('BEGIN')", READ, WRITE, "sql('COMMIT')");
  const { findings } = await searchOn(service, '', { remedies: true });
  expect(findings[0]?.remedies?.[0]?.status).toBe('works');
  expect(JSON.stringify(findings[0]?.remedies)).not.toContain('SQLITE_BUSY');
  expect(findings.map(({ cause }) => cause?.statements.at(-1)?.text)).toEqual(['UPDATE stock SET amount = 99 WHERE id = 1']);
});

it('a service that does not start again on its own data is reported with its error', async () => {
  const service = python(READ, WRITE, 'os._exit(1)');
  const guard = "assert sqlite3.connect('shop.data').execute('SELECT amount FROM stock').fetchall() == [(100,)], 'odd stock'";
  const { findings } = await searchOn({ ...service, text: service.text.replace('class', `${guard}\nclass`) });
  expect(JSON.stringify(findings)).toMatch(/does not start again: [^"]*\(AssertionError: odd stock\)/);
});

it('restoring a database with a full-text index causes no lock errors on pooled connections', async () => {
  const service = python(READ, "sql('BEGIN')", "sql('INSERT INTO sales VALUES (1)')", "sql('COMMIT')");
  const pool = `pool = [sqlite3.connect('shop.data', isolation_level=None, timeout=30, check_same_thread=False) for _ in range(3)]
for db in pool: db.execute('SELECT * FROM words').fetchall()`;
  const text = service.text
    .replace(/sqlite3.connect\(.*\)/, 'pool.pop()')
    .replace('db.close()', 'db.rollback(); pool.append(db)')
    .replace('class', `${pool}\nclass`);
  const schema = `${WAL} CREATE VIRTUAL TABLE words USING fts5 (text); CREATE TABLE sales (n);
    CREATE TRIGGER sold AFTER INSERT ON sales BEGIN INSERT INTO words VALUES ('sold'); END`;
  expect(summaryOf(await searchOn({ ...service, text }, schema))).toEqual([]);
});
