/** `lightcone recover reapply` on PostgreSQL, in the cases that the generated test cannot force. Each has its own table in one fork. */
import { appendFileSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { savedFiles } from '../../tools/drills/recover/scene.ts';
import type { PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { connect, splitPostgres } from '../support/split-postgres.ts';

const keyed = [
  'jobs',
  'credits',
  'locked',
  'grown',
  'narrowed',
  'gone',
  'with_ddl',
  'with_temp',
  'with_unlogged',
  'with_dropped',
  'dropped',
  'restored',
];
const SCHEMA = `${keyed.map((name) => `CREATE TABLE ${name} (id int PRIMARY KEY, v numeric); INSERT INTO ${name} VALUES (1, 0);`).join(' ')}
  CREATE TABLE names (id int PRIMARY KEY, name text UNIQUE); CREATE TABLE seats (id int PRIMARY KEY, seat text UNIQUE DEFERRABLE);
  CREATE TABLE ranks (id int PRIMARY KEY, rank int UNIQUE); INSERT INTO ranks SELECT g, g FROM generate_series(1, 9) g;
  CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  CREATE TABLE logins (name text COLLATE any_case PRIMARY KEY); INSERT INTO logins VALUES ('bob');
  CREATE TABLE posts (author text COLLATE "C" REFERENCES logins); CREATE TABLE notes (v text);
  CREATE SEQUENCE small MAXVALUE 100; CREATE SEQUENCE far; CREATE MATERIALIZED VIEW summary AS SELECT 1;
  CREATE UNLOGGED TABLE cache (id int); CREATE PUBLICATION everything FOR ALL TABLES WITH (publish = 'insert')`;

const LOSER = [
  'DELETE FROM jobs; INSERT INTO credits VALUES (2, 10)',
  ...['locked', 'grown', 'narrowed', 'gone'].map((name) => `UPDATE ${name} SET v = 1.25`),
  "INSERT INTO names VALUES (1, 'ann')",
  "INSERT INTO seats VALUES (1, '12A')",
  Array.from({ length: 9 }, (_, i) => `UPDATE ranks SET rank = rank + 1 WHERE id = ${9 - i}`).join('; '),
  'UPDATE with_ddl SET v = 1; CREATE VIEW added AS SELECT 1',
  'CREATE TEMP TABLE scratch (id int) ON COMMIT DROP; UPDATE with_temp SET v = 1',
  'UPDATE with_unlogged SET v = 1; INSERT INTO cache VALUES (1)',
  'UPDATE with_dropped SET v = 1; UPDATE dropped SET v = 1',
  'DROP TABLE dropped',
  'UPDATE restored SET v = 1',
  'DELETE FROM logins',
  'REFRESH MATERIALIZED VIEW summary',
  "ALTER SEQUENCE small MAXVALUE 1000; SELECT setval('small', 500), setval('far', 20000000)",
];

const expected = (locked: string, seats: string, applied: string) => [
  "the winner has it as the prepared transaction 'p'",
  'public.jobs: both sides changed or deleted the same row',
  locked,
  applied,
  'public.narrowed: the winner has dropped the column v',
  'public.gone: the winner has no such table',
  applied,
  seats,
  applied,
  'it also changed the schema, roles or large objects',
  applied,
  'public.cache: the table is unlogged, so it was never replicated',
  'it wrote to a table that was dropped or made unlogged afterwards',
  'it also changed the schema, roles or large objects',
  'public.restored: the winner has changed or deleted a row since it was saved',
  'public.logins: a row of public.posts refers to a row that it would remove (posts_author_fkey)',
  'it only refreshed a materialized view',
  'it also changed the schema, roles or large objects',
];

/** The state or the reason of each of these transactions, in the order of their ids. */
const outcomesIn = (path: string, xids: ReadonlySet<number>) =>
  readFileSync(path, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
    .flatMap(({ transactions, state, reason }) => transactions.flatMap((xid: number) => (xids.has(xid) ? [[xid, reason ?? state]] : [])))
    .sort(([a], [b]) => a - b)
    .map(([, outcome]) => outcome);

/** A collation of ICU needs an encoding, which the drills' servers lack. */
async function createSchema(server: PostgresServer) {
  await server.sql("UPDATE pg_database SET encoding = pg_char_to_encoding('UTF8')");
  await server.sql(SCHEMA);
}

describe.skipIf(missingFor('postgres').length > 0)('recover reapply (needs PostgreSQL)', { timeout: 180_000 }, () => {
  it('a transaction is put back only if all of it fits the winner as it is now', async () => {
    const xids = new Set<number>();
    const { loser, winner, lightcone, applying, folder } = await splitPostgres(createSchema, async (old) => {
      xids.add(
        Number(
          await old.sql(
            "BEGIN; INSERT INTO notes VALUES ('prepared')",
            "PREPARE TRANSACTION 'p'",
            'SELECT transaction FROM pg_prepared_xacts',
          ),
        ),
      );
    });
    await loser.sql("COMMIT PREPARED 'p'");
    for (const statements of LOSER) xids.add(Number(await loser.sql(`${statements}; SELECT txid_current()`)));
    await winner.sql('DELETE FROM jobs', "INSERT INTO names VALUES (2, 'ann')");
    const recovered = await lightcone(`${applying} --hosts hosts.json`);
    expect(recovered.code, recovered.out + recovered.err).toBe(0);
    await winner.sql(
      'DELETE FROM names; ALTER TABLE grown ADD more int DEFAULT 7; ALTER TABLE narrowed DROP v; DROP TABLE gone',
      'UPDATE restored SET v = 5',
      'UPDATE restored SET v = 0',
      "INSERT INTO posts VALUES ('BOB')",
    );
    const outcomes = (file: string) => outcomesIn(`${folder}/${file}`, xids);

    const dry = await lightcone('recover reapply lightcone-recovery');
    expect(dry.out).toMatch(
      /^Dry run, nothing was changed: 6 transactions would be put back, 12 skipped[\s\S]+reapply lightcone-recovery --apply\n$/,
    );
    expect(outcomes('reapply-dry-run.jsonl')).toEqual(expected('applied', 'applied', 'applied'));
    expect(await winner.sql('SELECT concat(count(*), (SELECT count(*) FROM pg_largeobject_metadata)) FROM names')).toBe('00');

    // A deferrable constraint does not see a duplicate that is not committed yet.
    const client = await connect(winner);
    await client.query("BEGIN; SELECT FROM locked FOR UPDATE; INSERT INTO seats VALUES (2, '12A')");
    const busy = 'it gave way to the clients of the winner each time';
    expect((await lightcone('recover reapply lightcone-recovery --apply')).code).toBe(3);
    expect(outcomes('reapply.jsonl')).toEqual(expected(busy, busy, 'applied'));
    await client.query('COMMIT; DELETE FROM names');
    const again = await lightcone(`recover reapply ${folder} --apply --json`);
    expect([again.code, JSON.parse(again.out).transactions]).toEqual([0, { applied: 1, earlier: 4, skipped: 13, busy: 0 }]);
    expect(outcomes('reapply.jsonl')).toEqual(
      expected('applied', 'public.seats: another row of the winner has this value of seats_seat_key', 'earlier'),
    );
    const rowsOf = (table: string) => `(SELECT coalesce(string_agg(t::text, '' ORDER BY id), '-') FROM ${table} t)`;
    expect(await winner.sql(`SELECT concat_ws(' ', ${['names', 'credits', 'grown', 'seats', 'with_ddl'].map(rowsOf).join()})`)).toBe(
      '- (1,0) (1,1.25,7) (2,12A) (1,0)',
    );

    expect(await winner.sql("SELECT concat(nextval('small'), ' ', nextval('far'))")).toBe('1 20000001');

    const refusal = async (more: string) => {
      const { code, err } = await lightcone(`recover reapply ${more}`);
      expect(code).toBe(2);
      return err;
    };
    expect(await refusal(`${folder} ${loser.address('postgres')}`)).toContain('is a standby or is fenced');
    expect(await refusal(`${folder} --keep x:1`)).toContain('has no option --keep');
    expect(await refusal('nowhere')).toContain('nowhere holds no recovery');
    appendFileSync(savedFiles(folder, '.rows.jsonl')[0] as string, '\n');
    expect(await refusal(folder)).toContain('has changed since it was saved');
  });
});
