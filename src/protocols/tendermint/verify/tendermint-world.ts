/**
 * A small world of Tendermint, or of a mutant, for the explorer: one height of two rounds, and four validators of equal
 * power. One of them is Byzantine. It proposes in round 0 and may send either of two blocks to each node. In every round
 * it may vote for each block and for nil, separately to each node. The invariants concern what honest nodes decide and
 * what they sign.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  agreementObserver,
  type Decisions,
  type ExploreProtocolOptions,
  HearsayModel,
  type HistoryObserver,
  LiarNode,
  type Saying,
  type WorldOptions,
} from '../../../simulator/index.ts';
import {
  type Block,
  blockId,
  contentOf,
  contextOf,
  defaultTendermintConfig,
  type Statement,
  type Step,
  Tendermint,
  type TendermintConfig,
  type TendermintMessage,
  tendermintProtocol,
} from '../index.ts';
import type { TendermintClass } from './message-sets/tendermint-node.ts';
import { TendermintRounds } from './message-sets/tendermint-rounds.ts';

const ROUNDS = 2;
const NEVER = Number.POSITIVE_INFINITY;
/** There are no clients and no repeated messages. Values differ by their author. */
const exploredConfig: TendermintConfig = { ...defaultTendermintConfig, emptyBlocks: true, gossipUs: NEVER, commitUs: NEVER };

const blockObserver = (): HistoryObserver<Decisions> =>
  agreementObserver(
    { question: 'height', value: 'block' },
    (height, first, second) =>
      `height ${height}: n${first.node} decides ${first.value.slice(0, 6)}, n${second.node} ${second.value.slice(0, 6)}`,
  );

/** The same class, with a last round that never ends. */
function withRounds(node: TendermintClass): TendermintClass {
  return class extends node {
    override timeoutUs(kind: Step, round: number): number {
      return kind === 'precommit' && round >= ROUNDS - 1 ? NEVER : super.timeoutUs(kind, round);
    }
  };
}

/** All messages that `liar` may send to `receivers` in the first height. */
export function liarRepertoire(liar: NodeId, receivers: readonly NodeId[], peers: readonly NodeId[]): readonly Saying[] {
  const { chain } = new Tendermint(liar, peers, exploredConfig);
  const blockOf = (author: NodeId): Block => ({ height: 1, context: contextOf(chain), author, commands: [], evidence: [] });
  const mine = [blockOf(liar), blockOf(liar + 100)];
  const sayings: Saying[] = [];
  const say = (to: NodeId, statement: Omit<Statement, 'height' | 'signer' | 'signature'>, block: Block | null): void => {
    const unsigned: Statement = { ...statement, height: 1, signer: liar, signature: null };
    const message = (signature: Value): TendermintMessage =>
      block === null
        ? { type: 'vote', statement: { ...unsigned, signature } }
        : { type: 'proposal', statement: { ...unsigned, signature }, block };
    sayings.push({ to, content: contentOf(unsigned), proof: 'signature', message });
  };
  for (const to of receivers) {
    for (let round = 0; round < ROUNDS; round++) {
      const proposer = new Tendermint(liar, peers, exploredConfig).proposer(round);
      if (proposer === liar) for (const block of mine) say(to, { type: 'proposal', round, value: blockId(block), validRound: -1 }, block);
      const values: (string | null)[] = [null, ...mine.map(blockId)];
      // In a round of somebody else's there may be a new block of that one, too.
      if (proposer !== liar) values.push(blockId(blockOf(proposer)));
      for (const type of ['prevote', 'precommit'] as const)
        for (const value of values) say(to, { type, round, value, validRound: -1 }, null);
    }
  }
  return sayings;
}

/** A world of `count` validators. The first one is Byzantine. */
export function tendermintWorld(count: number, node: TendermintClass = Tendermint): Omit<ExploreProtocolOptions, 'seed'> {
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const bounded = withRounds(node);
  const [liar = 1, ...honest] = nodes;
  return {
    name: `tendermint, ${count} nodes, one of them Byzantine`,
    protocol: tendermintProtocol as unknown as WorldOptions['protocol'],
    create: (id, peers) =>
      (id === liar ? new LiarNode(liarRepertoire(liar, honest, peers)) : new bounded(id, peers, exploredConfig)) as unknown as AnyNode,
    nodes,
    inputs: [],
    observer: blockObserver() as HistoryObserver<unknown>,
    // The rounds are seen in full; the nodes with disks and messages in flight are too many states, and are hunted in.
    coverage: [],
    ...(count === 4
      ? { specifications: [new HearsayModel(new TendermintRounds({ validators: count, liar: 2, rounds: ROUNDS }, exploredConfig, node))] }
      : {}),
  };
}
