/** Races within one statement are found on real servers, and their fixes pass. */
import mysql from 'mysql2/promise';
import { describe, expect, it, onTestFinished } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { openProxied } from '../support/database-servers.ts';
import { threadedServers } from '../support/threaded-servers.ts';
import { programIn, requireOf, STOCK, search, writeProject } from './projects.ts';

const POOLS = {
  postgres: `new (${requireOf('pg')}.Pool)().on('error', () => {})`,
  mysql: `${requireOf('mysql2/promise')}.createPool(process.env.DATABASE_URL)`,
};

/** Each operation sends one statement, and is refused if that fails. */
async function searchStatements(kind: keyof typeof POOLS, schema: string, statements: Record<string, string>, quick = true) {
  const folder = writeProject({
    'schema.sql': schema,
    'server.cjs': `const [pool, statements] = [${POOLS[kind]}, ${JSON.stringify(statements)}];
require('node:http').createServer((request, response) =>
  pool.query(statements[request.url.slice(1)] ?? 'SELECT 1').then(() => 200, () => 409).then((status) => response.writeHead(status).end()),
).listen(process.env.PORT);`,
  });
  const post =
    (name: string) =>
    ({ url }: { url: string }) =>
      fetch(new URL(name, url), { method: 'POST' });
  const operations = Object.fromEntries(Object.keys(statements).map((name) => [name, post(name)]));
  const program = programIn(folder, { entry: './server.cjs', databases: [kind], setup: './schema.sql', operations });
  const { findings, gaps, notTested } = await search(program, { quick });
  return {
    causes: findings.map(({ name, cause }) => `${name} ${cause?.kind}`).sort(),
    names: findings.flatMap(({ name, aliases = [] }) => [name, ...aliases]),
    gaps,
    limits: notTested.filter((line) => line.includes('within one statement')),
  };
}

const postgresSchema = (lock: string, unique: string): string => `${STOCK}
CREATE FUNCTION take() RETURNS void LANGUAGE plpgsql AS $$ DECLARE had int; BEGIN
  SELECT amount INTO had FROM stock ${lock}; UPDATE stock SET amount = had - 1; END $$;
CREATE TABLE seats (id serial PRIMARY KEY, seat int ${unique});
CREATE FUNCTION check_seat() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  IF (SELECT count(*) FROM seats WHERE seat = NEW.seat) > 1 THEN RAISE 'taken'; END IF; RETURN NEW; END $$;
CREATE CONSTRAINT TRIGGER one AFTER INSERT ON seats INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION check_seat();
CREATE TABLE tags (id serial PRIMARY KEY, name text ${unique});
CREATE TABLE bills (id serial PRIMARY KEY, n int);`;

const STATEMENTS = {
  take: 'SELECT take()',
  refill: 'UPDATE stock SET amount = amount + 10',
  book: 'INSERT INTO seats (seat) VALUES (7)',
  tag: "INSERT INTO tags (name) SELECT 'a' WHERE NOT EXISTS (SELECT 1 FROM tags WHERE name = 'a') ON CONFLICT DO NOTHING",
  bill: 'INSERT INTO bills (n) SELECT coalesce(max(n), 0) + 1 FROM bills',
};

