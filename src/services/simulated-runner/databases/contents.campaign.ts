import { createRequire } from 'node:module';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { installProject } from '../../../../test/support/npm-project.ts';
import { threadedServers } from '../../../../test/support/threaded-servers.ts';
import { chunksOf } from '../../database-changes/index.ts';
import { watchSqlite } from '../runtime/disk/sqlite/watch-sqlite.ts';
import { current, type Life, outside } from '../runtime/process/life.ts';
import {
  type Client,
  type Driver,
  mongodbDriver,
  mysqlDriver,
  postgresDriver,
  redisDriver,
  runRandomWrites,
  sqliteDriver,
  withClient,
} from '../testing/contents.ts';
import { checkPostgresSchema, checkRedisTypes, checkSqliteSchema, summarize } from '../testing/contents-cases.ts';
import { collectMysqlAnswers } from '../testing/contents-mysql.ts';
import { createFolder } from '../testing.ts';

afterAll(createFolder());

const [mysql, mongodb] = threadedServers;
beforeAll(() => void vi.stubEnv('LIGHTCONE_MONGODB', mongodb.env.LIGHTCONE_MONGODB));
afterAll(() => void vi.unstubAllEnvs());

const lacks = (driver: Driver): boolean =>
  threadedServers.some((server) => driver.options.databases.includes(server.database) && server.lacks);
const [postgres, redis] = [postgresDriver('real'), redisDriver('real')];

async function expectAgreement(driver: Driver, experiments = 30): Promise<void> {
  const { actual, expected } = await runRandomWrites(driver, experiments, 2);
  expect(actual).toEqual(expected);
}

describe('after random writes, the changes agree with full dumps', () => {
  const standIns = [postgresDriver('stand-in'), redisDriver('stand-in')];
  for (const driver of [postgres, redis, ...standIns, mysqlDriver, mongodbDriver, sqliteDriver(), sqliteDriver(':memory:')])
    it.skipIf(lacks(driver))(driver.title, () => expectAgreement(driver));

  for (const driver of [postgres, redis, mongodbDriver])
    it.skipIf(lacks(driver))(`${driver.title} with replicas`, () => {
      const replicas = Object.fromEntries(driver.options.databases.map((name) => [name, 2]));
      return expectAgreement({ ...driver, options: { ...driver.options, replicas } }, 3);
    });
});

describe('unusual tables and values are restored exactly', () => {
  it('on PGlite', () => withClient(postgresDriver('stand-in').options, checkPostgresSchema));
  it('on the stand-in for Redis', () => withClient(redisDriver('stand-in').options, checkRedisTypes));

  it('with better-sqlite3', async () => {
    const folder = join(installProject({ 'better-sqlite3': '13.2.0' }, {}), 'node_modules', 'better-sqlite3');
    await withClient(sqliteDriver('app.db', folder).options, checkSqliteSchema);
    for (const file of ['app.db', ':memory:']) await expectAgreement(sqliteDriver(file, folder), 5);
    const statements = await withClient({ databases: [] }, async () => {
      const seen: string[] = [];
      const db = new (createRequire(import.meta.url)(folder))(':memory:');
      watchSqlite(current() as Life, ({ sql, isInTransaction }) => seen.push(`${sql} ${isInTransaction}`));
      db.transaction(() => [db.prepare('SELECT 1').get(), ...db.prepare('SELECT 2').iterate()])();
      return seen;
    });
    expect(statements).toEqual(['BEGIN true', 'SELECT 1 true', 'SELECT 2 true', 'COMMIT false']);
  });
});

it('each database that `servers` names is covered, and its counters get their own ranges', () =>
  withClient({ ...postgres.options, servers: { postgres: { databases: ['shop', 'billing'] } } }, async ({ sql, open }) => {
    for (const database of ['shop', 'billing']) await sql('CREATE TABLE t (id serial)', [], { database });
    const contents = await open();
    await contents.spreadCounters(5000);
    for (const database of ['shop', 'billing']) await sql('INSERT INTO t DEFAULT VALUES', [], { database });
    expect(summarize(await contents.takeChanges())).toEqual([
      ['billing.public.t', null, { id: 5000 }],
      ['t', null, { id: 6000 }],
    ]);
  }));

