/** After `restore`, statements take the same locks as at the opening, and in the same order. */
import mysql from 'mysql2/promise';
import { afterAll, describe, expect, it } from 'vitest';
import { threadedServers } from '../../../../test/support/threaded-servers.ts';
import { type Client, mysqlDriver, postgresDriver, withClient } from '../testing/contents.ts';
import { checkPostgresSchema } from '../testing/contents-cases.ts';
import { createFolder } from '../testing.ts';
import { openContents } from './open-contents.ts';

afterAll(createFolder());

describe.skipIf(threadedServers[0].lacks !== null)('a restore of MySQL', () => {
  const connect = async () => (await mysql.createConnection('mysql://root@mysql/test')).on('error', () => undefined);

  it('leaves no deleted index record on which two locking reads of an absent key would queue', () =>
    withClient(mysqlDriver.options, async ({ sql, open }) => {
      await sql('CREATE TABLE keyed (id int PRIMARY KEY, code int UNIQUE)');
      await sql('CREATE TABLE unkeyed (code int, KEY (code))');
      await sql('INSERT INTO keyed VALUES (1, 1)');
      const contents = await open();
      const other = await connect();
      const cases = [
        ['keyed WHERE id = 2', 'INSERT INTO keyed VALUES (2, 2)'],
        ['keyed WHERE code = 3', 'UPDATE keyed SET code = 3'],
        ['keyed WHERE id = 4', 'INSERT INTO keyed VALUES (4, 4)', 'DELETE FROM keyed WHERE id = 4'],
        ['unkeyed WHERE code = 5', 'INSERT INTO unkeyed VALUES (5)'],
      ];
      for (const [rows, ...writes] of cases) {
        for (const write of writes) await sql(write);
        expect(await contents.restore()).toBe(true);
        await sql('BEGIN');
        await sql(`SELECT * FROM ${rows} FOR UPDATE`);
        expect((await other.query(`SELECT * FROM ${rows} FOR UPDATE NOWAIT`))[0]).toEqual([]);
        await sql('COMMIT');
      }
    }));

  it('keeps the original of each row that a service writes meanwhile', () =>
    withClient(mysqlDriver.options, async (client) => {
      await mysqlDriver.create(client);
      const contents = await client.open();
      const other = await connect();
      let isWriting = true;
      const writing = (async () => {
        for (let id = 1; isWriting; id++) await other.query(`INSERT INTO items VALUES (${id}, 0)`);
      })();
      await client.sim.sleep(50);
      expect(await contents.restore()).toBe(true);
      isWriting = false;
      await writing;
      expect([await contents.restore(), await mysqlDriver.dump(client)]).toEqual([true, []]);
    }));

  it('gives up if a snapshot of a service keeps deleted records from being purged', () =>
    withClient(mysqlDriver.options, async (client) => {
      await mysqlDriver.create(client);
      const contents = await client.open();
      await (await connect()).query('START TRANSACTION WITH CONSISTENT SNAPSHOT');
      await mysqlDriver.put(client, 1, 1);
      expect(await contents.restore()).toBe(false);
    }));
});

describe('a restore of PostgreSQL that keeps the order of rows', () => {
  const { options } = postgresDriver('real');
  const open: Client['open'] = () => openContents(options, [], { keepsRowOrder: true, watchesDdl: true });

  it.each(['ALTER TABLE t ADD m int', 'SET session_replication_role = replica; DROP TABLE t', 'CREATE ROLE tenant', 'SELECT lo_create(0)'])(
    'gives up after %s, although it reads the catalogs only after DDL',
    (statement) =>
      withClient(options, async ({ sql }) => {
        await sql('CREATE TABLE t (n int)');
        const contents = await open();
        await sql('INSERT INTO t VALUES (1)');
        expect(await contents.restore()).toBe(true);
        await sql(statement);
        expect(await contents.restore()).toBe(false);
      }),
  );

  it('gives a scan the rows in their first order, and the planner the first size of the table', () =>
    withClient(options, async ({ sql }) => {
      await sql('CREATE TABLE stock (item int PRIMARY KEY, n int); CREATE TABLE orders (item int REFERENCES stock)');
      await sql('INSERT INTO stock SELECT 50 - i, 0 FROM generate_series(1, 40) i; INSERT INTO orders VALUES (49)');
      const read = async () => [await sql('SELECT item FROM stock'), await sql("SELECT reltuples FROM pg_class WHERE relname ~ '^stock'")];
      const original = await read();
      const contents = await open();
      const writes = [
        'UPDATE stock SET n = 1 WHERE item = 49',
        'UPDATE stock SET n = n WHERE item = 47',
        'DELETE FROM stock WHERE item = 48',
      ];
      for (let round = 0; round < 90; round++) {
        await sql(writes[round % writes.length] as string);
        expect([await contents.restore(), await read()]).toEqual([true, original]);
      }
      expect(await sql("SELECT pg_relation_size('stock') <= 10 * 8192 AS is_small")).toEqual([{ is_small: true }]);
    }));

  it('restores unusual tables and values exactly', () => withClient(options, (client) => checkPostgresSchema({ ...client, open })));
});
