/** What the plan of a PostgreSQL recovery finds before its first step, and that the comparison does not hold up the winner. */
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, chmodSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { missingPrograms, PASSWORD } from '../../tools/drills/table/postgres-servers.ts';
import { connect, splitPostgres } from '../support/split-postgres.ts';

type Split = Awaited<ReturnType<typeof splitPostgres>>;

async function planOf({ started, addresses }: Split, keep: { node: string }, more = '', servers = addresses) {
  const { code, out, err } = await started(`recover ${servers} --json --keep ${keep.node}${more}`, { PGPASSWORD: PASSWORD }).ended;
  expect(code, err).toBe(0);
  return JSON.parse(out) as { obstacles: string[]; notes: string[] };
}

const containing = (...texts: readonly string[]) => texts.map((text) => expect.stringContaining(text));

describe.skipIf(missingPrograms().length > 0)('the plan for PostgreSQL (needs PostgreSQL and PgBouncer)', { timeout: 300_000 }, () => {
  it('lists what keeps the loser from being fenced or copied, and --apply then changes nothing', async () => {
    const split = await splitPostgres([]);
    const { loser, winner, lightcone, applying } = split;
    expect((await planOf(split, winner)).obstacles).toEqual([]);
    await loser.sql(
      'CREATE DATABASE closed',
      'ALTER SYSTEM SET max_wal_senders = 0',
      'ALTER SYSTEM SET max_logical_replication_workers = 0',
    );
    await (await connect(loser, 'closed')).query('CREATE UNLOGGED TABLE cache (v text)');
    await loser.sql(
      'ALTER DATABASE closed ALLOW_CONNECTIONS false',
      'ALTER ROLE postgres SET default_transaction_read_only = off',
      `CREATE SUBSCRIPTION feed CONNECTION 'host=127.0.0.1 port=${winner.port}' PUBLICATION none WITH (connect = false)`,
    );
    await loser.stop();
    await loser.start();
    await loser.sql('ALTER SUBSCRIPTION feed ENABLE');
    appendFileSync(`${loser.data}/pg_hba.conf`, 'nonsense\n');
    chmodSync(`${loser.data}/pg_hba.conf`, 0o400);
    const ofFence = ['default_transaction_read_only for this user', 'DISABLE for feed in postgres'];
    const ofFiles = ['correct line 3 of', 'cannot write its pg_hba.conf'];
    const ofCopy = ['no free WAL sender for its copy', 'the database closed'];
    expect((await planOf(split, winner)).obstacles).toEqual(containing(...ofFence, ...ofCopy, ...ofFiles));
    expect((await planOf(split, winner, ' --have-copy')).obstacles).toEqual(containing(...ofFence, ...ofFiles));
    expect((await planOf(split, loser)).obstacles).toEqual(containing('the resync needs 2 WAL senders'));
    expect(await lightcone(applying)).toMatchObject({ code: 2, err: expect.stringContaining('nothing was changed') });
    expect(await loser.sql('SHOW synchronous_standby_names')).toBe('');
  });

  it('names a prepared transaction that locks a table', async () => {
    const split = await splitPostgres(['SELECT']);
    await split.loser.sql("BEGIN; INSERT INTO t VALUES ('x'); PREPARE TRANSACTION 'harmless'");
    await split.loser.sql('CREATE TABLE u ()', "BEGIN; LOCK u; PREPARE TRANSACTION 'locking'");
    expect((await planOf(split, split.winner)).obstacles).toEqual(containing("roll back 'locking' in postgres"));
  });

  it('names a loser that has no space for its WAL', async ({ skip }) => {
    const split = await splitPostgres(['SELECT']);
    const { stage, loser } = split;
    const [wal, disk] = [`${loser.data}/pg_wal`, stage.path('disk')];
    mkdirSync(disk);
    skip(spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=80m', 'tmpfs', disk]).status !== 0, 'needs the right to mount');
    stage.atEnd(() => spawnSync('umount', ['--lazy', disk]));
    await loser.stop();
    execFileSync('mv', [wal, disk]);
    symlinkSync(`${disk}/pg_wal`, wal);
    await loser.start();
    expect((await planOf(split, split.winner)).obstacles).toEqual(containing('has less than 48 MB free for its WAL'));
  });

  it('names a login trigger of the loser', async ({ skip }) => {
    const split = await splitPostgres(["CREATE FUNCTION greet() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'"]);
    skip((await split.loser.sql("SELECT current_setting('event_triggers', true)")) === null, 'needs PostgreSQL 17: LIGHTCONE_POSTGRES_BIN');
    await split.loser.sql('CREATE EVENT TRIGGER greet ON login EXECUTE FUNCTION greet()');
    expect((await planOf(split, split.winner)).obstacles).toEqual(containing('has login triggers in postgres'));
  });

  it('lists what keeps the loser from following the winner, and the rights that a user lacks', async () => {
    const split = await splitPostgres(['CREATE UNLOGGED TABLE cache (v text)']);
    const { stage, loser, winner } = split;
    // As on Debian, the loser's limit is set outside its data folder.
    appendFileSync(`${loser.data}/postgresql.conf`, `include '${stage.write('outside.conf', 'max_connections = 20\n')}'\n`);
    await loser.stop();
    await loser.start();
    const rules = `${winner.data}/pg_hba.conf`;
    writeFileSync(rules, readFileSync(rules, 'utf8').replace(',replication', ''));
    const limit = 'with max_connections = 20: raise that to 100';
    expect((await planOf(split, winner)).obstacles).toEqual(containing('admits no standby', limit));
    await winner.sql('REVOKE EXECUTE ON FUNCTION lo_create FROM PUBLIC');
    const { obstacles, notes } = await planOf(split, winner, '', `${loser.address()} ${winner.address()}`);
    expect(obstacles).toEqual(containing('cannot copy the unlogged tables of postgres', 'cannot flush the WAL', limit));
    expect(notes).toContainEqual(expect.stringContaining('may not read the WAL'));
  });

  it('says what recycled WAL costs, and the recovery gives an idle logical slot its own advice', async () => {
    const split = await splitPostgres([]);
    const { loser, winner, lightcone, applying } = split;
    await winner.sql("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
    await loser.set('wal_keep_size', '0');
    for (let i = 0; i < 3; i++) await loser.sql("INSERT INTO t VALUES ('x')", 'SELECT pg_switch_wal()', 'CHECKPOINT');
    expect((await planOf(split, winner)).notes).toContainEqual(expect.stringMatching(/was recycled.* stay only in its full copy/));
    const { code, out, err } = await lightcone(`${applying} --hosts hosts.json`);
    expect(code, out + err).toBe(0);
    expect(/Nobody uses these .*/.exec(out)?.[0]).toMatch(/logical slots .* feed\. Point their consumers/);
  });

  it("the comparison gives up a table's lock as soon as a client of the winner waits for it", async () => {
    const { stage, loser, winner, started, applying } = await splitPostgres([]);
    // The scan of this table takes seconds, and the save, which runs before it exists, does not read it.
    const { stop, rewind, start } = JSON.parse(readFileSync(stage.path('hosts.json'), 'utf8')).hosts[loser.node];
    const waitingStart = ['sh', '-c', 'until [ -e go ]; do sleep 0.05; done; exec "$@"', 'sh', ...start];
    stage.write('waiting.json', JSON.stringify({ recover: 1, hosts: { [loser.node]: { stop, rewind, start: waitingStart } } }));
    const recovery = started(`${applying} --hosts waiting.json`);
    await stage.until('it starts the standby', () => recovery.out().includes('`start`'));
    await winner.sql("CREATE TABLE large AS SELECT repeat('x', 20000000) AS v FROM generate_series(1, 20)");
    stage.write('go', '');
    const client = await connect(winner);
    const scanning = "SELECT FROM pg_stat_activity WHERE query LIKE 'SELECT concat(count%large%' AND state = 'active'";
    await stage.until('the scan has begun', async () => (await client.query(scanning)).rowCount !== 0);
    await client.query('BEGIN; LOCK large; COMMIT');
    const { code, out, err } = await recovery.ended;
    expect(code, out + err).toBe(0);
    // The guard ends the session if the cancel has not worked within 30 ms.
    const gaveWay = /(canceling statement due to user request|terminating connection due to administrator command)\n.*STATEMENT: .*large/;
    expect(readFileSync(stage.path(`postgres-${winner.port}.log`), 'utf8')).toMatch(gaveWay);
    expect(out).toContain(`Tables that are equal on ${loser.node} and ${winner.node}: 2.`);
  });
});
