/** `recover reapply` on PostgreSQL keeps the histories of both sides apart: those of an entity, and those of the schema. */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { ENTITY_CASES } from '../support/entity-cases.ts';
import { connect, splitPostgres } from '../support/split-postgres.ts';

type Split = Awaited<ReturnType<typeof splitPostgres>>;

const CASES = ['before', 'after'].flatMap((time) => ENTITY_CASES.map((entry) => ({ ...entry, time, name: `${entry.name}, ${time}` })));

/** Each case also gets its own versions, because an equal number would count as a reference. */
function inSchema(i: number, sql: string) {
  const id = hash('md5', `${i}`).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  return `SET search_path = case${i}; ${sql.replace(/\b\d\d\b/g, `${i + 1}$&`).replaceAll('$id', id)}`;
}

async function succeed({ lightcone }: Split, line: string, expectedCode = 0) {
  const { code, out, err } = await lightcone(line);
  expect(code, out + err).toBe(expectedCode);
}

/** Returns the outcome of each of the loser's transactions, by its id. */
async function reapply(split: Split, expectedCode = 0) {
  await succeed(split, 'recover reapply lightcone-recovery --apply', expectedCode);
  const outcomes = readFileSync(`${split.folder}/reapply.jsonl`, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  return (xid: number) => outcomes.find(({ transactions }) => transactions.includes(xid));
}

async function commitAll({ loser }: Split, statements: readonly string[]) {
  const xids: number[] = [];
  for (const sql of statements) xids.push(Number(await loser.sql(`${sql}; SELECT txid_current()`)));
  return xids;
}

describe.skipIf(missingFor('postgres').length > 0)('two histories (needs PostgreSQL)', { timeout: 600_000 }, () => {
  it('a write stays out if the winner touched its entity before or after the save, or if it follows a migration', async () => {
    const split = await splitPostgres([
      'CREATE TABLE ran (name text); CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE players (team int REFERENCES teams)',
      "CREATE TABLE gate (state text); INSERT INTO gate VALUES ('shut')",
      ...CASES.map(({ schema }, i) => `CREATE SCHEMA case${i}; ${inSchema(i, schema)}`),
    ]);
    const writes = CASES.flatMap(({ name, held, back }, i) =>
      [...held, ...back].map((sql) => ({ name, sql: inSchema(i, sql), state: held.includes(sql) ? 'skipped' : 'applied' })),
    );
    const xids = await commitAll(
      split,
      writes.map(({ sql }) => sql),
    );
    const others = await commitAll(split, [
      'INSERT INTO teams VALUES (77777)',
      "INSERT INTO players VALUES (77777); UPDATE gate SET state = 'open'",
      'CREATE INDEX ON ran (name)',
      "INSERT INTO ran VALUES ('add-index')",
    ]);
    const winnerWrites = (time: string) => CASES.flatMap((entry, i) => (entry.time === time ? [inSchema(i, entry.winner)] : [])).join('; ');
    await split.winner.sql(winnerWrites('before'));
    await succeed(split, `${split.applying} --hosts hosts.json`);
    // A session reports no statistics until it is idle outside a transaction.
    const client = await connect(split.winner);
    await client.query(`BEGIN; ${winnerWrites('after')}; COMMIT; BEGIN; SELECT FROM public.gate FOR UPDATE`);

    const outcomeOf = await reapply(split, 3);
    const outcomes = xids.map((xid, i) => ({ ...outcomeOf(xid), expected: writes[i] }));
    expect(outcomes.filter(({ state, expected }) => state !== expected.state)).toEqual([]);
    expect(others.map((xid) => outcomeOf(xid).state)).toEqual(['applied', 'busy', 'skipped', 'skipped']);

    // The second run must not take the team that the first run put back for a write of the winner.
    await client.query('COMMIT');
    const laterOutcomeOf = await reapply(split);
    expect(others.map((xid) => laterOutcomeOf(xid).state)).toEqual(['earlier', 'applied', 'skipped', 'skipped']);
  });
});
