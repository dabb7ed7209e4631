/**
 * What one PostgreSQL server (11 or newer) reports about replication, and the queries that read it. The role `pg_monitor` shows
 * all that a verdict needs. Timeline history files and the configuration files are read only if the user may.
 */
import { type PostgresQuery, readCommitted } from '../../systems/index.ts';

/** A row of `pg_stat_wal_receiver`. Without `pg_monitor` every field is null. */
export interface Receiver {
  readonly status: string | null;
  readonly host: string | null;
  readonly port: number | null;
  readonly slot: string | null;
  readonly name: string | null;
  readonly idleMs: number | null;
}

/** A row of `pg_stat_replication`. Without `pg_monitor`, `state`, `sync` and `client` are null. */
export interface Sender {
  readonly name: string;
  readonly client: string | null;
  readonly state: string | null;
  readonly sync: string | null;
  readonly slot: string | null;
  readonly isLogical: boolean;
}

export interface Subscription {
  readonly name: string;
  readonly slot: string | null;
  readonly isRunning: boolean;
}

export interface Status {
  readonly cluster: string;
  readonly started: string;
  readonly user: string;
  /** The server's own end of this connection. It differs from the configured address behind a pooler or NAT. */
  readonly host: string | null;
  readonly port: number | null;
  readonly isStandby: boolean;
  readonly seesStatistics: boolean;
  readonly position: number;
  /** `pg_last_wal_receive_lsn()` of a standby. Null: it has not asked for a stream since its start. */
  readonly flushed: number | null;
  /** Whether a standby's replay has run out of WAL. Null: this user may not see that. */
  readonly awaitsWal: boolean | null;
  /** One more than the newest transaction id that has finished. Unlike the WAL position, a checkpoint does not move it. */
  readonly committed: number;
  /** Null for a standby that hides what it receives and replays: its control file may still name an older timeline. */
  readonly timeline: number | null;
  /** Where this process ended its recovery, if it streamed before: the position of its promotion. */
  readonly promotedAt: number | null;
  /** The text of the timeline's history file. Null: there is none, or it may not be read. */
  readonly historyFile: string | null;
  readonly receiver: Receiver | null;
  /** `HOST:PORT` in `primary_conninfo`. */
  readonly source: string | null;
  readonly restoresOnly: boolean;
  readonly isPaused: boolean;
  readonly delayMs: number;
  readonly senders: readonly Sender[];
  readonly logicalSlots: readonly string[];
  readonly subscriptions: readonly Subscription[];
  readonly synchronousNames: string;
  /** Whether a session has waited for a synchronous standby in a statement that began more than 2 s ago. */
  readonly commitsHang: boolean;
  readonly oldestXidAge: number;
  /** The server's values. Null: a setting of the watcher's own role hides it. */
  readonly readOnly: string | null;
  readonly synchronousCommit: string | null;
}

/** A setting of the role or the session hides the server's. So does one of the database `postgres`, which applications do not use. */
const serverSetting = (name: string): string => `(SELECT setting FROM settings WHERE name = '${name}'
  AND source NOT IN ('user', 'database user', 'client', 'session') AND (source <> 'database' OR current_database() <> 'postgres'))`;

/** Whether ALTER DATABASE has made every database of applications read-only. `postgres` counts as one only if there is no other. */
const ALL_DATABASES_READ_ONLY = `(SELECT coalesce(bool_and(read_only) FILTER (WHERE datname <> 'postgres'), bool_and(read_only))
  FROM (SELECT datname, EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) setting
      WHERE setdatabase = d.oid AND setrole = 0 AND setting ~* '^default_transaction_read_only=(on|t|y|1)') AS read_only
    FROM pg_database d WHERE datallowconn AND NOT datistemplate) databases)`;

/** One keyword of a connection string. Only that is selected, because the string may hold a password. */
const keyword = (conninfo: string, name: string): string => `substring(${conninfo} FROM '(?:^| )${name}=''?([^ '']+)')`;

