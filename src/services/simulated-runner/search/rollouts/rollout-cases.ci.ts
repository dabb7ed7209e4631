/** What a rollout finds and what it excuses, on small services. This file takes minutes. */
import assert from 'node:assert/strict';
import pg from 'pg';
import { afterAll, describe, expect, it } from 'vitest';
import type { CheckContext, DatabaseAddresses, OperationContext } from '../../../definition/index.ts';
import { operationsFor, searchRollouts, servingActions, upgradeOf, WITH_POSTGRES } from '../../testing/releases.ts';
import { createFolder } from '../../testing.ts';
import { shrinkInTime } from '../shrinking.ts';

afterAll(createFolder());

const onPostgres = (actions: string): string => servingActions(actions, WITH_POSTGRES);
const postgres = { databases: ['postgres'], setup: 'new/migrations' };
const NOTES = { 'migrations/1.sql': 'CREATE TABLE notes (id text, body text);' };
const ADD = `add: (key) => rows('INSERT INTO notes (id, body) VALUES ($1, $1)', key)`;

describe('what is no finding', () => {
  it('an operation that only one release has', async () => {
    const releaseWith = (name: string) => ({ 'server.mjs': servingActions(`{ both: () => 1, ${name}: () => 1 }`) });
    const [old, changes] = [releaseWith('gone'), releaseWith('fresh')];
    const { outcome, judged } = await searchRollouts(upgradeOf(old, changes, { operations: operationsFor('both', 'gone', 'fresh') }), 8);
    expect([outcome, judged.rollouts?.operations]).toEqual([['pass'], { both: ['both'], old: ['gone'], new: ['fresh'] }]);
  });

  it('releases without a common operation, which are no pass either', async () => {
    const releaseWith = (name: string) => ({ 'server.mjs': servingActions(`{ ${name}: () => 1 }`) });
    const [old, changes] = [releaseWith('gone'), releaseWith('fresh')];
    const { outcome } = await searchRollouts(upgradeOf(old, changes, { operations: operationsFor('gone', 'fresh') }), 2);
    expect(outcome).toEqual(['unknown', expect.stringContaining('no operation succeeds on both releases')]);
  });

  it('an operation that the new release has broken, which is no pass either', async () => {
    const releaseWith = (value: string) => ({ 'server.mjs': servingActions(`{ both: () => 1, put: () => ${value} }`) });
    const [old, changes] = [releaseWith('1'), releaseWith('missing')];
    const { outcome } = await searchRollouts(upgradeOf(old, changes, { operations: operationsFor('both', 'put') }), 1);
    expect(outcome).toEqual(['unknown', expect.stringContaining('put works on the old release, but gets HTTP_500 on the new one')]);
  });

  it('a race that each release has alone', async () => {
    const claim = `async claim(key) {
      if ((await rows('SELECT FROM seats WHERE id = $1', key)).length === 0) await rows('INSERT INTO seats VALUES ($1)', key);
      return 1;
    }`;
    const old = { 'server.mjs': onPostgres(`{ ${claim} }`), 'migrations/1.sql': 'CREATE TABLE seats (id text PRIMARY KEY);' };
    const errors = new Set<string | null>();
    const check = ({ history }: CheckContext) => void history.map(({ error }) => errors.add(error));
    const { outcome } = await searchRollouts(upgradeOf(old, {}, { ...postgres, operations: operationsFor('claim'), check }), 20);
    expect([outcome, errors]).toEqual([['pass'], new Set([null, 'HTTP_500'])]);
  });

  it('a bug that the release fixes', async () => {
    const old = { ...NOTES, 'server.mjs': onPostgres(`{ add: (key) => rows('INSERT INTO notes (id) VALUES ($1)', key) }`) };
    const check = async ({ sql }: CheckContext) =>
      assert.ok((await sql('SELECT FROM notes WHERE body IS NULL')).length === 0, 'empty note');
    const simulated = upgradeOf(old, { 'server.mjs': onPostgres(`{ ${ADD} }`) }, { ...postgres, operations: operationsFor('add'), check });
    const { outcome, judged } = await searchRollouts(simulated, 4);
    expect([outcome, judged.rollouts?.notes]).toEqual([
      ['pass'],
      ['check:empty-note is no finding, because only the previous release has it'],
    ]);
  });

  it('a login of `prepare` that no new process knows, which is no pass either', async () => {
    const old = { 'server.mjs': servingActions('{ login: () => (isIn = true), me: () => isIn }', 'let isIn;') };
    const definition = { nodes: 1, prepare: ({ url }: OperationContext) => fetch(`${url}/login`), operations: operationsFor('me') };
    const { outcome } = await searchRollouts(upgradeOf(old, {}, definition), 2);
    expect(outcome).toEqual(['unknown', expect.stringContaining('no rollout has tested me on a replaced instance')]);
  });

  it('sessions in memory, which any restart loses', async () => {
    const old = {
      'server.mjs': servingActions(
        '{ login: (key) => seen.add(key).size, me: (key) => seen.has(key) || undefined }',
        'const seen = new Set();',
      ),
    };
    const visit = async ({ url, id }: OperationContext) => {
      await fetch(`${url}/login/${id}`);
      assert.equal((await fetch(`${url}/me/${id}`)).status, 200);
    };
    expect((await searchRollouts(upgradeOf(old, {}, { operations: { visit, ...operationsFor('login', 'me') } }), 12)).outcome).toEqual([
      'pass',
    ]);
  });
});

