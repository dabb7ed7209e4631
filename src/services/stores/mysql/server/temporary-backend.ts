/** Starts a temporary MariaDB, or MySQL if only that is installed. It listens on a Unix socket in a private folder. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { giveToServer, mariadbBootstrap, type ServerProgram } from '../../../../clusters/adapters/index.ts';
import { loadFolder, saveFolder } from '../../shared/saved-folder.ts';
import type { Keeper, KeptProcess, ServerSpec } from '../../shared/server.ts';
import { awaitShutdown, createServerFolder, requireServer, runServerTool, startServer } from '../../shared/temporary-server.ts';
import { BINLOG_SETTINGS } from '../changes/change-log.ts';
import { type Backend, dropDatabases, type Query, quoteName, readVersion, withConnection } from './backend.ts';
import { MYSQL_GTID_SETTINGS, MysqlReplica, socketIn } from './replica.ts';
import type { Account, Address } from './server-login.ts';

type Settings = ServerSpec['settings'];

export const mysqlProgram: ServerProgram = {
  title: 'MySQL',
  requirements: [
    {
      binary: 'mariadbd',
      paths: ['/usr/sbin', '/usr/libexec', '/opt/homebrew/opt/*/bin', '/usr/local/opt/*/bin'],
      package: 'mariadb-server-core',
    },
    {
      binary: 'mysqld',
      paths: ['/usr/sbin', '/usr/local/mysql/bin', '/opt/homebrew/opt/*/bin', '/usr/local/opt/*/bin'],
      package: 'mysql-server',
    },
  ],
  variable: 'LIGHTCONE_MYSQL',
  version: / Ver (?<version>[\d.]+)(-(?<name>MariaDB))?/,
  oldestMajor: 8,
};

/** A service may change root's password, so neither Lightcone nor the proxy depends on root. */
const ADMINISTRATOR = { user: 'lightcone_admin', password: '' };
const SERVICE_ACCOUNT = { user: 'lightcone', password: '' };

const USUAL_SETTINGS: Settings = {
  character_set_server: 'utf8mb4',
  max_connections: 500,
  max_allowed_packet: '64M',
  // The data need not survive a crash.
  innodb_flush_log_at_trx_commit: 0,
  innodb_doublewrite: 0,
  innodb_flush_method: 'nosync',
  innodb_use_native_aio: 0,
  innodb_buffer_pool_load_at_startup: 0,
  sync_binlog: 0,
};
/** After the date was set back, MariaDB starts no further threads for a while. A purge that waited for them would keep its tables locked. */
const MARIADB_SETTINGS: Settings = { innodb_purge_threads: 1, innodb_log_file_size: '32M', loose_debug_no_sync: 1 };
const MYSQL_SETTINGS: Settings = { loose_innodb_redo_log_capacity: '32M', loose_mysqlx: 'OFF' };
const { log_bin_compress: _onlyInMariadb, ...MYSQL_BINLOG_SETTINGS } = BINLOG_SETTINGS;

const toArguments = (settings: Settings): string[] =>
  Object.entries(settings).map(([name, value]) => `--${name}=${typeof value === 'boolean' ? (value ? 'ON' : 'OFF') : value}`);

function readBootstrap(binary: string): string {
  try {
    return mariadbBootstrap(binary);
  } catch (error) {
    throw new LightconeError('LC_ENVIRONMENT', `no temporary MariaDB can be started: ${(error as Error).message}; install MariaDB again`);
  }
}

interface Installation {
  readonly address: Address;
  readonly datadir: string;
  readonly replica: MysqlReplica | undefined;
  /** Resolves when `firstWork` has succeeded on a connection of that account. */
  launch(account: Account, firstWork: (query: Query) => Promise<unknown>): Promise<KeptProcess>;
}

async function install({ settings, hasReplica }: ServerSpec, keeper: Keeper): Promise<Installation> {
  const { binary: file, label } = requireServer(mysqlProgram, 'name a server with --database URL');
  const [title = '', isMariadb] = [label.split(' ')[0], label.startsWith('MariaDB')];
  const cwd = createServerFolder(keeper, 'mysql');
  const datadir = join(cwd, 'data');
  mkdirSync(datadir);
  giveToServer(datadir);
  // Of two settings with the same name, the later counts.
  const argumentsIn = (folder: string): string[] => {
    const places = {
      datadir: join(folder, 'data'),
      tmpdir: folder,
      socket: socketIn(folder),
      pid_file: join(folder, 'mysql.pid'),
      skip_networking: true,
    };
    return ['--no-defaults', ...[USUAL_SETTINGS, isMariadb ? MARIADB_SETTINGS : MYSQL_SETTINGS, settings, places].flatMap(toArguments)];
  };
  const args = argumentsIn(cwd);
  if (isMariadb) await runServerTool(keeper, title, { file, args: [...args, '--bootstrap'], cwd }, { input: readBootstrap(file) });
  else await runServerTool(keeper, title, { file, args: [...args, '--initialize-insecure'], cwd });
  const logging = isMariadb ? BINLOG_SETTINGS : { ...MYSQL_BINLOG_SETTINGS, ...(hasReplica && MYSQL_GTID_SETTINGS) };
  const launchIn = (
    folder: string,
    more: Settings,
    account: Account,
    firstWork: (query: Query) => Promise<unknown> = readVersion,
  ): Promise<KeptProcess> => {
    const command = { file, args: [...argumentsIn(folder), ...toArguments({ ...logging, ...more })], cwd: folder };
    return startServer(keeper, title, command, () => withConnection({ socketPath: socketIn(folder) }, account, firstWork));
  };
  const primary = { folder: cwd, isMariadb, administrator: ADMINISTRATOR, serviceAccount: SERVICE_ACCOUNT, launchIn };
  const replica = hasReplica ? new MysqlReplica(keeper, primary) : undefined;
  const launch: Installation['launch'] = (account, firstWork) => {
    const launchPrimary = (): Promise<KeptProcess> => launchIn(cwd, {}, account, firstWork);
    return replica?.startAs(account, launchPrimary) ?? launchPrimary();
  };
  return { address: { socketPath: socketIn(cwd) }, datadir, replica, launch };
}