/** `primary_conninfo` may also be a URI, or name its host by `hostaddr`. */
const URI = '^postgres(?:ql)?://(?:[^@/]*@|(?![^/]*@))';
const HOST = '[[][0-9a-fA-F:.]+]|[^]@/?:,[]+';
const SOURCE = `coalesce(substring(conninfo FROM '${URI}(${HOST})(?:[/?:,]|$)'), ${keyword('conninfo', 'host')}, ${keyword('conninfo', 'hostaddr')})
  || ':' || coalesce(substring(conninfo FROM '${URI}(?:${HOST}):([0-9]+)(?:[/?,]|$)'), ${keyword('conninfo', 'port')}, '5432')`;

/**
 * A standby that streams is on the timeline that it receives. Otherwise the control file gives a lower bound, which is corrected
 * below. `pg_last_wal_replay_lsn()` is also set after crash recovery, but `pg_last_wal_receive_lsn()` only after streaming.
 * `pg_settings` is read once, because each reading formats all settings.
 */
const STATUS = `WITH settings AS (SELECT name, setting, source FROM pg_settings WHERE name IN
    ('primary_conninfo', 'restore_command', 'recovery_min_apply_delay', 'default_transaction_read_only', 'synchronous_commit')),
  own AS (SELECT pg_is_in_recovery() AS standby, pg_has_role(current_user, 'pg_read_all_stats', 'USAGE') AS sees,
  (SELECT setting FROM settings WHERE name = 'primary_conninfo') AS conninfo)
SELECT row_to_json(status) FROM (SELECT
  (SELECT system_identifier::text FROM pg_control_system()) AS cluster,
  extract(epoch FROM pg_postmaster_start_time())::text AS started,
  quote_ident(current_user) AS "user", host(inet_server_addr()) AS host, inet_server_port() AS port,
  standby AS "isStandby", sees AS "seesStatistics",
  pg_wal_lsn_diff(CASE WHEN standby THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, '0/0') AS position,
  CASE WHEN standby THEN pg_wal_lsn_diff(pg_last_wal_receive_lsn(), '0/0') END AS flushed,
  CASE WHEN standby AND sees THEN EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'startup'
    AND wait_event IN ('RecoveryWalStream', 'RecoveryWalAll', 'RecoveryRetrieveRetryInterval')) END AS "awaitsWal",
  txid_snapshot_xmax(txid_current_snapshot()) AS committed,
  CASE WHEN NOT standby THEN ('x' || substring(pg_walfile_name(pg_current_wal_lsn()) FROM 1 FOR 8))::bit(32)::int
    ELSE coalesce((SELECT nullif(received_tli, 0) FROM pg_stat_wal_receiver WHERE status = 'streaming'),
      greatest((SELECT timeline_id FROM pg_control_checkpoint()), (SELECT min_recovery_end_timeline FROM pg_control_recovery()))) END AS timeline,
  CASE WHEN NOT standby AND pg_last_wal_receive_lsn() IS NOT NULL THEN pg_wal_lsn_diff(pg_last_wal_replay_lsn(), '0/0') END AS "promotedAt",
  (SELECT row_to_json(receiver) FROM (SELECT status, sender_host AS host, sender_port AS port, slot_name AS slot,
      coalesce(${keyword('r.conninfo', 'application_name')}, ${keyword('r.conninfo', 'fallback_application_name')}) AS name,
      round(1000 * extract(epoch FROM clock_timestamp() - last_msg_receipt_time)) AS "idleMs"
    FROM pg_stat_wal_receiver r) receiver) AS receiver,
  ${SOURCE} AS source,
  coalesce(conninfo = '' AND (SELECT setting FROM settings WHERE name = 'restore_command') <> '', false) AS "restoresOnly",
  CASE WHEN standby THEN pg_is_wal_replay_paused() ELSE false END AS "isPaused",
  coalesce((SELECT setting::bigint FROM settings WHERE name = 'recovery_min_apply_delay'), 0) AS "delayMs",
  (SELECT coalesce(json_agg(sender), '[]') FROM (SELECT application_name AS name, host(client_addr) AS client, state, sync_state AS sync,
      slot_name AS slot, coalesce(slot_type = 'logical', false) AS "isLogical"
    FROM pg_stat_replication LEFT JOIN pg_replication_slots ON active_pid = pid) sender) AS senders,
  (SELECT coalesce(json_agg(slot_name), '[]') FROM pg_replication_slots WHERE slot_type = 'logical') AS "logicalSlots",
  (SELECT coalesce(json_agg(subscription), '[]') FROM (SELECT subname AS name, subslotname AS slot,
      EXISTS (SELECT FROM pg_stat_subscription w WHERE w.subname = s.subname AND relid IS NULL AND received_lsn IS NOT NULL) AS "isRunning"
    FROM pg_subscription s) subscription) AS subscriptions,
  current_setting('synchronous_standby_names') AS "synchronousNames",
  current_setting('synchronous_standby_names') <> '' AND EXISTS (SELECT FROM pg_stat_activity
    WHERE wait_event_type = 'IPC' AND wait_event = 'SyncRep' AND query_start < clock_timestamp() - interval '2 seconds') AS "commitsHang",
  (SELECT max(age(datfrozenxid)) FROM pg_database) AS "oldestXidAge",
  CASE WHEN ${ALL_DATABASES_READ_ONLY} THEN 'on' ELSE ${serverSetting('default_transaction_read_only')} END AS "readOnly",
  ${serverSetting('synchronous_commit')} AS "synchronousCommit",
  has_function_privilege('pg_read_file(text)', 'EXECUTE') AS "readsFiles",
  has_function_privilege('pg_ls_waldir()', 'EXECUTE') AS "listsWal",
  has_function_privilege('pg_show_all_file_settings()', 'EXECUTE') AS "readsConfiguration"
FROM own) status`;

