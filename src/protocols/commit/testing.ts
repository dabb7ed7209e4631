/** A commit protocol's cluster in the hand of a test (`TestCluster` of core). */
import type { BeliefKind, Node, NodeId, Protocol, Random, Reply, Value } from '../../base/core/index.ts';
import { overheard, TestCluster, type TestWorld } from '../../base/core/testing.ts';

export type { Parcel } from '../../base/core/testing.ts';

type Schemas<M, R, I> = Pick<Protocol<never, M, R, I>, 'message' | 'record'>;

/** What a test is told as it happens. */
export interface Watcher<I> extends Pick<TestWorld<never, I>, 'belief' | 'indication' | 'reply'> {
  /** One line about anything that a node did. */
  line?(text: string): void;
}

export class Cluster<M, R, I> extends TestCluster<M, R, I> {
  constructor(
    protocol: Schemas<M, R, I>,
    create: (id: NodeId) => Node<M, R, I>,
    ids: readonly NodeId[],
    random: Random,
    { line, ...told }: Watcher<I> = {},
  ) {
    const creates = line === undefined ? create : (id: NodeId) => described(create(id), id, protocol, line);
    super(ids, creates, { ...told, choose: (_node, n) => random.below(n) });
  }
}

/** The node, whose effects are written as lines. */
function described<M, R, I>(node: Node<M, R, I>, id: NodeId, protocol: Schemas<M, R, I>, line: (text: string) => void): Node<M, R, I> {
  const lines: { readonly [name: string]: (...args: never[]) => string } = {
    send: (to: NodeId, message: M) => `-> n${to}: ${protocol.message.render(message)}`,
    persist: (_token: number, record: R) => `writes ${protocol.record.render(record)}`,
    checkpoint: () => 'writes checkpoint',
    reply: (to: NodeId, { outcome, value, code }: Reply) => `answers ${to}: ${outcome} ${JSON.stringify(value ?? code ?? null)}`,
    belief: (kind: BeliefKind, value: Value) => `believes ${kind} ${JSON.stringify(value)}`,
  };
  const step = node.step.bind(node);
  node.step = (input, out) =>
    step(
      input,
      overheard(out, (name, args) => {
        const text = lines[name]?.(...(args as never[]));
        if (text !== undefined) line(`n${id} ${text}`);
      }),
    );
  return node;
}