describe('views are listed by their plain names', () => {
  const view = 'CREATE VIEW Totals AS SELECT sum(n) AS n FROM items';
  const cases: readonly [Driver, (client: Client) => Promise<unknown> | undefined][] = [
    [postgres, ({ sql }) => sql(view)],
    [postgres, ({ sql }) => sql('CREATE SCHEMA other; CREATE MATERIALIZED VIEW other."Totals" AS SELECT 1')],
    [mysqlDriver, ({ sql }) => sql(view)],
    [sqliteDriver(), ({ evaluate }) => evaluate(`db.exec('${view}')`)],
    [mongodbDriver, (client) => client.mongodb?.({ create: 'Totals', viewOn: 'items', pipeline: [] })],
  ];
  for (const [driver, createView] of cases)
    it.skipIf(lacks(driver))(driver.title, () =>
      withClient(driver.options, async (client) => {
        await driver.create(client);
        await createView(client);
        expect(await (await client.open()).viewNames()).toEqual(['totals']);
      }),
    );
});

const MYSQL_SCHEMA = [
  `CREATE TABLE \`a\`\`b\` (id int AUTO_INCREMENT PRIMARY KEY, twice int AS (big % 2) STORED, big bigint, price decimal(30, 2), ratio float,
    bytes blob, doc json, mood enum('ok', 'sad'), flags bit(9), at timestamp(3) NULL, day date, note varchar(9) CHARACTER SET latin1)`,
  'CREATE TABLE tree (id varchar(9) PRIMARY KEY, parent varchar(9), FOREIGN KEY (parent) REFERENCES tree (id) ON DELETE CASCADE)',
  'CREATE TABLE tags (tree varchar(9), FOREIGN KEY (tree) REFERENCES tree (id) ON DELETE SET NULL ON UPDATE CASCADE)',
  'CREATE TABLE links (tree varchar(9) PRIMARY KEY, FOREIGN KEY (tree) REFERENCES tree (id) ON DELETE CASCADE ON UPDATE CASCADE)',
  'CREATE DATABASE other',
  'CREATE TABLE other.audit (id tinyint AUTO_INCREMENT PRIMARY KEY, what text) ENGINE = MyISAM',
  'CREATE SEQUENCE numbers',
  `INSERT INTO \`a\`\`b\` VALUES (1, DEFAULT, 9007199254740993, 1.10, 0.1, X'00ff', '{"a":  1}', 'sad', 257, '2030-01-02 03:04:05.678',
    '2030-01-02', 'é')`,
  "INSERT INTO tree VALUES ('a', NULL), ('b', 'a'), ('c', 'b'), ('x', NULL)",
  "INSERT INTO tags VALUES ('c')",
  "INSERT INTO links VALUES ('x')",
  "CREATE TRIGGER audit AFTER INSERT ON tree FOR EACH ROW INSERT INTO other.audit (what) VALUES ('it''s new')",
];

