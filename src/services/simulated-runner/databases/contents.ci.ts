import { afterAll, describe, expect, it } from 'vitest';
import { extrapolate } from '../../database-changes/index.ts';
import { postgresDriver, redisDriver, runRandomWrites, sqliteDriver, withClient } from '../testing/contents.ts';
import { checkPostgresSchema, checkRedisTypes, checkSqliteSchema } from '../testing/contents-cases.ts';
import { connectPostgres } from '../testing/real-servers.ts';
import { createFolder } from '../testing.ts';

afterAll(createFolder());

const [postgres, redis] = [postgresDriver('real'), redisDriver('real')];

it.each([postgres, redis, sqliteDriver()])(
  '$title reports the net changes between two dumps, and restores the first dump',
  async (driver) => {
    const { actual, expected } = await runRandomWrites(driver, 4);
    expect(actual).toEqual(expected);
  },
);

describe('the contents of PostgreSQL', () => {
  it('restore unusual tables and values exactly', () => withClient(postgres.options, checkPostgresSchema));

  it('take a call back, copy its row within the unique keys, and restore all that', () =>
    withClient(postgres.options, async ({ sql, open }) => {
      await sql(`CREATE TABLE carts (item text); INSERT INTO carts VALUES ('it''s'); CREATE TABLE log (what json);
        CREATE TABLE "Seats" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, mail text, event int);
        CREATE UNIQUE INDEX ON "Seats" (lower(mail), event)`);
      const contents = await open();
      await sql(`DELETE FROM carts; INSERT INTO log VALUES ('{}'); INSERT INTO "Seats" (mail, event) VALUES ('a@b.example', 7)`);
      const tables = [{ store: 'postgres', table: 'Seats', kept: ['event'], varied: [] }];
      expect(await extrapolate(contents, await contents.takeChanges(), { times: 49, tables, undoesCall: true })).toBe(true);
      const read = () => sql('SELECT count(*)::int AS seats, (TABLE carts), (TABLE log) FROM "Seats" WHERE event = 7');
      expect(await read()).toEqual([{ seats: 49, item: "it's", what: null }]);
      expect([await contents.restore(), await read()]).toEqual([true, [{ seats: 0, item: "it's", what: null }]]);
    }));

  it('leave lastval() and serializable transactions alone, and give up on an open transaction', () =>
    withClient(postgres.options, async ({ sql, open }) => {
      await sql('CREATE TABLE a (id serial); CREATE TABLE b (id int GENERATED ALWAYS AS IDENTITY (CACHE 20)); CREATE ROLE app');
      await sql('GRANT ALL ON b, b_id_seq TO app; INSERT INTO b DEFAULT VALUES');
      const contents = await open();
      await contents.spreadCounters(7000);
      expect(await sql('SET ROLE app; INSERT INTO b DEFAULT VALUES; SELECT lastval()')).toEqual([{ lastval: '8000' }]);
      const other = await connectPostgres();
      await sql('BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO b DEFAULT VALUES');
      await other.query('BEGIN ISOLATION LEVEL SERIALIZABLE; INSERT INTO a DEFAULT VALUES; COMMIT');
      expect((await contents.takeChanges()).map(({ after }) => after)).toEqual([{ id: 7000 }, { id: 8000 }]);
      expect(await contents.restore()).toBe(false);
      await sql('COMMIT');
      expect(await contents.restore()).toBe(true);
      expect(await sql('INSERT INTO b DEFAULT VALUES RETURNING id')).toEqual([{ id: 21 }]);
    }));
});

describe('the contents of Redis', () => {
  it('cover each type, TTLs and a flush', () => withClient(redis.options, checkRedisTypes));

  it('cover streams, consumer groups, numbered databases and SWAPDB', () =>
    withClient(redis.options, async ({ redis, open }) => {
      await redis('XADD', 'events', '*', 'kind', 'old');
      await redis('XGROUP', 'CREATE', 'events', 'workers', 0);
      const contents = await open();
      const read = () => redis<unknown[] | null>('XREADGROUP', 'GROUP', 'workers', 'w', 'STREAMS', 'events', '>');
      const delivered = await read();
      expect([await contents.restore(), await read()]).toEqual([true, delivered]);
      await redis('XADD', 'events', '*', 'kind', 'new');
      expect((await contents.takeChanges())[0]?.after?.value).toEqual([{ kind: 'old' }, { kind: 'new' }]);
      await redis('SWAPDB', 0, 3);
      expect((await contents.takeChanges()).map(({ table }) => table)).toEqual(['3/events', 'events']);
      expect([await contents.restore(), await read()]).toEqual([true, delivered]);
      expect(await redis('INFO', 'keyspace')).not.toContain('db3');
    }));
});

describe('the contents of SQLite', () => {
  it('restore unusual tables and values exactly', () => withClient(sqliteDriver().options, checkSqliteSchema));

  it('name the instance if there are several, and need no open connection', () =>
    withClient({ ...sqliteDriver().options, nodes: 2 }, async ({ evaluate, open, sim }) => {
      for (const instance of ['n1', 'n2']) await evaluate("db.exec('PRAGMA journal_mode = WAL; CREATE TABLE t (v)')", instance);
      const contents = await open();
      await evaluate("db.exec('INSERT INTO t VALUES (1); BEGIN; INSERT INTO t VALUES (2)')", 'n2');
      sim.kill('n2');
      await sim.sleep(10);
      expect(await contents.takeChanges()).toEqual([{ store: 'sqlite', table: 'n2/t', keyColumns: [], before: null, after: { v: 1 } }]);
      sim.start('n2');
      await sim.sleep(100);
      await evaluate('db.close()', 'n2');
      expect(await contents.restore()).toBe(true);
      expect(await evaluate("return open('app.db').prepare('SELECT * FROM t').all()", 'n2')).toEqual([]);
    }));
});
