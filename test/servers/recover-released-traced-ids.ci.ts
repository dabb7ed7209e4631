/**
 * `test/released/recovery-3` has two finished recoveries of release 04e750d8, without their reviews and PostgreSQL's full copy.
 * In each, both sides gave out the same order id, and the loser also stored that id in a payment. Each test builds the winner
 * anew, and expects what `reapply` of that release did.
 */
import { hash } from 'node:crypto';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { savedRecoveryIn } from '../../src/recovery/index.ts';
import { PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { RedisServer, redisProgram } from '../../tools/drills/table/redis-servers.ts';
import type { Stage } from '../../tools/drills/table/stage.ts';
import { lightcone } from '../support/command-line.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { clientOf, nodeOf } from '../support/split-redis.ts';

/** Copies the sample, verifies its four saved files, and returns the folder. */
async function openSample(stage: Stage, system: 'redis' | 'postgres'): Promise<string> {
  const folder = stage.path('recovery');
  cpSync(new URL(`../released/recovery-3/${system}`, import.meta.url), folder, { recursive: true });
  const { journal, files } = savedRecoveryIn(folder);
  const [{ digests } = { digests: {} }] = journal.kept;
  expect([Object.keys(digests).length, await files.firstChanged(digests, () => {})]).toEqual([4, null]);
  return folder;
}

async function reapply(folder: string, ...winner: readonly string[]): Promise<unknown> {
  const { code, out, err } = await lightcone(folder, ['recover', 'reapply', folder, ...winner, '--apply', '--json']);
  expect(code, out + err).toBe(0);
  return JSON.parse(out);
}

describe.skipIf(redisProgram === null)('a Redis recovery of release 04e750d8 (needs redis-server)', () => {
  it('reapply holds back the key that contains a shared id, and puts back the rest', async () => {
    const stage = stageOfTest();
    const folder = await openSample(stage, 'redis');
    const winner = await RedisServer.primary(stage);
    const client = clientOf(stage, winner);
    await client.mset({ ids: 41, 'order:41': 'bob' });
    // The winner needs a backlog, which `reapply` reads from this position.
    await winner.replica();
    const { master_replid: id, master_repl_offset: offset } = await winner.info();
    const checkpoint = { position: { id, offset: Number(offset), database: 0 }, sweeping: null, written: [] };
    writeFileSync(join(folder, 'saved/127.0.0.1+20097/winner-writes.jsonl'), `${JSON.stringify(checkpoint)}\n`);

    expect(await reapply(folder, `redis://${nodeOf(winner)}`, '--same-cluster')).toMatchObject({
      transactions: { applied: 3, earlier: 0, skipped: 3, busy: 0 },
      notPutBack: { transactions: { conflict: 2, 'shared-number': 1 } },
    });
    const expected = { note: 'kept', greeting: 'hello', tickets: '1', ids: '41', 'order:41': 'bob', 'payment:ann': null };
    expect(await client.mget(Object.keys(expected))).toEqual(Object.values(expected));
  });
});

/** In this order, the tables and sequences get the oids that the sample has. */
const WINNER = `CREATE TABLE notes (id int); CREATE TABLE orders (id int, customer "char"); CREATE TABLE payments (order_id int, payer "char");
  CREATE TABLE tickets (holder "char", number int); CREATE SEQUENCE order_ids START 11; ALTER TABLE orders ADD PRIMARY KEY (id);
  CREATE SEQUENCE ticket_numbers START 7001; INSERT INTO orders VALUES (11, 'b'); SELECT setval('order_ids', 12), nextval('ticket_numbers')`;

describe.skipIf(missingFor('postgres').length > 0)('a PostgreSQL recovery of release 04e750d8 (needs PostgreSQL)', () => {
  it('reapply holds back the rows that contain a shared number, and puts back an order with its payment', async () => {
    const stage = stageOfTest();
    const folder = await openSample(stage, 'postgres');
    const winner = await PostgresServer.primary(stage);
    await winner.sql(WINNER);
    // The save names the winner by its identifier, and its statistics by their start.
    const [journal, saved] = [join(folder, 'journal.jsonl'), join(folder, 'saved/127.0.0.1+20099/postgres.transactions.jsonl')];
    const start = await winner.sql('SELECT extract(epoch FROM stats_reset) FROM pg_stat_archiver');
    const original = readFileSync(saved, 'utf8');
    const changed = original.replace(/(?<="epoch":")[\d.]+/g, `${start}`);
    writeFileSync(saved, changed);
    const identifier = await winner.sql('SELECT system_identifier FROM pg_control_system()');
    const records = readFileSync(journal, 'utf8').replace(hash('sha256', original), hash('sha256', changed));
    writeFileSync(journal, records.replace(/(?<="history":")\d+/g, `${identifier}`));

    expect(await reapply(folder, winner.address('postgres'))).toMatchObject({
      transactions: { applied: 3, earlier: 0, skipped: 3, busy: 0 },
      notPutBack: { transactions: { conflict: 1, 'shared-number': 2 } },
    });
    const rowsOf = (table: string) => winner.sql(`SELECT string_agg(r::text, '' ORDER BY r) FROM ${table} r`);
    expect(await Promise.all(['notes', 'orders', 'payments', 'tickets'].map(rowsOf))).toEqual(['(500)', '(11,b)(12,a)', '(12,a)', null]);
  });
});
