/** The drills of PostgreSQL. */
import { writeFileSync } from 'node:fs';
import { missingPrograms, PASSWORD, PostgresServer } from './postgres-servers.ts';
import { type DrillRow, pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage, WatchOptions } from './stage.ts';

const INSERT = "INSERT INTO t VALUES ('x')";
const CANARY_SCHEMA = 'CREATE SCHEMA lightcone AUTHORIZATION watcher';
const WATCHER_STAYS = "EXISTS (SELECT FROM pg_stat_activity WHERE usename = 'watcher' AND backend_start < now() - interval '1.5 s')";
const startsUnhealthy = true;

function watch(
  stage: Stage,
  servers: readonly (PostgresServer | string)[],
  { canary = false, ...options }: WatchOptions & { readonly canary?: boolean } = {},
): Promise<void> {
  const addresses = servers.map((server) => (typeof server === 'string' ? server : server.address()));
  return stage.watch({ servers: addresses, canary }, { environment: { PGPASSWORD: PASSWORD }, ...options });
}

/** A primary, in which the watcher owns the canary's schema, and its standby. */
async function pair(stage: Stage, ...standbySettings: readonly string[]): Promise<readonly [PostgresServer, PostgresServer]> {
  const primary = await PostgresServer.primary(stage);
  await primary.sql(CANARY_SCHEMA);
  return [primary, await primary.standby(...standbySettings)];
}

async function synchronousPair(stage: Stage): Promise<readonly [PostgresServer, PostgresServer]> {
  const [primary, standby] = await pair(stage);
  await primary.set('synchronous_standby_names', '*');
  return [primary, standby];
}

/** A publisher, and a server of another cluster that subscribes to it. */
async function logicalPair(stage: Stage): Promise<readonly [PostgresServer, PostgresServer]> {
  const [publisher, subscriber] = await Promise.all([PostgresServer.primary(stage), PostgresServer.primary(stage)]);
  await publisher.sql('CREATE PUBLICATION p FOR TABLE t');
  await subscriber.sql(`CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=${publisher.port} user=postgres' PUBLICATION p`);
  return [publisher, subscriber];
}

const canaryWrites = (stage: Stage): Promise<void> =>
  stage.until('the canary writes', async () => /canary_writes_total\{.*outcome="ok"/.test(await stage.metrics()));

const splitBrains: readonly DrillRow[] = [
  {
    name: 'postgres-promoted-standby',
    situation: 'a standby is promoted while its primary runs',
    expected: pages('split-brain', 'split-brain'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      await standby.promote();
    },
  },
  {
    name: 'postgres-equal-timelines',
    situation: 'two standbys are promoted, and both get timeline 2',
    expected: pages('split-brain', 'split-brain', { says: /\(timeline 2\) and \S+ \(timeline 2\)/ }),
    async run(stage) {
      const [primary, first] = await pair(stage);
      const second = await primary.standby();
      await watch(stage, [primary, first, second]);
      await primary.kill();
      await Promise.all([first.promote(), second.promote()]);
    },
  },
  {
    name: 'postgres-read-only-still-writes',
    situation: 'the old primary is read-only by default, and a client overrides that',
    expected: pages('split-brain', 'split-brain', { says: /advances although it is set to read-only/ }),
    inCi: true,
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.set('default_transaction_read_only', 'on');
      await standby.promote();
      await watch(stage, [primary, standby], { startsUnhealthy });
      primary.keepWriting();
    },
  },
  {
    name: 'postgres-watchers-own-settings',
    situation: "two primaries commit, and only the watcher's role would wait for a standby",
    expected: pages('split-brain', 'split-brain'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await standby.promote();
      await primary.sql('ALTER ROLE watcher SET synchronous_commit = on');
      await primary.set('synchronous_commit', 'local');
      await primary.set('synchronous_standby_names', '*');
      await watch(stage, [primary, standby], { startsUnhealthy });
    },
  },
  {
    name: 'postgres-fenced-primary',
    situation: 'the old primary is read-only, and writes only a checkpoint',
    expected: ticket('second-primary', 'fail-over'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.set('default_transaction_read_only', 'on');
      await standby.promote();
      await watch(stage, [primary, standby], { startsUnhealthy });
      await primary.sql('CHECKPOINT');
    },
  },
];

