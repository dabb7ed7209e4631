/**
 * A leader's knowledge about one follower, and the pace of its messages to it (thesis 10.2.1 and etcd's tracker). Probe:
 * one message for each heartbeat until the logs are known to meet. Replicate: an optimistic pipeline, limited by the
 * messages and bytes in flight. Snapshot: the leader pauses until it hears from the follower again.
 */
import { invariant, type NodeId, type Writer } from '../../base/core/index.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';
const stateNumbers = { probe: 0, replicate: 1, snapshot: 2 } as const;

/** A ring buffer with the last index and the size of each unacknowledged append message. */
export class Inflights {
  readonly limit: number;
  /** The maximum number of bytes in flight. 0: no limit. One message may exceed the limit. */
  readonly byteLimit: number;
  count = 0;
  bytes = 0;
  #start = 0;
  #indexes: number[] = [];
  #sizes: number[] = [];

  constructor(limit: number, byteLimit: number) {
    this.limit = limit;
    this.byteLimit = byteLimit;
  }

  get full(): boolean {
    return this.count === this.limit || (this.byteLimit !== 0 && this.bytes >= this.byteLimit);
  }

  add(index: number, bytes: number): void {
    if (this.full) invariant(false, 'inflights', `message ${index} exceeds ${this.count} in flight`);
    let at = this.#start + this.count;
    if (at >= this.limit) at -= this.limit;
    this.#indexes[at] = index;
    this.#sizes[at] = bytes;
    this.count++;
    this.bytes += bytes;
  }

