/** For tests: scenarios for `Contents` that run on a real server and on its stand-in. */
import assert from 'node:assert/strict';
import type { Change } from '../../database-changes/index.ts';
import type { Client } from './contents.ts';

export const summarize = (changes: readonly Change[]): unknown[] => changes.map(({ table, before, after }) => [table, before, after]);

const POSTGRES_SCHEMA = `
CREATE TYPE mood AS ENUM ('ok', 'sad');
CREATE SCHEMA "Odd one";
CREATE TABLE "Odd one"."a""%b" (
  t int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, twice int GENERATED ALWAYS AS (t * 2) STORED, big bigint, price numeric, ratio float8,
  bytes bytea, doc json, list int[], mood mood, at timestamptz);
CREATE TABLE date (id smallserial PRIMARY KEY);
CREATE TABLE child (parent int REFERENCES date ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF parts FOR VALUES FROM (10) TO (20);
CREATE TABLE audit (what text);
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO audit VALUES (TG_OP); RETURN NULL; END $$;
INSERT INTO "Odd one"."a""%b" (big, price, ratio, bytes, doc, list, mood, at)
  VALUES (9007199254740993, 1.10, 0.1::float8 + 0.2, '\\x00ff', '{"b":  1, "a": null}', '[2:3]={1,NULL}', 'sad', '2030-01-02 03:04:05.678901Z');
INSERT INTO date DEFAULT VALUES; INSERT INTO child VALUES (1), (1); INSERT INTO parts VALUES (1);
CREATE TRIGGER audit AFTER INSERT OR DELETE ON parts FOR EACH ROW EXECUTE FUNCTION audit();`;

export async function checkPostgresSchema({ sql, open }: Client): Promise<void> {
  const odd = '"Odd one"."a""%b"';
  const rows = [odd, 'date', 'child', 'parts', 'audit'].map((table) => `SELECT (r.*)::text FROM ${table} r`);
  const dump = () => sql(`${rows.join(' UNION ALL ')} ORDER BY 1`);
  await sql(POSTGRES_SCHEMA);
  await sql("SET timezone = 'Asia/Tokyo'; SET datestyle = 'German'");
  const original = await dump();
  const contents = await open();
  await sql('BEGIN; DELETE FROM date; ROLLBACK');
  await sql(`DELETE FROM ${odd}; UPDATE date SET id = 5; UPDATE parts SET id = 11`);
  const values = { big: '9007199254740993', price: 1.1, ratio: 0.1 + 0.2, bytes: '\\x00ff', doc: { b: 1, a: null }, list: [1, null] };
  assert.deepEqual(summarize(await contents.takeChanges()), [
    ['Odd one.a"%b', { t: 1, twice: 2, ...values, mood: 'sad', at: '2030-01-02T03:04:05.678901+00:00' }, null],
    ['audit', null, { what: 'DELETE' }],
    ['audit', null, { what: 'INSERT' }],
    ['child', { parent: 1 }, null],
    ['child', { parent: 1 }, null],
    ['child', null, { parent: 5 }],
    ['child', null, { parent: 5 }],
    ['date', { id: 1 }, null],
    ['date', null, { id: 5 }],
    ['parts', { id: 1 }, null],
    ['parts', null, { id: 11 }],
  ]);
  assert.deepEqual([await contents.restore(), await dump()], [true, original]);

  const nextIds = () =>
    sql(
      `WITH a AS (INSERT INTO ${odd} DEFAULT VALUES RETURNING t), b AS (INSERT INTO date DEFAULT VALUES RETURNING id) SELECT * FROM a, b`,
    );
  await contents.spreadCounters(7_310_101);
  assert.deepEqual(await nextIds(), [{ t: 7_310_101, id: 2 }]);
  await sql('TRUNCATE date RESTART IDENTITY CASCADE; CREATE TABLE IF NOT EXISTS audit (what text)');
  assert.deepEqual([await contents.restore(), await dump(), await nextIds()], [true, original, [{ t: 2, id: 2 }]]);

  await contents.takeChanges();
  await sql('CREATE TABLE later AS SELECT 1 AS n; DROP TABLE child');
  assert.deepEqual(summarize(await contents.takeChanges()), [
    ['child', null, { '(table)': 'dropped' }],
    ['later', null, { n: 1 }],
  ]);
  assert.equal(await contents.restore(), false);
}