const outages: readonly DrillRow[] = [
  {
    name: 'postgres-no-space',
    situation: "the canary's row can be written, but a new file gets the error of a full disk (injected)",
    expected: pages('cannot-write', 'cannot-write', { needsHistory: true }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.sql('ALTER ROLE watcher SET search_path = public, pg_catalog');
      await watch(stage, [primary, standby], { canary: true });
      await canaryWrites(stage);
      const body = "BEGIN RAISE 'no space' USING ERRCODE = 'disk_full'; END";
      await primary.sql(`CREATE FUNCTION public.generate_series(int, int) RETURNS SETOF int LANGUAGE plpgsql AS $$${body}$$`);
    },
  },
  {
    name: 'postgres-database-read-only',
    situation: "ALTER DATABASE makes the application's database read-only, and the watcher uses another",
    expected: pages('cannot-write', 'cannot-write', { says: /read-only/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.sql('CREATE DATABASE shop');
      await watch(stage, [primary, standby]);
      await primary.sql('ALTER DATABASE shop SET default_transaction_read_only = on');
    },
  },
  {
    name: 'postgres-primary-dead',
    situation: 'the primary is killed, and a silence covers it',
    expected: pages('cannot-write', 'cannot-write', { says: /no primary answers/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby], { canary: true, alerts: { silences: [{ node: primary.node }] } });
      await primary.kill();
    },
  },
  {
    name: 'postgres-primary-frozen',
    situation: 'the primary freezes, and its standby still says that it streams',
    expected: pages('cannot-write', 'cannot-write'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      primary.pause();
    },
  },
  {
    name: 'postgres-dead-behind-pooler',
    situation: 'the primary behind PgBouncer is killed',
    expected: pages('cannot-write', 'cannot-write'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [await primary.pooler(), standby]);
      await primary.kill();
    },
  },
  {
    name: 'postgres-connections-exhausted',
    situation: "the primary turns new clients away, while the watcher's connection is open",
    expected: pages('cannot-write', 'cannot-write', { says: /no more connections/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      await primary.until(WATCHER_STAYS);
      await primary.sql('ALTER DATABASE postgres CONNECTION LIMIT 1');
    },
  },
  {
    name: 'postgres-commits-hang',
    situation: 'the only synchronous standby stops streaming',
    expected: pages('cannot-write', 'cannot-write', { says: /synchronous standby that is not there/ }),
    async run(stage) {
      const [primary, standby] = await synchronousPair(stage);
      await watch(stage, [primary, standby], { canary: true });
      await standby.detach();
    },
  },
  {
    name: 'postgres-wal-hangs',
    situation: 'a write of the WAL never returns, and there is no canary',
    expected: pages('cannot-write', 'cannot-write', { says: /no commit ends/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      await primary.hangWal();
    },
  },
  {
    name: 'postgres-writers-pile-up',
    situation: 'three writers wait for a locked table, and nothing else commits',
    expected: pages('cannot-write', 'cannot-write', { says: /no commit ends/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      primary.runInBackground('BEGIN; LOCK t; SELECT pg_sleep(100)');
      await primary.until("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')");
      for (let i = 0; i < 3; i++) primary.runInBackground(INSERT);
    },
  },
  {
    name: 'postgres-admits-nobody',
    situation: '`pg_hba.conf` rejects everybody, and the watcher may read the rules',
    expected: pages('cannot-write', 'cannot-write', { says: /admits nobody/, needsHistory: true }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.sql('GRANT EXECUTE ON FUNCTION pg_hba_file_rules() TO watcher');
      await watch(stage, [primary, standby]);
      await primary.until(WATCHER_STAYS);
      writeFileSync(`${primary.data}/pg_hba.conf`, 'host all all all reject\nhost all,replication all 127.0.0.1/32 trust\n');
      await primary.sql('SELECT pg_reload_conf()');
    },
  },
  {
    name: 'postgres-database-closed',
    situation: "the application's database allows no connections, and the watcher uses another",
    expected: pages('cannot-write', 'cannot-write', { says: /closed every database/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      await primary.sql('DROP TABLE t', 'CREATE DATABASE shop ALLOW_CONNECTIONS false');
    },
  },
  {
    name: 'postgres-too-few-standbys',
    situation: 'commits need two standbys, and there is one',
    expected: pages('cannot-write', 'cannot-write'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      await primary.set('synchronous_standby_names', 'ANY 2 (*)');
    },
  },
  {
    name: 'postgres-standby-frozen',
    situation: 'the synchronous standby freezes, and stays connected',
    expected: pages('cannot-write', 'cannot-write', { says: /does not confirm/ }),
    async run(stage) {
      const [primary, standby] = await synchronousPair(stage);
      await watch(stage, [primary, standby], { canary: true });
      await canaryWrites(stage);
      standby.pause();
    },
  },
  {
    name: 'postgres-read-only',
    situation: "the primary is read-only, and so is the watcher's role, which may read the configuration",
    expected: pages('cannot-write', 'cannot-write', { says: /is set to read-only/ }),
    async run(stage) {
      const primary = await PostgresServer.primary(stage);
      await primary.sql(
        'ALTER ROLE watcher SET default_transaction_read_only = on; GRANT EXECUTE ON FUNCTION pg_show_all_file_settings() TO watcher',
      );
      await watch(stage, [primary]);
      await primary.set('default_transaction_read_only', 'on');
    },
  },
  {
    name: 'postgres-comes-back-empty',
    situation: 'the only server comes back with a new data directory',
    expected: pages('lost-write', 'data-loss', { says: /came back with a new identity/, needsHistory: true }),
    async run(stage) {
      const primary = await PostgresServer.primary(stage);
      await primary.sql("INSERT INTO t SELECT 'x' FROM generate_series(1, 10000)");
      await watch(stage, [primary]);
      await primary.stop();
      await primary.initialise();
    },
  },
  {
    name: 'postgres-restored-copy',
    situation: 'the primary comes back from an older copy of its files',
    expected: pages('lost-write', 'data-loss', { says: /came back at position/, needsHistory: true }),
    async run(stage) {
      const primary = await PostgresServer.primary(stage);
      const restore = await primary.coldCopy();
      await primary.sql("INSERT INTO t SELECT 'x' FROM generate_series(1, 10000)");
      await watch(stage, [primary]);
      await restore();
    },
  },
  {
    name: 'postgres-publisher-dead',
    situation: 'the primary is killed, and its logical subscriber is writable',
    expected: pages('cannot-write', 'cannot-write'),
    async run(stage) {
      const [publisher, subscriber] = await logicalPair(stage);
      await watch(stage, [publisher, subscriber]);
      await publisher.kill();
    },
  },
];

const brokenReplicas: readonly DrillRow[] = [
  {
    name: 'postgres-diverged-standby',
    situation: 'a standby has more WAL than the one that is promoted',
    expected: ticket('replica-diverged', 'diverged', { says: /forked at \w+\/\w+/ }),
    async run(stage) {
      const [primary, promoted] = await pair(stage);
      const ahead = await primary.standby();
      await promoted.detach();
      await primary.sql(INSERT);
      await ahead.catchUp(primary);
      await primary.kill();
      await promoted.promote();
      await ahead.follow(promoted);
      promoted.keepWriting();
      await watch(stage, [promoted, ahead], { startsUnhealthy });
    },
  },
  {
    name: 'postgres-other-timeline-2',
    situation: "a standby is on another timeline 2 than the primary's, and the watcher may read history files",
    expected: ticket('replica-diverged', 'diverged', { says: /\(timeline 2\) is the primary.*\(timeline 2\) has; their histories forked/ }),
    async run(stage) {
      const primary = await PostgresServer.primary(stage);
      await primary.sql('GRANT EXECUTE ON FUNCTION pg_read_file(text) TO watcher');
      const [first, second] = [await primary.standby(), await primary.standby()];
      await first.promote();
      await primary.sql(INSERT);
      await second.catchUp(primary);
      await second.promote();
      const stray = await first.standby();
      await Promise.all([primary.kill(), first.kill()]);
      await watch(stage, [second, stray], { startsUnhealthy });
    },
  },
  {
    name: 'postgres-standby-lost-its-name',
    situation: 'one of two synchronous standbys streams under another name',
    expected: ticket('degraded', 'degraded', { says: /no standby named db3/ }),
    async run(stage) {
      const [primary, named] = await pair(stage, "cluster_name = 'db2'");
      await watch(stage, [primary, named, await primary.standby()]);
      await primary.set('synchronous_standby_names', 'ANY 1 (db2, db3)');
    },
  },
  {
    name: 'postgres-cascade-broken',
    situation: 'the middle of a cascade loses its link in an idle cluster',
    expected: ticket('replica-detached', 'replica-detached'),
    async run(stage) {
      const [primary, middle] = await pair(stage);
      await watch(stage, [primary, middle, await middle.standby()]);
      await middle.detach();
    },
  },
  {
    name: 'postgres-replication-login-fails',
    situation: "a standby's `primary_conninfo` is a URI with a wrong password",
    expected: ticket('replica-detached', 'replica-detached', { says: /does not stream from 127\.0\.0\.1:\d+/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      await standby.set('primary_conninfo', `postgresql://nobody:wrong@${primary.node}/postgres`);
    },
  },
  {
    name: 'postgres-standby-dead',
    situation: 'an asynchronous standby is killed',
    expected: ticket('server-silent', 'silence'),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby], { canary: true });
      await standby.kill();
    },
  },
  {
    name: 'postgres-subscription-stopped',
    situation: 'a logical subscription is disabled',
    expected: ticket('replica-detached', 'replica-detached', { says: /subscription s/ }),
    async run(stage) {
      const [publisher, subscriber] = await logicalPair(stage);
      await watch(stage, [publisher, subscriber]);
      await subscriber.sql('ALTER SUBSCRIPTION s DISABLE');
    },
  },
];

const watchersProblems: readonly DrillRow[] = [
  {
    name: 'postgres-password-changed',
    situation: "the watcher's password is changed",
    expected: ticket('watcher-problem', 'watcher-problem', { says: /refuses this user and password/ }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby], { canary: true });
      await primary.sql("ALTER ROLE watcher PASSWORD 'another'");
    },
  },
  {
    name: 'postgres-rejects-watcher',
    situation: '`pg_hba.conf` rejects only the watcher',
    expected: ticket('watcher-problem', 'watcher-problem', { withinMs: 20_000 }),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.sql('GRANT EXECUTE ON FUNCTION pg_hba_file_rules() TO watcher');
      await watch(stage, [primary, standby]);
      await primary.until(WATCHER_STAYS);
      writeFileSync(`${primary.data}/pg_hba.conf`, 'host all watcher all reject\nhost all,replication all 127.0.0.1/32 trust\n');
      await primary.sql('SELECT pg_reload_conf()');
    },
  },
  {
    name: 'postgres-without-pg-monitor',
    situation: 'the watcher loses `pg_monitor` after a failover',
    expected: ticket('watcher-problem', 'watcher-problem', { says: /GRANT pg_monitor TO watcher/ }),
    async run(stage) {
      const [old, primary] = await pair(stage);
      const standby = await old.standby();
      await old.stop();
      await primary.promote();
      await standby.follow(primary);
      await watch(stage, [primary, standby]);
      await primary.sql('REVOKE pg_monitor FROM watcher');
    },
  },
  {
    name: 'postgres-canary-without-grant',
    situation: 'the canary may not create its schema',
    expected: ticket('watcher-problem', 'watcher-problem', { says: /CREATE SCHEMA lightcone AUTHORIZATION watcher/, needsHistory: true }),
    async run(stage) {
      await watch(stage, [await PostgresServer.primary(stage)], { canary: true, startsUnhealthy });
    },
  },
  {
    name: 'postgres-pooler-refuses',
    situation: 'PgBouncer has another password for the watcher',
    expected: ticket('watcher-problem', 'watcher-problem', { says: /refuses this user and password/ }),
    async run(stage) {
      const primary = await PostgresServer.primary(stage);
      await watch(stage, [await primary.pooler('another')], { startsUnhealthy });
    },
  },
];

