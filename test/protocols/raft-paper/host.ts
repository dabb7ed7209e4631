/** One node of the laboratory with its disk and timers (`NodeHost` of core). It keeps what the node told. */
import {
  type Command,
  type Node,
  NodeHost,
  type NodeId,
  type OrderingIndication,
  type ReadReadyIndication,
  type Reply,
} from '../../../src/base/core/index.ts';
import { TestJournal } from '../../../src/base/core/testing.ts';
import type { Raft, RaftMessage, RaftRecord } from '../../../src/protocols/raft/index.ts';
import type { Lab } from './lab.ts';

export type RaftNode = Node<RaftMessage, RaftRecord, OrderingIndication>;

interface Made {
  readonly raft: Raft;
  readonly top: RaftNode;
}

export class LabHost {
  readonly host: NodeHost<RaftMessage, RaftRecord, OrderingIndication>;
  readonly disk = new TestJournal<RaftRecord>();
  #raft: Raft | null = null;
  /** While true nothing becomes durable but by `sync`. */
  slow = false;
  skewUs = 0;
  applied: (Command | null)[] = [];
  reads: ReadReadyIndication[] = [];
  replies: Reply[] = [];
  /** The slot that `choose` draws. */
  slot: number;
  /** How many values each draw could have had. */
  draws: number[] = [];

  constructor(lab: Lab, id: NodeId, make: () => Made) {
    this.slot = id - 1;
    this.host = new NodeHost(id, {
      create: () => {
        const { raft, top } = make();
        this.#raft = raft;
        return top;
      },
      clock: { now: () => lab.now + this.skewUs, alarm: () => undefined },
      journal: this.disk,
      send: (to, message) => void lab.network.push({ from: id, to, message }),
      reply: (_to, reply) => void this.replies.push(reply),
      indicate: (indication) => this.#told(indication),
      choose: (n) => {
        this.draws.push(n);
        return this.slot % n;
      },
    });
  }

  #told(indication: OrderingIndication): void {
    if (indication.kind === 'apply') this.applied.push(...indication.commands);
    else if (indication.kind === 'readReady') this.reads.push(indication);
    else if (indication.kind === 'restore')
      this.applied = [{ session: 0, id: 0, op: { restored: indication.snapshot, index: indication.index } }];
  }

  get up(): boolean {
    return this.host.node !== null;
  }

  get raft(): Raft {
    if (this.#raft === null || !this.up) throw new Error(`node ${this.host.id} is down`);
    return this.#raft;
  }

  /** A new life with what the disk kept. */
  start(): void {
    this.does((host) => host.start());
  }

  /** Writes that are not durable are gone, and what waited for them. */
  crash(): void {
    this.host.crash();
    this.disk.crash(0);
    this.applied = [];
    this.reads = [];
  }

  restart(): void {
    this.crash();
    this.start();
  }

  /** Something happens to the node. What it writes is durable after it, unless the disk is slow. */
  does(something: (host: NodeHost<RaftMessage, RaftRecord, OrderingIndication>) => void): void {
    something(this.host);
    if (!this.slow) this.sync();
  }

  /** Everything written becomes durable, what waited for it goes, and the node hears of it. */
  sync(count = Number.POSITIVE_INFINITY): void {
    for (let left = count; left > 0 && this.disk.written.length > 0; left--) this.disk.sync();
  }
}
