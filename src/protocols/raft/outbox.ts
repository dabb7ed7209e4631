/**
 * What waits for the storage of a Raft node: messages, and the acknowledgements that a node gives itself. A leader's own
 * entries and a candidate's own vote count once they are durable, as those of other nodes do (thesis 10.2.1).
 */
import type { Writer } from '../../base/core/index.ts';
import { Outbox, type PendingWrite } from '../../base/ordering/index.ts';
import { messageSchema, messageTypes, type RaftMessage } from './message.ts';

export interface RaftWrite extends PendingWrite {
  /** The term in which it was handed over: a later term may have replaced its entries (the ABA race of overlapping appends). */
  readonly term: number;
  /** The end of the log then; 0: it had no entry that is not durable. */
  readonly index: number;
  readonly logTerm: number;
  /** The leader's own acknowledgement; 0: none. */
  readonly ownIndex: number;
  readonly ownVote: RaftMessage | null;
  readonly snapshotIndex: number;
}

export class RaftOutbox extends Outbox<RaftMessage, RaftWrite> {
  /** The last of its own entries that the leader acknowledges with the next write. 0: none. */
  ownIndex = 0;
  /** The candidate's vote for itself. */
  ownVote: RaftMessage | null = null;

  /** The later of two acknowledgements says all that the earlier one says. */
  protected override merge(before: RaftMessage, later: RaftMessage): RaftMessage | null {
    const says =
      later.type === messageTypes.appResp &&
      before.type === messageTypes.appResp &&
      !later.reject &&
      !before.reject &&
      before.term === later.term &&
      before.index <= later.index;
    return says ? later : null;
  }

  acknowledgeOwnEntries(index: number): void {
    this.ownIndex = index;
  }

  acknowledgeOwnVote(message: RaftMessage): void {
    this.ownVote = message;
  }

  /** The next write takes them with it, or a new term makes them void. */
  forgetOwn(): void {
    this.ownIndex = 0;
    this.ownVote = null;
  }

  override copy(from: RaftOutbox): void {
    super.copy(from);
    this.ownIndex = from.ownIndex;
    this.ownVote = from.ownVote;
  }

  encode(w: Writer): void {
    this.encodeWaiting(w, messageSchema, encodeWrite);
    w.uint(this.ownIndex);
    encodeMessageOrNull(w, this.ownVote);
  }
}

function encodeWrite(w: Writer, write: RaftWrite): void {
  w.uint(write.term);
  w.uint(write.index);
  w.uint(write.logTerm);
  w.uint(write.ownIndex);
  w.uint(write.snapshotIndex);
  encodeMessageOrNull(w, write.ownVote);
}

function encodeMessageOrNull(w: Writer, message: RaftMessage | null): void {
  w.bool(message !== null);
  if (message !== null) messageSchema.write(w, message);
}
