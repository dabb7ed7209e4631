/**
 * Linearizable reads that wait for the leader's right to answer them. Reads are numbered, and so are the rounds of
 * messages that confirm the leadership: a round has the number of the newest read that it covers. An answer to a round
 * therefore confirms every read up to that number.
 */
import type { NodeId, Writer } from '../core/index.ts';
import type { Asker } from './asker.ts';

export interface PendingRead extends Asker {
  /** The node whose client asks. `from` is meaningful on that node only. */
  readonly node: NodeId;
  /** The state at this index answers the read. */
  readonly index: number;
}

export class ReadQueue {
  /** Reads that wait for a round, oldest first. The first of them has the number `confirmedReads + 1`. @internal */
  numberedReads: PendingRead[] = [];
  /** @internal */
  confirmedReads = 0;
  /** The newest round that was sent. @internal */
  sentReads = 0;
  /** Reads that came before this leader may answer any. @internal */
  earlyReads: PendingRead[] = [];

  get length(): number {
    return this.numberedReads.length + this.earlyReads.length;
  }

  /** The round that confirms all numbered reads. 0: there is none. */
  get round(): number {
    return this.numberedReads.length === 0 ? 0 : this.confirmedReads + this.numberedReads.length;
  }

  /** True while a round is sent and not confirmed. */
  get asking(): boolean {
    return this.sentReads > this.confirmedReads;
  }

  addEarly(read: PendingRead): void {
    this.earlyReads.push(read);
  }

  get hasEarly(): boolean {
    return this.earlyReads.length > 0;
  }

  takeEarly(): readonly PendingRead[] {
    const reads = this.earlyReads;
    this.earlyReads = [];
    return reads;
  }

  add(read: PendingRead): void {
    this.numberedReads.push(read);
  }

  /** The newest round is on its way. */
  roundSent(): void {
    this.sentReads = this.round;
  }

  /** Takes the reads that `round` confirms. Null: there are none. */
  confirm(round: number): readonly PendingRead[] | null {
    const count = Math.min(round - this.confirmedReads, this.numberedReads.length);
    if (count <= 0) return null;
    this.confirmedReads += count;
    return this.numberedReads.splice(0, count);
  }

  /** Takes all reads, and counts from 1 again. */
  clear(): readonly PendingRead[] {
    const reads = this.numberedReads.length === 0 ? this.earlyReads : this.numberedReads.concat(this.earlyReads);
    this.numberedReads = [];
    this.earlyReads = [];
    this.confirmedReads = 0;
    this.sentReads = 0;
    return reads;
  }

  copy(from: ReadQueue): void {
    this.numberedReads = from.numberedReads.slice();
    this.earlyReads = from.earlyReads.slice();
    this.confirmedReads = from.confirmedReads;
    this.sentReads = from.sentReads;
  }

  encodeReads(w: Writer): void {
    encodeReads(w, this.numberedReads);
    encodeReads(w, this.earlyReads);
  }

  encodeRounds(w: Writer): void {
    w.uint(this.confirmedReads);
    w.uint(this.sentReads);
  }
}

export function encodeReads(w: Writer, reads: readonly PendingRead[]): void {
  w.uint(reads.length);
  for (const read of reads) {
    w.uint(read.node);
    w.uint(read.from);
    w.uint(read.session);
    w.uint(read.id);
    w.uint(read.index);
  }
}
