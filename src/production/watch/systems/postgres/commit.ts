/** Whether a PostgreSQL primary can commit, by the server's own settings and never by those of the watcher's role. */
import { FENCE_STANDBY, FENCED } from '../../graph/fences.ts';
import type { AccessProblem, Answer } from '../../polling/view.ts';
import { isUnread, type Status, type Unread } from './status.ts';

/** PostgreSQL assigns no transaction ids within three million of a wraparound (manual, "Preventing Transaction ID Wraparound"). */
const XID_STOP_AGE = 2 ** 31 - 1 - 3_000_000;

type Verdict = Required<Pick<Answer, 'commit' | 'heldBack'>> & { readonly access: readonly AccessProblem[] };

export const statisticsHidden = ({ user }: Status): AccessProblem => ({
  problem: 'hides its replication status from this user',
  grant: `GRANT pg_monitor TO ${user}`,
});

const settingHidden = ({ user }: Status, name: string): AccessProblem => ({
  problem: `does not show its own ${name}, because this user has another`,
  grant: `ALTER ROLE ${user} RESET ${name}, or GRANT EXECUTE ON FUNCTION pg_show_all_file_settings() TO ${user}`,
});

/** How many standbys a commit waits for: `ANY 2 (a, b, c)`, `FIRST 2 (a, b)`, `2 (a, b)` or `a, b`. */
export function standbysNeeded(names: string): number {
  if (names.trim() === '') return 0;
  return Number(/^\s*(?:(?:any|first)\s+)?(\d+)\s*\(/i.exec(names)?.[1] ?? 1);
}

/** Null: there are enough connections, but this user may not see whether they are synchronous. */
function lacksStandbys({ synchronousNames, senders, seesStatistics }: Status): boolean | null {
  const needed = standbysNeeded(synchronousNames);
  if (needed === 0 || senders.length < needed) return needed > 0;
  return seesStatistics ? senders.filter(({ sync }) => sync === 'sync' || sync === 'quorum').length < needed : null;
}

/** What the server refuses to show, although it decides whether commits go through. */
function unreadEvidence(status: Status): Unread | undefined {
  const waits = standbysNeeded(status.synchronousNames) > 0;
  return status.unread?.find(
    ({ name }) => name === 'settings' || name === 'synchronous' || (waits && (name === 'senders' || name === 'activity')),
  );
}

export function commitVerdict(status: Status): Verdict {
  const { readOnly, synchronousCommit, commitsHang, oldestXidAge } = status;
  const no = (heldBack: Answer['heldBack'], reason: string): Verdict => ({ heldBack, commit: { can: 'no', reason }, access: [] });
  const isLocal = synchronousCommit === 'off' || synchronousCommit === 'local';
  const lacks = isLocal || isUnread(status, 'senders') ? false : lacksStandbys(status);
  if (status.synchronousNames === FENCE_STANDBY) return no('read-only', FENCED);
  if (readOnly === 'on') return no('read-only', 'is set to read-only');
  if (oldestXidAge >= XID_STOP_AGE) return no('read-only', 'has run out of transaction ids and needs a VACUUM');
  if (lacks === true && (synchronousCommit !== null || commitsHang))
    return no('no-synchronous-standby', 'waits for a synchronous standby that is not there');
  if (commitsHang) return no('no-synchronous-standby', 'waits for a synchronous standby that does not confirm its commits');
  const unread = unreadEvidence(status);
  if (unread !== undefined) {
    const reason = `does not show whether it commits, because ${unread.reason}`;
    return { heldBack: null, commit: { can: 'unknown', reason, mayBeFenced: true }, access: [] };
  }
  const access = [
    ...(readOnly === null ? [settingHidden(status, 'default_transaction_read_only')] : []),
    ...(lacks === true ? [settingHidden(status, 'synchronous_commit')] : []),
    ...(lacks === null ? [statisticsHidden(status)] : []),
  ];
  if (access.length === 0) return { heldBack: null, commit: { can: 'yes' }, access };
  return { heldBack: null, commit: { can: 'unknown', reason: 'does not show whether it commits', mayBeFenced: readOnly === null }, access };
}
