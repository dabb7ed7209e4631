/**
 * Raft on a `NodeHost`, with the roster that belongs to its configuration. The events come from within a step of Raft: a handler
 * may queue work and send frames, but must not call the application.
 */

import { randomInt } from 'node:crypto';
import {
  type HostJournal,
  NodeHost,
  type OrderingIndication,
  Reader,
  type Reply,
  type RequestMode,
  type Value,
} from '../../../base/core/index.ts';
import { clearTimeout, nextTick, performance, setTimeout } from '../../../base/node/real-time.ts';
import {
  changeOf,
  defaultRaftConfig,
  type Entry,
  isChange,
  messageTypes,
  Raft,
  type RaftConfig,
  type RaftMessage,
  type RaftRecord,
  type Snapshot,
} from '../../../protocols/raft/index.ts';
import { SystemClock } from '../../real-time-host/index.ts';
import { applyChange, type Roster, type RosterChange, rosterOf } from './roster.ts';

export class MemberRaft extends Raft {
  /** False while this member may have forgotten votes or entries. It then takes no part in elections. Not state: the member sets it. */
  mayVote = true;
  /** True while a starting member looks for a store that has replaced its own. It then elects nobody. Not state: the member sets it. */
  isSurveying = false;

  /** Unlike the `compact` request, this neither drops entries nor rewrites the log. */
  offerSnapshot(snapshot: Snapshot): void {
    this.log.snapshot = snapshot;
    this.group.history.forgetBefore(snapshot.index);
  }

  /** The commit index, as far as the log that was handed to the disk covers it. */
  get storedCommit(): number {
    return this.log.snapshotDue ? 0 : Math.min(this.commit, this.log.offset - 1);
  }

  /** Whether a current leader has other entries than those committed here. Only a majority that lost its disks can cause that. */
  isContradictedBy({ type, term, index, logTerm, entries }: RaftMessage): boolean {
    if (type !== messageTypes.app || term < this.term || index > this.commit) return false;
    const differs = (at: number, theirs: number): boolean => {
      const ours = this.log.term(at);
      return at <= this.commit && (ours < 0 ? theirs > this.log.baseTerm : ours !== theirs);
    };
    return differs(index, logTerm) || entries.some((entry, at) => differs(index + 1 + at, entry.term));
  }

  get joinsElections(): boolean {
    return this.mayVote && !this.isSurveying;
  }

  protected override mayCampaign(): boolean {
    return this.joinsElections && super.mayCampaign();
  }

  /** The outcome of every transfer is reported. */
  protected override snapshotSeemsLost(): boolean {
    return false;
  }
}

export function* commandsOf({ op }: Entry): Generator<Uint8Array> {
  if (op instanceof Uint8Array) for (const reader = new Reader(op); reader.at < reader.end; ) yield reader.blob();
}

export interface ConsensusEvents {
  send(to: number, message: RaftMessage): void;
  /** `roster`: the one in force after the entry. */
  committed(entry: Entry, roster: Roster): void;
  installed(snapshot: Snapshot): void;
  readReady(id: number, index: number): void;
  leaderChanged(): void;
  failed(error: Error): void;
}

export function raftConfig(electionTimeoutMs: number): RaftConfig {
  return {
    ...defaultRaftConfig,
    electionTimeoutUs: Math.round(electionTimeoutMs * 1000),
    heartbeatUs: Math.round(electionTimeoutMs * 100),
    electionSlots: 1024,
    maxMessageBytes: 256 * 1024,
    maxInflightPersists: 1,
    maxInflightMessages: 64,
    maxInflightBytes: 4 * 1024 * 1024,
    maxUncommittedBytes: 16 * 1024 * 1024,
  };
}

/** Raft's time-outs must not follow the wall clock. */
const monotonicClock = (): SystemClock => new SystemClock(() => performance.now(), { setTimeout, clearTimeout, performance });