const oddities: readonly DrillRow[] = [
  {
    name: 'postgres-idle-cascade',
    situation: 'an idle cascade, whose standbys know their sources by other names',
    expected: quiet('no alert', /2 standbys agree\.$/),
    async run(stage) {
      const [primary, middle] = await pair(stage);
      const last = await middle.standby();
      await Promise.all([middle.follow(primary, 'localhost'), last.follow(middle, 'localhost')]);
      await watch(stage, [last, middle, primary]);
    },
  },
  {
    name: 'postgres-row-lock',
    situation: 'a long transaction runs, one session waits for its row, and nothing commits',
    expected: quiet(),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby]);
      primary.runInBackground(INSERT, "UPDATE t SET v = 'y'; SELECT pg_sleep(100)");
      await primary.until("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')");
      primary.runInBackground("UPDATE t SET v = 'z'");
    },
  },
  {
    name: 'postgres-session-ended',
    situation: "an administrator ends the watcher's session",
    expected: quiet(),
    async run(stage) {
      const primary = await PostgresServer.primary(stage);
      await watch(stage, [primary]);
      await primary.until(WATCHER_STAYS);
      await primary.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'watcher'");
    },
  },
  {
    name: 'postgres-canary-dropped',
    situation: "somebody drops the canary's table",
    expected: quiet(),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [primary, standby], { canary: true });
      await canaryWrites(stage);
      await primary.sql('DROP TABLE lightcone.registers');
    },
  },
  {
    name: 'postgres-delayed-standby',
    situation: 'a standby is delayed by an hour, with a canary',
    expected: quiet(),
    async run(stage) {
      await watch(stage, await pair(stage, "recovery_min_apply_delay = '1h'"), { canary: true });
      await canaryWrites(stage);
    },
  },
  {
    name: 'postgres-two-addresses',
    situation: 'the primary is named twice, and the canary writes through PgBouncer in a schema that it owns',
    expected: quiet('no alert', /1 standby agrees\.$/),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await watch(stage, [await primary.pooler(), primary, standby], { canary: true });
      await canaryWrites(stage);
    },
  },
  {
    name: 'postgres-logical-subscriber',
    situation: 'a logical subscriber is among the servers, and a standby is not',
    expected: quiet('no alert', /Not watched: walreceiver at 127\.0\.0\.1\.$/),
    async run(stage) {
      const [publisher, subscriber] = await logicalPair(stage);
      await publisher.standby();
      await watch(stage, [subscriber, publisher]);
      publisher.keepWriting();
    },
  },
  {
    name: 'postgres-libpq-habits',
    situation: 'one address with two hosts, libpq parameters and a password file',
    expected: quiet('no alert', /1 standby agrees\.$/),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      const environment = { PGPASSWORD: '', PGPASSFILE: stage.write('pgpass', `127.0.0.1:*:*:watcher:${PASSWORD}\n`, 0o600) };
      await watch(stage, [`${primary.address()},${standby.node}/postgres?connect_timeout=3&target_session_attrs=read-write`], {
        environment,
      });
    },
  },
  {
    name: 'postgres-late-start',
    situation: "a standby misses the canary's first writes",
    expected: quiet(),
    async run(stage) {
      const [primary, standby] = await pair(stage);
      await primary.sql('SET ROLE watcher', 'CREATE TABLE lightcone.registers (key text PRIMARY KEY, value text)');
      await standby.catchUp(primary);
      await standby.detach();
      await watch(stage, [primary, standby], { canary: true, startsUnhealthy });
      await stage.until('three writes are missed', async () => /canary_versions_behind\{.*\} [3-9]/.test(await stage.metrics()));
      await standby.follow(primary);
    },
  },
  {
    name: 'postgres-crash-recovery',
    situation: 'a promoted primary is killed under load, and starts again at once',
    expected: quiet('no page', /^One truth/),
    async run(stage) {
      const [old, primary] = await pair(stage);
      await old.stop();
      await primary.promote();
      await old.startAsStandby(primary);
      await watch(stage, [primary, old], { canary: true });
      primary.keepWriting();
      await canaryWrites(stage);
      await primary.kill();
      await primary.start();
    },
  },
  {
    name: 'postgres-switchover',
    situation: 'a rolling restart with a planned switchover',
    expected: quiet('no page', /\(timeline 2\) is the primary/),
    async run(stage) {
      const [primary, next] = await pair(stage);
      const other = await primary.standby();
      await watch(stage, [primary, next, other], { canary: true });
      await canaryWrites(stage);
      for (const standby of [other, next]) {
        await standby.stop();
        await standby.start();
        await standby.streams();
      }
      await primary.stop();
      await next.promote();
      await other.follow(next);
      await primary.startAsStandby(next);
    },
  },
];

export const postgresDrills: SystemDrills = {
  system: 'PostgreSQL',
  missing: missingPrograms,
  rows: [...splitBrains, ...outages, ...brokenReplicas, ...watchersProblems, ...oddities],
};