async function createUser(query: Query, name: string): Promise<void> {
  for (const host of ['%', 'localhost']) {
    await query('CREATE USER IF NOT EXISTS ?@?', [name, host]);
    await query('GRANT ALL ON *.* TO ?@? WITH GRANT OPTION', [name, host]);
  }
}

/** What a setup can add besides databases, each as the statement that removes it. */
async function listRemovals(query: Query, isMariadb: boolean): Promise<string[]> {
  const accounts = await query(`SELECT QUOTE(user) AS user, QUOTE(host) AS host${isMariadb ? ', is_role AS isRole' : ''} FROM mysql.user`);
  const tables = await query("SELECT table_name AS name, table_type AS type FROM information_schema.tables WHERE table_schema = 'mysql'");
  return [
    ...accounts.map(({ user, host, isRole }) => (isRole === 'Y' ? `DROP ROLE ${user}` : `DROP USER ${user}@${host}`)),
    ...tables.map(({ name, type }) => `DROP ${type === 'VIEW' ? 'VIEW' : 'TABLE'} mysql.${quoteName(String(name))}`),
  ];
}

/** What a restart would lose: global variables, tables in memory, and the cached values of MariaDB's sequences. */
async function describeVolatileState(query: Query): Promise<string> {
  const variables = await query("SHOW GLOBAL VARIABLES WHERE Variable_name NOT LIKE 'gtid%'");
  const tables = "SELECT table_name FROM information_schema.tables WHERE table_schema <> 'information_schema'";
  return JSON.stringify([variables, await query(`${tables} AND (engine = 'MEMORY' OR table_type = 'SEQUENCE')`)]);
}

export async function startTemporaryBackend(spec: ServerSpec, keeper: Keeper): Promise<Backend> {
  const { address, datadir, replica, launch } = await install(spec, keeper);
  let server = await launch({ user: 'root', password: '' }, async (query) => {
    for (const { user } of [ADMINISTRATOR, SERVICE_ACCOUNT]) await createUser(query, user);
  });
  return withConnection(address, ADMINISTRATOR, async (firstQuery) => {
    const version = await readVersion(firstQuery);
    const systemDatabases = (await firstQuery('SHOW DATABASES')).map(({ Database }) => Database);
    const kept = await listRemovals(firstQuery, version.isMariadb);
    const firstState = await describeVolatileState(firstQuery);
    const knownUsers = new Set<string>();
    return {
      ...version,
      address,
      replica,
      administrator: ADMINISTRATOR,
      serviceAccount: SERVICE_ACCOUNT,
      prefix: null,
      async createDatabase(query, name): Promise<void> {
        await query(`CREATE DATABASE IF NOT EXISTS ${quoteName(name)}`);
      },
      async noteUser(query, name): Promise<void> {
        if (name === '' || knownUsers.has(name)) return;
        knownUsers.add(name);
        // A name that the server refuses, such as a long name, can still log in.
        await createUser(query, name).catch(() => undefined);
      },
      async clear(query): Promise<void> {
        await dropDatabases(query, (name) => !systemDatabases.includes(name));
        for (const removal of await listRemovals(query, version.isMariadb)) if (!kept.includes(removal)) await query(removal);
        knownUsers.clear();
        for (const name of spec.users) await createUser(query, name);
      },
      async save(query, folder): Promise<boolean> {
        if ((await describeVolatileState(query)) !== firstState) return false;
        await replica?.stop();
        // The connection may end before the answer.
        await query('SHUTDOWN').catch((error: { readonly fatal?: boolean }) => error.fatal || Promise.reject(error));
        await awaitShutdown(version.label, server);
        const isSaved = await saveFolder(keeper, datadir, folder, /\.isl$/);
        server = await launch(ADMINISTRATOR, readVersion);
        return isSaved;
      },
      async load(folder): Promise<void> {
        await replica?.stop();
        await server.stop();
        await loadFolder(keeper, folder, datadir);
        server = await launch(ADMINISTRATOR, readVersion);
        knownUsers.clear();
      },
      leave: async () => replica?.close(),
    };
  });
}
