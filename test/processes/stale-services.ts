/** Small services whose instances, caches or replicas miss a change. `MODE` selects the bug or one of its fixes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { faultsAskedBy } from '../../src/services/faults/index.ts';
import type { RealResult, SearchOptions } from '../../src/services/real-runner/index.ts';
import { programIn, requireOf, search, writeProject } from './projects.ts';

export interface StaleService {
  readonly schema: string;
  /** Runs before the service listens. This code can use `sql`, `pool`, `redis`, `replica` and `MODE`. */
  readonly start?: string;
  /** Handlers keyed by method and first path segment. Each gets `{ body, id, request, response }`, and returns a status or a body. */
  readonly routes: string;
  /** The client's script, which can call `send(path, body, headers)`. */
  readonly client: string;
  readonly definition?: { readonly databases?: readonly string[]; readonly replicas?: object };
}

const serverOf = ({
  start = '',
  routes,
}: StaleService): string => `const { MODE, DATABASE_URL, DATABASE_REPLICA_URL, REDIS_URL } = process.env;
const open = (url) => url.startsWith('mysql') ? ${requireOf('mysql2/promise')}.createPool(url) : new (${requireOf('pg')}.Pool)({ connectionString: url }).on('error', () => {});
const queryOn = (pool) => async (text, values) => {
  const result = await pool.query(DATABASE_URL.startsWith('mysql') ? text.replace(/\\$\\d/g, '?') : text, values);
  return result.rows ?? result[0];
};
const pool = open(DATABASE_URL);
const [sql, replica] = [queryOn(pool), DATABASE_REPLICA_URL && queryOn(open(DATABASE_REPLICA_URL))];
const redis = REDIS_URL && new (${requireOf('ioredis')})(REDIS_URL).on('error', () => {});
(async () => {
${start}
const routes = { ${routes} };
require('node:http').createServer(async (request, response) => {
  const body = JSON.parse(await require('node:stream/consumers').text(request) || '{}');
  const [, first, id] = request.url.split('/');
  const result = await Promise.resolve().then(() => routes[request.method + ' ' + first]({ body, id, request, response })).catch(() => 500) ?? {};
  response.writeHead(typeof result === 'number' ? result : 200, { 'content-type': 'application/json' }).end(JSON.stringify(result));
}).listen(process.env.PORT);
})();`;

const CLIENT = `let cookie;
async function send(path, body, headers) {
  const init = { method: body ? 'POST' : 'GET', body: JSON.stringify(body), headers: { 'content-type': 'application/json', ...(cookie && { cookie }), ...headers } };
  const response = await fetch(process.env.BASE_URL + path, init);
  cookie = response.headers.get('set-cookie') ?? cookie;
  return response.json();
}`;

/** Records the service in one mode, and searches that recording with these entries of `faults`. */
export async function check(service: StaleService, mode: string, faults: string, options: Partial<SearchOptions & { nodes: number }> = {}) {
  const definition = { entry: './server.cjs', databases: ['postgres'], setup: './schema.sql', env: { MODE: mode }, ...service.definition };
  const files = {
    'server.cjs': serverOf(service),
    'schema.sql': service.schema,
    'program.mjs': `export default ${JSON.stringify(definition)};`,
  };
  const folder = writeProject(files);
  writeFileSync(join(folder, 'client.mjs'), `#!${process.execPath}\n${CLIENT}\n${service.client}`, { mode: 0o755 });
  expect((await commandIn(folder).lightcone('record ./program.mjs --run ./client.mjs')).out).toContain('Saved');
  const { nodes, ...rest } = options;
  const result = await search(programIn(folder, { ...definition, nodes }), { interruptions: faultsAskedBy(faults.split(',')), ...rest });
  expect(result.gaps).toEqual([]);
  return result;
}

export const namesOf = ({ findings }: RealResult): readonly string[] => findings.map(({ name }) => name).sort();

