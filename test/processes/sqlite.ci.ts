/** SQLite on real processes, with the drivers that Node.js and Python bring along. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it } from 'vitest';
import type { RealResult } from '../../src/services/real-runner/index.ts';
import { programIn, STOCK, search, shop, writeProject } from './projects.ts';

/** Each request has a thread and a connection. `lines` begin on line 5. */
const python = (...lines: string[]) => ({
  command: 'python3 server.py',
  text: `import http.server, os, sqlite3
class Handler(http.server.BaseHTTPRequestHandler):
  def work(self, db):
    sql = lambda *args: db.execute(*args).fetchall()
    ${lines.join('\n    ')}
  def do_POST(self):
    db, status = sqlite3.connect('shop.data', isolation_level=None, timeout=30), 200
    try: self.work(db)
    except sqlite3.Error: status = 400
    db.close()
    self.send_response(status)
    self.end_headers()
http.server.ThreadingHTTPServer(('127.0.0.1', int(os.environ['PORT'])), Handler).serve_forever()`,
});
const READ = "[(amount,)] = sql('SELECT amount FROM stock WHERE id = ?', [1])";
const WRITE = "sql('UPDATE stock SET amount = :amount WHERE id = 1', {'amount': amount - 1})";

const node = (between: string) => ({
  command: `${process.execPath} server.cjs`,
  text: `const db = new (require('node:sqlite').DatabaseSync)('shop.data', { timeout: 30000 });
require('node:http').createServer(async (request, response) => {
  const { amount } = db.prepare('SELECT amount FROM stock').get(); ${between};
  db.prepare('UPDATE stock SET amount = ? RETURNING amount').get(amount - 1);
  response.end();
}).listen(process.env.PORT);`,
});

/** Also asserts that the developer's files stay as they are. */
async function searchOn({ command, text }: ReturnType<typeof node>, schema = '', { nodes = 1, remedies = false } = {}) {
  const folder = writeProject({ 'server.py': text, 'server.cjs': text });
  const database = new DatabaseSync(join(folder, 'shop.data'));
  database.exec(STOCK + schema);
  database.close();
  const readAll = () => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'hex'));
  const before = readAll();
  const result = await search(programIn(folder, { command, nodes, operations: shop.operations }), { triesRemedies: () => remedies });
  expect(readAll()).toEqual(before);
  return result;
}

const WAL = 'PRAGMA journal_mode = WAL;';
const summaryOf = ({ findings, gaps }: RealResult) => [
  ...gaps,
  ...findings.map(({ name, cause, remedies }) => `${name}, ${cause?.kind}, ${remedies?.[0]?.kind} ${remedies?.[0]?.status}`),
];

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
  expect([...summaryOf(result), ...result.notTested]).toEqual([]);
});

it.for(['', WAL])('a deferred transaction finds the database locked, although the calls share no row (%s)', async (mode) => {
  const service = python("sql('BEGIN')", READ, "sql('INSERT INTO sales VALUES (1)')", "sql('COMMIT')");
  expect(summaryOf(await searchOn(service, `${mode} CREATE TABLE sales (n)`, { remedies: true }))).toEqual([
    'error:buy+buy, locked database, immediate-transaction works',
  ]);
});

it('a single statement finds the database locked without a busy timeout', async () => {
  const service = python("sql('PRAGMA busy_timeout = 0')", "sql('UPDATE stock SET amount = amount - 1')");
  expect(summaryOf(await searchOn(service, WAL))).toEqual(['error:buy+buy, locked database, busy-timeout not-tried']);
});

it('a write beside an open cursor finds the database locked', async () => {
  const service = python("rows = db.execute('SELECT * FROM stock')", "sql('UPDATE stock SET amount = amount - 1')");
  expect(summaryOf(await searchOn(service, WAL))).toEqual(['error:buy+buy, locked database, close-cursor not-tried']);
});

it('a unique index is tried against a duplicate', async () => {
  const service = python(`if not sql('SELECT 1 FROM sales WHERE code = ?', ['a']): sql('INSERT INTO sales (code) VALUES (?)', ['a'])`);
  const result = await searchOn(service, 'CREATE TABLE sales (id INTEGER PRIMARY KEY AUTOINCREMENT, code)', { remedies: true });
  expect(summaryOf(result)).toEqual(['race:buy+buy:sales, check-then-insert, unique-index works']);
});

it('one process with a synchronous driver passes, and the result names the second process', async () => {
  const result = await searchOn(node(''), WAL);
  expect(summaryOf(result)).toEqual([]);
  expect(result.notTested).toContainEqual(expect.stringContaining('a second process'));
});

it.for([
  ['a second process', '', 2],
  ['an await', 'await new Promise((resolve) => setTimeout(resolve, 20))', 1],
] as const)('a synchronous driver races with %s', async ([, between, nodes]) => {
  expect(summaryOf(await searchOn(node(between), '', { nodes }))).toEqual([expect.stringContaining('race:buy+buy:stock, lost update')]);
});

it('a copy of SQLite that is not reached gives no pass', async () => {
  const service = node('');
  const { gaps } = await searchOn({ ...service, command: `env -u LD_PRELOAD ${service.command}` });
  expect(gaps).toContainEqual(expect.stringContaining('SQLite (shop.data), but their copy of SQLite cannot be reached'));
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
  expect(summaryOf(await searchOn(service))).toEqual(['error:buy+buy, shared connection, request-state not-tried']);
});

it.for(['off', 'on'])('a server that takes one request at a time gives no pass (transaction %s)', async (transaction) => {
  const service = transaction === 'on' ? python("sql('BEGIN')", READ, WRITE, "sql('COMMIT')") : python(READ, WRITE);
  const { gaps } = await searchOn({ ...service, text: service.text.replace('Threading', '') });
  expect(gaps).toEqual([expect.stringContaining('serves one at a time')]);
});
