/**
 * A mutant of Raft: the protocol, or the replica above it, with one wrong decision. A mutant of the protocol overrides a
 * named decision of `Raft`, replaces a part that the node holds, or changes what goes into the node and out of it. The
 * functions below make mutants of the last kind.
 */
import type { Effects, Input, Node, NodeId, OrderingIndication, Reply, StateMachine } from '../../../../base/core/index.ts';
import { Replica, type ReplicaConfig, type Sessions } from '../../../../base/ordering/index.ts';
import type { KnownBug } from '../../../../simulator/index.ts';
import { Raft, type RaftConfig, type RaftEffects, type RaftMessage, type RaftRecord } from '../../index.ts';

export type RaftClass = new (id: NodeId, peers: readonly NodeId[], config: RaftConfig) => Raft;
export type RaftInput = Input<RaftMessage, RaftRecord>;

export type ReplicaClass = new (
  ordering: Node<RaftMessage, RaftRecord, OrderingIndication>,
  machine: StateMachine,
  config?: ReplicaConfig,
  sessions?: Sessions,
) => Replica<RaftMessage, RaftRecord>;

export interface Mutant extends KnownBug {
  readonly raft: RaftClass;
  readonly replica: ReplicaClass;
}

export function raftMutant(id: string, about: string, expected: string, raft: RaftClass): Mutant {
  return { id, about, expected, raft, replica: Replica };
}

export function harmlessMutant(id: string, about: string, harmless: string, raft: RaftClass): Mutant {
  return { id, about, expected: 'nothing', harmless, raft, replica: Replica };
}

export function replicaMutant(id: string, about: string, expected: string, replica: ReplicaClass): Mutant {
  return { id, about, expected, raft: Raft, replica };
}

/** Raft with other settings than those it was given. */
export function withSettings(change: (config: RaftConfig) => Partial<RaftConfig>): RaftClass {
  return class extends Raft {
    constructor(id: NodeId, peers: readonly NodeId[], config: RaftConfig) {
      super(id, peers, { ...config, ...change(config) });
    }
  };
}

/** Raft that takes an input for another one. Null: it ignores the input. */
export function mistaking(change: (node: Raft, input: RaftInput) => RaftInput | null, base: typeof Raft = Raft): RaftClass {
  return class extends base {
    override step(input: RaftInput, out: RaftEffects): void {
      const taken = change(this, input);
      if (taken !== null) super.step(taken, out);
    }
  };
}

/** Raft that takes a message for another one. Null: it ignores the message. */
export function hearing(change: (node: Raft, message: RaftMessage) => RaftMessage | null, base: typeof Raft = Raft): RaftClass {
  return mistaking((node, input) => {
    if (input.kind !== 'message') return input;
    const message = change(node, input.message);
    return message === null ? null : message === input.message ? input : { ...input, message };
  }, base);
}

/** Raft that finds other records on its disk than were written. */
export function recovering(change: (records: readonly RaftRecord[]) => readonly RaftRecord[]): RaftClass {
  return mistaking((_node, input) => (input.kind === 'start' ? { ...input, records: change(input.records) } : input));
}

/** Passes all effects on. A mutant changes some. */
export class Relay implements Effects<RaftMessage, RaftRecord, OrderingIndication> {
  out!: RaftEffects;

  send(to: NodeId, message: RaftMessage, after: number): void {
    this.out.send(to, message, after);
  }
  reply(to: NodeId, reply: Reply): void {
    this.out.reply(to, reply);
  }
  choose(n: number): number {
    return this.out.choose(n);
  }
  persist: RaftEffects['persist'] = (token, record) => this.out.persist(token, record);
  checkpoint: RaftEffects['checkpoint'] = (token, record) => this.out.checkpoint(token, record);
  load: RaftEffects['load'] = (token, query) => this.out.load(token, query);
  sign: RaftEffects['sign'] = (token, content, proof) => this.out.sign(token, content, proof);
  verify: RaftEffects['verify'] = (token, signer, content, signature, proof) => this.out.verify(token, signer, content, signature, proof);
  timer: RaftEffects['timer'] = (timer, atUs) => this.out.timer(timer, atUs);
  request: RaftEffects['request'] = (to, request) => this.out.request(to, request);
  indicate: RaftEffects['indicate'] = (indication) => this.out.indicate(indication);
  belief: RaftEffects['belief'] = (kind, value, epoch) => this.out.belief(kind, value, epoch);
}

/** Raft whose effects go through the relay that `relayOf` makes for it. */
export function through(relayOf: (node: Raft) => Relay): typeof Raft {
  return class extends Raft {
    readonly #relay = relayOf(this);
    override step(input: RaftInput, out: RaftEffects): void {
      this.#relay.out = out;
      super.step(input, this.#relay);
    }
  };
}

/** Raft that sends another message than it should. Null: it sends none. */
export function saying(change: (node: Raft, message: RaftMessage, to: NodeId) => RaftMessage | null): typeof Raft {
  return through(
    (node) =>
      new (class extends Relay {
        override send(to: NodeId, message: RaftMessage, after: number): void {
          const said = change(node, message, to);
          if (said !== null) super.send(to, said, after);
        }
      })(),
  );
}
