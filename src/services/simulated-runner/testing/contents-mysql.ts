/** For tests: statements whose answers must not depend on whether `Contents` watches MySQL. */
import { loadMysql } from '../databases/mysql/queries.ts';
import type { Client } from './contents.ts';

const SCHEMA = [
  'CREATE TABLE tags (id int AUTO_INCREMENT PRIMARY KEY, name varchar(9) UNIQUE, uses int DEFAULT 0)',
  'CREATE TABLE counters (id int PRIMARY KEY, n int)',
  "INSERT INTO tags (name) VALUES ('a'), ('b')",
  'INSERT INTO counters VALUES (1, 10), (2, 20)',
  'CREATE FUNCTION bump() RETURNS int BEGIN UPDATE counters SET n = n + 1 WHERE id = 2; RETURN 1; END',
];

const STATEMENTS = [
  "INSERT INTO tags (name) VALUES ('b') ON DUPLICATE KEY UPDATE id = last_insert_id(id)",
  "INSERT INTO tags (name) VALUES ('a') ON DUPLICATE KEY UPDATE id = last_insert_id(id), uses = uses + 1",
  'UPDATE counters SET n = last_insert_id(n + 1) WHERE id = 1',
  'INSERT INTO counters VALUES (3, last_insert_id(77))',
  "INSERT INTO tags (name) VALUES ('c'), ('d'), ('e')",
  "INSERT IGNORE INTO tags (name) VALUES ('a'), ('much too long'), ('f')",
  "INSERT INTO tags (name) VALUES ('a')",
  "REPLACE INTO tags (name) VALUES ('c')",
  'REPLACE INTO counters VALUES (2, 20)',
  'REPLACE INTO counters VALUES (2, 21)',
  'INSERT INTO tags (name) SELECT n FROM counters LIMIT 2',
  'SELECT SQL_CALC_FOUND_ROWS id FROM tags ORDER BY id LIMIT 1',
  'UPDATE counters SET n = 21',
  'UPDATE tags, counters SET uses = last_insert_id(n), n = n + 1 WHERE tags.id = counters.id',
  'UPDATE tags SET uses = bump() WHERE id = 1',
  'DELETE FROM tags WHERE id > 4 RETURNING id',
  'BEGIN',
  'DELETE FROM counters',
  'ROLLBACK',
  'SHOW TRIGGERS',
  'SHOW DATABASES',
  'LOCK TABLES tags WRITE',
  "INSERT INTO tags (name) VALUES ('g')",
];

/** Returns all that a client can learn about each statement. `prepare` runs once the tables exist. */
export async function collectMysqlAnswers({ sql }: Client, prepare: () => Promise<unknown>): Promise<readonly unknown[]> {
  for (const statement of SCHEMA) await sql(statement);
  await prepare();
  const connection = await (await loadMysql()).createConnection('mysql://root@mysql/test');
  const ask = (statement: string): Promise<unknown> =>
    connection.query(statement).then(
      ([result]) => JSON.parse(JSON.stringify(result)),
      (error: Error) => error.message,
    );
  const answers: unknown[] = [];
  for (const statement of STATEMENTS) {
    const answer = await ask(statement);
    answers.push([statement, answer, await ask('SELECT ROW_COUNT(), FOUND_ROWS(), LAST_INSERT_ID(), @@warning_count')]);
  }
  // The lock on `tags` must not hold up a write to another table.
  await sql('SET lock_wait_timeout = 1');
  answers.push(await sql('UPDATE counters SET n = 0').catch((error: Error) => error.message));
  await connection.end();
  return answers;
}