describe('what the other release cannot handle', () => {
  it('a row under another key, although the operation may also find none by right', async () => {
    const server = (prefix: string) =>
      onPostgres(`{ add: (key) => rows('INSERT INTO notes (id) VALUES ($1)', '${prefix}' + key),
        get: async (key) => (await rows('SELECT id FROM notes WHERE id = $1', '${prefix}' + key))[0] }`);
    const operations = operationsFor('get', 'add');
    const simulated = upgradeOf({ ...NOTES, 'server.mjs': server('a') }, { 'server.mjs': server('b') }, { ...postgres, operations });
    const { outcome, judged } = await searchRollouts(simulated, 6);
    expect(outcome).toEqual(['violation', 'upgrade:get']);
    // Without `add`, the operation would fail on each release alone.
    assert(judged.verdict === 'violation');
    const { small } = await shrinkInTime(simulated, judged.failure, { limitMs: 1, nowMs: () => 0 });
    expect(small.replay.plan.workload.planned).toMatchObject([{ op: { f: 'add' } }, { op: { f: 'get' } }]);
  });

  it('a token from the first request of an operation, in its second', async () => {
    const server = (version: string) => servingActions(`{ login: () => '${version}', me: (token) => token === '${version}' || undefined }`);
    const visit = async ({ url }: OperationContext) => fetch(`${url}/me/${await (await fetch(`${url}/login`)).json()}`);
    const simulated = upgradeOf({ 'server.mjs': server('a') }, { 'server.mjs': server('b') }, { operations: { visit } });
    expect((await searchRollouts(simulated, 4)).outcome).toEqual(['violation', 'upgrade:visit']);
  });

  it('a renamed column, although the handler catches the error', async () => {
    const server = (column: string) => onPostgres(`{ list: () => rows('SELECT ${column} FROM notes').catch(() => []) }`);
    const changes = { 'server.mjs': server('text'), 'migrations/2.sql': 'ALTER TABLE notes RENAME body TO text;' };
    const simulated = upgradeOf({ ...NOTES, 'server.mjs': server('body') }, changes, { ...postgres, operations: operationsFor('list') });
    expect((await searchRollouts(simulated, 1)).outcome).toEqual(['violation', 'upgrade:notes:42703']);
  });

  it.each([
    ['{}', ['violation', 'upgrade:repeated:pay.example']],
    [`{ 'idempotency-key': key }`, ['pass']],
  ])('the mark of a charge under another key, with the headers %s', async (headers, expected) => {
    const server = (prefix: string) =>
      onPostgres(`{ async pay(key) {
        const isFirst = (await rows('INSERT INTO paid VALUES ($1) ON CONFLICT DO NOTHING RETURNING id', '${prefix}' + key)).length > 0;
        if (isFirst) await fetch('https://pay.example/charges', { method: 'POST', body: key, headers: ${headers} });
        return 1;
      } }`);
    const old = { 'server.mjs': server('a'), 'migrations/1.sql': 'CREATE TABLE paid (id text PRIMARY KEY);' };
    const definition = { ...postgres, operations: operationsFor('pay'), hosts: { 'https://pay.example': () => Response.json({}) } };
    expect((await searchRollouts(upgradeOf(old, { 'server.mjs': server('b') }, definition), 3)).outcome).toEqual(expected);
  });

  it('a column that only a deletion uses, which works once', async () => {
    const server = (column: string) =>
      onPostgres(
        `{ ping: () => 1, remove: async () => (await rows('SELECT FROM notes'))[0] && rows('DELETE FROM notes RETURNING ${column}') }`,
      );
    const old = { 'server.mjs': server('body'), 'migrations/1.sql': `${NOTES['migrations/1.sql']} INSERT INTO notes VALUES (1, 1);` };
    const changes = { 'server.mjs': server('text'), 'migrations/2.sql': 'ALTER TABLE notes RENAME body TO text;' };
    const simulated = upgradeOf(old, changes, { ...postgres, operations: operationsFor('ping', 'remove') });
    expect((await searchRollouts(simulated, 50, { keepGoing: false })).outcome).toEqual(['violation', 'upgrade:notes:42703']);
  });

  it('a second format, although the first is accepted', async () => {
    const server = (version: string) => servingActions(`{ login: () => '${version}', me: (token) => token === '${version}' || undefined }`);
    const visit = async ({ url }: OperationContext) => fetch(`${url}/me/${await (await fetch(`${url}/login`)).json()}`);
    const definition = {
      operations: { visit, other: visit },
      accept: { 'upgrade:visit': 'users log in again', 'upgrade:other': 'so do these' },
    };
    const { outcome, judged } = await searchRollouts(
      upgradeOf({ 'server.mjs': server('a') }, { 'server.mjs': server('b') }, definition),
      1,
    );
    expect([outcome, judged.accepted.map(({ name }) => name).sort()]).toEqual([['pass'], ['upgrade:other', 'upgrade:visit']]);
  });

  it('a lock under another name, by the serial comparison', async () => {
    const server = (lock: number) =>
      onPostgres(`{ async add() {
        const client = await db.connect();
        await client.query('BEGIN; SELECT pg_advisory_xact_lock(${lock})');
        const [{ total }] = (await client.query('SELECT total FROM totals')).rows;
        await client.query('UPDATE totals SET total = $1', [total + 1]);
        await client.query('COMMIT');
        client.release();
        return 1;
      } }`);
    const old = { 'server.mjs': server(1), 'migrations/1.sql': 'CREATE TABLE totals AS SELECT 0 AS total;' };
    const definition = { ...postgres, operations: operationsFor('add'), compare: true };
    const { outcome, text } = await searchRollouts(upgradeOf(old, { 'server.mjs': server(2) }, definition), 1);
    expect([outcome, text]).toEqual([['violation', 'race:add+add:totals'], expect.stringContaining('Neither release has it alone.')]);
    expect((await searchRollouts(upgradeOf(old, {}, definition), 1)).outcome).toEqual(['pass']);
  });

  it('a value at which a process exits', async () => {
    const server = (known: string) =>
      onPostgres(`{ add: (key) => rows("INSERT INTO notes VALUES ($1, '${known.at(-1)}')", key) }`) +
      `setInterval(async () => (await rows('SELECT body FROM notes')).every(({ body }) => '${known}'.includes(body)) || process.exit(1), 300);`;
    const simulated = upgradeOf(
      { ...NOTES, 'server.mjs': server('a') },
      { 'server.mjs': server('ab') },
      { ...postgres, operations: operationsFor('add') },
    );
    expect((await searchRollouts(simulated, 2)).outcome).toEqual(
      expect.arrayContaining(['violation', expect.stringMatching(/^upgrade:(exit|add)$/)]),
    );
  });
});

