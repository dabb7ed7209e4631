/**
 * Multi-Paxos (Lamport, "Paxos made simple", 2001; Omni-Paxos, 2023) as one deterministic `step`. This file dispatches
 * inputs to the layers below, applies chosen values, and reports beliefs. It does not compute results: a Replica above
 * takes the indications `apply`, `restore` and `readReady`.
 */
import {
  type Command,
  type Input,
  LightconeError,
  type Node,
  type NodeId,
  type OrderingIndication,
  refuseRedeclaredFields,
  refuseReplacedParts,
  type Writer,
} from '../../base/core/index.ts';
import { encodeAsker, ReadQueue, Reports } from '../../base/ordering/index.ts';
import type { PaxosConfig } from './config.ts';
import { type Configuration, configurationValue } from './configuration.ts';
import { type Entry, entriesSchema, entryKinds, messageTypes, type PaxosMessage } from './message.ts';
import type { PaxosEffects, Role } from './paxos-base.ts';
import { PaxosRequests } from './paxos-requests.ts';
import { problemOf } from './plausible.ts';
import type { PaxosRecord } from './record.ts';

const roleNumbers: Record<Role, number> = { follower: 0, candidate: 1, leader: 2 };

const movedFields = { unconfirmed: 'reads', earlyReads: 'reads', confirmedReads: 'reads', sentReads: 'reads', inviting: 'a private field' };

export class Paxos extends PaxosRequests implements Node<PaxosMessage, PaxosRecord, OrderingIndication> {
  /** Not encoded: after each step they are the present beliefs. */
  readonly #reports = new Reports<Configuration>();

  step(input: Input<PaxosMessage, PaxosRecord>, out: PaxosEffects): void {
    this.out = out;
    const wentBack = input.now < this.now && input.kind !== 'start';
    this.now = input.now;
    if (wentBack) this.armTimers();
    switch (input.kind) {
      case 'message':
        this.receive(input.from, input.message);
        break;
      case 'request':
        this.request(input.from, input.request);
        break;
      case 'persisted':
        this.persisted(input.token);
        break;
      case 'timer':
        this.timerFired(input.timer);
        break;
      case 'start':
        this.#start(input.records);
        break;
      case 'clock':
        this.armTimers();
        break;
      default:
        return;
    }
    this.settle();
  }

  /** After each input: apply what is chosen, and only then answer what waited for it; write, send what may be sent. */
  protected settle(): void {
    this.advance();
    this.releaseReads();
    this.flush();
    this.#report();
  }

