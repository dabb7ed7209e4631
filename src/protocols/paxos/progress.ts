/**
 * A leader's knowledge about one acceptor, and the pace of its messages to it. The leader keeps a pipeline with a
 * limited number of messages. If no answer comes for a heartbeat, it sends again from the first slot that is not
 * accepted. It waits longer after each attempt without an answer.
 */
import type { NodeId, Writer } from '../../base/core/index.ts';

/** Heartbeats between two attempts at an acceptor that does not answer, at most. */
const MOST_PATIENCE = 16;

export class Progress {
  readonly id: NodeId;
  /** The last slot up to which the acceptor has accepted everything in this ballot, without a gap. */
  match: number;
  /** The next slot to send. */
  next: number;
  /** The last slot that the acceptor reported as known to be chosen. */
  decided = 0;
  /** The newest round of reads that the acceptor confirmed. */
  readAck = 0;
  /** The last slot of each unanswered message. */
  inflight: number[] = [];
  /** A snapshot is under way to the acceptor. */
  snapshotSent = false;
  /** The acceptor has accepted something since the last heartbeat. */
  moved = false;
  /** The number of heartbeats until the next attempt, and the number to wait after that. */
  wait = 0;
  patience = 1;

  constructor(id: NodeId, start: number) {
    this.id = id;
    this.match = start - 1;
    this.next = start;
  }

  /** The acceptor has accepted the slots up to `slot`. Returns false if that was known before. */
  update(slot: number): boolean {
    if (slot <= this.match) return false;
    this.match = slot;
    if (this.next <= slot) this.next = slot + 1;
    while (this.inflight.length > 0 && (this.inflight[0] as number) <= slot) this.inflight.shift();
    this.snapshotSent = false;
    this.moved = true;
    return true;
  }

  sent(last: number): void {
    this.next = last + 1;
    this.inflight.push(last);
  }

  /** The acceptor answered, so the slots that it lacks are soon sent again. */
  heard(): void {
    this.patience = 1;
    if (this.wait > 1) this.wait = 1;
  }

  /** A heartbeat has passed. Returns whether it is time to send again the slots that are not accepted. */
  stalled(): boolean {
    if (this.moved) {
      this.moved = false;
      this.patience = 1;
      this.wait = 1;
      return false;
    }
    if (--this.wait > 0) return false;
    this.wait = this.patience;
    this.patience = Math.min(this.patience * 2, MOST_PATIENCE);
    return true;
  }

  /** Sends again from the first slot that is not accepted. */
  rewind(): void {
    this.next = this.match + 1;
    this.inflight = [];
    this.snapshotSent = false;
  }

  clone(): Progress {
    const copy = new Progress(this.id, this.next);
    copy.match = this.match;
    copy.decided = this.decided;
    copy.readAck = this.readAck;
    copy.inflight = this.inflight.slice();
    copy.snapshotSent = this.snapshotSent;
    copy.moved = this.moved;
    copy.wait = this.wait;
    copy.patience = this.patience;
    return copy;
  }

  encode(w: Writer): void {
    for (const number of [this.id, this.match, this.next, this.decided, this.readAck, this.patience, this.inflight.length]) w.uint(number);
    for (const slot of this.inflight) w.uint(slot);
    w.int(this.wait);
    w.bool(this.snapshotSent);
    w.bool(this.moved);
  }
}