/** The newest timeline that has a WAL file for the replayed position. The control file changes only at a restartpoint. */
const REPLAYED_TIMELINE = `SELECT max(('x' || substring(name FROM 1 FOR 8))::bit(32)::int)
FROM pg_ls_waldir(), (SELECT setting::bigint AS size FROM pg_settings WHERE name = 'wal_segment_size') segment
WHERE CASE WHEN name ~ '^[0-9A-F]{24}$' THEN ('x' || substring(name FROM 9 FOR 8))::bit(32)::bigint * (4294967296 / segment.size)
  + ('x' || substring(name FROM 17))::bit(32)::bigint = floor((pg_wal_lsn_diff(pg_last_wal_replay_lsn(), '0/0') - 1) / segment.size) END`;

const fromFiles = (name: string, otherwise: string): string =>
  `SELECT coalesce((SELECT lower(setting) FROM pg_show_all_file_settings() WHERE name = '${name}' AND applied), '${otherwise}')`;

/** A configuration file may spell a Boolean in several ways. */
const normal = (value: string): string => (/^(t|y|on|1)/.test(value) ? 'on' : /^(f|n|of|0)/.test(value) ? 'off' : value);

type Privileges = { readonly [name in 'readsFiles' | 'listsWal' | 'readsConfiguration']: boolean };

/** Throws what `query` throws. */
export async function readStatus(query: PostgresQuery): Promise<Status> {
  const one = async (text: string): Promise<string | null> => (await query(readCommitted(text)))[0]?.[0] ?? null;
  const { readsFiles, listsWal, readsConfiguration, ...status } = JSON.parse((await one(STATUS)) ?? '') as Status & Privileges;
  const isUnsure = status.isStandby && status.receiver?.status !== 'streaming';
  if (isUnsure && !listsWal) return { ...status, timeline: null, historyFile: null };
  const timeline = Math.max(status.timeline ?? 0, isUnsure ? Number(await one(REPLAYED_TIMELINE)) : 0);
  const file = `pg_wal/${timeline.toString(16).toUpperCase().padStart(8, '0')}.history`;
  const setting = async (known: string | null, name: string, otherwise: string): Promise<string | null> =>
    known !== null || !readsConfiguration || status.isStandby ? known : normal((await one(fromFiles(name, otherwise))) ?? otherwise);
  return {
    ...status,
    timeline,
    readOnly: await setting(status.readOnly, 'default_transaction_read_only', 'off'),
    synchronousCommit: await setting(status.synchronousCommit, 'synchronous_commit', 'on'),
    // The file may be missing. The history is then unknown, and the rest of the answer still counts.
    historyFile: timeline > 1 && readsFiles ? await one(`SELECT pg_read_file('${file}')`).catch(() => null) : null,
  };
}