  #start(records: readonly PaxosRecord[]): void {
    refuseRedeclaredFields(this, movedFields);
    refuseReplacedParts(this, { reads: ReadQueue });
    if (Array.isArray(this.configurations)) {
      throw new LightconeError('LC_USAGE', 'configurations of Paxos is no longer an array: use its methods add, restart and at');
    }
    this.recover(records);
    const { snapshot } = this.slots;
    if (snapshot !== null) {
      this.configuration = snapshot.configuration;
      this.out.indicate({ kind: 'restore', index: snapshot.index, snapshot: snapshot.data });
    }
    this.configurations.restart(snapshot?.index ?? 0, this.configuration);
    this.recovering = true;
    this.advance();
    this.recovering = false;
    this.promised = Math.max(this.promised, this.configuration.floor);
    this.elected = this.promised;
    // Its former life may have been the only one to know who is to be invited.
    if (!this.isMember && this.configuration.era > 1) this.inviting = [...this.configuration.members];
    this.armTimers();
    this.askForHeartbeats();
  }

  // Messages.

  protected receive(from: NodeId, m: PaxosMessage): void {
    const problem = problemOf(from, m, this.peers, this.configuration, this.slots.committed);
    if (problem !== null) return this.drop(problem);
    switch (m.type) {
      case messageTypes.learn:
        return this.handleLearn(from, m);
      case messageTypes.chosen:
        this.handleChosen(from, m);
        this.meetEra(from, m);
        return;
      case messageTypes.readIndexResp:
        return this.handleReadIndexResponse(m);
    }
    if (!this.meetEra(from, m)) return;
    switch (m.type) {
      case messageTypes.heartbeatRequest:
        return this.handleHeartbeatRequest(from, m);
      case messageTypes.heartbeat:
        return this.handleHeartbeat(from, m);
      case messageTypes.prepare:
        return this.handlePrepare(from, m);
      case messageTypes.promise:
        return this.handlePromise(from, m);
      case messageTypes.accept:
        return this.handleAccept(from, m);
      case messageTypes.accepted:
        return this.handleAccepted(from, m);
      case messageTypes.nack:
        return this.handleNack(m);
      case messageTypes.propose:
        return this.handlePropose(m);
      case messageTypes.readIndex:
        return this.handleReadIndex(from, m);
      case messageTypes.takeOver:
        return this.handleTakeOver(m);
    }
  }

  // Applying.

  protected override advance(): void {
    const { slots } = this;
    while (slots.applied < slots.committed) {
      const first = slots.applied + 1;
      const commands: (Command | null)[] = [];
      let last: Entry | null = null;
      while (slots.applied < slots.committed && last?.kind !== entryKinds.stopSign) {
        last = slots.entry(slots.applied + 1);
        commands.push(last.kind === entryKinds.command ? last : null);
        slots.applied++;
      }
      this.out.indicate({ kind: 'apply', first, commands });
      if (this.loggedReads.length > 0) for (let slot = first; slot <= slots.applied; slot++) this.readApplied(slots.entry(slot));
      if (last !== null && last.kind === entryKinds.stopSign) this.stopSignApplied(last);
    }
  }

  // Beliefs.

  #report(): void {
    const { out, configuration, elected } = this;
    const reports = this.#reports;
    const epoch = Math.max(this.promised, elected);
    const role = this.isMember ? this.role : 'learner';
    reports.epoch(out, epoch);
    if (role === 'leader') reports.role(out, role, this.ballot, `leader ${this.ballot}`);
    else reports.role(out, role, role === 'candidate' ? this.ballot : epoch);
    if (reports.leader(out, this.leader, elected)) this.settleTransfer();
    reports.members(out, configuration, configurationValue);
    reports.position(out, this.slots.applied);
  }

  // Copies and bytes.

  clone(): Paxos {
    const Class = this.constructor as new (id: NodeId, peers: readonly NodeId[], config: PaxosConfig) => Paxos;
    const copy = new Class(this.id, this.peers, this.config);
    copy.promised = this.promised;
    copy.elected = this.elected;
    copy.ballot = this.ballot;
    copy.role = this.role;
    copy.leader = this.leader;
    copy.slots = this.slots.clone();
    copy.configuration = this.configuration;
    copy.members = this.members.map((member) => member.clone());
    copy.start = this.start;
    copy.stopSign = this.stopSign;
    copy.recovered = this.recovered;
    copy.proposedTo = this.proposedTo;
    copy.uncommittedBytes = this.uncommittedBytes;
    copy.now = this.now;
    copy.trimFloor = this.trimFloor;
    copy.learnAsked = this.learnAsked;
    copy.promises = new Map(this.promises);
    copy.decidedFloor = this.decidedFloor;
    copy.awaitedTransfer = this.awaitedTransfer;
    copy.configurations.copy(this.configurations);
    copy.copyStorage(this);
    copy.copyReads(this);
    copy.copyElection(this);
    copy.copyReconfiguration(this);
    copy.copyTimers(this);
    copy.#reports.copy(this.#reports);
    return copy;
  }

  encode(w: Writer): void {
    for (const number of [this.promised, this.elected, this.ballot, this.leader, this.start, this.stopSign, this.recovered]) w.uint(number);
    w.u8(roleNumbers[this.role]);
    w.uint(this.uncommittedBytes);
    w.uint(this.proposedTo);
    w.uint(this.trimFloor);
    w.uint(this.decidedFloor);
    w.uint(this.learnAsked);
    this.slots.encode(w);
    w.uint(this.members.length);
    for (const member of this.members) member.encode(w);
    w.uint(this.promises.size);
    for (const [id, entries] of [...this.promises].sort((a, b) => a[0] - b[0])) {
      w.uint(id);
      entriesSchema.write(w, entries);
    }
    encodeAsker(w, this.awaitedTransfer);
    w.uint(this.awaitedTransfer?.to ?? 0);
    w.uint(this.awaitedTransfer?.rounds ?? 0);
    const { entries } = this.configurations;
    w.uint(entries.length);
    for (const { index, configuration } of entries) {
      w.uint(index);
      w.uint(configuration.era);
    }
    this.encodeStorage(w);
    this.encodeReads(w);
    this.encodeElection(w);
    this.encodeReconfiguration(w);
    this.encodeTimers(w);
  }
}
