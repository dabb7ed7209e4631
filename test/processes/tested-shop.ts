/** A shop with a lost update, and tests for it under `node:test`. */
import { join } from 'node:path';
import type { RealProgram } from '../../src/services/real-runner/index.ts';
import { type Entry, writeHar } from '../../src/services/recording/index.ts';
import { programIn, requireOf, writeProject } from './projects.ts';

const APP = `const pool = new (${requireOf('pg')}.Pool)({ allowExitOnIdle: true, database: process.env.SHOP_DATABASE });
const app = (module.exports = { pool, db: pool, isLoggedIn: (request) => request.headers.token === (process.env.SECRET ?? 'real') });
app.server = require('node:http').createServer(async (request, response) => {
  const [, table, id] = request.url.split('/');
  if (!(await app.isLoggedIn(request))) return response.writeHead(401).end();
  const { rows: [row] } = await app.db.query('SELECT amount FROM ' + table + ' WHERE id = $1', [id]);
  if (row) await app.db.query('UPDATE ' + table + ' SET amount = $1 WHERE id = $2', [row.amount - 1, id]);
  response.writeHead(row ? 200 : 404).end();
});
if (require.main === module) app.server.listen(process.env.PORT);`;

/** Each test has a table of its own, whose row has another id in every pass. */
const HELPERS = `const { test } = require('node:test');
const assert = require('node:assert');
Object.assign(process.env, { SECRET: 'of-the-tests', SHOP_DATABASE: 'shop_test' });
const app = require('./app.cjs');
const urlOf = (server) => 'http://localhost:' + server.listen(0).unref().address().port;
const [url, id] = [urlOf(app.server), require('node:crypto').randomUUID()];
const prepare = (table) => app.db.query(\`CREATE TABLE \${table} (id uuid PRIMARY KEY, amount int); INSERT INTO \${table} VALUES ('\${id}', 100)\`);
const post = (table, token = '') => fetch(url + '/' + table + '/' + id, { method: 'POST', headers: { token, connection: 'close' } });
`;

export const ROLLED_BACK = `test('rolls back', async () => {
  app.db = await app.pool.connect();
  await app.db.query('BEGIN');
  await prepare('drafts');
  await post('drafts', 'of-the-tests');
  await app.db.query('ROLLBACK');
  app.db.release();
});`;

export function projectWith(tests: string, more: object = {}, entries: readonly Entry[] = []): RealProgram {
  const folder = writeProject({ 'app.cjs': APP, 'shop.test.cjs': HELPERS + tests });
  const command = `${JSON.stringify(process.execPath)} --test`;
  writeHar(join(folder, 'program.recording.har'), { entries, notTested: [], tests: { command, cwd: '.' } });
  return programIn(folder, { entry: './app.cjs', databases: ['postgres'], ...more });
}
