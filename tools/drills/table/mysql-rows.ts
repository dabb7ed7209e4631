/** The drills of MySQL and of MariaDB. Most rows are the same for both. */
import { type Flavour, INSERT, MysqlServer, PASSWORD, serverBinary } from './mysql-servers.ts';
import { type DrillRow, pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage } from './stage.ts';

interface Pair {
  readonly stage: Stage;
  readonly flavour: Flavour;
  readonly source: MysqlServer;
  readonly replica: MysqlServer;
  watch(options?: {
    readonly canary?: boolean;
    readonly user?: string;
    readonly startsUnhealthy?: true;
    readonly more?: MysqlServer[];
  }): Promise<void>;
}

/** A row that begins with a source, which has one transaction, and its replica. */
type PairRow = Omit<DrillRow, 'run'> & { run(pair: Pair): Promise<void> };

async function startPair(stage: Stage, flavour: Flavour): Promise<Pair> {
  const [source, replica] = await Promise.all([MysqlServer.start(stage, flavour), MysqlServer.start(stage, flavour)]);
  await source.sql(INSERT);
  await replica.follow(source);
  await replica.catchUp(source);
  const watch: Pair['watch'] = ({ canary = false, user, more = [], ...options } = {}) =>
    stage.watch(
      { servers: [source, replica, ...more].map((server) => server.address(user)), canary },
      { environment: { MYSQL_PWD: PASSWORD }, ...options },
    );
  return { stage, flavour, source, replica, watch };
}

const failures: readonly PairRow[] = [
  {
    name: 'two-sources',
    situation: 'a replica is promoted while its source runs',
    expected: pages('split-brain', 'split-brain'),
    async run({ replica, watch }) {
      await watch();
      await replica.promote();
    },
  },
  {
    name: 'writers-pile-up',
    situation: 'three writers wait for a locked table, and nothing else commits',
    expected: pages('cannot-write', 'cannot-write', { says: /no commit ends/, withinMs: 20_000 }),
    async run({ source, watch }) {
      await watch();
      await source.hold('LOCK TABLES app.t WRITE');
      for (let i = 0; i < 3; i++) source.hold(INSERT).catch(() => undefined);
    },
  },
  {
    name: 'ring-both-writable',
    situation: 'two servers replicate from each other, and the passive one becomes writable',
    expected: pages('split-brain', 'split-brain'),
    async run({ source, replica, watch }) {
      await source.follow(replica, { readOnly: false });
      await watch();
      await replica.sql('SET GLOBAL read_only = 0');
    },
  },
  {
    name: 'replica-takes-writes',
    situation: 'a privileged client keeps writing to a read-only replica',
    expected: pages('split-brain', 'split-brain', { withinMs: 15_000, needsHistory: true }),
    async run({ replica, watch }) {
      await watch();
      replica.keepWriting();
    },
  },
  {
    name: 'errant-transaction',
    situation: 'one transaction is written on a replica',
    expected: ticket('replica-diverged', 'diverged'),
    async run({ source, replica, watch }) {
      await watch();
      source.keepWriting();
      await replica.sql(INSERT);
    },
  },
  {
    name: 'sql-thread-stopped',
    situation: "a replica's SQL thread stops at an error",
    expected: ticket('replica-detached', 'replica-detached', { says: /stopped SQL thread \(error 1146\)/ }),
    async run({ source, replica, watch }) {
      await watch();
      await replica.sql('SET sql_log_bin = 0', 'DROP TABLE app.t');
      await source.sql(INSERT);
    },
  },
  {
    name: 'source-frozen',
    situation: 'the source freezes, and its replica still shows a running I/O thread',
    expected: pages('cannot-write', 'cannot-write'),
    async run({ source, watch }) {
      await watch();
      source.pause();
    },
  },
  {
    name: 'semi-sync-replica-frozen',
    situation: 'commits wait for a semi-synchronous replica that is frozen',
    expected: pages('cannot-write', 'cannot-write', { says: /semi-synchronous/ }),
    async run({ source, replica, watch }) {
      await source.waitFor(replica);
      await watch();
      replica.pause();
      source.keepWriting();
    },
  },
  {
    name: 'global-read-lock',
    situation: 'a backup keeps FLUSH TABLES WITH READ LOCK',
    expected: pages('cannot-write', 'cannot-write', { says: /global read lock/ }),
    async run({ source, watch }) {
      await watch();
      await source.hold('FLUSH TABLES WITH READ LOCK');
      source.keepWriting();
    },
  },
  {
    name: 'connections-exhausted',
    situation: 'the source turns new clients away, while its replica stays connected',
    expected: pages('cannot-write', 'cannot-write', { says: /no more connections/ }),
    async run({ source, watch }) {
      await watch();
      await source.sql('SET GLOBAL max_connections = 10');
      for (let i = 0; i < 12; i++) await source.hold('SELECT 1').catch(() => undefined);
    },
  },
  {
    name: 'source-comes-back-empty',
    situation: 'the source comes back with an empty data directory',
    expected: pages('lost-write', 'data-loss', { needsHistory: true }),
    async run({ source, watch }) {
      await watch();
      await source.kill();
      await source.initialise();
    },
  },
  {
    name: 'missing-grant',
    situation: "the watcher's user has no privileges",
    expected: ticket('watcher-problem', 'watcher-problem', { says: /GRANT .* TO 'guest'/ }),
    run: ({ watch }) => watch({ user: 'guest', startsUnhealthy: true }),
  },
];

