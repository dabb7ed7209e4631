/**
 * A small world of two-phase commit, or of a mutant, for the explorer. Every site may vote no, and node 1 coordinates
 * one transaction of all sites. The invariant is that no two nodes decide differently (AC1). Here it includes AC2 and
 * AC3, because a site that has not voted yes can be made to abort.
 */
import type { Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  agreementObserver,
  type Coverage,
  type Decisions,
  type ExploreProtocolOptions,
  type HistoryObserver,
  type WorldOptions,
} from '../../../simulator/index.ts';
import { type CommitConfig, commitProtocol, defaultCommitConfig, LocalCommit } from '../index.ts';
import type { CommitClass } from './commit.ts';
import { TwoPhaseSpecification } from './two-phase-specification.ts';

const decisionObserver = (): HistoryObserver<Decisions> =>
  agreementObserver(
    { question: 'tx', value: 'decision' },
    (tx, first, second) => `transaction ${tx}: n${first.node} takes it for decided ${first.value}, n${second.node} ${second.value}`,
  );

/** The coordinator sends one reminder and then aborts. Sites forget nothing, so the number of states stays small. */
const exploredConfig: CommitConfig = { ...defaultCommitConfig, votes: 'choose', voteRetries: 0, snapshotEvery: 0 };

/** The maximum number of sites. With more, the specification has too many states to cover in seconds. */
const MOST_MANAGERS = 8;

const calm = { timers: 0, crashes: 0, drops: 0, duplicates: 0 } as const;
const few: readonly Coverage[] = [
  { disk: 'slow', bounds: { ...calm, timers: 2, crashes: 1 }, inputs: 1 },
  { disk: 'slow', bounds: { ...calm, timers: 1, crashes: 1, drops: 1, duplicates: 1 }, inputs: 1 },
];
const more: readonly Coverage[] = [{ disk: 'slow', bounds: { ...calm, timers: 1, crashes: 1 }, inputs: 1 }];
const many: readonly Coverage[] = [{ disk: 'slow', bounds: { ...calm, timers: 1 }, inputs: 1 }];
const most: readonly Coverage[] = [{ disk: 'instant', bounds: calm, inputs: 1 }];

/** `count` sites, each of which a client asks for one transaction of all sites. */
export function transactionWorld(count: number): Pick<ExploreProtocolOptions, 'nodes' | 'inputs' | 'observer'> {
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const op: Value = { f: 'transaction', parts: nodes.map((site) => ({ site, writes: [{ key: 'x', value: 1 }] })) };
  return {
    nodes,
    inputs: nodes.map((asked) => ({ node: asked, from: count + 1, request: { id: asked, session: 0, op, mode: 'write' } })),
    observer: decisionObserver(),
  };
}

/** A world of `count` sites. A client asks each site for one transaction of all sites. */
export function commitWorld(count: number, node: CommitClass = LocalCommit): Omit<ExploreProtocolOptions, 'seed'> {
  return {
    name: `2pc, ${count} nodes`,
    protocol: commitProtocol as unknown as WorldOptions['protocol'],
    create: (id, peers) => new node(id, peers, exploredConfig) as unknown as AnyNode,
    ...transactionWorld(count),
    ...(node === LocalCommit && count <= MOST_MANAGERS ? { specifications: [new TwoPhaseSpecification(count)] } : {}),
    coverage: count <= 2 ? few : count === 3 ? more : count === 4 ? many : most,
  };
}
