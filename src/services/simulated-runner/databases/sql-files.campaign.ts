/** Files that only psql or a migration tool could run reach the real servers with the same effect. */
import { writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { threadedServers } from '../../../../test/support/threaded-servers.ts';
import { simulateProgram } from '../search/simulate-program.ts';
import { createFolder, folder } from '../testing.ts';

afterAll(createFolder());

function file(name: string, content: string | Buffer): URL {
  const url = new URL(name, folder);
  writeFileSync(url, content);
  return url;
}

function rowsAfter(server: 'postgres' | 'mysql', setup: URL, query: string, database?: string): Promise<unknown> {
  const program = { entry: file('idle.mjs', ''), nodes: 1, seeds: 1, databases: [server], engine: 'real' as const, setup };
  return simulateProgram({ ...program, ...(database && { servers: { [server]: { databases: [database] } } }) }, (_, { sql }) => sql(query));
}

it('PostgreSQL takes a script that creates a database, includes a file and uses a new value of an enum', async () => {
  file('included.sql', "CREATE TYPE kind AS ENUM ('a'); CREATE TABLE t (k kind); ALTER TABLE t OWNER TO app;");
  const lines = [
    'CREATE DATABASE shop; CREATE DATABASE other;',
    '\\connect shop',
    '\\ir included.sql',
    "ALTER TYPE kind ADD VALUE 'b';--> statement-breakpoint",
    "INSERT INTO t VALUES ('b');",
    'COPY t FROM STDIN WITH (FORMAT csv);\na\n\\.',
  ];
  expect(await rowsAfter('postgres', file('init.sql', lines.join('\n')), 'SELECT k FROM t', 'shop')).toEqual([{ k: 'b' }, { k: 'a' }]);
});

it.skipIf(threadedServers[0].lacks !== null)('MariaDB takes what Drizzle and MySQL 8 write, in Latin-1', async () => {
  const lines = [
    '/*!40101 SET NAMES latin1 */;',
    'CREATE TABLE `t` (`id` serial AUTO_INCREMENT NOT NULL, `name` text COLLATE utf8mb4_0900_as_cs) COLLATE=utf8mb4_0900_ai_ci;',
    '--> statement-breakpoint',
    "CREATE TRIGGER greet BEFORE INSERT ON t FOR EACH ROW BEGIN SET NEW.name = CONCAT(NEW.name, '!'); END",
    '--> statement-breakpoint',
    "INSERT INTO t (name) VALUES ('Köln');",
  ];
  const setup = file('drizzle.sql', Buffer.from(lines.join('\n'), 'latin1'));
  expect(await rowsAfter('mysql', setup, 'SELECT name FROM t')).toEqual([{ name: 'Köln!' }]);
});

it.skipIf(threadedServers[0].lacks !== null)('an error of syntax says that MariaDB stands in for MySQL', async () => {
  const setup = file('arrow.sql', 'CREATE TABLE t (j json, KEY ((CAST(j AS UNSIGNED ARRAY))));');
  await expect(rowsAfter('mysql', setup, 'DO 0')).rejects.toThrow('Next step: MariaDB stands in for MySQL');
});

it('PostgreSQL takes the output of pg_dumpall --clean from a server with another locale', async () => {
  const lines = [
    'DROP DATABASE IF EXISTS shop; DROP ROLE IF EXISTS postgres;',
    "CREATE ROLE postgres; ALTER ROLE postgres WITH SUPERUSER LOGIN PASSWORD 'other';",
    "CREATE DATABASE shop WITH TEMPLATE = template0 LOCALE = 'xx_XX.utf8';",
    '\\connect shop',
    'CREATE TABLE t AS SELECT 1 AS n;',
  ];
  expect(await rowsAfter('postgres', file('all.sql', lines.join('\n')), 'SELECT n FROM t', 'shop')).toEqual([{ n: 1 }]);
});

it.skipIf(threadedServers[0].lacks !== null)('a script may create a listed database, and its failure names MariaDB', async () => {
  const script = file('mysql-only.sql', 'CREATE DATABASE shop; USE shop;\nSELECT UUID_TO_BIN(UUID());');
  await expect(rowsAfter('mysql', script, 'SELECT 1', 'shop')).rejects.toThrow(/:2: .*UUID_TO_BIN.*on MariaDB/);
});