const oddities: readonly PairRow[] = [
  {
    name: 'delayed-replica',
    situation: 'under writes and a canary, a delayed replica follows the source under another name',
    expected: quiet(),
    async run({ stage, flavour, source, watch }) {
      const delayed = await MysqlServer.start(stage, flavour);
      await delayed.follow(source, { delaySeconds: 3600, host: '127.1' });
      source.keepWriting();
      await watch({ canary: true, more: [delayed] });
      await stage.until('the canary writes', async () => /canary_writes_total\{.*outcome="ok"/.test(await stage.metrics()));
    },
  },
  {
    name: 'canary-dropped',
    situation: "somebody drops the canary's database",
    expected: quiet(),
    async run({ stage, source, watch }) {
      await watch({ canary: true });
      await stage.until('the canary writes', async () => /canary_writes_total\{.*outcome="ok"/.test(await stage.metrics()));
      await source.sql('DROP DATABASE lightcone');
    },
  },
  {
    name: 'switchover',
    situation: 'source and replica change places, as planned',
    expected: quiet(),
    async run({ source, replica, watch }) {
      await watch();
      await source.sql(INSERT, 'SET GLOBAL read_only = 1');
      await replica.catchUp(source);
      await replica.promote();
      await source.follow(replica);
      replica.keepWriting();
    },
  },
];

const mariadbOnly: readonly PairRow[] = [
  {
    name: 'backup-holds-myisam',
    situation: 'a write to a MyISAM table waits for a backup, while other writes commit',
    expected: ticket('degraded', 'degraded', { says: /MyISAM/ }),
    async run({ source, watch }) {
      await source.sql('CREATE TABLE app.old (v INT) ENGINE = MyISAM');
      await watch();
      source.keepWriting();
      await source.hold('BACKUP STAGE START', 'BACKUP STAGE BLOCK_DDL');
      void source.sql('INSERT INTO app.old VALUES (1)').catch(() => null);
    },
  },
  {
    name: 'unlogged-replica-takes-writes',
    situation: 'a privileged client keeps writing to a replica without a binary log',
    expected: pages('split-brain', 'split-brain', { withinMs: 15_000, needsHistory: true }),
    async run({ stage, flavour, source, watch }) {
      const unlogged = await MysqlServer.start(stage, flavour, '--skip-log-bin');
      await unlogged.follow(source);
      await watch({ more: [unlogged] });
      unlogged.keepWriting();
    },
  },
];

const drillsOf = (flavour: Flavour, system: string, own: readonly PairRow[] = []): SystemDrills => ({
  system,
  missing: () => (serverBinary(flavour) === null ? [flavour] : []),
  rows: [...failures, ...own, ...oddities].map(({ name, run, ...row }) => ({
    ...row,
    name: `${flavour}-${name}`,
    run: async (stage) => await run(await startPair(stage, flavour)),
  })),
});

export const mysqlDrills = drillsOf('mysql', 'MySQL');
export const mariadbDrills = drillsOf('mariadb', 'MariaDB', mariadbOnly);
