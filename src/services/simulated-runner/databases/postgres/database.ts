/** PostgreSQL as a database of programs. */

import { systemNamed } from '../../../../clusters/adapters/index.ts';
import { openPostgresStores } from '../../../database-changes/index.ts';
import { POSTGRES_PORT, PostgresRequests, postgresInWords } from '../../../wire/index.ts';
import { type Database, START_MS } from '../database.ts';
import { connectPostgres } from './queries.ts';
import { postgresReplication } from './replication.ts';
import { postgresServer } from './server.ts';
import { runSqlFiles } from '../../../definition/sql-files/send-postgres.ts';
import { postgresStandIn } from './stand-in/stand-in.ts';

const system = systemNamed('postgres');

/** Where the server listens and keeps its files, what keeps its runs repeatable, and how it replicates. */
const RESERVED_SETTINGS = [
  'listen_addresses|port|unix_socket_\\w+|ssl|data_directory|(config|hba|ident|external_pid)_file|stats_temp_directory|promote_trigger_file|logging_collector|log_destination',
  'dynamic_shared_memory_type|wal_sync_method|autovacuum|io_method',
  'primary_(conninfo|slot_name)|synchronous_standby_names|hot_standby|recovery_target\\w*|(archive|restore)_\\w+',
];

export const postgres: Database = {
  port: POSTGRES_PORT,
  url: (host, port, database = 'postgres') => `postgres://postgres@${host}:${port}/${encodeURI(database)}`,
  urlVariable: 'DATABASE_URL',
  describe: postgresInWords,
  createRequestReader: () => new PostgresRequests(),
  contents: (defaultDatabase, options) =>
    openPostgresStores((name, onEnd) => connectPostgres(postgres.url('postgres', POSTGRES_PORT, name), onEnd), defaultDatabase, options),
  server: postgresServer,
  settings: { args: (name, value) => ['-c', `${name}=${value}`], reserved: new RegExp(`^(${RESERVED_SETTINGS.join('|')})$`, 'i') },
  // The background writer hibernates only after it has scanned all buffers, which takes two minutes at five wake-ups a second.
  quietSettings: { bgwriter_lru_maxpages: '0' },
  lazySettings: { wal_writer_delay: '10s', bgwriter_delay: '10s' },
  replication: postgresReplication,
  standIn: postgresStandIn,
  realTime: {
    requires: system.requires,
    async start(port, context) {
      const alone = { ...context, nodes: ['postgres'], settings: {}, ports: { take: async () => port } };
      await (await system.start(alone)).ready(START_MS);
    },
  },
  sql: {
    library: 'pg',
    createDatabase: (name) =>
      name === 'postgres' ? null : { path: '`servers.postgres.databases`', sql: `CREATE DATABASE "${name}"`, copies: [] },
    createUser: (name) =>
      name === 'postgres' ? null : { path: '`servers.postgres.users`', sql: `CREATE ROLE "${name}" SUPERUSER LOGIN`, copies: [] },
    run: (files, url, library) => runSqlFiles(files, url, library as typeof import('pg')),
    connect: connectPostgres,
  },
};