const MYSQL_VALUES = [
  ['tinyint', '-128'],
  ['smallint unsigned', '65535'],
  ['mediumint', '-2'],
  ['int(5) zerofill', '7'],
  ['bigint', '-9007199254740993'],
  ['bigint unsigned', '18446744073709551615'],
  ['char(3)', "'é '"],
  ['char(100)', "'😀'"],
  ['varchar(9)', "''"],
  ['varchar(300)', "'Long '"],
  ['varchar(9) CHARACTER SET latin1', "'é'"],
  ['binary(4)', "X'00ff'"],
  ['varbinary(4)', "X'ff00'"],
  ['uuid', "'01234567-89ab-1def-8123-456789abcd00'"],
  ['uuid', "'01234567-89ab-7def-8123-456789abcdef'"],
  ['date', "'2030-12-31'"],
  ['datetime', "'2030-12-31 23:59:58'"],
  ['datetime(3)', "'0999-01-02 03:04:05.060'"],
  ['timestamp', "'2030-01-02 03:04:05'"],
  ['timestamp(6)', "'2030-01-02 03:04:05.000678'"],
  ['time(1)', "'-03:04:05.6'"],
  ['year', '2030'],
  ['decimal(30, 7)', '-1.5'],
  ['double', '0.1'],
  ['bit(9)', '257'],
  ["enum('a', 'b')", "'b'"],
  ["set('a', 'b')", "'a,b'"],
  ['inet6', "'::1'"],
  ['float', '0.5'],
  ['tinytext', "'a'"],
  ['json', "'{}'"],
  ['point', 'POINT(1, 2)'],
  ['text COMPRESSED', "REPEAT('a', 500)"],
  ['varchar(255) CHARACTER SET ascii COMPRESSED', "REPEAT('a', 200)"],
] as const;
/** So many types at the end of MYSQL_VALUES are not tried as keys. */
const MYSQL_NON_KEYS = 6;

