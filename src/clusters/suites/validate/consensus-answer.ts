/**
 * Judges what one call of the user's `attemptConsensus` returned: agreement and validity of the honest nodes' decisions, and
 * evidence of lies. A lie is an equivocation: two honest nodes received different statements from one sender on one topic.
 */
import { isDeepStrictEqual } from 'node:util';
import { textOf } from './read-values.ts';
import type { ConsensusAttempt } from './target.ts';
import { nodeAt, shown, type UserContext } from './user-calls.ts';

/** A message of `from`, as the honest `node` received it. */
interface ReceivedStatement {
  readonly node: string;
  readonly from: string;
  /** What the statement is about, such as a phase and a view. A correct sender tells everybody the same on one topic. */
  readonly topic?: string | number;
  readonly value: unknown;
}

/** What the honest nodes decided and received in one attempt. */
export interface ConsensusAnswer {
  /** The value that each honest node decided, or null if it has not decided. */
  readonly decisions: { readonly [node: string]: unknown } | ReadonlyMap<string, unknown>;
  /** The evidence of lies. Without it the verdict is at best UNKNOWN. */
  readonly received?: readonly ReceivedStatement[];
  /** The values besides the proposal that honest nodes may decide, such as a competing proposal. */
  readonly validValues?: readonly (string | number)[];
}

export interface ConsensusQuestion {
  readonly proposal: string;
  readonly liars: readonly string[];
  /** The honest nodes that have to decide. Witnesses need not. */
  readonly deciders: readonly string[];
  /** Earlier proposals that were not decided in time. A log may still decide them. */
  readonly pendingProposals: readonly string[];
}

export const undecidedAttempt = (liars: readonly string[], problem: string): ConsensusAttempt => ({
  liars,
  violation: null,
  problem,
  isMalformed: false,
  decidedProposal: false,
  hadAlternatives: false,
  provenLiars: [],
});

/** Returns '' for no decision, and undefined for something that is not a value. */
function decisionOf(found: unknown): string | undefined {
  const text = found instanceof Error ? '' : textOf(found);
  return text === 'null' ? '' : text?.replace(/^"(.*)"$/s, '$1');
}

/** True if two receivers have no statement in common. One that merely missed a message shows no lie. */
function conflict(statements: readonly ReceivedStatement[]): boolean {
  const receivers = [...new Set(statements.map(({ node }) => node))];
  const values = receivers.map((receiver) => statements.filter(({ node }) => node === receiver).map(({ value }) => value));
  return values.some((first) => values.some((second) => !first.some((a) => second.some((b) => isDeepStrictEqual(a, b)))));
}

function findProvenLiars(context: UserContext, received: unknown, liars: readonly string[]): string[] {
  const byTopic = new Map<string, Map<string, ReceivedStatement[]>>();
  for (const statement of Array.isArray(received) ? (received as (ReceivedStatement | undefined)[]) : []) {
    if (statement?.value === undefined || statement.value === null) continue;
    const [node, from, topic] = [nodeAt(context, statement.node), nodeAt(context, statement.from), String(statement.topic)];
    if (node === undefined || from === undefined || liars.includes(node)) continue;
    const bySender = byTopic.get(topic) ?? new Map<string, ReceivedStatement[]>();
    byTopic.set(topic, bySender.set(from, [...(bySender.get(from) ?? []), statement]));
  }
  const proven = [...byTopic.values()].flatMap((bySender) => {
    const senders = [...bySender].filter(([, statements]) => conflict(statements)).map(([from]) => from);
    // If honest senders also differ between receivers, differences are normal on this topic.
    return senders.every((sender) => liars.includes(sender)) ? senders : [];
  });
  return liars.filter((liar) => proven.includes(liar));
}

export function judgeConsensusAnswer(context: UserContext, question: ConsensusQuestion, answer: unknown): ConsensusAttempt {
  const { proposal, liars, deciders, pendingProposals } = question;
  const show = (value: unknown): string => shown(value, context.hide);
  const { decisions, received, validValues } = (answer ?? {}) as Partial<ConsensusAnswer>;
  if (typeof decisions !== 'object' || decisions === null || Array.isArray(decisions))
    return undecidedAttempt(liars, `\`attemptConsensus\` returned ${show(answer)}, not { decisions: { [node]: value }, received }`);
  if (validValues !== undefined && !Array.isArray(validValues))
    return { ...undecidedAttempt(liars, `\`validValues\` must be a list, not ${show(validValues)}`), isMalformed: true };
  const byAddress = new Map<string, unknown>(decisions instanceof Map ? decisions : Object.entries(decisions));
  const honest = [...context.addresses]
    .filter(([node]) => !liars.includes(node))
    .map(([node, address]) => ({ node, found: byAddress.get(address), value: decisionOf(byAddress.get(address)) }));
  const decided = honest.filter(({ value }) => value !== undefined && value !== '');
  const alternatives = (validValues ?? []).map(decisionOf).filter((value) => value !== proposal);
  const [first] = decided;
  const dissenter = decided.find(({ value }) => value !== first?.value);
  const describe = ({ node, value }: (typeof honest)[number]): string => `${node} decided ${show(value)}`;
  let violation: string | null = null;
  if (first !== undefined && dissenter !== undefined) violation = `honest nodes disagree: ${describe(first)}, ${describe(dissenter)}`;
  else if (first !== undefined && ![proposal, ...pendingProposals, ...alternatives].includes(first.value))
    violation = `${describe(first)}, which is neither the proposal ${show(proposal)} nor in \`validValues\``;
  const unusable = honest.find(({ value }) => value === undefined);
  const silent = deciders.filter((decider) => !decided.some(({ node }) => node === decider));
  let problem = silent.length > 0 || first === undefined ? `${silent.join(', ') || 'the honest nodes'} did not decide` : null;
  if (unusable !== undefined)
    problem = `\`attemptConsensus\` returned ${show(unusable.found)} for ${unusable.node}, not the value that this node decided`;
  return {
    liars,
    violation,
    problem,
    isMalformed: unusable !== undefined,
    decidedProposal: problem === null && first?.value === proposal,
    hadAlternatives: alternatives.length > 0,
    provenLiars: findProvenLiars(context, received, liars),
  };
}