export async function checkRedisTypes({ redis, open, sim }: Client): Promise<void> {
  await redis('HSET', 'hash', 'b', 1, 'a', 'é');
  await redis('RPUSH', 'list', 'b', 'a');
  await redis('SADD', 'set', 'b', 'a');
  await redis('ZADD', 'zset', 2.5, 'a', '-inf', 'b');
  await redis('SET', 'lock', 1, 'PX', 5000);
  const contents = await open();
  await sim.sleep(1000);
  assert.deepEqual([await contents.takeChanges(), await contents.restore()], [[], true]);
  assert.equal(await redis('TTL', 'lock'), 5);
  await sim.sleep(5001);
  assert.deepEqual(
    (await contents.takeChanges()).map(({ table, after }) => [table, after]),
    [['lock', null]],
  );
  for (let round = 0; round < 2; round++) {
    assert.equal(await contents.restore(), true);
    await redis('FLUSHALL');
    const seconds = (ttlMs: unknown): unknown => ttlMs && Math.round(Number(ttlMs) / 1000);
    assert.deepEqual(
      (await contents.takeChanges()).map(({ before }) => [before?.type, before?.value, seconds(before?.ttlMs)]),
      [
        ['hash', { a: 'é', b: '1' }, null],
        ['list', ['b', 'a'], null],
        ['string', '1', 5],
        ['set', ['a', 'b'], null],
        [
          'zset',
          [
            { member: 'b', score: '-inf' },
            { member: 'a', score: 2.5 },
          ],
          null,
        ],
      ],
    );
  }
}

const SQLITE_SCHEMA = `
PRAGMA foreign_keys = ON;
CREATE TABLE "a""b" (id INTEGER PRIMARY KEY AUTOINCREMENT, twice AS (id * 2) STORED, big, ratio, bytes, doc JSON, note);
CREATE TABLE child (parent REFERENCES "a""b" ON DELETE CASCADE);
CREATE TABLE pairs (a, b, c UNIQUE, PRIMARY KEY (b, a)) WITHOUT ROWID;
CREATE TABLE audit (what);
CREATE VIRTUAL TABLE search USING fts5 (words);
INSERT INTO "a""b" VALUES (1, 9007199254740993, 0.1 + 0.2, X'00ff', '{"a":  1}', 'é,' || char(10, 0) || '''');
INSERT INTO child VALUES (1), (1);
INSERT INTO pairs VALUES ('x', 1, 1);
CREATE TRIGGER audit AFTER INSERT ON pairs BEGIN INSERT INTO audit VALUES ('insert'); END;`;

export async function checkSqliteSchema({ evaluate, open }: Client): Promise<void> {
  const exec = (sql: string) => evaluate(`db.exec(${JSON.stringify(sql)})`);
  const select = (sql: string) => evaluate(`return db.prepare(${JSON.stringify(sql)}).all().map(Object.values).flat()`);
  const dump = () =>
    select(`SELECT quote(big) || quote(ratio) || quote(bytes) || doc || hex(note) FROM "a""b" UNION ALL SELECT rowid || parent FROM child
      UNION ALL SELECT a FROM pairs UNION ALL SELECT what FROM audit UNION ALL SELECT seq FROM sqlite_sequence`);
  await exec(SQLITE_SCHEMA);
  const original = await dump();
  const contents = await open();
  for (let round = 0; round < 2; round++) {
    await exec(`DELETE FROM "a""b"; REPLACE INTO pairs VALUES ('y', 1, 1)`);
    assert.deepEqual(summarize(await contents.takeChanges()), [
      ['a"b', { id: 1, twice: 2, big: '9007199254740993', ratio: 0.1 + 0.2, bytes: '\\x00ff', doc: { a: 1 }, note: "é,\n\0'" }, null],
      ['audit', null, { what: 'insert' }],
      ['child', { parent: 1 }, null],
      ['child', { parent: 1 }, null],
      ['pairs', { a: 'x', b: 1, c: 1 }, null],
      ['pairs', null, { a: 'y', b: 1, c: 1 }],
    ]);
    await contents.spreadCounters(7000);
    await exec('INSERT INTO "a""b" DEFAULT VALUES');
    assert.deepEqual([await contents.restore(), await dump(), await select('SELECT last_insert_rowid()')], [true, original, [7000]]);
  }

  await exec("BEGIN; INSERT INTO search VALUES ('a')");
  assert.deepEqual([await contents.takeChanges(), await contents.restore()], [[], false]);
  await exec('COMMIT; CREATE TABLE later AS SELECT 1 AS n');
  assert.deepEqual(summarize(await contents.takeChanges()), [
    ['later', null, { n: 1 }],
    ['search', null, { words: 'a' }],
  ]);
  assert.equal(await contents.restore(), false);
}