describe.skipIf(whyNoFence() !== null)('statements in autocommit (needs namespaces)', () => {
  it.each([true, false])('race in a function, a deferred trigger and a subquery of PostgreSQL (quick: %s)', async (quick) => {
    const { causes, names } = await searchStatements('postgres', postgresSchema('', ''), STATEMENTS, quick);
    expect(causes).toEqual([
      'race:bill+bill:bills duplicate number',
      'race:book+book:seats check-then-insert',
      'race:tag+tag:tags check-then-insert',
      'race:take+take:stock lost update',
    ]);
    expect(names).toContain('race:refill+take:stock');
  });

  it('race at a limit that only a trigger counts', async () => {
    const { causes } = await searchStatements('postgres', postgresSchema('', '').replace('> 1 THEN', '> 50 THEN'), {
      book: STATEMENTS.book,
    });
    expect(causes).toEqual(['race:book+book:seats check-then-insert']);
  });

  it('pass with locks and unique indexes', async () => {
    const statements = { ...STATEMENTS, bill: `SELECT pg_advisory_xact_lock(1); ${STATEMENTS.bill}` };
    const result = await searchStatements('postgres', postgresSchema('FOR UPDATE', 'UNIQUE'), statements, false);
    expect(result).toMatchObject({ causes: [], gaps: [], limits: [] });
  });

  it('are named if they commit by themselves', async () => {
    const schema = `${postgresSchema('', '')} CREATE PROCEDURE take_now() LANGUAGE plpgsql AS $$ BEGIN PERFORM take(); COMMIT; END $$;`;
    const { limits } = await searchStatements('postgres', schema, { take: 'CALL take_now()', bill: `BEGIN; ${STATEMENTS.bill}; COMMIT` });
    expect(limits.sort()).toEqual([
      expect.stringMatching(/`BEGIN; INSERT.*with BEGIN/),
      expect.stringMatching(/`CALL take_now.*by itself/),
    ]);
  });

  it.skipIf(threadedServers[0].lacks !== null)('race in MariaDB unless InnoDB locks what they read (needs MariaDB)', async () => {
    const take = 'DECLARE had int; SELECT amount INTO had FROM stock; UPDATE stock SET amount = had - 1;';
    const schema = `${STOCK} CREATE TABLE bills (id serial PRIMARY KEY, n int); CREATE TABLE old (id serial PRIMARY KEY, n int) ENGINE MyISAM;
CREATE TABLE seats (id serial PRIMARY KEY, seat int);
CREATE TRIGGER one BEFORE INSERT ON seats FOR EACH ROW BEGIN DECLARE n int;
  SELECT count(*) INTO n FROM seats WHERE seat = NEW.seat; IF n > 0 THEN SIGNAL SQLSTATE '45000'; END IF; END;
CREATE FUNCTION take() RETURNS int DETERMINISTIC BEGIN ${take} RETURN 1; END;
CREATE PROCEDURE take_now() BEGIN ${take} END;`;
    const { bill, book } = STATEMENTS;
    const statements = { take: 'SELECT take()', call: 'CALL take_now()', book, bill, old: bill.replaceAll('bills', 'old') };
    const { causes, limits } = await searchStatements('mysql', schema, statements);
    expect(causes).toEqual([
      'race:book+book:seats check-then-insert',
      'race:call+take:stock lost update',
      'race:take+take:stock lost update',
    ]);
    expect(limits.sort()).toEqual([expect.stringMatching(/`CALL take_now.*by itself/), expect.stringMatching(/INTO old.*MyISAM/)]);
  });
});

it.skipIf(threadedServers[0].lacks !== null)('a slow function or trigger of MariaDB races without any hold (needs MariaDB)', async () => {
  const { host, port, close } = await openProxied('mysql');
  const pool = mysql.createPool({ host, port, user: 'app', database: 'shop', multipleStatements: true });
  onTestFinished(() => pool.end().then(close));
  await pool.query(`${STOCK} CREATE TABLE seats (seen int);
CREATE TRIGGER one BEFORE INSERT ON seats FOR EACH ROW BEGIN DECLARE n int; SELECT count(*) INTO n FROM seats; DO SLEEP(1); SET NEW.seen = n; END;
CREATE FUNCTION take() RETURNS int DETERMINISTIC BEGIN
  DECLARE had int; SELECT amount INTO had FROM stock; DO SLEEP(1); UPDATE stock SET amount = had - 1; RETURN 1; END`);
  await Promise.all(['SELECT take()', 'INSERT INTO seats VALUES (9)'].flatMap((sql) => [pool.query(sql), pool.query(sql)]));
  expect((await pool.query('SELECT amount, seen FROM stock, seats'))[0]).toEqual(Array(2).fill({ amount: 99, seen: 0 }));
});
