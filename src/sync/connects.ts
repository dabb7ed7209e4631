/** What channels work with: a `Replication`, or a `SavedReplica`. */
import type { Link } from '../crdt/index.ts';

export interface Connects {
  connect(send: (bytes: Uint8Array) => void, waits?: boolean): Link;
  /** Resolves once all pending messages were passed to `send`. Absent: messages are passed at once. */
  settled?(): Promise<void>;
}