describe('services that call each other', () => {
  const api = (path: string) =>
    servingActions(`{ async buy() {
      const response = await fetch('http://prices:8080/${path}/1', { headers: { connection: 'close' } });
      if (!response.ok) throw new Error('no price');
      return response.json();
    } }`);
  const prices = (...paths: string[]) => servingActions(`{ ${paths.map((path) => `${path}: () => process.env.HOSTNAME`)} }`);
  const definitionWith = (nodes: number) => ({
    services: { api: { entry: 'new/api.mjs', nodes: 2 }, prices: { entry: 'new/prices.mjs', nodes } },
    operations: operationsFor('buy'),
  });
  const old = { 'api.mjs': api('price'), 'prices.mjs': prices('price') };

  it('a route that is gone fails, and the report names the call', async () => {
    const { outcome, text } = await searchRollouts(
      upgradeOf(old, { 'api.mjs': api('quote'), 'prices.mjs': prices('quote') }, definitionWith(2)),
      4,
    );
    expect([outcome, text]).toEqual([['violation', 'upgrade:buy'], expect.stringMatching(/prices-\d \((old|new)\) answered: 404/)]);
  });

  it.each([1, 2])('no request fails merely because one of %i instances is replaced, and each gets calls', async (nodes) => {
    let mostCallees = 0;
    const check = ({ history }: CheckContext) => {
      assert.deepEqual(
        history.filter(({ ok }) => !ok),
        [],
      );
      mostCallees = Math.max(mostCallees, new Set(history.slice(0, 5).map(({ value }) => value)).size);
    };
    expect((await searchRollouts(upgradeOf(old, {}, { ...definitionWith(nodes), check }), 12)).outcome).toEqual(['pass']);
    expect(mostCallees).toBe(nodes);
  });

  it('a new service starts before those that call it', async () => {
    const before = { 'api.mjs': servingActions(`{ buy: () => 'free' }`) };
    const { outcome, judged } = await searchRollouts(upgradeOf(before, old, definitionWith(1)), 8);
    expect([outcome, judged.rollouts?.seeds.mixed]).toEqual([['pass'], 8]);
  });
});