describe.skipIf(mysql.lacks !== null)('the contents of MySQL', () => {
  it('follow cascades, and restore unusual tables and values exactly', () =>
    withClient(mysqlDriver.options, async ({ sql, open }) => {
      for (const statement of [...MYSQL_SCHEMA, "SET time_zone = '+09:00'"]) await sql(statement);
      const dump = () => sql('CHECKSUM TABLE `a``b`, tree, tags, links, other.audit');
      const original = await dump();
      const contents = await open();
      const numbers = { id: 1, twice: 1, big: '9007199254740993', price: 1.1, ratio: Math.fround(0.1), flags: 257 };
      const row = {
        ...numbers,
        bytes: '\\x00ff',
        doc: { a: 1 },
        mood: 'sad',
        at: '2030-01-02T03:04:05.678Z',
        day: '2030-01-02',
        note: 'é',
      };
      for (let round = 0; round < 2; round++) {
        for (const statement of ['DELETE FROM `a``b`', "REPLACE INTO tree VALUES ('a', NULL)", "UPDATE tree SET id = 'X' WHERE id = 'x'"])
          await sql(statement);
        expect(summarize(await contents.takeChanges())).toEqual([
          ['a`b', row, null],
          ['links', null, { tree: 'X' }],
          ['links', { tree: 'x' }, null],
          ['other.audit', null, { id: 1, what: "it's new" }],
          ['tags', { tree: 'c' }, null],
          ['tags', null, { tree: null }],
          ['tree', null, { id: 'X', parent: null }],
          ['tree', { id: 'b', parent: 'a' }, null],
          ['tree', { id: 'c', parent: 'b' }, null],
          ['tree', { id: 'x', parent: null }, null],
        ]);
        expect(await sql('SELECT NEXTVAL(numbers) AS n')).toEqual([{ n: 1 }]);
        await contents.spreadCounters(7000);
        await sql('INSERT INTO `a``b` () VALUES ()');
        expect(await sql('SELECT ROW_COUNT() AS count, LAST_INSERT_ID() AS id, NEXTVAL(numbers) AS n')).toEqual([
          { count: 1, id: 8000, n: 9000 },
        ]);
        await sql('CREATE TABLE IF NOT EXISTS tags (tree int)');
        expect([await contents.restore(), await dump()]).toEqual([true, original]);
      }
      await sql('INSERT INTO `a``b` () VALUES ()');
      expect(await sql('SELECT LAST_INSERT_ID() AS id')).toEqual([{ id: 2 }]);
    }));

  it('change no answer that a client gets', async () => {
    const plain = await withClient({ databases: ['mysql'] }, (client) => collectMysqlAnswers(client, async () => undefined));
    expect(plain[0]).toMatchObject([expect.any(String), { insertId: 2 }, expect.anything()]);
    expect(await withClient(mysqlDriver.options, (client) => collectMysqlAnswers(client, client.open))).toEqual(plain);
  });

  it('find rows by keys of each type, behind columns of each type', () =>
    withClient(mysqlDriver.options, async ({ sql, open }) => {
      const declarations = MYSQL_VALUES.map(([type], i) => `c${i} ${type}`).join();
      const tables = MYSQL_VALUES.slice(0, -MYSQL_NON_KEYS).map(([type, value], i) => ({ name: `t${i}`, type, value }));
      for (const { name, type } of tables) await sql(`CREATE TABLE ${name} (${declarations}, absent int, id ${type} PRIMARY KEY)`);
      const contents = await open();
      const values = MYSQL_VALUES.map(([, value]) => value).join();
      for (const { name, type, value } of tables) {
        for (const statement of [`INSERT INTO ${name} VALUES (${values}, NULL, ${value})`, `UPDATE ${name} SET absent = 1`]) {
          await sql(statement);
          expect([type, (await contents.takeChanges()).map(({ table }) => table)]).toEqual([type, [name]]);
        }
        expect([await contents.restore(), await sql(`SELECT 1 FROM ${name}`)]).toEqual([true, []]);
      }
    }));

  it('follow the binary log into its next file, and notice tables that swap their names', () =>
    withClient(mysqlDriver.options, async (client) => {
      await mysqlDriver.create(client);
      for (const table of ['other', 'item']) await client.sql(`CREATE TABLE ${table} LIKE items`);
      const contents = await client.open();
      await mysqlDriver.put(client, 1, 1);
      await client.sql('FLUSH BINARY LOGS');
      await mysqlDriver.put(client, 2, 2);
      expect(await contents.takeChanges()).toEqual([mysqlDriver.change(1, null, 1), mysqlDriver.change(2, null, 2)]);
      expect(await contents.restore()).toBe(true);
      await client.sql('RENAME TABLE items TO old, other TO items, old TO other');
      expect([(await contents.takeChanges()).map(({ table }) => table), await contents.restore()]).toEqual([['items', 'other'], false]);
    }));

  it('alter only the counters of the listed tables, and keep their ranges', () =>
    withClient(mysqlDriver.options, async ({ sql, open }) => {
      for (const table of ['a', 'b', 'c', 'd']) await sql(`CREATE TABLE ${table}X (id serial)`);
      const contents = await open();
      await contents.spreadCounters(5000, ['bx', 'test.dx']);
      for (const table of ['bX', 'dX']) await sql(`INSERT INTO ${table} () VALUES ()`);
      expect((await contents.takeChanges()).map(({ after }) => after)).toEqual([{ id: 6000 }, { id: 8000 }]);
      expect(await contents.restore()).toBe(true);
      expect(await sql("SHOW GLOBAL STATUS LIKE 'com_alter_table'")).toMatchObject([{ Value: '4' }]);
    }));

  it('give up on an open transaction, and report TRUNCATE and a new table', () =>
    withClient(mysqlDriver.options, async (client) => {
      await mysqlDriver.create(client);
      await mysqlDriver.put(client, 1, 1);
      const contents = await client.open();
      await mysqlDriver.put(client, 1, 2);
      await client.sql('BEGIN');
      await mysqlDriver.put(client, 2, 2);
      expect([await contents.takeChanges(), await contents.restore()]).toEqual([[mysqlDriver.change(1, 1, 2)], false]);
      for (const statement of ['COMMIT', 'TRUNCATE items', 'CREATE TABLE later SELECT 1 AS n']) await client.sql(statement);
      expect(summarize(await contents.takeChanges())).toEqual([
        ['items', null, { '(table)': 'rewritten' }],
        ['later', null, { n: 1 }],
      ]);
      await mysqlDriver.put(client, 3, 3);
      expect([await contents.takeChanges(), await contents.restore()]).toEqual([[mysqlDriver.change(3, null, 3)], false]);
    }));
});