export const SETTINGS: StaleService = {
  schema:
    'CREATE TABLE settings (days int); INSERT INTO settings VALUES (25); CREATE TABLE people (id serial PRIMARY KEY, name text, days int);',
  start: `let known;
const load = async () => ({ days: (await sql('SELECT days FROM settings'))[0].days, at: Date.now() });
const cached = async () => (known = known && MODE !== 'fixed' && (MODE !== 'expiring' || Date.now() - known.at < 60000) ? known : await load()).days;`,
  routes: `'GET settings': async () => ({ days: await cached() }),
'POST settings': async ({ body }) => { await sql('UPDATE settings SET days = $1', [body.days]); if (MODE !== 'never-cleared') known = undefined; },
'POST people': async ({ body }) => { await sql('INSERT INTO people (name, days) VALUES ($1, $2)', [body.name, MODE === 'bug' ? await cached() : (await load()).days]); }`,
  client: "await send('/settings'); await send('/settings', { days: 30 }); await send('/people', { name: 'Ann' });",
};

export const COUNTER: StaleService = {
  schema: 'CREATE TABLE notes (text text);',
  start: 'let served = 0;',
  routes: `'GET stats': () => ({ requests: served++ }),
'POST notes': async ({ body }) => void await sql('INSERT INTO notes VALUES ($1)', [body.text])`,
  client: "await send('/stats'); await send('/notes', { text: 'one' }); await send('/stats');",
};

export const TODOS: StaleService = {
  schema: 'CREATE TABLE todos (id int PRIMARY KEY, done boolean); INSERT INTO todos VALUES (1, false);',
  definition: { replicas: { postgres: 1 } },
  routes: `'POST todos': async () => void await sql('UPDATE todos SET done = true'),
'GET todos': async () => (await replica('SELECT done FROM todos'))[0]`,
  client: "await send('/todos/1', {}); await send('/todos/1');",
};

export const UPLOADS: StaleService = {
  schema: 'CREATE TABLE files (id serial PRIMARY KEY, text text);',
  start: "const fs = require('node:fs');",
  routes: `'POST files': async ({ body }) => {
  const [{ id }] = await sql('INSERT INTO files (text) VALUES ($1) RETURNING id', [MODE === 'fixed' ? body.text : null]);
  if (MODE !== 'fixed') fs.writeFileSync('upload-' + id, body.text);
  return { id };
},
'GET files': async ({ id }) => MODE === 'fixed' ? (await sql('SELECT text FROM files WHERE id = $1', [id]))[0] : fs.existsSync('upload-' + id) ? { text: String(fs.readFileSync('upload-' + id)) } : 404`,
  client: "await send('/files/' + (await send('/files', { text: 'minutes' })).id);",
};

export const LOCAL_LOGIN: StaleService = {
  schema: 'CREATE TABLE notes (id serial PRIMARY KEY, text text);',
  start: 'const sessions = new Set();',
  routes: `'POST login': ({ response }) => { const cookie = 'sid=' + crypto.randomUUID(); sessions.add(cookie); response.setHeader('set-cookie', cookie); },
'POST notes': async ({ body, request }) => sessions.has(request.headers.cookie) ? void await sql('INSERT INTO notes (text) VALUES ($1)', [body.text]) : 401`,
  client: "await send('/login', { name: 'ann', password: 'made-up-word' }); await send('/notes', { text: 'one' });",
};

export const BANNER: StaleService = {
  schema: "CREATE TABLE banners (id int PRIMARY KEY, text text); INSERT INTO banners VALUES (1, 'Open');",
  definition: { databases: ['postgres', 'redis'] },
  routes: `'GET banner': async () => {
  const key = MODE === 'versioned' ? 'banner:' + Number(await redis.get('version')) : 'banner';
  let text = await redis.get(key);
  if (text === null) await redis.setex(key, 3600, text = (await sql('SELECT text FROM banners WHERE id = 1'))[0].text);
  return { text };
},
'POST banner': async ({ body }) => {
  const client = await pool.connect();
  await client.query('BEGIN');
  await client.query('UPDATE banners SET text = $1 WHERE id = 1', [body.text]);
  if (MODE === 'early') await redis.del('banner');
  await client.query('COMMIT');
  client.release();
  if (MODE === 'late') await redis.del('banner');
  if (MODE === 'versioned') await redis.incr('version');
}`,
  client: "await send('/banner'); await send('/banner', { text: 'Closed' }); await send('/banner');",
};

