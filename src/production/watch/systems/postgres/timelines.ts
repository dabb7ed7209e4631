/** A PostgreSQL server's history: its timeline, and where that branched off. */
import type { LogHistory } from '../../polling/view.ts';
import { isUnread, type Status } from './status.ts';

/** A line of a history file: the parent timeline, the WAL position at which it was left, and a reason. */
const ENTRY = /^\s*(\d+)\s+([0-9A-F]+)\/([0-9A-F]+)/gim;

export function historyOf({ timeline, historyFile, promotedAt }: Status): LogHistory {
  const own = { kind: 'log', id: String(timeline) } as const;
  if (historyFile !== null) {
    const entries = [...historyFile.matchAll(ENTRY)];
    const ancestors = entries.map(([, id = '', high = '', low = '']) => ({
      id,
      endsAt: Number.parseInt(high, 16) * 2 ** 32 + Number.parseInt(low, 16),
    }));
    return { ...own, ancestors };
  }
  if (promotedAt === null) return own;
  // Only timeline 2 has a parent that is certain.
  return timeline === 2 ? { ...own, ancestors: [{ id: '1', endsAt: promotedAt }] } : { ...own, forkedAt: promotedAt };
}

/**
 * How far the WAL on a standby's disk reaches. Null: that is unknown. `pg_last_wal_receive_lsn()` alone does not say it
 * (`RequestXLogStreaming` in PostgreSQL's source):
 * - It is null after a restart, until replay has used up the WAL that was received before.
 * - It falls back to the start of a segment when a stream is first requested, and on each new timeline.
 * - It includes the first part of a record that the sender never finished. Replay then waits for more WAL.
 */
export function receivedBy(status: Status): number | null {
  const { position, flushed, awaitsWal, receiver, isPaused, delayMs } = status;
  if (isUnread(status, 'replayed')) return flushed;
  if (awaitsWal === true && receiver?.status !== 'streaming') return position;
  if (flushed !== null) return Math.max(position, flushed);
  return awaitsWal === false || isUnread(status, 'flushed') || isPaused || delayMs > 0 ? null : position;
}
