/** Reads what one MySQL or MariaDB server says about its replication. */
import { type MysqlRow, type MysqlSession, Refused } from '../../../../clusters/adapters/index.ts';
import type { SkippedComparison } from '../../polling/view.ts';

/** A row of SHOW REPLICA STATUS. */
export interface Channel {
  /** `HOST:PORT`, as the replica has it. */
  readonly address: string;
  /** The `server_id` of the source. 0: it has not connected since it started. */
  readonly sourceId: number;
  readonly receiver: 'running' | 'connecting' | 'stopped';
  readonly isApplying: boolean;
  /** Whether it has applied all that it has received. */
  readonly hasAppliedAll?: boolean;
  readonly receiverError: number;
  readonly applierError: number;
  /** Changes whenever something arrives. */
  readonly received: string;
  readonly delayMs: number;
  /** The filters that are set, such as `replicate_ignore_db`. */
  readonly filters?: readonly string[];
}

/** A write or a commit that has been running for some seconds. */
export interface SlowWriter {
  readonly id: string;
  readonly state: string;
  /** Whether the statement is an explicit commit. */
  readonly isCommit: boolean;
}

export interface MysqlStatus {
  readonly isMariadb: boolean;
  /** Global variables and status values, in lower case, with `source` and `replica` for `master` and `slave`. */
  readonly values: { readonly [name: string]: string | undefined };
  /** MySQL: `gtid_executed`. MariaDB: `gtid_binlog_state`. */
  readonly logged: string;
  /** MariaDB: `gtid_slave_pos`. */
  readonly applied: string;
  /** Null, here and below: this user may not see them. */
  readonly channels: readonly Channel[] | null;
  /** The states of the writes that wait for a lock, or have been running for some seconds. */
  readonly waiting: readonly string[] | null;
  readonly slowWriters?: readonly SlowWriter[];
  /** The number of writes that wait for a locked table or row, however briefly. */
  readonly blockedWriters?: number;
  /** How many of these wait for a row. A queue that moves is not counted. */
  readonly rowWaiters?: number;
  readonly replicas: readonly { readonly serverId: number; readonly address: string | null }[] | null;
  /** The filters of its binary log that are set. */
  readonly logFilters?: readonly string[] | null;
  /** The statements that failed for another reason than a privilege. */
  readonly unread?: readonly SkippedComparison[];
}

export const isUnread = ({ unread = [] }: MysqlStatus, what: string): boolean => unread.some((one) => one.what === what);

const VARIABLES = `SHOW GLOBAL VARIABLES WHERE Variable_name LIKE 'rpl\\_semi\\_sync\\_%' OR Variable_name IN ('version', 'server_id', 'server_uuid',
  'hostname', 'port', 'report_host', 'report_port', 'read_only', 'transaction_read_only', 'tx_read_only',
  'innodb_read_only', 'innodb_force_recovery', 'offline_mode', 'max_connections', 'log_bin',
  'log_slave_updates', 'gtid_mode', 'wsrep_on', 'group_replication_group_name', 'slave_skip_errors', 'replica_skip_errors',
  'slave_exec_mode', 'replica_exec_mode', 'slave_type_conversions', 'replica_type_conversions', 'replicate_events_marked_for_skip')`;
export const ROW_COUNTERS: readonly string[] = ['handler_write', 'handler_update', 'handler_delete'];
export const STATEMENT_COUNTERS: readonly string[] = [
  ...['com_insert', 'com_insert_select', 'com_replace', 'com_replace_select', 'com_load'],
  ...['com_update', 'com_update_multi', 'com_delete', 'com_delete_multi'],
];

const WRITE_COUNTERS = `SHOW GLOBAL STATUS WHERE Variable_name IN ('${[...ROW_COUNTERS, ...STATEMENT_COUNTERS].join("', '")}', 'com_create_temporary_table')`;
const STATUS =
  "SHOW GLOBAL STATUS WHERE Variable_name LIKE 'Rpl_semi_sync_%' OR Variable_name IN ('Threads_connected', 'Innodb_os_log_written', 'Innodb_row_lock_current_waits', 'Key_write_requests')";