describe('the migrations', () => {
  const old = { ...NOTES, 'server.mjs': onPostgres(`{ ${ADD} }`) };
  const definition = { ...postgres, operations: operationsFor('add') };
  const script = (sql: string) => `${WITH_POSTGRES} await db.query(${JSON.stringify(sql)}); await db.end();`;
  const TAGGED = onPostgres(`{ add: (key) => rows('INSERT INTO notes (id, tag) VALUES ($1, $1)', key) }`);

  it('fail on the rows that the old release has left', async () => {
    const changes = {
      'migrations/2.sql': 'CREATE UNIQUE INDEX ON notes (id);',
      'server.mjs': old['server.mjs'].replace("$1)'", "$1) ON CONFLICT DO NOTHING'"),
    };
    const { outcome, text } = await searchRollouts(upgradeOf(old, changes, definition), 1);
    expect([outcome, text]).toEqual([['violation', 'upgrade:migration'], expect.stringContaining('could not create unique index')]);
  });

  it('do not have a file that was changed after it was applied', async () => {
    const changes = { 'migrations/1.sql': 'CREATE TABLE notes (id text, body text, tag text);', 'server.mjs': TAGGED };
    const { outcome, text, judged } = await searchRollouts(upgradeOf(old, changes, definition), 1);
    expect([outcome, text]).toEqual([['violation', 'upgrade:notes:42703'], expect.stringContaining('No migration has changed notes.')]);
    expect(judged.rollouts?.notes).toEqual(['migrations/1.sql has changed, but was applied already, so it does not run']);
  });

  it('run the commands of setup again, without those that load test data', async () => {
    const files = {
      ...old,
      'package.json': '{}',
      'up.mjs': script('CREATE TABLE IF NOT EXISTS notes (id text, body text)'),
      'seed.mjs': script('TRUNCATE notes'),
    };
    const changes = {
      'server.mjs': TAGGED,
      'up.mjs': script('CREATE TABLE IF NOT EXISTS notes (id text, body text); ALTER TABLE notes ADD IF NOT EXISTS tag text'),
    };
    const check = async ({ sql, history }: CheckContext) => assert.equal((await sql('SELECT FROM notes')).length, history.length);
    const simulated = upgradeOf(files, changes, { ...definition, setup: { command: 'node up.mjs && node seed.mjs' }, check });
    const { outcome, judged } = await searchRollouts(simulated, 4);
    expect([outcome, judged.rollouts?.seeds.migrated]).toEqual([['pass'], 4]);
  });

  it.each([
    ['CREATE TABLE notes (id text, body text)', /it fails \(.*already exists/],
    ['SELECT 1;\nDROP TABLE IF EXISTS notes; CREATE TABLE notes (id text, body text)', /it sends DROP TABLE/],
    ['CREATE TABLE IF NOT EXISTS notes (id text, body text); DELETE FROM notes', /it sends DELETE FROM notes/],
  ])('cannot be a script that only works once: %s', async (sql, reason) => {
    const files = { ...old, 'up.mjs': script(sql) };
    const rejected = searchRollouts(upgradeOf(files, {}, { ...definition, setup: 'new/up.mjs' }), 1);
    await expect(rejected).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringMatching(reason) });
    const named = { ...definition, setup: 'new/up.mjs', upgradeFrom: { from: './old', migrate: [] } };
    expect((await searchRollouts(upgradeOf(files, {}, named), 1)).outcome).toEqual(['pass']);
  });

  it('cannot be a whole schema that was rewritten', async () => {
    const files = { ...old, 'schema.sql': NOTES['migrations/1.sql'] };
    const changes = { 'schema.sql': 'CREATE TABLE notes (id text, body text, tag text);' };
    const rejected = searchRollouts(upgradeOf(files, changes, { ...definition, setup: 'new/schema.sql' }), 1);
    await expect(rejected).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringMatching(/new\/schema.sql.*upgradeFrom/) });
  });

  const CREATE = 'CREATE TABLE IF NOT EXISTS notes (id text, body text);';
  const WITHOUT_BODY = onPostgres(`{ add: (key) => rows('INSERT INTO notes (id) VALUES ($1)', key) }`);

  it('also run if a script with the name of a seed calls them', async () => {
    const scripts = { 'db:seed': 'npm run db:migrate && node fill.mjs', 'db:migrate': 'node up.mjs' };
    const files = { ...old, 'package.json': JSON.stringify({ scripts }), 'up.mjs': script(CREATE), 'fill.mjs': script('TRUNCATE notes') };
    const changes = { 'server.mjs': WITHOUT_BODY, 'up.mjs': script(`${CREATE} ALTER TABLE notes DROP IF EXISTS body`) };
    const { outcome, judged } = await searchRollouts(
      upgradeOf(files, changes, { ...definition, setup: { command: 'npm run db:seed' } }),
      1,
    );
    expect([outcome, judged.rollouts?.notes]).toEqual([['violation', 'upgrade:notes:42703'], [expect.stringContaining('`node fill.mjs`')]]);
  });

  it('are blamed for their lock, although they can run twice', async () => {
    const server = old['server.mjs'].replace('connectionString', 'query_timeout: 1000, connectionString');
    const changes = { 'up.mjs': script(`${CREATE} LOCK notes; SELECT pg_sleep(3)`) };
    const simulated = upgradeOf({ 'server.mjs': server, 'up.mjs': script(CREATE) }, changes, { ...definition, setup: 'new/up.mjs' });
    expect((await searchRollouts(simulated, 6, { keepGoing: false })).outcome).toEqual(['violation', 'upgrade:lock:notes']);
  });

  it.each([
    ['does nothing on a database in use', script('CREATE TABLE IF NOT EXISTS notes (id text)'), /the database still has notes.body/],
    [
      'swallows an error',
      `try { ${script(`${CREATE} SELECT 1 / (1 - count(*)) FROM pg_tables WHERE tablename = 'older'`)} } catch { process.exit(0); }`,
      /got error 22012/,
    ],
  ])('are no pass if a script %s', async (_, text, reason) => {
    const files = { ...old, 'up.mjs': script(`${CREATE} CREATE TABLE IF NOT EXISTS older ()`) };
    const simulated = upgradeOf(files, { 'server.mjs': WITHOUT_BODY, 'up.mjs': text }, { ...definition, setup: 'new/up.mjs' });
    expect((await searchRollouts(simulated, 1)).outcome).toEqual(['unknown', expect.stringMatching(reason)]);
  });

  it('are no pass if a function gives the old release the new schema', async () => {
    const setup = async ({ postgres: { url } }: DatabaseAddresses) => {
      const client = new pg.Client(url);
      await client.connect();
      await client.query('CREATE TABLE notes (id text)');
      await client.end();
    };
    const withPing = (text: string) => text.replace('{ add', '{ ping: () => 1, add');
    const own = { ...definition, setup, operations: operationsFor('add', 'ping') };
    const simulated = upgradeOf({ 'server.mjs': withPing(old['server.mjs']) }, { 'server.mjs': withPing(WITHOUT_BODY) }, own);
    expect((await searchRollouts(simulated, 1)).outcome).toEqual(['unknown', expect.stringContaining('the old release does not fit')]);
  });

  it('have a repeatable file of Flyway that has changed', async () => {
    const view = (columns: string) => `DROP VIEW IF EXISTS shown; CREATE VIEW shown AS SELECT ${columns} FROM notes;`;
    const reading = (column: string) => onPostgres(`{ add: () => rows('SELECT ${column} FROM shown') }`);
    const files = { 'migrations/V1__notes.sql': CREATE, 'migrations/R__view.sql': view('id, body'), 'server.mjs': reading('body') };
    const simulated = upgradeOf(files, { 'migrations/R__view.sql': view('id'), 'server.mjs': reading('id') }, definition);
    expect((await searchRollouts(simulated, 1)).outcome).toEqual(['violation', 'upgrade:shown:42703']);
  });

  it.each([
    ['ALTER TABLE notes ADD tag text;', ['pass'], ''],
    ['ALTER TABLE notes ADD tag text NOT NULL;', ['violation', 'upgrade:migration'], 'P3009'],
  ])('of Prisma are those that the previous release lacks: %s', async (sql, expected, advice) => {
    const schema = 'datasource db {\n provider = "postgresql"\n url = env("DATABASE_URL")\n}';
    const first = { 'prisma/schema.prisma': schema, 'prisma/migrations/1_notes/migration.sql': NOTES['migrations/1.sql'] };
    const files = { ...first, 'package.json': '{}', 'server.mjs': old['server.mjs'] };
    const changes = { 'server.mjs': TAGGED, 'prisma/migrations/2_tag/migration.sql': sql };
    const { outcome, text } = await searchRollouts(
      upgradeOf(files, changes, { ...definition, setup: { command: 'prisma migrate deploy' } }),
      1,
    );
    expect([outcome, text]).toEqual([expected, expect.stringContaining(advice)]);
  });

  it('may be a service that ends, which then runs first', async () => {
    const files = { ...old, 'up.mjs': script('SELECT') };
    const changes = { 'server.mjs': TAGGED, 'up.mjs': script('SELECT pg_sleep(3); ALTER TABLE notes ADD IF NOT EXISTS tag text') };
    const services = { api: { entry: 'new/server.mjs', nodes: 2 }, migrate: { entry: 'new/up.mjs', port: null } };
    const { outcome, judged } = await searchRollouts(upgradeOf(files, changes, { ...definition, services }), 6);
    expect([outcome, judged.rollouts?.operations.both]).toEqual([['pass'], ['add']]);
  });

  it.each([
    ['ADD tag text', ['pass']],
    ['RENAME body TO tag', ['violation', 'upgrade:add']],
  ])('of SQLite run on the disk of each instance, which keeps its rows: %s', async (change, expected) => {
    const open = `const db = new (await import('node:sqlite')).DatabaseSync(import.meta.dirname + '/notes.db');`;
    const server = (column: string) =>
      servingActions(`{ add: (key) => db.prepare('INSERT INTO notes (${column}) VALUES (?)').run(key).lastInsertRowid }`, open);
    const step = (version: number, sql: string) =>
      `if (db.prepare('PRAGMA user_version').get().user_version < ${version}) db.exec('${sql}; PRAGMA user_version = ${version}');`;
    const files = { 'package.json': '{}', 'server.mjs': server('body'), 'up.mjs': open + step(1, 'CREATE TABLE notes (body text)') };
    const changes = { 'server.mjs': server('tag'), 'up.mjs': files['up.mjs'] + step(2, `ALTER TABLE notes ${change}`) };
    const check = ({ history }: CheckContext) => assert.equal(new Set(history.map(({ value }) => value)).size, history.length);
    const own = { nodes: 1, setup: { command: 'node up.mjs' }, operations: operationsFor('add'), check };
    expect((await searchRollouts(upgradeOf(files, changes, own), 4)).outcome).toEqual(expected);
  });
});