export class Consensus {
  readonly raft: MemberRaft;
  /** As of Raft's applied index, which the machine follows a little later. */
  roster: Roster;
  /** Marks the requests of this start of this member. It is random, so that no clock or counter must be kept. */
  readonly session = randomInt(1, 2 ** 48);
  readonly #host: NodeHost<RaftMessage, RaftRecord, OrderingIndication>;
  readonly #events: ConsensusEvents;
  readonly #orders = new Map<number, (reply: Reply) => void>();
  #lastOrder = 0;
  #refusal: string | null = null;

  constructor(raft: MemberRaft, roster: Roster, journal: HostJournal<RaftRecord>, events: ConsensusEvents) {
    this.raft = raft;
    this.roster = roster;
    this.#events = events;
    const clock = monotonicClock();
    this.#host = new NodeHost(raft.id, {
      create: () => raft,
      clock: { now: () => clock.now(), alarm: (timer, atUs, ring) => clock.alarm(timer, atUs, () => this.#guard(() => ring(timer))) },
      seed: randomInt(2 ** 47),
      journal,
      send: events.send,
      reply: (_, reply) => this.#reply(reply),
      indicate: (indication) => this.#indicate(indication),
    });
  }

  get leads(): boolean {
    return this.raft.role === 'leader';
  }

  start(): void {
    this.#host.start();
  }

  stop(): void {
    this.#host.crash();
  }

  receive(from: number, message: RaftMessage): void {
    if (!this.raft.joinsElections && (message.type === messageTypes.vote || message.type === messageTypes.preVote)) return;
    this.#guard(() => this.#host.message(from, message));
  }

  /** Appends a copy of `op` on the leader. Returns the code of a refusal, or null. */
  propose(session: number, id: number, op: Uint8Array): string | null {
    return this.#request('write', session, id, op);
  }

  /** The commands that the log has after `index`, committed or not. */
  *commandsAfter(index: number): Generator<Uint8Array> {
    const { log } = this.raft;
    for (let at = Math.max(index + 1, log.first); at <= log.last; at++) yield* commandsOf(log.entry(at));
  }

  /** Asks for a ReadIndex. Returns the code of a refusal, or null. */
  read(id: number): string | null {
    return this.#request('linearizable', this.session, id, null);
  }

  /** One of Raft's `admin` operations. */
  order(op: Value, done: (reply: Reply) => void = () => {}): void {
    this.#orders.set(++this.#lastOrder, done);
    this.#request('admin', 0, this.#lastOrder, op);
  }

  #request(mode: RequestMode, session: number, id: number, op: Value): string | null {
    this.#refusal = null;
    this.#guard(() => this.#host.request(0, { id, session, mode, op }));
    return this.#refusal;
  }

  #guard(step: () => void): void {
    try {
      step();
    } catch (error) {
      this.#events.failed(error as Error);
    }
  }

  #reply(reply: Reply): void {
    if (reply.session !== 0) {
      this.#refusal = reply.code ?? null;
      return;
    }
    const done = this.#orders.get(reply.id);
    this.#orders.delete(reply.id);
    if (done !== undefined) nextTick(done, reply);
  }

  #indicate(indication: OrderingIndication): void {
    const { log } = this.raft;
    switch (indication.kind) {
      case 'apply':
        for (let i = 0; i < indication.commands.length; i++) {
          const entry = log.entry(indication.first + i);
          if (isChange(entry)) this.roster = applyChange(this.roster, changeOf(entry).context as RosterChange);
          this.#events.committed(entry, this.roster);
        }
        return;
      case 'restore':
        this.roster = rosterOf(indication.snapshot);
        this.#events.installed(log.snapshot as Snapshot);
        return;
      case 'readReady':
        if (indication.session === this.session) this.#events.readReady(indication.id, indication.index);
        return;
      case 'leader':
        this.#events.leaderChanged();
    }
  }
}
