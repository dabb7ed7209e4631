/** A node by itself, for tests: what it writes is kept in order, and its disk answers at once or when told. */
import { type NodeId, type OrderingIndication, type Reply, type Request, type Value, Writer } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { defaultPaxosConfig, type PaxosConfig } from './config.ts';
import { messageTypes, type PaxosMessage } from './message.ts';
import { Paxos } from './paxos.ts';
import type { PaxosRecord } from './record.ts';

export interface Sent {
  readonly to: NodeId;
  readonly message: PaxosMessage;
}

const empty: PaxosMessage = {
  type: messageTypes.learn,
  era: 1,
  ballot: 0,
  slot: 0,
  commit: 0,
  mark: 0,
  round: 0,
  connected: false,
  content: false,
  entries: [],
  snapshot: null,
};

/** A message with these fields, the others empty. */
export const messageOf = (type: keyof typeof messageTypes, fields: Partial<PaxosMessage> = {}): PaxosMessage => ({
  ...empty,
  ...fields,
  type: messageTypes[type],
});

export class Bench {
  readonly cluster: TestCluster<PaxosMessage, PaxosRecord, OrderingIndication>;
  readonly node: Paxos;
  readonly sent: Sent[] = [];
  readonly replies: Reply[] = [];
  readonly indications: OrderingIndication[] = [];

  constructor(id: NodeId, peers: readonly NodeId[], config: Partial<PaxosConfig> = {}, records: readonly PaxosRecord[] = [], node?: Paxos) {
    this.node = node ?? new Paxos(id, peers, { ...defaultPaxosConfig, ...config });
    this.cluster = new TestCluster([id], () => this.node, {
      message: (_from, to, message) => void this.sent.push({ to, message }),
      reply: (_from, _to, reply) => void this.replies.push(reply),
      indication: (_node, indication) => void this.indications.push(indication),
    });
    this.cluster.journal(id).kept.push(...records);
    this.cluster.start(id);
  }

  /** All that was written, durable or not. */
  get records(): readonly PaxosRecord[] {
    const { kept, written } = this.cluster.journal(this.node.id);
    return [...kept, ...written.map(({ record }) => record)];
  }

  /** A message arrives; what the node sent since the last call. */
  deliver(from: NodeId, message: PaxosMessage): Sent[] {
    this.cluster.host(this.node.id).message(from, message);
    return this.take();
  }

  ask(mode: Request['mode'], op: Value, id = 1, session = 1): void {
    this.cluster.ask(this.node.id, { id, session, op, mode }, 99);
  }

  fire(timer: number): void {
    this.cluster.fire(this.node.id, timer);
  }

  /** The disk catches up, by so many writes at most. */
  sync(writes = Number.POSITIVE_INFINITY): Sent[] {
    for (let left = writes; left > 0 && this.cluster.pending(this.node.id) > 0; left--) this.cluster.sync(this.node.id);
    return this.take();
  }

  take(): Sent[] {
    return this.sent.splice(0);
  }

  bytes(): string {
    const writer = new Writer();
    this.node.encode(writer);
    return writer.take().toString();
  }
}