/** Without PROCESS the process list silently shows only the user's own sessions. This table needs the same privilege, and refuses. */
const NEEDS_PROCESS = 'SELECT count(*) FROM information_schema.INNODB_CMP';
/** Statements that write rows. One that waits for a lock counts at once, because its client may give up soon. */
const WAITING = `SELECT DISTINCT STATE AS state FROM information_schema.PROCESSLIST
WHERE COMMAND IN ('Query', 'Execute') AND USER <> 'system user' AND STATE <> '' AND (TIME >= 3 OR STATE LIKE 'Waiting for % lock')
  AND lower(left(coalesce(INFO, ''), 500)) NOT REGEXP
    '^[[:space:]]*(/[*][^*]*[*]/[[:space:]]*)*(alter|create|drop|rename|truncate|optimize|repair|analyze|flush|lock|backup|grant|revoke|set)[[:space:]]'`;
const beginsWith = (keywords: string): string =>
  `lower(left(coalesce(INFO, ''), 500)) REGEXP '^[[:space:]]*(/[*][^*]*[*]/[[:space:]]*)*(${keywords})'`;
const SLOW_WRITERS = `SELECT ID AS id, STATE AS state, ${beginsWith('commit|xa commit')} AS commits FROM information_schema.PROCESSLIST
WHERE COMMAND IN ('Query', 'Execute') AND USER <> 'system user' AND TIME >= 2
  AND ${beginsWith('insert|update|delete|replace|load|call|commit|xa commit')}`;
/** A short wait for a row counts only if all lock holders are old: workers that poll an empty queue take turns without writing. */
const BLOCKED_WRITERS = `SELECT count(*) AS blocked, sum(trx_state = 'LOCK WAIT') AS on_rows FROM information_schema.PROCESSLIST
LEFT JOIN information_schema.INNODB_TRX ON trx_mysql_thread_id = ID
WHERE USER <> 'system user' AND ${beginsWith('insert|update|delete|replace|load|call')}
  AND (STATE LIKE 'Waiting for % metadata lock' OR trx_state = 'LOCK WAIT' AND (TIME >= 2 OR trx_wait_started - INTERVAL 2 SECOND >=
    (SELECT max(holder.trx_started) FROM information_schema.INNODB_TRX holder WHERE holder.trx_rows_locked > 0 AND holder.trx_state <> 'LOCK WAIT')))`;

const modern = (name: string): string => name.toLowerCase().replace('master', 'source').replace('slave', 'replica');
const withModernNames = (row: MysqlRow): MysqlRow => Object.fromEntries(Object.entries(row).map(([name, value]) => [modern(name), value]));
export const addressOf = (host = '', port = ''): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

const filtersIn = (row: MysqlRow = {}): readonly string[] =>
  Object.keys(row).filter((name) => (name === 'skip_counter' ? Number(row[name]) > 0 : /^(replicate|binlog)_/.test(name) && row[name]));

function channelOf(row: MysqlRow): Channel {
  const io = row.replica_io_running;
  return {
    address: addressOf(row.source_host ?? '', row.source_port ?? ''),
    sourceId: Number(row.source_server_id),
    receiver: io === 'Yes' ? 'running' : io === 'No' ? 'stopped' : 'connecting',
    isApplying: row.replica_sql_running === 'Yes',
    hasAppliedAll: row.relay_source_log_file === row.source_log_file && row.exec_source_log_pos === row.read_source_log_pos,
    receiverError: Number(row.last_io_errno),
    applierError: Number(row.last_sql_errno),
    received: `${row.source_log_file} ${row.read_source_log_pos} ${row.replica_received_heartbeats}`,
    delayMs: 1000 * Number(row.sql_delay ?? 0),
    filters: filtersIn(row),
  };
}

const DENIED: readonly string[] = ['MYSQL_1227', 'MYSQL_1045'];
/** Errors that are about the session, and not about one statement: a shutdown, a limit of the user, an expired password, a kill. */
const ENDS_SESSION: readonly string[] = ['MYSQL_1053', 'MYSQL_1226', 'MYSQL_1820', 'MYSQL_1927', 'MYSQL_3032', 'MYSQL_4031'];

/** The names under which statements appear in `unread`. */
export const GTIDS = 'GTIDs';
export const GLOBAL_STATUS = 'global status';

