/**
 * One synchronous game in the hand of a test (`TestCluster` of core): all messages arrive, in a drawn order, then the round
 * ends. Traitors rewrite what they send.
 */
import { equalValues, type Node, type NodeId, Random, type Value } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import type { Decided, GameMessage, GameNode } from './game.ts';

export interface Word<M> {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: M;
}

/** What a traitor sends in place of a message; nothing: silence. */
export type Treason<M> = (word: Word<M>, sign: (content: Value) => Value) => readonly M[];

/** A table of signatures: only the signer gets one. */
class Signatures {
  readonly #signed: { readonly signer: NodeId; readonly content: Value }[] = [];
  sign = (signer: NodeId, content: Value): Value => this.#signed.push({ signer, content }) - 1;
  verify = (signer: NodeId, content: Value, signature: Value): boolean => {
    const known = typeof signature === 'number' ? this.#signed[signature] : undefined;
    return known !== undefined && known.signer === signer && equalValues(known.content, content);
  };
}

export class GameLab<M extends GameMessage> {
  readonly cluster: TestCluster<M, never, Decided>;
  readonly nodes: ReadonlyMap<NodeId, GameNode<M, never>>;
  readonly decided = new Map<NodeId, Value>();
  /** Messages that were sent by all. */
  sent = 0;
  rounds = 0;
  readonly #random: Random;
  readonly #traitors: ReadonlyMap<NodeId, Treason<M>>;
  readonly #signatures = new Signatures();

  constructor(seed: number, nodes: readonly GameNode<M, never>[], traitors: ReadonlyMap<NodeId, Treason<M>> = new Map()) {
    this.#random = new Random(seed, 'game-lab');
    this.nodes = new Map(nodes.map((node) => [node.id, node]));
    this.#traitors = traitors;
    this.cluster = new TestCluster([...this.nodes.keys()], (id) => this.nodes.get(id) as unknown as Node<M, never, Decided>, {
      atOnce: () => true,
      linkUs: (from, to, message) => this.#send({ from, to, message: message as M }),
      sign: (node, content) => this.#signatures.sign(node, content),
      verify: (_node, signer, content, signature) => this.#signatures.verify(signer, content, signature),
      indication: (node, { value }) => void this.decided.set(node, value),
      choose: (_node, n) => this.#random.below(n),
    });
    for (const id of this.nodes.keys()) this.cluster.start(id);
  }

  /** Traitors say something else. */
  #send(word: Word<M>): readonly number[] {
    const { from, to, message } = word;
    const said = this.#traitors.get(from)?.(word, (content) => this.#signatures.sign(from, content)) ?? [message];
    this.sent += said.length;
    for (const payload of said) this.cluster.net.push({ kind: 'message', from, to, payload });
    return [];
  }

  /** Tell each player its part, then play rounds until all have decided. */
  play(parts: ReadonlyMap<NodeId, Value>, mostRounds = 50): this {
    for (const [id, op] of parts) this.ask(id, { ...(op as { readonly [name: string]: Value }), game: 'game' });
    this.settle();
    while (this.decided.size < this.nodes.size && this.rounds < mostRounds) {
      this.rounds += 1;
      this.cluster.nowUs = this.cluster.nextTimer()?.atUs ?? this.cluster.nowUs;
      for (const id of this.nodes.keys()) this.cluster.host(id).fire(0);
      this.settle();
    }
    return this;
  }

  ask(id: NodeId, op: Value): void {
    this.cluster.ask(id, { id: 1, session: 1, op, mode: 'write' }, 99);
  }

  hear(id: NodeId, from: NodeId, message: M): void {
    this.cluster.host(id).message(from, message);
  }

  /** Everything under way arrives, in a drawn order. */
  settle(): void {
    while (this.cluster.net.length > 0) this.cluster.deliver(this.#random.pick(this.cluster.net));
  }
}
