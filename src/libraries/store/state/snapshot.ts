/** Turns a state into small parts while commands go on, and builds a state from such parts. */
import type { SnapshotPart } from './formats.ts';
import type { StoreState } from './store-state.ts';

const LEASES_PER_PART = 4096;
/** For locks that were first taken after the backup. It is the default of etcd's sessions. */
const MIN_LOCK_WAIT_SECONDS = 60;

export interface Snapshot {
  /** The next part, or null after the last. */
  next(): SnapshotPart | null;
  /** Lets compactions free memory again. */
  close(): void;
}

/** The parts show the state of this moment, whenever they are read. */
export function takeSnapshot(state: StoreState, storeId = state.snapshotOf): Snapshot {
  const { revision, compacted, gaps } = state.keys;
  const pinned = state.keys.pin(revision);
  const leases = Array.from(state.leases.values(), ({ id, ttlSeconds, renewal }) => ({
    ID: id,
    TTL: ttlSeconds,
    renewal,
    isCounted: true,
  }));
  const { renewals, alarms, longestLockSeconds, lockWaitSeconds, restoredRenewals } = state;
  const first: SnapshotPart[] = [
    { head: { revision, compacted, gaps, renewals, alarms, longestLockSeconds, lockWaitSeconds, restoredRenewals, storeId } },
  ];
  for (let at = 0; at < leases.length; at += LEASES_PER_PART) first.push({ leases: leases.slice(at, at + LEASES_PER_PART) });
  return {
    next() {
      if (first.length > 0) return first.shift() as SnapshotPart;
      const part = pinned.parts.next();
      return part.done ? null : { versions: part.value };
    },
    close: pinned.release,
  };
}

/** Adds the next part to a state that was new before the first. */
export function restorePart(state: StoreState, { head, leases = [], versions = [] }: SnapshotPart): void {
  if (head) {
    state.keys.revision = head.revision ?? 0;
    state.keys.compacted = head.compacted ?? 0;
    state.keys.gaps = (head.gaps ?? []).map(({ after = 0, before = 0, storeId = 0n }) => ({ after, before, storeId }));
    state.snapshotOf = head.storeId ?? 0n;
    state.renewals = head.renewals ?? 0;
    state.longestLockSeconds = head.longestLockSeconds ?? 0;
    state.restoredRenewals = head.restoredRenewals ?? 0;
    state.lockWaitSeconds = head.lockWaitSeconds ?? 0;
    state.alarms = (head.alarms ?? []).map(({ memberID = 0n, alarm = 0 }) => ({ memberID, alarm }));
  }
  for (const { ID = 0n, TTL = 0, renewal = 0, isCounted } of leases) {
    state.leases.set(ID, { id: ID, ttlSeconds: TTL, renewal, keys: new Set() });
    if (!isCounted) state.longestLockSeconds = Math.max(state.longestLockSeconds, TTL);
  }
  for (const { key = '', create_revision = 0, mod_revision = 0, version = 0, value = '', lease = 0n } of versions)
    state.addVersion({ key, create_revision, mod_revision, version, value, lease, previous: undefined });
}

/**
 * Prepares a backup's state for a new cluster. The old cluster went on after the backup, so its clients hold later revisions
 * as fencing tokens and watch positions. The state continues at `revision`, and those in between count as compacted.
 * Some hold locks that the backup lacks, so no lock is granted until those have expired.
 */
export function continueAt(state: StoreState, revision: number): void {
  state.keys.gaps = [...state.keys.gaps, { after: state.keys.revision, before: revision, storeId: state.snapshotOf }];
  state.snapshotOf = 0n;
  state.keys.revision = revision;
  state.alarms = [];
  state.restoredRenewals = state.renewals;
  state.lockWaitSeconds = Math.max(MIN_LOCK_WAIT_SECONDS, state.longestLockSeconds);
}
