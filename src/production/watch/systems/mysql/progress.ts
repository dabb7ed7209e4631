/** Whether the writers of a MySQL or MariaDB source make progress. */
import { anyWaiters, LockWaitDetector, PILE_UP, type Stall, StallDetector, worstStall } from '../stall.ts';
import { GTIDS, isUnread, type MysqlStatus, type SlowWriter } from './status.ts';

/** Writers that join a stall add a little to the redo log. A large transaction or rollback adds much more. */
const BULK_LOG_BYTES = 2 ** 20;

const isCommitting = ({ isCommit, state }: SlowWriter): boolean => isCommit || /commit|binlog|^query end$/i.test(state);
/** `update` is the state of an INSERT with values. Other states do not tell a wait inside InnoDB from a long scan. */
const isWaiting = ({ state }: SlowWriter): boolean => /^waiting|^update$/i.test(state);
const identify = ({ id, state }: SlowWriter): string => `${id} ${state}`;

export class WriterProgress {
  readonly #commits = new StallDetector();
  readonly #contention = new StallDetector(PILE_UP);
  readonly #locks = new LockWaitDetector();

  observe(status: MysqlStatus, nowMs: number): Stall {
    const { slowWriters = [], blockedWriters = 0, rowWaiters = 0, logged, values, isMariadb } = status;
    const countsCommits = values.log_bin === 'ON' && (isMariadb || values.gtid_mode === 'ON') && !isUnread(status, GTIDS);
    const logBytes = Number(values.innodb_os_log_written);
    if (!countsCommits && Number.isNaN(logBytes)) return 'none';
    // MyISAM tables have no redo log.
    const written = `${logBytes} ${values.key_write_requests}`;
    const progress = countsCommits ? `${logged} ${Math.floor(logBytes / BULK_LOG_BYTES)}` : written;
    // An INSERT that waits for a row has the same state as one that hangs.
    const waiting = slowWriters.filter((writer) => isWaiting(writer) && (rowWaiters === 0 || !/^update$/i.test(writer.state)));
    return worstStall(
      this.#commits.observe(slowWriters.filter(isCommitting).map(identify), progress, nowMs),
      this.#contention.observe(waiting.map(identify), progress, nowMs),
      this.#locks.observe(blockedWriters - rowWaiters, anyWaiters(rowWaiters), progress, nowMs),
    );
  }
}
