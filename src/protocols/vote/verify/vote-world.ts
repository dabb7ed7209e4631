/**
 * A small world of the vote, or of a mutant, for the explorer. With four or more voters, the last f are Byzantine
 * (lying-voter.ts). Whether a voter's service is ready is a choice, and several nodes ask the same question. The
 * invariants: askers never decide differently, and every decision has the votes of a quorum.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  agreementObserver,
  type Coverage,
  type Decisions,
  type ExploreProtocolOptions,
  type HistoryObserver,
  type WorldOptions,
} from '../../../simulator/index.ts';
import { defaultVoteConfig, type VoteConfig, type VoteIndication, VoteNode, voteProtocol } from '../index.ts';
import { LyingVoter } from './lying-voter.ts';
import { VoteSpecification } from './vote-specification.ts';

/** Checks agreement, and that the certificate of each decision has a quorum. */
function voteObserver(quorum: number): HistoryObserver<Decisions> {
  const agreement = agreementObserver(
    { question: 'question', value: 'decision' },
    (question, first, second) => `${question}: n${first.node} decides ${first.value}, n${second.node} ${second.value}`,
  );
  return {
    ...agreement,
    invariants: ['agreement', 'certified', 'no-broken-invariant'],
    observe(history, event) {
      if (history.broken !== null || event.kind !== 'indication') return agreement.observe(history, event);
      const told = event.indication as VoteIndication;
      if (told.kind !== 'decided') return history;
      const voters = new Set(told.certificate.votes.map(({ voter }) => voter)).size;
      if (voters >= quorum) return history;
      const message = `n${event.node} decides ${told.certificate.verdict} by ${voters} votes, and ${quorum} are needed`;
      return { ...history, broken: { invariant: 'certified', message } };
    },
  };
}

type VoteClass = new (id: NodeId, config: VoteConfig) => VoteNode;

const calm = { timers: 0, crashes: 0, drops: 0, duplicates: 0 } as const;
/** A message may stay in flight for ever, so lost messages would only add states. */
const few: readonly Coverage[] = [
  { disk: 'instant', bounds: { ...calm, crashes: 1 }, inputs: 1 },
  { disk: 'slow', bounds: calm, inputs: 1 },
];
const many: readonly Coverage[] = [{ disk: 'instant', bounds: calm, inputs: 1 }];

/** The maximum number of honest voters. With more, the specification has too many states to cover in seconds. */
const MOST_VOTERS = 8;

const decide: Value = { f: 'decide', question: { id: 'deploy', subject: 'version 2.3', strategy: 'majority_ready_or_abort' } };

/** An asker shows its answers at the first reminder, and gives up at the third. No answers are kept as evidence. */
export const exploredVoteConfig: Omit<VoteConfig, 'voters' | 'faults'> = {
  ...defaultVoteConfig,
  patienceUs: 1000,
  retryUs: 1000,
  timeoutUs: 3000,
  lifetimeUs: 1_000_000,
  readiness: { ready: 1, of: 2 },
  convicts: false,
};

/** A world of `count` voters. Clients ask each honest voter the same question. */
export function voteWorld(count: number, node: VoteClass = VoteNode): Omit<ExploreProtocolOptions, 'seed'> {
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const faults = Math.floor((count - 1) / 3);
  const honest = nodes.slice(0, count - faults);
  return {
    name: `vote, ${count} nodes`,
    protocol: voteProtocol as unknown as WorldOptions['protocol'],
    create: (id) =>
      (honest.includes(id) ? new node(id, { ...exploredVoteConfig, voters: nodes, faults }) : new LyingVoter(id)) as unknown as AnyNode,
    nodes,
    inputs: honest.map((asker) => ({ node: asker, from: count + 1, request: { id: asker, session: 0, op: decide, mode: 'write' } })),
    observer: voteObserver(Math.ceil((count + faults + 1) / 2)),
    ...(node === VoteNode && count <= MOST_VOTERS ? { specifications: [new VoteSpecification(count, 'majority_ready_or_abort')] } : {}),
    coverage: count <= 4 ? few : many,
  };
}
