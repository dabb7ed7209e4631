/** What only a series of observations shows of one MariaDB server: writes without a binary log, and what a backup holds up. */
import { ownWrites } from './gtid.ts';
import { type MysqlStatus, ROW_COUNTERS, STATEMENT_COUNTERS } from './status.ts';

/** A commit shows for this long that a backup lock lets commits through. */
const EVIDENCE_MS = 10_000;
/** The time that a commit gets to show that. */
const UNDECIDED_MS = 2000;

/** Which writes wait for the backup lock: all (a global read lock), or only those to tables without transactions. */
export type BackupWait = 'all' | 'some' | 'undecided';

const sumOf = ({ values }: MysqlStatus, names: readonly string[]): number =>
  names.reduce((sum, name) => sum + Number(values[name] ?? 0), 0);

const waitsForBackup = ({ isMariadb, waiting }: MysqlStatus): boolean =>
  isMariadb && (waiting ?? []).some((state) => /backup lock/i.test(state));
const isApplierIdle = ({ channels }: MysqlStatus): boolean =>
  channels?.every((one) => !one.isApplying || one.hasAppliedAll === true) === true;

export class Activity {
  #last: MysqlStatus | null = null;
  /** The number of observations in a row in which replication had nothing to apply, and had applied nothing. */
  #idleLooks = 0;
  #unlogged = 0;
  #backup: { readonly sinceMs: number; seenMs: number; passedMs: number } | null = null;
  #wait: BackupWait | null = null;

  /** A number that grows when the server is seen to commit writes of clients. */
  get ownWrites(): number {
    return this.#unlogged + (this.#last === null ? 0 : ownWrites(this.#last));
  }

  /** Null: no write waits for the backup lock. */
  get backupWait(): BackupWait | null {
    return this.#wait;
  }

  take(status: MysqlStatus, nowMs: number): void {
    const [last, before] = [this.#last ?? status, this.ownWrites];
    this.#idleLooks = isApplierIdle(status) ? 1 + (last.applied === status.applied ? this.#idleLooks : 0) : 0;
    if (this.#hasWrittenUnlogged(status, last)) this.#unlogged++;
    this.#last = status;
    const hasCommitted = last !== status && this.ownWrites > before;
    if (nowMs - (this.#backup?.seenMs ?? nowMs) >= EVIDENCE_MS || (hasCommitted && !waitsForBackup(status))) this.#backup = null;
    this.#wait = waitsForBackup(status) ? this.#judgeWait(hasCommitted && waitsForBackup(last), nowMs) : null;
  }

  /**
   * The counters include replicated writes, refused statements and temporary tables, so each of these must be ruled out. They are read
   * before the replication status, which is why it takes three observations.
   */
  #hasWrittenUnlogged(status: MysqlStatus, last: MysqlStatus): boolean {
    const { log_bin: logs, com_create_temporary_table: temporaryTables } = status.values;
    if (!status.isMariadb || logs !== 'OFF' || temporaryTables !== '0' || this.#idleLooks < 3) return false;
    return [ROW_COUNTERS, STATEMENT_COUNTERS].every((names) => sumOf(status, names) > sumOf(last, names));
  }

  /** `hasPassed`: a commit went through while other writes waited. */
  #judgeWait(hasPassed: boolean, nowMs: number): BackupWait {
    this.#backup ??= { sinceMs: nowMs, seenMs: nowMs, passedMs: Number.NEGATIVE_INFINITY };
    this.#backup.seenMs = nowMs;
    if (hasPassed) this.#backup.passedMs = nowMs;
    if (nowMs - this.#backup.passedMs < EVIDENCE_MS) return 'some';
    return nowMs - this.#backup.sinceMs < UNDECIDED_MS ? 'undecided' : 'all';
  }
}
