/** PostgreSQL as a store. */
import { isSqlHousekeeping } from '../sql/housekeeping.ts';
import { anyName, type SqlStore } from '../store.ts';
import { delayPostgresCommit } from './protocol/commit-delay.ts';
import { PostgresDecoder } from './protocol/decoder.ts';
import { failPostgresTransaction } from './protocol/failed-transaction.ts';
import { POSTGRES_PORT } from './protocol/in-words.ts';
import { createFraming } from './protocol/requests.ts';
import { PostgresWire } from './protocol/wire.ts';
import { remedies } from './remedies.ts';
import { rules } from './rules.ts';
import { sendToPostgres } from './send-files.ts';

export const postgres: SqlStore = {
  port: POSTGRES_PORT,
  rules,
  remedies,
  readsSnapshotByDefault: false,
  createDecoder: () => new PostgresDecoder(),
  isHousekeeping: isSqlHousekeeping,
  signs: {
    name: /postgres|postgis|pgvector|timescale|^pg($|_|host|port|user|password|database)/i,
    npmClients: /(^|[/-])(pg|postgres|postgresql)($|-)|^(slonik|graphile-worker)$/,
    clients: /psycopg|asyncpg|pg8000|postgres|postgis|pgsql|postgrex|lib\/pq|jackc\/pgx|go-pg\/|pgdriver|\bpg_connect|['"]pg['"]/i,
    otherPorts: [5433, 6432],
    socketPaths: ['/run/postgresql/.s.PGSQL.5432'],
    socketName: /\/\.s\.PGSQL\.\d+$/,
    isFirstMessage: (bytes) => bytes.length >= 8 && bytes.readUInt32BE() === bytes.length && [3, 1234].includes(bytes.readUInt16BE(4)),
  },
  url: (host, port, database = 'postgres') => `postgres://postgres@${host}:${port}/${encodeURI(database)}`,
  urlVariable: 'DATABASE_URL',
  reservedSettings: anyName([
    'listen_addresses|port|unix_socket_\\w+|ssl|data_directory|(config|hba|ident|external_pid)_file|stats_temp_directory|promote_trigger_file|logging_collector|log_destination',
    'dynamic_shared_memory_type|wal_sync_method|autovacuum|io_method',
    'primary_(conninfo|slot_name)|synchronous_standby_names|hot_standby|recovery_target\\w*|(archive|restore)_\\w+',
  ]),
  replicas: { urlVariable: 'DATABASE_REPLICA_URL', runners: ['simulator', 'processes'] },
  createFraming,
  delayCommit: delayPostgresCommit,
  createWire: () => new PostgresWire(),
  library: 'pg',
  sendFiles: sendToPostgres,
  failTransaction: failPostgresTransaction,
  loadServer: async () => (await import('./server/postgres-server.ts')).openPostgresServer,
  loadCopier: async () => (await import('./copy/copier.ts')).copier,
};