describe.skipIf(mongodb.lacks !== null)('the contents of MongoDB', () => {
  it('keep BSON types, and cover transactions, unique indexes and new collections', async () => {
    const { Binary, Decimal128, Double, Long, ObjectId, UUID } = await import('bson');
    const [id, session] = [new ObjectId('0123456789abcdef01234567'), new UUID('01234567-89ab-4def-8123-456789abcdef')];
    const values = { whole: new Double(1), big: Long.fromString('9007199254740993'), price: new Decimal128('1.10') };
    await withClient(mongodbDriver.options, async (client) => {
      const run = client.mongodb as NonNullable<Client['mongodb']>;
      const set = (_id: unknown, seat: number) => ({ q: { _id }, u: { $set: { seat } } });
      const dump = () => run({ find: 't', projection: { seat: 1, type: { $type: '$whole' } }, sort: { _id: 1 } });
      await run({ createIndexes: 't', indexes: [{ key: { seat: 1 }, name: 'seat', unique: true }] });
      const documents = [
        { _id: id, seat: 1, ...values, bytes: new Binary(Buffer.of(0, 255)), at: new Date(0) },
        { _id: 2, seat: 2 },
      ];
      await run({ insert: 't', documents });
      const original = await dump();
      const contents = await client.open();
      await client.sim.sleep(400_000);
      const transaction = { lsid: { id: session }, txnNumber: 1n, autocommit: false };
      await run({ update: 't', updates: [set(id, 3), set(2, 1), set(id, 2)], ...transaction, startTransaction: true });
      expect([await contents.takeChanges(), await contents.restore()]).toEqual([[], false]);
      await run({ commitTransaction: 1, ...transaction, $db: 'admin' });
      await run({ insert: 'later', documents: [{ _id: 1 }], $db: 'other' });
      const row = {
        _id: id.toHexString(),
        whole: 1,
        big: '9007199254740993',
        price: 1.1,
        bytes: '\\x00ff',
        at: '1970-01-01T00:00:00.000Z',
      };
      expect(summarize(await contents.takeChanges())).toEqual([
        ['other.later', null, { _id: 1 }],
        ['t', { ...row, seat: 1 }, { ...row, seat: 2 }],
        ['t', { _id: 2, seat: 2 }, { _id: 2, seat: 1 }],
      ]);
      expect([await contents.restore(), await dump(), await run({ find: 'later', $db: 'other' })]).toEqual([true, original, []]);
      await run({ drop: 't' });
      expect([summarize(await contents.takeChanges()), await contents.restore()]).toEqual([[['t', null, { '(table)': 'dropped' }]], false]);
    });
  });
});

const TABLES = Array.from({ length: 100 }, (_, i) => `t${i}`);
const numbersTo = (count: number): string => `WITH RECURSIVE s (i) AS (SELECT 10 UNION ALL SELECT i + 1 FROM s WHERE i < ${count + 9})`;
const fillSqlite = (client: Client, count: number) =>
  client.evaluate(`db.exec('${numbersTo(count)} INSERT INTO items SELECT i, i FROM s')`);
const fillRedis = (client: Client, count: number) => client.redis('EVAL', `for i = 10, ${count + 9} do redis.call('SET', i, i) end`, 0);

async function fillMongodb(client: Client): Promise<void> {
  for (const create of TABLES) await client.mongodb?.({ create });
  for (let first = 10; first < 200_000; first += 500)
    await client.mongodb?.({ insert: 'items', documents: Array.from({ length: 500 }, (_, i) => ({ _id: first + i, n: i })) });
}

async function fillSql(client: Client, numbers: string): Promise<void> {
  for (const table of TABLES) await client.sql(`CREATE TABLE ${table} (id serial PRIMARY KEY, a int, b text)`);
  await client.sql(`INSERT INTO items SELECT seq, seq FROM ${numbers}`);
}

