/** What `lightcone watch` reads from a real PostgreSQL standby whose replay is held back, or whose settings refuse plain queries. */
import { describe, expect, it } from 'vitest';
import { findTruth, lookAtPostgres, parsePostgresAddress, replicationGraph } from '../../src/production/watch/index.ts';
import { PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { hasPostgres } from '../support/own-postgres.ts';
import { stageOfTest } from '../support/split-postgres.ts';

const viewsOf = (...servers: readonly PostgresServer[]) =>
  lookAtPostgres(
    servers.map((server, i) => parsePostgresAddress(server.address('postgres'), i + 1, {})),
    30_000,
  );

describe.skipIf(!hasPostgres)('watching a PostgreSQL standby (needs its server: npx lightcone doctor)', () => {
  it('a standby answers although transactions are serializable by default', async () => {
    const primary = await PostgresServer.primary(stageOfTest());
    const standby = await primary.standby();
    await standby.sql("ALTER SYSTEM SET default_transaction_isolation = 'serializable'", 'SELECT pg_reload_conf()');
    await expect.poll(() => standby.sql('SELECT 1').catch(String)).toContain('SQL_0A000');
    expect(findTruth(await viewsOf(primary, standby)).sentence).toMatch(/^One truth: .* 1 standby agrees/);
  }, 120_000);

  it('a standby that has stored WAL beyond the fork is diverged before it replays it, and unknown after a restart', async () => {
    const old = await PostgresServer.primary(stageOfTest());
    const [promoted, delayed] = [await old.standby(), await old.standby()];
    await promoted.catchUp(old);
    await delayed.catchUp(old);
    await delayed.set('recovery_min_apply_delay', '1h');
    // The first commit holds the replay, and is on both sides.
    await old.sql("INSERT INTO t VALUES ('shared')");
    await promoted.catchUp(old);
    await delayed.until("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'RecoveryApplyDelay')");
    await promoted.promote();
    const end = await old.sql("INSERT INTO t VALUES ('only stored')", "SELECT pg_current_wal_flush_lsn() - '0/0'");
    await delayed.until(`pg_last_wal_receive_lsn() - '0/0' >= ${end}`);
    await old.kill();
    const standby = async () => replicationGraph(await viewsOf(promoted, delayed)).servers[1];
    expect(await standby()).toMatchObject({
      view: { received: expect.toSatisfy((received) => received >= Number(end)) },
      lineage: { relation: 'diverged', fork: { history: '1' } },
    });
    await delayed.stop();
    await delayed.start();
    expect(await standby()).toMatchObject({ view: { received: null }, lineage: { relation: 'unknown' } });
  }, 120_000);
});
