/** A temporary PostgreSQL. It listens only on a Unix socket in a private folder, and trusts whoever gets there. */
import { realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Client } from 'pg';
import { postgresProgram } from '../../../../clusters/adapters/index.ts';
import { loadFolder, saveFolder } from '../../shared/saved-folder.ts';
import type { Keeper, KeptProcess, ServerSpec } from '../../shared/server.ts';
import { connectTo } from '../../shared/streams.ts';
import { awaitShutdown, createServerFolder, requireServer, runServerTool, startServer } from '../../shared/temporary-server.ts';
import { POSTGRES_PORT } from '../protocol/in-words.ts';
import { type Cluster, type Credentials, USUAL_DATABASE } from './cluster.ts';
import { startOnEmptyCluster } from './empty-cluster.ts';
import { withSession } from './sessions.ts';
import { REPLICATION_SETTINGS, Standby, settingsOfStandby, socketIn } from './standby.ts';

const ADMINISTRATOR: Credentials = { user: 'postgres' };

/** Finds settings changed by ALTER SYSTEM. A restart would apply them, or fail because of them. */
const ALTERED_SETTINGS = "SELECT FROM pg_file_settings WHERE sourcefile LIKE '%/postgresql.auto.conf'";

/** The user's settings override these. */
const DEFAULT_SETTINGS = {
  fsync: 'off',
  synchronous_commit: 'off',
  full_page_writes: 'off',
  wal_init_zero: 'off',
  jit: 'off',
  // It would take locks, and change the plans between two experiments.
  autovacuum: 'off',
  shared_buffers: '64MB',
  max_connections: 400,
  // Above the lock_timeout of the contents, whose session has to give up before a service does.
  deadlock_timeout: '200ms',
  log_min_messages: 'fatal',
  log_min_error_statement: 'panic',
};

function settingsArguments(database: ServerSpec, folder: string, more: ServerSpec['settings']): readonly string[] {
  const settings = {
    ...DEFAULT_SETTINGS,
    ...database.settings,
    ...(database.hasReplica && REPLICATION_SETTINGS),
    ...more,
    listen_addresses: '',
    port: POSTGRES_PORT,
    unix_socket_directories: `"${folder}"`,
    // Segments in /dev/shm would outlive a killed server.
    dynamic_shared_memory_type: 'mmap',
  };
  return Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
}

/** A lasting session would be in the way of DROP DATABASE, or of CREATE DATABASE with its database as the template. */
const administerIn = <T>(folder: string, work: (client: Client) => Promise<T>): Promise<T> =>
  withSession({ host: folder, port: POSTGRES_PORT, ssl: false, ...ADMINISTRATOR, database: 'template1' }, work);

const probe = (folder: string): Promise<void> => administerIn(folder, async () => {});

export async function openTemporaryCluster(database: ServerSpec, keeper: Keeper): Promise<Cluster> {
  const { binary, label } = requireServer(postgresProgram, 'name a running server with --database URL');
  const folder = createServerFolder(keeper, 'postgres');
  const data = join(folder, 'data');
  const address = { host: folder, port: POSTGRES_PORT, ssl: false };
  const administer = <T>(work: (client: Client) => Promise<T>): Promise<T> => administerIn(folder, work);

  const launchIn = (cwd: string, settings: ServerSpec['settings'] = {}): Promise<KeptProcess> => {
    const command = { file: binary, args: ['-D', join(cwd, 'data'), ...settingsArguments(database, cwd, settings)], cwd };
    // On SIGQUIT the server ends its children, which have sessions of their own, and removes its System V segment.
    return startServer(keeper, postgresProgram.title, command, () => probe(cwd), { signal: 'SIGQUIT', env: { PGHOST: cwd } });
  };
  const launchStandby: typeof launchIn = (cwd, settings) => launchIn(cwd, { ...settingsOfStandby(database.settings), ...settings });
  const replica = database.hasReplica ? new Standby(keeper, folder, launchStandby) : undefined;
  const launch = (): Promise<KeptProcess> => replica?.startWith(data, () => launchIn(folder)) ?? launchIn(folder);
  let server = await startOnEmptyCluster(keeper, binary, data, launch);

  return {
    label,
    owner: ADMINISTRATOR,
    administrator: ADMINISTRATOR,
    watchDatabase: USUAL_DATABASE,
    ownSessions: 'true',
    address,
    dial: () => connectTo({ path: socketIn(folder) }),
    replica,
    listDatabases: () =>
      administer(async (client) => {
        const { rows } = await client.query('SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY datname');
        return rows.map(({ datname }) => datname as string);
      }),
    hasDatabase: (name) =>
      administer(async (client) => (await client.query('SELECT FROM pg_database WHERE datname = $1::name', [name])).rowCount === 1),
    // The default template may be in use by another session of `administer`.
    createDatabase: (name) =>
      administer(async (client) => void (await client.query(`CREATE DATABASE ${client.escapeIdentifier(name)} TEMPLATE template0`))),
    realName: (name) => name,
    async credentialsFor(user, mayCreateRole): Promise<Credentials> {
      if (user === ADMINISTRATOR.user) return ADMINISTRATOR;
      return administer(async (client) => {
        const [role] = (await client.query('SELECT rolcanlogin FROM pg_roles WHERE rolname = $1::name', [user])).rows;
        if (role !== undefined || !mayCreateRole) return role?.rolcanlogin ? { user } : ADMINISTRATOR;
        // Names such as `public` and `pg_app` are reserved.
        return client.query(`CREATE ROLE ${client.escapeIdentifier(user)} SUPERUSER CREATEDB CREATEROLE LOGIN`).then(
          () => ({ user }),
          () => ADMINISTRATOR,
        );
      });
    },
    // Only a clean shutdown keeps the rows of unlogged tables.
    async save(saved): Promise<boolean> {
      if ((await administer((client) => client.query(ALTERED_SETTINGS))).rowCount !== 0) return false;
      await replica?.stop();
      const file = join(dirname(realpathSync(binary)), 'pg_ctl');
      await runServerTool(keeper, postgresProgram.title, { file, args: ['stop', '--no-wait', '--mode=fast', '-D', data], cwd: folder });
      await awaitShutdown(postgresProgram.title, server);
      const isSaved = await saveFolder(keeper, data, saved);
      server = await launch();
      return isSaved;
    },
    // New files also undo ALTER SYSTEM, and changes of the templates.
    async reset(saved): Promise<void> {
      await replica?.stop();
      await server.stop();
      await (saved === undefined ? rm(data, { recursive: true, force: true }) : loadFolder(keeper, saved, data));
      server = await (saved === undefined ? startOnEmptyCluster(keeper, binary, data, launch) : launch());
    },
    close: async () => replica?.stop(),
  };
}
