/**
 * Asks PostgreSQL servers who they take themselves for, all at the same time. It only reads. A user without the role
 * `pg_monitor` sees neither the timeline of a standby nor who waits for whom.
 */
import { askPostgres } from '../systems/index.ts';
import type { PostgresAddress } from './postgres-address.ts';
import { silenceOf } from './silence.ts';
import type { Answer, View } from './view.ts';

/**
 * A standby's timeline is that which it receives: the one in its control file may be older than what it has replayed.
 * Settings of the asking user itself say nothing about the server.
 */
const QUESTION = `WITH own AS (SELECT pg_is_in_recovery() AS standby, pg_has_role(current_user, 'pg_read_all_stats', 'USAGE') AS sees),
  receiver AS (SELECT received_tli FROM pg_stat_wal_receiver WHERE status IS NULL OR status = 'streaming')
SELECT (SELECT system_identifier FROM pg_control_system()),
  extract(epoch FROM pg_postmaster_start_time()),
  standby,
  CASE WHEN NOT standby THEN ('x' || substring(pg_walfile_name(pg_current_wal_lsn()) FROM 1 FOR 8))::bit(32)::int
    ELSE (SELECT received_tli FROM receiver) END,
  pg_wal_lsn_diff(CASE WHEN standby THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, '0/0'),
  CASE WHEN standby THEN NULL
    WHEN EXISTS (SELECT FROM pg_settings WHERE name = 'default_transaction_read_only' AND setting = 'on'
      AND source IN ('configuration file', 'command line')) THEN 'read-only'
    WHEN sees AND current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local')
      AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')) THEN 'no-synchronous-standby' END,
  NOT standby OR EXISTS (SELECT FROM receiver)
FROM own`;

async function lookAt({ node, login, ...server }: PostgresAddress, timeoutMs: number): Promise<View> {
  const rows = await askPostgres(server, login, QUESTION, timeoutMs);
  if (typeof rows === 'string') return { node, silence: silenceOf(rows) };
  const [cluster, started, standby, epoch, position, heldBack, receives] = rows[0] ?? [];
  return {
    node,
    cluster: cluster ?? '',
    instance: `${cluster} ${started}`,
    role: standby === 't' ? 'standby' : 'primary',
    epoch: epoch == null ? null : Number(epoch),
    position: Number(position),
    heldBack: (heldBack ?? null) as Answer['heldBack'],
    receives: receives === 't',
  };
}

/** Returns the view of each server, in the order of the addresses. A server that does not answer within `timeoutMs` is silent. */
export const lookAtPostgres = (servers: readonly PostgresAddress[], timeoutMs: number): Promise<readonly View[]> =>
  Promise.all(servers.map((server) => lookAt(server, timeoutMs)));