const valuesOf = (rows: readonly MysqlRow[] | null): MysqlStatus['values'] =>
  Object.fromEntries((rows ?? []).map(({ variable_name: name, value }) => [modern(name ?? ''), value ?? '']));

/** MySQL has the new statements since 8.0.22 (for the log, since 8.2), and lacks the old ones since 8.4. */
function statementsFor(version: string): { readonly channels: string; readonly replicas: string; readonly log: string } {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part, 10));
  const isFrom = (first: number): boolean => !/mariadb/i.test(version) && major * 10_000 + minor * 100 + patch >= first;
  const log = isFrom(80_200) ? 'SHOW BINARY LOG STATUS' : 'SHOW MASTER STATUS';
  if (isFrom(80_022)) return { channels: 'SHOW REPLICA STATUS', replicas: 'SHOW REPLICAS', log };
  return { channels: /mariadb/i.test(version) ? 'SHOW ALL SLAVES STATUS' : 'SHOW SLAVE STATUS', replicas: 'SHOW SLAVE HOSTS', log };
}

/** Throws Broken and Refused. */
export async function readMysqlStatus(session: Pick<MysqlSession, 'query'>): Promise<MysqlStatus> {
  const unread: SkippedComparison[] = [];
  /** Null if the server refuses it. `hasGrant`: a missing privilege is reported elsewhere, with its grant. */
  const ask = async (what: string, sql: string, hasGrant = false): Promise<readonly MysqlRow[] | null> => {
    try {
      return (await session.query(sql)).map(withModernNames);
    } catch (error) {
      if (!(error instanceof Refused) || ENDS_SESSION.includes(error.code)) throw error;
      if (!(hasGrant && DENIED.includes(error.code))) unread.push({ what, reason: `the statement is refused (${error.code})` });
      return null;
    }
  };
  const variables = valuesOf((await session.query(VARIABLES)).map(withModernNames));
  const values = { ...variables, ...valuesOf(await ask(GLOBAL_STATUS, STATUS)) };
  const isMariadb = /mariadb/i.test(values.version ?? '');
  if (isMariadb && values.log_bin === 'OFF') Object.assign(values, valuesOf(await ask('write counters', WRITE_COUNTERS)));
  const statements = statementsFor(values.version ?? '');
  // SHOW VARIABLES would cut these off after 1,024 characters.
  const [gtids] =
    (await ask(
      GTIDS,
      isMariadb
        ? 'SELECT @@global.gtid_binlog_state AS logged, @@global.gtid_slave_pos AS applied'
        : 'SELECT @@global.gtid_executed AS logged',
    )) ?? [];
  const channels = await ask('replication status', statements.channels, true);
  const seesAll = (await ask('process list', NEEDS_PROCESS, true)) !== null;
  const waiting = seesAll ? await ask('process list', WAITING) : null;
  const slowWriters = (waiting ?? []).length > 0 ? await ask('process list', SLOW_WRITERS) : null;
  const hasLockWaits = waiting !== null && (waiting.length > 0 || Number(values.innodb_row_lock_current_waits ?? 0) !== 0);
  const lockWaits = hasLockWaits ? await ask('lock waits', BLOCKED_WRITERS) : null;
  const replicas = await ask('list of replicas', statements.replicas, true);
  const log = values.log_bin === 'ON' ? await ask('binary log filters', statements.log, true) : [];
  return {
    isMariadb,
    values,
    logged: gtids?.logged ?? '',
    applied: gtids?.applied ?? '',
    channels: channels?.map(channelOf) ?? null,
    waiting: waiting?.map(({ state }) => state ?? '') ?? null,
    slowWriters: (slowWriters ?? []).map(({ id, state, commits }) => ({
      id: String(id),
      state: state ?? '',
      isCommit: Number(commits) === 1,
    })),
    blockedWriters: Number(lockWaits?.[0]?.blocked ?? 0),
    rowWaiters: Number(lockWaits?.[0]?.on_rows ?? 0),
    logFilters: log === null ? null : filtersIn(log[0]),
    unread,
    replicas:
      replicas?.map(({ server_id: id, host, port }) => ({ serverId: Number(id), address: host ? addressOf(host, port ?? '') : null })) ??
      null,
  };
}
