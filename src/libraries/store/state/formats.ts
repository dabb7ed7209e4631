/** What the store keeps on disk: the commands of its log and the parts of a snapshot. Field numbers must never change. */
import {
  AlarmMember,
  AlarmRequest,
  bool,
  CompactionRequest,
  DeleteRangeRequest,
  id,
  int,
  KeyValue,
  LeaseGrantRequest,
  LeaseId,
  message,
  nested,
  PutRequest,
  repeated,
  TxnRequest,
  type ValueOf,
} from '../messages/index.ts';

/** Revokes a lease unless it was renewed after the leader found it overdue. */
const LeaseExpiry = message({ ID: id(1), renewal: int(2) });

/** Exactly one field is set. */
export const Command = message({
  put: nested(1, PutRequest),
  deleteRange: nested(2, DeleteRangeRequest),
  txn: nested(3, TxnRequest),
  compact: nested(4, CompactionRequest),
  grant: nested(5, LeaseGrantRequest),
  revoke: nested(6, LeaseId),
  renew: nested(7, LeaseId),
  expire: nested(8, LeaseExpiry),
  alarm: nested(9, AlarmRequest),
  endLockWait: nested(10, message({})),
});
export type Command = ValueOf<typeof Command>;

/** The revisions between `after` and `before`, which a restore skipped. The store that was lost, `storeId`, may have used them. */
const RevisionGap = message({ after: int(1), before: int(2), storeId: id(3) });

const SnapshotHead = message({
  revision: int(1),
  compacted: int(2),
  renewals: int(3),
  alarms: repeated(nested(4, AlarmMember)),
  gaps: repeated(nested(5, RevisionGap)),
  longestLockSeconds: int(6),
  lockWaitSeconds: int(7),
  restoredRenewals: int(8),
  /** Absent in the first snapshot of a store, and in those of earlier releases. */
  storeId: id(9),
});

/** `isCounted`: the head's `longestLockSeconds` covers this lease if it held a lock. Earlier releases did not record that. */
const SavedLease = message({ ID: id(1), TTL: int(2), renewal: int(3), isCounted: bool(4) });

/**
 * A snapshot is its head, the leases, the keys that were last written before the compaction (in key order), and then
 * the history (in revision order). A `version` of 0 is a deletion.
 */
export const SnapshotPart = message({
  head: nested(1, SnapshotHead),
  leases: repeated(nested(2, SavedLease)),
  versions: repeated(nested(3, KeyValue)),
});
export type SnapshotPart = ValueOf<typeof SnapshotPart>;