describe('with 200,000 rows and 100 tables, an experiment takes about as long as with none', () => {
  const realMs = (): number => outside(() => performance.now());
  const measure = (driver: Driver, fill?: (client: Client) => Promise<unknown>) =>
    withClient({ ...driver.options, repeat: false }, async (client) => {
      await driver.create(client);
      await fill?.(client);
      const contents = await client.open();
      const times: number[] = [];
      for (let i = 0; i < 21; i++) {
        const beginMs = realMs();
        await driver.put(client, 1, i);
        expect([await contents.takeChanges(), await contents.restore()]).toEqual([[driver.change(1, null, i)], true]);
        times.push(realMs() - beginMs);
      }
      return times.sort((a, b) => a - b)[10] as number;
    });
  const cases: readonly [Driver, (client: Client) => Promise<unknown>][] = [
    [postgres, (client) => fillSql(client, 'generate_series(10, 200009) seq')],
    [mysqlDriver, (client) => fillSql(client, 'seq_10_to_200009')],
    [redis, (client) => fillRedis(client, 200_000)],
    [mongodbDriver, fillMongodb],
  ];
  for (const [driver, fill] of cases)
    it.skipIf(lacks(driver))(driver.title, async () => expect(await measure(driver, fill)).toBeLessThan(4 * (await measure(driver)) + 10));
});

describe('3,000 rows are changed and restored at once', () => {
  const putAll = async (client: Client, driver: Driver, n: number): Promise<void> => {
    const ids = Array.from({ length: 3000 }, (_, i) => i + 1000 * n);
    if (driver === redis)
      return void (await client.redis(
        'MSET',
        ids.flatMap((id) => [id, n]),
      ));
    if (driver !== mongodbDriver) {
      const upsert = driver === postgres ? 'ON CONFLICT (id) DO UPDATE SET' : 'ON DUPLICATE KEY UPDATE';
      return void (await client.sql(`INSERT INTO items VALUES ${ids.map((id) => `(${id}, ${n})`).join()} ${upsert} n = ${n}`));
    }
    for (const chunk of chunksOf(ids))
      await client.mongodb?.({ update: 'items', updates: chunk.map((_id) => ({ q: { _id }, u: { n }, upsert: true })) });
  };
  for (const driver of [postgres, redis, mysqlDriver, mongodbDriver])
    it.skipIf(lacks(driver))(driver.title, () =>
      withClient({ ...driver.options, repeat: false }, async (client) => {
        await driver.create(client);
        await putAll(client, driver, 0);
        const [original, contents] = [await driver.dump(client), await client.open()];
        await putAll(client, driver, 1);
        expect([(await contents.takeChanges()).length, await contents.restore(), await driver.dump(client)]).toEqual([
          3000,
          true,
          original,
        ]);
      }),
    );
});

describe('a refusal states the limit', () => {
  const refusalOf = (driver: Driver, scenario: (client: Client) => Promise<unknown>) =>
    expect(withClient(driver.options, (client) => driver.create(client).then(() => scenario(client)))).rejects;

  it('for too many keys of Redis', () =>
    refusalOf(redis, (client) => fillRedis(client, 250_001).then(client.open)).toThrow(/holds 250,001 keys.* at most 250,000: .*`setup`/));

  it('for too many rows of SQLite', () =>
    refusalOf(sqliteDriver(), (client) => fillSqlite(client, 50_001).then(client.open)).toThrow(/holds 50,001 rows.* at most 50,000/));

  for (const driver of [postgres, mysqlDriver])
    it.skipIf(lacks(driver))(`for a transaction that stays open in ${driver.title}`, () =>
      refusalOf(driver, async (client) => {
        await client.sql('BEGIN');
        await driver.put(client, 1, 1);
        await client.open();
      }).toThrow(/stays open for more than 2000 ms/),
    );

  it('for too many changes', () =>
    refusalOf(postgres, async ({ sql, open }) => {
      const contents = await open();
      await sql('INSERT INTO items SELECT generate_series(1, 10001)');
      await contents.takeChanges();
    }).toThrow(/at least 10,001 rows.* at most 10,000: .*operations that change less$/m));
});
