/** Small services on SQLite, with the drivers that Node.js and Python bring along. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect } from 'vitest';
import type { RealResult } from '../../src/services/real-runner/index.ts';
import { programIn, STOCK, search, shop, writeProject } from './projects.ts';

/** Each request has a thread and a connection. `lines` begin on line 5. */
export const python = (...lines: string[]) => ({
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
export const READ = "[(amount,)] = sql('SELECT amount FROM stock WHERE id = ?', [1])";
export const WRITE = "sql('UPDATE stock SET amount = :amount WHERE id = 1', {'amount': amount - 1})";

export const node = (between: string) => ({
  command: `${process.execPath} server.cjs`,
  text: `const db = new (require('node:sqlite').DatabaseSync)('shop.data', { timeout: 30000 });
require('node:http').createServer(async (request, response) => {
  const { amount } = db.prepare('SELECT amount FROM stock').get(); ${between};
  db.prepare('UPDATE stock SET amount = ? RETURNING amount').get(amount - 1);
  response.end();
}).listen(process.env.PORT);`,
});

type Options = { readonly remedies?: boolean; readonly nodes?: number; readonly hosts?: object };

/** Also asserts that the developer's files stay as they are. */
export async function searchOn({ command, text }: ReturnType<typeof node>, schema = '', { remedies = false, ...definition }: Options = {}) {
  const folder = writeProject({ 'server.py': text, 'server.cjs': text });
  const database = new DatabaseSync(join(folder, 'shop.data'));
  database.exec(STOCK + schema);
  database.close();
  const readAll = () => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'hex'));
  const before = readAll();
  const result = await search(programIn(folder, { command, nodes: 1, operations: shop.operations, ...definition }), {
    triesRemedies: () => remedies,
  });
  expect(readAll()).toEqual(before);
  return result;
}

export const WAL = 'PRAGMA journal_mode = WAL;';
export const summaryOf = ({ findings, gaps }: RealResult) => [
  ...gaps,
  ...findings.map(({ name, cause, remedies }) => `${name}, ${cause?.kind}, ${remedies?.[0]?.kind} ${remedies?.[0]?.status}`),
];
