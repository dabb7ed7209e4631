import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import type { CheckContext } from '../../../definition/index.ts';
import { searchProgram } from '../../search/search.ts';
import { searchedProgram } from '../../search/searched-program.ts';
import { DRIVERS, evaluateInService } from '../../testing/own-settings.ts';
import { runScript, serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

const [mysqlServer, mongodbServer] = threadedServers;
Object.assign(process.env, mysqlServer.env, mongodbServer.env);

function writeSql(name: string, sql: string): URL {
  writeFileSync(new URL(name, folder), sql);
  return new URL(name, folder);
}

/** The names of what the comparison finds in a service with one operation. */
async function compare(handle: string, definition: object): Promise<readonly string[]> {
  const entry = writeService(DRIVERS + serving(handle));
  const operations = { add: ({ url }: { readonly url: string }) => fetch(url, { method: 'POST' }) };
  const program = searchedProgram({ entry, nodes: 1, faults: [], operations, ...definition }, 'test', folder);
  return (await searchProgram(program, { firstSeed: 1, seeds: 1 })).findings.map(({ name }) => name);
}

describe('PostgreSQL', () => {
  const databases = ['postgres'] as const;
  const as = (user: string, database: string, sql?: string): string =>
    `postgres('postgres://${user}:x@localhost/${database}', ${JSON.stringify(sql)})`;

  it('creates the listed users and databases, and leaves an existing role its own privileges', async () => {
    const setup = writeSql('roles.sql', 'CREATE TABLE t (); ALTER TABLE t OWNER TO app; CREATE ROLE reader LOGIN');
    const servers = { postgres: { databases: ['1 shop.dev', 'postgres'], users: ['app', 'postgres'] } };
    const steps = [as('app', '1 shop.dev'), as('reader', '1 shop.dev', 'table t'), as('other', 'postgres')];
    expect(await evaluateInService(steps, { databases, setup, servers })).toEqual(['app,1 shop.dev', '42501', 'postgres,postgres']);
  });

  it.each([
    [[as('app', 'shop'), as('app', 'audit')], undefined, "databases: ['shop', 'audit']"],
    [[as('app', 'shop'), as('app', 'audit')], ['shop'], "databases: ['shop', 'audit']"],
    [[as('app', 'shop', 'GRANT ALL ON SCHEMA public TO app')], undefined, "users: ['app']"],
  ])('names the missing setting for %j and the list %j', async (steps, names, setting) => {
    const options = { databases, ...(names !== undefined && { servers: { postgres: { databases: names } } }) };
    await expect(evaluateInService(steps, options)).rejects.toThrow(`servers: { postgres: { ${setting} } }`);
  });

  it('its stand-in takes one listed database, a user and TLS', async () => {
    const servers = { postgres: { databases: ['shop'], users: ['app'] } };
    const steps = ["postgres('postgres://app:x@db/shop?sslmode=verify-full', 'select 1')"];
    expect(await evaluateInService(steps, { databases, servers, engine: 'stand-in' })).toEqual(['1']);
  });

  it('leads to the primary of replicas, and a run with repeated logins repeats', async () => {
    const steps = [
      as('app', 'shop', 'select pg_is_in_recovery()'),
      "postgres('postgres://app@postgres-replica/shop?ssl=true', 'select pg_is_in_recovery()')",
    ];
    expect(await evaluateInService(steps, { databases, replicas: { postgres: 1 }, repeat: true })).toEqual(['false', 'true']);
  });

  it('a setup script and the comparison use the database of the service', async () => {
    const url = "'postgres://app:x@db/shop?ssl=true'";
    const setup = writeService(`${DRIVERS} await postgres(${url}, 'create table c as select 0 as n');`);
    const handle = `const n = await postgres(${url}, 'select n from c'); await postgres(${url}, 'update c set n = 1 + ' + n);`;
    expect(await compare(handle, { databases, setup })).toEqual([expect.stringMatching(/^race:add\+add:c/)]);
  });

  it('a run without the plan setting has no routes', async () => {
    const entry = writeService(DRIVERS + serving(`return ${as('app', 'shop')};`));
    const { answers } = await runScript({ entry, nodes: 1, databases }, { settings: { databaseRoutes: false } });
    expect(String(answers[0])).toContain('ECONNREFUSED');
  });
});

it('Redis takes any AUTH and HELLO, with and without TLS', async () => {
  const steps = [
    "ioredis('redis://:x@localhost')",
    "ioredis('rediss://app:x@cache.example/2')",
    "redis({ url: 'rediss://app:x@cache.example', RESP: 3 })",
    "redis({ url: 'redis://:x@127.0.0.1', RESP: 2 })",
  ];
  expect(await evaluateInService(steps, { databases: ['redis'] })).toEqual(Array(4).fill('PONG'));
});

it('a database on another port is named in the advice', async () => {
  const entry = writeService(`${DRIVERS} await postgres('postgres://localhost:5433');`);
  await expect(runScript({ entry, nodes: 1 }, {})).rejects.toThrow("servers: { postgres: { addresses: ['localhost:5433'] } }");
});

describe.skipIf(mysqlServer.lacks !== null)('MySQL', () => {
  const databases = ['mysql'] as const;

  it('takes any user, password and name, with and without TLS', async () => {
    const steps = [
      "mysql('mysql://app:x@localhost/shop')",
      "mysql({ host: 'db', user: 'other', password: 'x', database: 'shop', ssl: { verifyIdentity: true } })",
      "mysql({ socketPath: '/var/run/mysqld/mysqld.sock', user: 'root', password: 'x' }, 'select 1')",
    ];
    expect(await evaluateInService(steps, { databases, repeat: true })).toEqual(['test', 'test', '1']);
  });

  it.each([
    ['shop', 'select * from `shop`.`orders`', "databases: ['shop']"],
    ['shop', "select 1 from information_schema.tables where TABLE_SCHEMA = 'shop'", "databases: ['shop']"],
    ['shop', "grant all on *.* to 'app'@'%'", "users: ['app']"],
    ['mysql', 'insert into orders values (1)', "databases: ['mysql']"],
  ])('names the missing setting in %s for %s', async (database, sql, setting) => {
    const steps = [`mysql('mysql://app:x@localhost/${database}', ${JSON.stringify(sql)})`];
    await expect(evaluateInService(steps, { databases })).rejects.toThrow(`servers: { mysql: { ${setting} } }`);
  });

  it('the comparison watches the tables of a project in the database mysql', async () => {
    const url = "'mysql://app:x@localhost/mysql'";
    const setup = writeSql(
      'counter.sql',
      "create table c (id int primary key, n int); insert c values (1, 0); grant all on c to 'app'@'%'",
    );
    const handle = `const n = await mysql(${url}, 'select n from c'); await mysql(${url}, 'update c set n = 1 + ' + n);`;
    const servers = { mysql: { databases: ['mysql'], users: ['app'] } };
    expect(await compare(handle, { databases, setup, servers })).toEqual([expect.stringMatching(/^race:add\+add:c/)]);
  });
});

describe.skipIf(mongodbServer.lacks !== null)('MongoDB', () => {
  const databases = ['mongodb'] as const;

  it('takes any login, an SRV name and the replica set of the environment', async () => {
    const urls = [
      "'mongodb://app:x@localhost/shop?authSource=admin'",
      "'mongodb+srv://app:x@cluster0.abc.example/shop?authMechanism=SCRAM-SHA-256'",
      'process.env.OWN_URL',
    ];
    const steps = urls.map((url) => `(await mongodb(${url})).countDocuments()`);
    const env = { OWN_URL: 'mongodb://app:x@a.example,b.example/shop?replicaSet=atlas-1-shard-0&tls=true' };
    expect(await evaluateInService(steps, { databases, env, replicas: { mongodb: 2 } })).toEqual([0, 0, 0]);
  });

  it('`mongodb` reads the database that the service uses', async () => {
    const entry = writeService(DRIVERS + serving("await (await mongodb('mongodb://localhost/shop')).insertOne({ _id: 1 });"));
    let found: unknown;
    const check = async ({ mongodb }: CheckContext): Promise<void> => {
      found = await mongodb?.({ find: 'orders' });
    };
    await runScript({ entry, nodes: 1, databases, check }, {});
    expect(found).toEqual([{ _id: 1 }]);
  });

  it('the comparison watches the collections of a project in the database admin', async () => {
    const handle = `globalThis.orders ??= mongodb('mongodb://root:x@localhost/admin');
      const orders = await globalThis.orders;
      if ((await orders.countDocuments()) === 0) await orders.insertOne({});`;
    expect(await compare(handle, { databases })).toEqual([expect.stringMatching(/^race:add\+add:admin.orders/)]);
  });
});
