/** Whether a MySQL or MariaDB source can commit, by its settings and by what its statements wait for. */
import type { Commit, ReportedFault } from '../../polling/view.ts';
import type { BackupWait } from './activity.ts';
import { GLOBAL_STATUS, isUnread, type MysqlStatus } from './status.ts';

/** After a shorter wait, semi-synchronous replication gives up before anybody could act. */
const LONG_WAIT_MS = 15_000;

const SEMI_SYNC = 'waits for a semi-synchronous replica';

/** States of the process list in which a statement cannot commit, and which hold up every other write too. */
const blocked: readonly (readonly [state: RegExp, reason: string])[] = [
  [/semi-sync ACK/i, SEMI_SYNC],
  [/global read lock|commit lock/i, 'holds writes back with a global read lock'],
  [/free space|disk.*full/i, 'waits for space on its disk'],
];

/** MariaDB 12 has further values than ON. */
export const isReadOnly = ({ values }: MysqlStatus): boolean => values.read_only !== 'OFF';

const lacksReplicas = ({ values }: MysqlStatus): boolean =>
  values.rpl_semi_sync_source_status === 'ON' &&
  Number(values.rpl_semi_sync_source_clients) < Number(values.rpl_semi_sync_source_wait_for_replica_count ?? 1);

/** Without this setting commits go on, although MariaDB may keep its status `ON`. */
const waitsForAbsent = ({ values }: MysqlStatus): boolean => values.rpl_semi_sync_source_wait_no_replica !== 'OFF';

export function commitOf(status: MysqlStatus, backupWait: BackupWait | null): Commit {
  const { values, waiting, isMariadb } = status;
  const no = (reason: string): Commit => ({ can: 'no', reason });
  if (isReadOnly(status)) return no('is set to read_only');
  if (values.innodb_read_only === 'ON' || Number(values.innodb_force_recovery) >= (isMariadb ? 4 : 1))
    return no('has opened InnoDB read-only');
  if ((values.transaction_read_only ?? values.tx_read_only) === 'ON') return no('starts every session read-only (transaction_read_only)');
  if (values.offline_mode === 'ON') return no('is in offline_mode');
  if (lacksReplicas(status) && waitsForAbsent(status) && Number(values.rpl_semi_sync_source_timeout) > LONG_WAIT_MS) return no(SEMI_SYNC);
  if (values.rpl_semi_sync_source_enabled === 'ON' && isUnread(status, GLOBAL_STATUS) && (waiting ?? []).length === 0)
    return { can: 'unknown', reason: 'does not show whether it has semi-synchronous replicas' };
  if (waiting === null) return { can: 'unknown', reason: 'does not show what its statements wait for' };
  // In MariaDB a global read lock shows as the backup lock. In MySQL that one only holds up changes of the schema.
  if (backupWait === 'all') return no('holds writes back with a global read lock');
  const [, reason] = blocked.find(([pattern]) => waiting.some((state) => pattern.test(state))) ?? [];
  if (reason !== undefined) return no(reason);
  if (backupWait === 'undecided') return { can: 'unknown', reason: 'has writes that wait for a backup' };
  // One large transaction can take that long, too.
  const isSlow = waiting.some((state) => /handler commit|^commit$|^query end$/i.test(state));
  return isSlow ? { can: 'unknown', reason: 'has commits that have not ended after 3 s' } : { can: 'yes' };
}

export function sourceFaults(status: MysqlStatus, backupWait: BackupWait | null): readonly ReportedFault[] {
  const { rpl_semi_sync_source_enabled: isWanted, rpl_semi_sync_source_status: isUsed } = status.values;
  const hasFallenBack = isWanted === 'ON' && (isUsed === 'OFF' || (lacksReplicas(status) && !waitsForAbsent(status)));
  // Only an administrator gets the one connection beyond the limit.
  const isFull = Number(status.values.threads_connected) > Number(status.values.max_connections);
  const lesser = [
    ...(hasFallenBack ? ['has fallen back from semi-synchronous to asynchronous replication'] : []),
    ...(backupWait === 'some' ? ['commits, but has writes to MyISAM or Aria tables that wait for a backup'] : []),
  ].map((reason): ReportedFault => ({ state: 'degraded', reason }));
  return isFull ? [{ state: 'cannot-write', reason: 'takes no more connections, except that of an administrator' }, ...lesser] : lesser;
}