export const PLANS: StaleService = {
  schema: `CREATE TABLE seen (id text PRIMARY KEY); CREATE TABLE plans (id text PRIMARY KEY, state text, version int);
CREATE TABLE bonuses (id serial PRIMARY KEY, plan text, cents int);`,
  routes: `'POST billing': async ({ body: { id, type, created, data } }) => {
  if (type === 'plan.updated' && MODE === 'refusing' && (await sql('SELECT 1 FROM plans WHERE id = $1', [data.id])).length === 0) return 409;
  if (MODE !== 'repeating' && (await sql('INSERT INTO seen VALUES ($1) ON CONFLICT DO NOTHING RETURNING id', [id])).length === 0) return;
  const condition = MODE === 'bug' || MODE === 'refusing' ? '' : ' WHERE plans.version < $3';
  await sql('INSERT INTO plans VALUES ($1, $2, $3) ON CONFLICT (id) DO UPDATE SET state = $2, version = $3' + condition, [data.id, data.state, created]);
  if (type === 'plan.created') await sql('INSERT INTO bonuses (plan, cents) VALUES ($1, 500)', [data.id]);
}`,
  client: `await send('/billing', { id: 'evt_1', type: 'plan.created', created: 1700000001, data: { id: 'plan_1', state: 'trial' } });
await send('/billing', { id: 'evt_2', type: 'plan.updated', created: 1700000002, data: { id: 'plan_1', state: 'active' } });`,
};

export const SEEDS: StaleService = {
  schema: 'CREATE TABLE notes (id serial PRIMARY KEY, text text);',
  start: `const own = await pool.connect();
if (MODE === 'fixed') await own.query('SELECT pg_advisory_lock(1)');
if (MODE !== 'migrating') await own.query('CREATE TABLE IF NOT EXISTS roles (name text)');
else if ((await own.query("SELECT 1 FROM pg_tables WHERE tablename = 'roles'")).rowCount === 0) await own.query('CREATE TABLE roles (name text UNIQUE)');
if ((await own.query('SELECT 1 FROM roles')).rowCount === 0) await own.query("INSERT INTO roles VALUES ('admin') ON CONFLICT DO NOTHING");
own.release(true);`,
  routes: "'POST notes': async ({ body }) => void await sql('INSERT INTO notes (text) VALUES ($1)', [body.text])",
  client: "await send('/notes', { text: 'one' });",
};

/** `pinned` keeps a client on the primary for five seconds after its write. Another user's list always comes from the replica. */
export const ordersOn = (store: 'postgres' | 'mysql'): StaleService => ({
  schema: 'CREATE TABLE orders (code varchar(20) PRIMARY KEY, item varchar(20)); CREATE TABLE receipts (item varchar(20));',
  definition: { databases: [store], replicas: { [store]: 1 } },
  start: `async function reader({ headers }, isStale) {
  const [, until, position] = /until=(\\d+)_(.*)/.exec(headers.cookie ?? '') ?? [];
  if (MODE === 'pinned') return Date.now() < Number(until) ? sql : replica;
  if (MODE !== 'waiting') return isStale ? replica : sql;
  const hasIt = async () => Number((await replica(${store === 'postgres' ? "'SELECT (pg_last_wal_replay_lsn() >= $1)::int AS has'" : "'SELECT MASTER_GTID_WAIT($1, 0.05) = 0 AS has'"}, [position]))[0].has);
  while (position && !(await hasIt())) await new Promise((wake) => setTimeout(wake, 20));
  return replica;
}`,
  routes: `'POST orders': async ({ body, response }) => {
  await sql('INSERT INTO orders VALUES ($1, $2)', [body.code, body.item]);
  const [{ position }] = await sql(${store === 'postgres' ? "'SELECT pg_current_wal_lsn() AS position'" : "'SELECT @@gtid_binlog_pos AS position'"});
  response.setHeader('set-cookie', 'until=' + (Date.now() + 5000) + '_' + position);
},
'GET orders': async ({ id, request }) => id === 'all' ? replica('SELECT item FROM orders') : (await (await reader(request, MODE === 'read'))('SELECT item FROM orders WHERE code = $1', [id]))[0] ?? 404,
'POST receipts': async ({ body, request }) => {
  const [order] = await (await reader(request, MODE === 'write'))('SELECT item FROM orders WHERE code = $1', [body.code]);
  await sql('INSERT INTO receipts VALUES ($1)', [order?.item ?? 'unknown']);
}`,
  client: `await send('/orders', { code: 'A7', item: 'lamp' }); await send('/orders/A7');
await send('/orders/all', undefined, { cookie: 'user=sam' }); await send('/receipts', { code: 'A7' });`,
});
