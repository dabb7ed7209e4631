/** `lightcone watch` on real servers that refuse new sessions or single functions, or fail to archive. */
import { readdirSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { PASSWORD, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { RedisServer, redisProgram } from '../../tools/drills/table/redis-servers.ts';
import { hasPostgres } from '../support/own-postgres.ts';
import { connect, stageOfTest } from '../support/split-postgres.ts';
import { verdictOf, watcherOf } from '../support/watched-servers.ts';

const once = (...addresses: readonly string[]): Promise<string> => verdictOf(watcherOf(addresses, { PGPASSWORD: PASSWORD }));

describe.skipIf(!hasPostgres)('PostgreSQL (needs its server: npx lightcone doctor)', () => {
  it('a primary that gives no client a session cannot write, although its standby streams', async () => {
    const primary = await PostgresServer.primary(stageOfTest());
    const standby = await primary.standby();
    const verdict = () => once(primary.address(), standby.address());
    const old = await connect(primary, 'template1');
    await old.query('ALTER ROLE watcher NOLOGIN');
    expect(await verdict()).toMatch(/^watcher-problem: .*refuses this user/);
    await old.query('ALTER ROLE watcher LOGIN');
    await old.query('ALTER DATABASE postgres CONNECTION LIMIT 0');
    expect(await once(primary.address('postgres'), standby.address('postgres'))).toMatch(/^cannot-write: .*except reserved ones/);
    await old.query('ALTER DATABASE postgres ALLOW_CONNECTIONS false');
    expect(await verdict()).toMatch(/^cannot-write: .*has closed this database/);
    process.kill(Number.parseInt(readFileSync(join(primary.data, 'postmaster.pid'), 'utf8'), 10), 'SIGTERM');
    await expect.poll(verdict).toMatch(/^cannot-write: .*shutting down/);
  });

  it('servers that refuse a function are judged on the rest, and a split brain is still found', async () => {
    const primary = await PostgresServer.primary(stageOfTest());
    const standby = await primary.standby();
    await primary.set('synchronous_standby_names', '*');
    await primary.until("EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')");
    const verdict = () => once(primary.address(), standby.address());
    const change = async (statement: string): Promise<void> => {
      await primary.sql(statement);
      await standby.catchUp(primary);
    };
    const states = {
      pg_control_system: 'one-truth',
      pg_is_in_recovery: 'one-truth',
      pg_stat_get_archiver: 'one-truth',
      pg_current_wal_lsn: 'unverified',
      pg_stat_get_wal_receiver: 'unverified',
      pg_stat_get_wal_senders: 'unverified',
    };
    const hasFallback = Number(await primary.sql('SHOW server_version_num')) >= 140_000;
    for (const [name, state] of Object.entries(states)) {
      await change(`REVOKE EXECUTE ON FUNCTION ${name} FROM PUBLIC`);
      if (name === 'pg_is_in_recovery') expect(await verdict()).toMatch(hasFallback ? /^one-truth/ : /^watcher-problem/);
      else expect(await verdict(), name).toMatch(new RegExp(`^${state}: .*(${name}|does not show its position)`));
      await change(`GRANT EXECUTE ON FUNCTION ${name} TO PUBLIC`);
    }
    await change(`REVOKE EXECUTE ON FUNCTION pg_control_system, pg_current_wal_lsn, pg_stat_get_wal_receiver FROM PUBLIC`);
    await standby.promote();
    await primary.set('synchronous_standby_names', '');
    expect(await verdict()).toMatch(/^split-brain/);
  });

  it('failing WAL archiving makes the cluster degraded, also if the statistics miss the failure', async () => {
    const primary = await PostgresServer.primary(stageOfTest());
    await primary.sql('ALTER SYSTEM SET archive_mode = on', "ALTER SYSTEM SET archive_command = 'false'");
    await primary.stop();
    await primary.start();
    const verdict = () => once(primary.address());
    const fillSegment = () => primary.sql("INSERT INTO t VALUES ('x')", 'SELECT pg_switch_wal()');
    await fillSegment();
    await expect.poll(verdict).toMatch(/^degraded: \S+ fails to archive its WAL/);
    await primary.set('archive_command', 'true');
    await fillSegment();
    await expect.poll(verdict).toMatch(/^one-truth: .* is the primary\.$/);
    // A command that is not found ends the archiver before it counts the failure.
    await primary.set('archive_command', 'exit 127');
    await primary.until("NOT EXISTS (SELECT FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready')");
    await primary.sql("SELECT pg_stat_reset_shared('archiver')");
    await fillSegment();
    const folder = join(primary.data, 'pg_wal/archive_status');
    for (const name of readdirSync(folder)) utimesSync(join(folder, name), 0, 0);
    await expect.poll(verdict).toMatch(/^degraded: \S+ has archived no WAL for a minute/);
  });
});

describe.skipIf(redisProgram === null)('Redis (needs its server: npx lightcone doctor)', () => {
  it('servers that refuse INFO are judged by ROLE, and a split brain is still found', async () => {
    const primary = await RedisServer.primary(stageOfTest());
    const replica = await primary.replica();
    for (const server of [primary, replica]) await server.call('ACL SETUSER watcher on >example +role');
    const verdict = () => once(...[primary, replica].map(({ port }) => `redis://watcher:example@127.0.0.1:${port}`));
    expect(await verdict()).toMatch(/^watcher-problem: .*refuses the command INFO \(ACL SETUSER watcher \+info\)/);
    await replica.call('REPLICAOF NO ONE');
    expect(await verdict()).toMatch(/^split-brain/);
  });
});
