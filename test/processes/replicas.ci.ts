/** Real read replicas: which addresses are routed to them, which bugs lag reveals, and replication across restores. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';

import { openRunner, Session, SetupStore } from '../../src/services/real-runner/testing.ts';
import { programIn, requireOf, search, shop, writeProject } from './projects.ts';

const STORES = {
  postgres: {
    connect: `(url) => {
      const pool = new (${requireOf('pg')}.Pool)({ connectionString: url }).on('error', () => {});
      return async (text) => (await pool.query(text)).rows;
    }`,
    awaitPosition: `const [{ lsn }] = await primary('SELECT pg_current_wal_lsn() AS lsn');
      while (!(await replica(\`SELECT pg_last_wal_replay_lsn() >= '\${lsn}' AS ok\`))[0].ok);`,
    isReadOnly: 'pg_is_in_recovery()::int',
    trigger: '',
  },
  mysql: {
    connect: `(url) => {
      const pool = ${requireOf('mysql2/promise')}.createPool(url);
      return async (text) => (await pool.query(text))[0];
    }`,
    awaitPosition: `const [{ version }] = await primary('SELECT VERSION() AS version');
      const [variable, wait] = /Maria/.test(version) ? ['gtid_binlog_pos', 'MASTER_GTID_WAIT'] : ['gtid_executed', 'WAIT_FOR_EXECUTED_GTID_SET'];
      const [{ gtid }] = await primary(\`SELECT @@GLOBAL.\${variable} AS gtid\`);
      await replica(\`SELECT \${wait}('\${gtid}')\`);`,
    isReadOnly: '@@read_only',
    // A restore must not fire this trigger on the replica.
    trigger: 'CREATE TRIGGER noted AFTER DELETE ON notes FOR EACH ROW UPDATE stock SET amount = 0;',
  },
};
type Kind = keyof typeof STORES;

const SCHEMA = `CREATE TABLE stock (id int PRIMARY KEY, amount int); INSERT INTO stock VALUES (1, 100);
${['notes', 'posts', 'tags'].map((name) => `CREATE TABLE ${name} (id serial PRIMARY KEY, kind varchar(20));`).join('\n')}`;

const serverOf = (kind: Kind, replicaUrl: string): string => `const connect = ${STORES[kind].connect};
const [primary, replica] = [process.env.DATABASE_URL, ${replicaUrl}].map((url) => connect(url));
const add = (table) => primary('INSERT INTO ' + table + " (kind) VALUES ('new')");
const find = async (sql, table) => ((await sql('SELECT id FROM ' + table)).length > 0 ? 'found' : Promise.reject(new Error('no row')));
const routes = {
  stale: () => add('posts').then(() => find(replica, 'posts')),
  sticky: () => add('notes').then(() => replica('SELECT id FROM notes')).then(() => find(primary, 'notes')),
  async waiting() {
    await add('tags');
    ${STORES[kind].awaitPosition}
    return find(replica, 'tags');
  },
  async buy() {
    const [{ amount }] = await replica('SELECT amount FROM stock');
    await primary('UPDATE stock SET amount = ' + (amount - 1));
  },
  async blocking() {
    for (const statement of ['BEGIN', 'SELECT id FROM tags']) await replica(statement);
    await primary('TRUNCATE tags');
    return replica('COMMIT').then(() => 'done');
  },
  state: async () => ({
    ...(await replica('SELECT ${STORES[kind].isReadOnly} AS readonly, amount FROM stock'))[0],
    notes: (await replica('SELECT id FROM notes')).length,
    write: await replica('DELETE FROM stock').catch((error) => error.message),
  }),
};
require('node:http').createServer((request, response) => routes[request.url.slice(1)]().then(
  (result) => response.end(JSON.stringify(result)), (error) => response.writeHead(500).end(String(error)))).listen(process.env.PORT);`;

function programOf(kind: Kind, names: readonly string[], more: object, replicaUrl: string, files: object = {}, isFenced = true) {
  const folder = writeProject({ 'server.cjs': serverOf(kind, replicaUrl), 'schema.sql': SCHEMA + STORES[kind].trigger, ...files });
  const operations = Object.fromEntries(
    names.map((name) => [name, ({ url }: { readonly url: string }) => fetch(`${url}/${name}`, { method: 'POST' })]),
  );
  return programIn(folder, { ...shop, databases: [kind], operations, ...more }, isFenced);
}

async function open(program: ReturnType<typeof programOf>, isFenced = true) {
  const setupStore = new SetupStore();
  const session = new Session(program, { isFenced, skipsTime: true, setupStore });
  onTestFinished(() => session.close().finally(() => setupStore.close()));
  await openRunner(session);
  const ask = async (path: string): Promise<unknown> => (await fetch(`${session.frontUrl}/${path}`, { method: 'POST' })).json();
  return { session, ask };
}

const UNTOUCHED = { readonly: 1, amount: 100, notes: 0, write: expect.stringMatching(/read-only/) };

describe.skipIf(whyNoFence() !== null).each(['postgres', 'mysql'] as const)('a replica of %s', { timeout: 240_000 }, (kind) => {
  it('a search finds a stale read and a lost update, but accepts a wait for the log position and a read from the primary', async () => {
    const more = { replicas: { [kind]: 1 }, nodes: 1 };
    const program = programOf(kind, ['stale', 'waiting', 'sticky', 'buy'], more, 'process.env.DATABASE_REPLICA_URL');
    const { findings, gaps } = await search(program, { interruptions: ['lag'], reduction: 'strongest' });
    expect([findings.map(({ name, cause }) => `${name}: ${cause?.kind}`).sort(), gaps]).toEqual([
      ['error:stale: stale replica', 'race:buy+buy:stock: lost update'],
      [],
    ]);
  });

  it('a host in a settings file leads to the replica, which refuses writes, can be held, and outlasts skipped time, restores and resets', async () => {
    const files = { 'config/database.yml': `primary:\n  host: db\nreplica:\n  host: db2\n` };
    const { session, ask } = await open(
      programOf(kind, ['stale'], { nodes: 1 }, "process.env.DATABASE_URL.replace('127.0.0.1', 'db2')", files),
    );
    const { replication } = session.deployment;
    await replication?.hold();
    session.waiting.skipsTime = true;
    await session.waiting.sleep(5 * 60_000, undefined, 'coarse');
    session.waiting.skipsTime = false;
    await session.deployment.clock.setDateBack();
    await ask('sticky');
    expect(await ask('state')).toEqual(UNTOUCHED);
    const waiting = ask('waiting');
    const startMs = performance.now();
    expect(await session.waiting.until(() => false, 100)).toBe(false);
    // If the waiting request were mistaken for a busy request, `until` would return a minute late.
    expect(performance.now() - startMs).toBeLessThan(30_000);
    replication?.release();
    expect([await waiting, await ask('state')]).toMatchObject(['found', { notes: 1 }]);
    expect(await session.restore()).toBe(true);
    expect(await ask('state')).toEqual(UNTOUCHED);
    await ask('sticky');
    await replication?.hold();
    expect(session.deployment.savedServers?.has(kind)).toBe(true);
    await session.renew();
    expect(await ask('state')).toEqual(UNTOUCHED);
    expect(await ask('waiting')).toBe('found');
  });

  it('without the fence, a variable leads to the replica, but to the primary during `setup`', async () => {
    const files = {
      'seed.cjs': `(${STORES[kind].connect})(process.env.DB_READ_URL)('UPDATE stock SET amount = 7').then(() => process.exit());`,
    };
    const more = { nodes: 1, env: { DB_READ_URL: `${kind}://app@db2.invalid` }, setup: ['./schema.sql', './seed.cjs'] };
    const { ask } = await open(programOf(kind, ['stale'], more, 'process.env.DB_READ_URL', files, false), false);
    expect(await ask('state')).toEqual({ ...UNTOUCHED, amount: 7 });
  });
});

describe.skipIf(whyNoFence() !== null)('a replica with unusual settings and statements', { timeout: 120_000 }, () => {
  const url = 'process.env.DATABASE_REPLICA_URL';

  it('a standby works if transactions are serializable by default, and `setup` can copy its database', async () => {
    const files = {
      'copy.cjs': `(${STORES.postgres.connect})(process.env.DATABASE_URL)('CREATE DATABASE copied TEMPLATE postgres').then(() => process.exit());`,
    };
    const servers = { postgres: { settings: { default_transaction_isolation: 'serializable' } } };
    const more = { nodes: 1, replicas: { postgres: 1 }, servers, setup: ['./copy.cjs', './schema.sql'] };
    const { ask } = await open(programOf('postgres', ['stale'], more, url, files));
    expect(await ask('state')).toEqual(UNTOUCHED);
  });

  it('a transaction on a replica of mysql can end while it blocks the replay', async () => {
    const { ask } = await open(programOf('mysql', ['stale'], { nodes: 1, replicas: { mysql: 1 } }, url));
    expect(await ask('blocking')).toBe('done');
  });
});
