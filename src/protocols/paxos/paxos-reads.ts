/**
 * Reads that see every write acknowledged before them, without a slot of their own. The leader notes how far it has
 * chosen. A quorum that intersects every quorum of phase 1 confirms that it has promised no higher ballot. The state may
 * then answer. With `readMode` log, the read takes a slot instead. Rounds are numbered, and a confirmation holds for all
 * rounds up to its own.
 */
import type { NodeId, Writer } from '../../base/core/index.ts';
import { type Asker, encodeReads, type PendingRead, ReadQueue } from '../../base/ordering/index.ts';
import { quorumValue } from './configuration.ts';
import { type Entry, entryKinds, makeEntry, messageTypes, type PaxosMessage } from './message.ts';
import { PaxosProposer } from './paxos-proposer.ts';

export abstract class PaxosReads extends PaxosProposer {
  /** Reads that wait for a round, or until what phase 1 found is applied. */
  protected readonly reads = new ReadQueue();
  /** Reads that took a slot, which is their index. */
  protected loggedReads: PendingRead[] = [];

  /** @deprecated Use `reads`. */
  protected get unconfirmed(): PendingRead[] {
    return this.reads.numberedReads;
  }
  protected set unconfirmed(value: PendingRead[]) {
    this.reads.numberedReads = value;
  }

  /** @deprecated Use `reads`. */
  protected get earlyReads(): PendingRead[] {
    return this.reads.earlyReads;
  }
  protected set earlyReads(value: PendingRead[]) {
    this.reads.earlyReads = value;
  }

  /** @deprecated Use `reads`. */
  protected get confirmedReads(): number {
    return this.reads.confirmedReads;
  }
  protected set confirmedReads(value: number) {
    this.reads.confirmedReads = value;
  }

  /** @deprecated Use `reads`. */
  protected get sentReads(): number {
    return this.reads.sentReads;
  }
  protected set sentReads(value: number) {
    this.reads.sentReads = value;
  }

  protected override readContext(): number {
    return this.reads.round;
  }

  #full(): boolean {
    return this.reads.length + this.loggedReads.length >= this.config.maxPendingReads;
  }

  /** A read asked here. */
  protected read(asker: Asker): void {
    if (this.role === 'leader') {
      if (this.#full()) this.refuse(asker, 'LC_OVERLOADED');
      else this.leaderRead({ node: this.id, from: asker.from, session: asker.session, id: asker.id, index: 0 });
    } else if (this.leader === 0 || this.leader === this.id) {
      this.refuseNoLeader(asker);
    } else {
      const ask = makeEntry(0, 0, entryKinds.read, asker.session, asker.id, null, 0);
      this.send(this.leader, this.message(messageTypes.readIndex, 0, 0, 0, 0, [ask]));
    }
  }

  /** A read passed on by a follower. */
  protected handleReadIndex(node: NodeId, m: PaxosMessage): void {
    const ask = m.entries[0];
    if (ask === undefined || this.role !== 'leader' || this.#full()) return;
    this.leaderRead({ node, from: 0, session: ask.session, id: ask.id, index: 0 });
  }

  protected leaderRead(read: PendingRead): void {
    if (this.config.readMode === 'log') {
      this.#logRead(read);
    } else if (!this.mayServeReads()) {
      this.reads.addEarly(read);
    } else if (!this.readNeedsQuorum()) {
      this.answerRead(read, this.readIndex());
    } else {
      this.reads.add({ ...read, index: this.readIndex() });
      const self = this.progress(this.id);
      if (self !== null) self.readAck = this.readContext();
      if (!this.config.batchReads || !this.reads.asking) this.#sendRound();
      else this.confirmReads();
    }
  }

  /** The state at which index answers a read that is asked now? */
  protected readIndex(): number {
    return this.slots.committed;
  }

  #logRead(read: PendingRead): void {
    if (!this.mayPropose()) {
      if (read.node === this.id) this.refuseNoLeader(read);
      return;
    }
    const index = this.nextSlot();
    this.proposeNext(entryKinds.read, read.session, read.id, null);
    this.loggedReads.push({ ...read, index });
    this.broadcastAccept();
  }

  /** The read that took `entry`'s slot may be answered there. */
  protected readApplied(entry: Entry): void {
    const at = this.loggedReads.findIndex(({ index }) => index === entry.slot);
    if (at < 0) return;
    const [read] = this.loggedReads.splice(at, 1);
    this.answerRead(read as PendingRead, entry.slot);
  }

  #sendRound(): void {
    this.reads.roundSent();
    this.broadcastAccept();
    this.confirmReads();
  }

  /** Let reads go on that came before this leader had applied what phase 1 found. */
  protected releaseReads(): void {
    if (!this.reads.hasEarly || !this.mayServeReads()) return;
    for (const read of this.reads.takeEarly()) this.leaderRead(read);
  }

  /** Answer the reads whose round a quorum has confirmed. */
  protected override confirmReads(): void {
    if (this.reads.round === 0) return;
    const acks = this.members.map(({ readAck }) => readAck);
    const confirmed = this.reads.confirm(quorumValue(acks, acks.length, this.readQuorum()));
    if (confirmed === null) return;
    for (const read of confirmed) this.answerRead(read, read.index);
    if (this.config.batchReads && this.reads.round !== 0 && !this.reads.asking) this.#sendRound();
  }

  protected answerRead(read: PendingRead, index: number): void {
    if (read.node === this.id) {
      this.out.indicate({ kind: 'readReady', session: read.session, id: read.id, index });
      return;
    }
    const ask = makeEntry(0, 0, entryKinds.read, read.session, read.id, null, 0);
    this.send(read.node, this.message(messageTypes.readIndexResp, this.ballot, index, 0, 0, [ask]));
  }

  protected handleReadIndexResponse(m: PaxosMessage): void {
    const ask = m.entries[0];
    if (ask !== undefined) this.out.indicate({ kind: 'readReady', session: ask.session, id: ask.id, index: m.slot });
  }

  /** A node that no longer leads cannot answer: its clients ask again elsewhere. */
  protected dropReads(): void {
    const reads = [...this.reads.clear(), ...this.loggedReads];
    this.loggedReads = [];
    for (const read of reads) if (read.node === this.id) this.refuseNoLeader(read);
  }

  protected override resign(): void {
    super.resign();
    this.dropReads();
  }

  protected copyReads(from: PaxosReads): void {
    this.reads.copy(from.reads);
    this.loggedReads = from.loggedReads.slice();
  }

  protected encodeReads(w: Writer): void {
    this.reads.encodeReads(w);
    encodeReads(w, this.loggedReads);
    this.reads.encodeRounds(w);
  }
}