  /** The follower has received everything up to `index`. */
  freeTo(index: number): void {
    let at = this.#start;
    while (this.count > 0 && (this.#indexes[at] as number) <= index) {
      this.bytes -= this.#sizes[at] as number;
      this.count--;
      if (++at >= this.limit) at = 0;
    }
    this.#start = this.count === 0 ? 0 : at;
  }

  reset(): void {
    this.#start = 0;
    this.count = 0;
    this.bytes = 0;
  }

  clone(): Inflights {
    const copy = new Inflights(this.limit, this.byteLimit);
    copy.count = this.count;
    copy.bytes = this.bytes;
    for (let i = 0; i < this.count; i++) {
      const at = (this.#start + i) % this.limit;
      copy.#indexes.push(this.#indexes[at] as number);
      copy.#sizes.push(this.#sizes[at] as number);
    }
    return copy;
  }

  /** The messages in flight, oldest first, as [last index, bytes]. */
  *[Symbol.iterator](): Generator<readonly [number, number]> {
    for (let i = 0; i < this.count; i++) {
      const at = (this.#start + i) % this.limit;
      yield [this.#indexes[at] as number, this.#sizes[at] as number];
    }
  }
}

export class Progress {
  readonly id: NodeId;
  /** The follower's log is known to equal the leader's up to this index. Invariant: match < next. */
  match = 0;
  /** The next index to send. In state snapshot it is `pendingSnapshot + 1`. */
  next = 1;
  /** The highest commit index sent. It goes back if sent messages turn out to be lost. */
  sentCommit = 0;
  state: ProgressState = 'probe';
  pendingSnapshot = 0;
  /** The number of quorum checks since the snapshot was sent. */
  snapshotChecks = 0;
  /** After this many checks the snapshot counts as lost. 0: the follower has answered every snapshot. */
  snapshotPatience = 0;
  /** The index of the oldest snapshot from which the follower may still be catching up. 0: none. */
  catchUpFrom = 0;
  /** The leader has heard from the follower since the last quorum check. */
  active = false;
  /** The leader waits for the answer to a heartbeat before it sends again. */
  flowPaused = false;
  readonly inflights: Inflights;
  learner = false;
  /** The newest read round that the follower has confirmed (ReadIndex). */
  readAck = 0;
  /** The leader's clock at the sending of the newest heartbeat that the follower answered (leases). */
  leaseAckUs = -1;
  /** The newest protocol version that the follower is known to speak. */
  version = 0;

  constructor(id: NodeId, inflights: Inflights) {
    this.id = id;
    this.inflights = inflights;
  }

  get paused(): boolean {
    return this.state === 'snapshot' || this.flowPaused;
  }

  #enter(state: ProgressState): void {
    this.flowPaused = false;
    this.pendingSnapshot = 0;
    this.state = state;
    this.inflights.reset();
  }

  becomeProbe(): void {
    // After a snapshot that went well probing starts behind it.
    const floor = this.state === 'snapshot' ? this.pendingSnapshot : 0;
    this.#enter('probe');
    this.next = Math.max(this.match, floor) + 1;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.#enter('replicate');
    this.next = this.match + 1;
  }

  becomeSnapshot(index: number): void {
    this.#enter('snapshot');
    this.pendingSnapshot = index;
    this.snapshotChecks = 0;
    this.next = index + 1;
    this.sentCommit = index;
  }

  /** A snapshot was sent that may need `checks` quorum checks on a slow link. Each repetition doubles the wait, up to eight times. */
  awaitSnapshot(checks: number): void {
    const first = 2 + checks;
    this.snapshotPatience = Math.min(Math.max(first, 2 * this.snapshotPatience), 8 * first);
    if (this.catchUpFrom <= this.match) this.catchUpFrom = this.pendingSnapshot;
  }

  /** The snapshot did not arrive. The leader probes from the last known index, after the answer to a heartbeat. */
  snapshotFailed(): void {
    this.pendingSnapshot = 0;
    this.becomeProbe();
    this.flowPaused = true;
  }

  /** The leader sent `count` entries of `bytes` bytes from `next` on. */
  sent(count: number, bytes: number): void {
    if (this.state === 'replicate') {
      if (count > 0) {
        this.next += count;
        this.inflights.add(this.next - 1, bytes);
      }
      // A full pipeline makes this message a probe: it goes on with the next answer.
      this.flowPaused = this.inflights.full;
    } else if (count > 0) {
      this.flowPaused = true;
    }
  }

  /** The follower is there: the leader may send again what was lost. */
  heartbeatAnswered(): void {
    this.active = true;
    this.flowPaused = false;
  }

  /** Returns whether sending `commit` now would tell the follower something that no message in flight does. */
  canBumpCommit(commit: number): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  /** The follower acknowledged `index`. Returns false if that was known before. */
  update(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    if (this.state !== 'snapshot' || index >= this.catchUpFrom) this.snapshotPatience = 0;
    if (this.next <= index) this.next = index + 1;
    this.flowPaused = false;
    return true;
  }

  /**
   * The follower rejected an append at `rejected` and suggests that the logs meet at `hint`. Returns false if the
   * message is outdated.
   */
  decrease(rejected: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
    } else {
      // Outside the pipeline one message is out at a time: only its rejection counts.
      if (this.next - 1 !== rejected) return false;
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
      this.flowPaused = false;
    }
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    return true;
  }

  clone(): Progress {
    const copy = new Progress(this.id, this.inflights.clone());
    copy.match = this.match;
    copy.next = this.next;
    copy.sentCommit = this.sentCommit;
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.snapshotChecks = this.snapshotChecks;
    copy.snapshotPatience = this.snapshotPatience;
    copy.catchUpFrom = this.catchUpFrom;
    copy.active = this.active;
    copy.flowPaused = this.flowPaused;
    copy.learner = this.learner;
    copy.readAck = this.readAck;
    copy.leaseAckUs = this.leaseAckUs;
    copy.version = this.version;
    return copy;
  }

  /** `now`: the leader's clock. */
  encode(w: Writer, now: number): void {
    w.uint(this.id);
    w.uint(this.match);
    w.uint(this.next);
    w.uint(this.sentCommit);
    w.u8(stateNumbers[this.state]);
    w.uint(this.pendingSnapshot);
    w.uint(this.snapshotChecks);
    w.uint(this.snapshotPatience);
    w.uint(this.catchUpFrom);
    w.bool(this.active);
    w.bool(this.flowPaused);
    w.bool(this.learner);
    w.uint(this.readAck);
    w.uint(this.leaseAckUs < 0 ? 0 : Math.max(now - this.leaseAckUs, 0) + 1);
    w.uint(this.version);
    w.uint(this.inflights.count);
    for (const [index, bytes] of this.inflights) {
      w.uint(index);
      w.uint(bytes);
    }
  }
}