describe('the seeds', () => {
  const old = { ...NOTES, 'server.mjs': onPostgres(`{ ${ADD} }`) };
  const changes = { 'migrations/2.sql': 'ALTER TABLE notes ADD tag text;' };
  const definition = { ...postgres, operations: operationsFor('add') };

  it('pass with an added column, and the third has a rollback', async () => {
    const { outcome, judged } = await searchRollouts(upgradeOf(old, changes, definition), 3);
    expect(outcome).toEqual(['pass']);
    expect(judged.rollouts).toMatchObject({ migrations: ['migrations/2.sql'], seeds: { all: 3, migrated: 3, mixed: 3, rolledBack: 1 } });
  });

  it('repeat to the byte in a process that is slow', async () => {
    expect((await searchRollouts(upgradeOf(old, changes, definition), 6, { jitter: true })).outcome).toEqual(['pass']);
  });

  it('have the faults that the program names', async () => {
    const { outcome, judged } = await searchRollouts(
      upgradeOf(old, changes, { ...definition, faults: ['kill', 'reset', 'partition'] }),
      24,
    );
    expect([outcome, judged.rollouts?.seeds.migrated]).toEqual([['pass'], 24]);
    expect(Object.keys(judged.faultCoverage?.effects ?? {}).sort()).toEqual(['kill', 'partition', 'reset']);
  });
});
