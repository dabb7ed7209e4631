/** `lightcone watch` on real servers whose replication runs, but which would lose data, fill a disk or not fail over. */
import { describe, expect, it } from 'vitest';
import { type Flavour, INSERT, PASSWORD as MYSQL_PWD, MysqlServer, serverBinary } from '../../tools/drills/table/mysql-servers.ts';
import { PASSWORD, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { RedisServer, redisProgram, SENTINEL_PASSWORD } from '../../tools/drills/table/redis-servers.ts';
import { hasPostgres } from '../support/own-postgres.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { verdictOf, watcherOf } from '../support/watched-servers.ts';

const LONG = { timeout: 180_000 };

function verdictAt(...addresses: readonly string[]) {
  const watcher = watcherOf(addresses, { PGPASSWORD: PASSWORD, MYSQL_PWD });
  return () => expect.poll(() => verdictOf(watcher), { timeout: 30_000 });
}

describe.for<Flavour>(['mariadb', 'mysql'])('%s', (flavour) => {
  const isMissing = serverBinary(flavour) === null;

  async function pair(ofSource: readonly string[], ofReplica: readonly string[]) {
    const stage = stageOfTest();
    const [source, replica] = await Promise.all([
      MysqlServer.start(stage, flavour, ...ofSource),
      MysqlServer.start(stage, flavour, ...ofReplica),
    ]);
    await replica.follow(source);
    await source.sql(INSERT);
    return { source, replica, verdict: verdictAt(source.address(), replica.address()) };
  }

  it.skipIf(isMissing)('a replica does not agree while it filters or skips changes', LONG, async () => {
    const { replica, verdict } = await pair([], []);
    const filter = (value: string): string =>
      flavour === 'mariadb'
        ? `SET GLOBAL replicate_ignore_table = '${value}'`
        : `CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (${value})`;
    for (const [name, on, off] of [
      ['replicate_ignore_table', filter('app.t'), filter('')],
      ['replica_exec_mode', 'SET GLOBAL slave_exec_mode = IDEMPOTENT', 'SET GLOBAL slave_exec_mode = STRICT'],
      [
        'replica_type_conversions',
        "SET GLOBAL slave_type_conversions = 'ALL_LOSSY'",
        "SET GLOBAL slave_type_conversions = 'ALL_NON_LOSSY'",
      ],
    ] as const) {
      await replica.sql('STOP REPLICA', on, 'START REPLICA');
      await verdict().toContain(`degraded: 127.0.0.1:${replica.port} filters or skips changes (${name})`);
      await replica.sql('STOP REPLICA', off, 'START REPLICA');
      await verdict().toMatch(/^one-truth: .* 1 replica agrees/);
    }
  });

  it.skipIf(isMissing)('skipped errors and a filtered binary log are named, and so is a log that is hidden', LONG, async () => {
    const { source, replica, verdict } = await pair(['--binlog-ignore-db=app'], ['--slave-skip-errors=all']);
    await verdict().toMatch(/^degraded: .*filters or skips changes \(replica_skip_errors\)/);
    await verdictAt(source.address('admin'), replica.address('admin'))().toMatch(/^degraded: \S+ filters .*\(binlog_ignore_db\)/);
    if (flavour === 'mariadb') await verdictAt(source.address())().toMatch(/^one-truth: .*binary log filters: that needs BINLOG MONITOR/);
  });
});

it.skipIf(!hasPostgres)('an unused slot of PostgreSQL is degraded once it holds WAL back, and a used one is not', LONG, async () => {
  const primary = await PostgresServer.primary(stageOfTest());
  await primary.sql("SELECT pg_create_physical_replication_slot(name, true) FROM unnest('{used,forgotten}'::name[]) name");
  const standby = await primary.standby();
  await standby.set('primary_slot_name', 'used');
  await primary.until("EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = 'used' AND active)");
  const verdict = verdictAt(primary.address(), standby.address());
  await primary.sql("SELECT pg_replication_slot_advance('forgotten', pg_current_wal_lsn())");
  await verdict().toMatch(/^one-truth/);
  await primary.sql("SELECT pg_logical_emit_message(true, 'filler', repeat('x', 20000000))");
  await verdict().toMatch(/^degraded: \S+ holds WAL back for the slot forgotten \(/);
  await primary.sql("SELECT pg_drop_replication_slot('forgotten')");
  await verdict().toMatch(/^one-truth/);
});

describe.skipIf(redisProgram === null)('Redis (needs its server: npx lightcone doctor)', () => {
  it.for(['CONFIG', 'SLAVEOF', 'CLIENT'])(
    'without %s, servers under a Sentinel are degraded, and it fails to promote',
    LONG,
    async (name) => {
      const settings = [`rename-command ${name} other`, 'user watcher on >example +info'];
      const primary = await RedisServer.primary(stageOfTest(), ...settings);
      const replica = await primary.replica(...settings);
      const sentinel = await primary.sentinel();
      const servers = (login = '') => [primary, replica].map(({ port }) => `redis://${login}127.0.0.1:${port}`);
      const watched = `redis-sentinel://:${SENTINEL_PASSWORD}@127.0.0.1:${sentinel.port}/shop`;
      await verdictAt(...servers())().toMatch(/^one-truth: .* agrees\.$/);
      await verdictAt(...servers(), watched)().toMatch(new RegExp(`^degraded: \\S+ has renamed or disabled ${name}, so a failover fails`));
      await verdictAt(...servers('watcher:example@'), watched)().toMatch(/^one-truth: .*failover commands: that needs \+command\|info/);
      await sentinel.call('SENTINEL FAILOVER shop');
      await expect.poll(async () => (await replica.info()).errorstat_EXECABORT, { timeout: 30_000 }).toBeDefined();
      expect((await replica.info()).role).toBe('slave');
    },
  );
});
