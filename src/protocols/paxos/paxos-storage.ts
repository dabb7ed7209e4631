/**
 * Writes to the journal, the messages that wait for them, and the recovery of a node from its journal. Writing is always
 * asynchronous: a step hands records to storage and continues. A message that promises something (a promise or an
 * acceptance) names the record that must be durable first. A proposer promises and accepts as its own acceptor in the
 * same way.
 */
import type { NodeId, Token, Writer } from '../../base/core/index.ts';
import { Outbox, type PendingWrite } from '../../base/ordering/index.ts';
import type { Ballot } from './ballot.ts';
import { type Entry, entriesSchema, messageSchema, messageTypes, type PaxosMessage, type Snapshot } from './message.ts';
import { PaxosBase } from './paxos-base.ts';
import type { PaxosRecord } from './record.ts';

/** A record on its way to the disk, and what its own proposer learns when it is there. */
interface PaxosWrite extends PendingWrite {
  /** 0: no promise of its own waits. */
  readonly ownPromise: Ballot;
  readonly ownBallot: Ballot;
  /** 0: nothing of its own was accepted. */
  readonly ownSlot: number;
}

class PaxosOutbox extends Outbox<PaxosMessage, PaxosWrite> {
  /** The later of two acceptances says all that the earlier one says. */
  protected override merge(before: PaxosMessage, later: PaxosMessage): PaxosMessage | null {
    const says =
      later.type === messageTypes.accepted &&
      before.type === messageTypes.accepted &&
      before.ballot === later.ballot &&
      before.era === later.era;
    if (!says) return null;
    return later.round >= before.round ? later : { ...later, round: before.round };
  }

  encode(w: Writer): void {
    this.encodeWaiting(w, messageSchema, (to, { ownPromise, ownBallot, ownSlot }) => {
      to.uint(ownPromise);
      to.uint(ownBallot);
      to.uint(ownSlot);
    });
  }
}

export abstract class PaxosStorage extends PaxosBase {
  /** What storage was last given. */
  protected storedPromise: Ballot = 0;
  readonly #outbox = new PaxosOutbox();
  /** Accepted or learned and not handed to storage, in that order. */
  #unsaved: Entry[] = [];
  #ownPromise: Ballot = 0;
  #ownSlot = 0;
  protected checkpointDue = false;

  /** Writes handed over and not durable. */
  get writesInFlight(): number {
    return this.#outbox.writesInFlight;
  }

  /** Accept or learn `entry`. */
  protected store(entry: Entry): void {
    this.slots.put(entry);
    if (this.mustPersistEntry(entry)) this.#unsaved.push(entry);
  }

  protected override sendDurable(to: NodeId, message: PaxosMessage): void {
    if (this.mustWaitForStorage(message)) this.#outbox.add(to, message);
    else this.send(to, message);
  }

  /** The node's own promise counts once it is durable, as any other promise does. */
  protected awaitOwnPromise(ballot: Ballot): void {
    this.#ownPromise = ballot;
  }

  /** A leader's acceptance of its own proposals counts once it is durable, as any other acceptance does. */
  protected awaitOwnAccept(slot: number): void {
    this.#ownSlot = slot;
  }

  /** Another ballot: what was awaited in the old one no longer counts. */
  protected forgetOwn(): void {
    this.#ownPromise = 0;
    this.#ownSlot = 0;
  }

  /** Hand what changed to storage, and messages that wait for it to the network. */
  protected flush(): void {
    const promised = this.mustPersistPromise() ? this.promised : this.storedPromise;
    if (
      this.#unsaved.length > 0 ||
      promised !== this.storedPromise ||
      this.checkpointDue ||
      this.#ownPromise !== 0 ||
      this.#ownSlot !== 0
    ) {
      // Group commit: what comes now goes with the next write. What waits for it waits longer.
      if (this.#outbox.writesInFlight >= this.config.maxInflightPersists) return;
      this.#write(promised);
    }
    this.#outbox.release(this.out);
  }

  #write(promised: Ballot): void {
    const { slots } = this;
    const token = this.#outbox.nextToken();
    const complete = this.checkpointDue;
    const entries = complete ? this.#kept() : this.#unsaved;
    const record: PaxosRecord = {
      promised,
      commit: slots.committed,
      entries,
      snapshot: complete ? slots.snapshot : null,
      base: complete ? slots.base : 0,
    };
    if (complete) this.out.checkpoint(token, record);
    else this.out.persist(token, record);
    this.#outbox.writing({ token, ownPromise: this.#ownPromise, ownBallot: this.ballot, ownSlot: this.#ownSlot });
    this.#unsaved = [];
    this.#ownPromise = 0;
    this.#ownSlot = 0;
    this.storedPromise = promised;
    this.checkpointDue = false;
  }

  #kept(): readonly Entry[] {
    return this.slots
      .between(this.slots.base + 1, this.slots.last, Number.POSITIVE_INFINITY)
      .filter((entry) => this.mustPersistEntry(entry));
  }

  /** Everything up to `token` is durable. */
  protected persisted(token: Token): void {
    for (let write = this.#outbox.written(token); write !== null; write = this.#outbox.written(token)) {
      if (write.ownPromise !== 0) this.ownPromiseDurable(write.ownPromise);
      if (write.ownSlot !== 0) this.ownAcceptDurable(write.ownBallot, write.ownSlot);
    }
  }

  /** Take up life again with what the disk kept. */
  protected recover(records: readonly PaxosRecord[]): void {
    const { slots } = this;
    let commit = 0;
    for (const record of records) {
      if (record.snapshot !== null) slots.reset(record.base, record.snapshot);
      this.promised = record.promised;
      for (const entry of record.entries) if (entry.slot > slots.base) slots.put(entry);
      commit = Math.max(commit, record.commit);
    }
    this.storedPromise = this.promised;
    slots.commitTo(this.recoveredCommit(commit));
    this.elected = this.promised;
  }

  /** How far what the disk kept is known to be chosen. */
  protected recoveredCommit(commit: number): number {
    return commit;
  }

  /** `snapshot` stands for everything up to `index` from now on. */
  protected compact(snapshot: Snapshot): void {
    this.slots.snapshot = snapshot;
    this.slots.trimTo(Math.max(this.slots.base, this.trimPoint(snapshot)));
    this.checkpointDue = true;
  }

  /** Up to where slots may go once `snapshot` stands for them. */
  protected trimPoint(snapshot: Snapshot): number {
    return Math.min(snapshot.index, snapshot.index - this.config.retainedEntries);
  }

  protected copyStorage(from: PaxosStorage): void {
    this.storedPromise = from.storedPromise;
    this.#outbox.copy(from.#outbox);
    this.#unsaved = from.#unsaved.slice();
    this.#ownPromise = from.#ownPromise;
    this.#ownSlot = from.#ownSlot;
    this.checkpointDue = from.checkpointDue;
  }

  protected encodeStorage(w: Writer): void {
    w.uint(this.storedPromise);
    this.#outbox.encode(w);
    entriesSchema.write(w, this.#unsaved);
    w.uint(this.#ownPromise);
    w.uint(this.#ownSlot);
    w.bool(this.checkpointDue);
  }
}
