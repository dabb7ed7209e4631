/** A situation with the side that is kept. It is plain data: the journal stores it, and the steps are a function of it. */
import { isAnswering, listed, type ReplicationGraph } from '../watch/index.ts';
import { hiddenBy, historyOf, refusal, type Side, type Situation } from './situation.ts';

export interface RecoveryPlan extends Situation {
  /** `postgres`, `redis` or `etcd`. */
  readonly system: string;
  /** `HOST:PORT` of every address given, in ascending order. */
  readonly nodes: readonly string[];
  readonly keep: string;
}

export const winnerOf = ({ sides, keep }: RecoveryPlan): Side => sides.find(({ node }) => node === keep) as Side;
export const losersOf = ({ sides, keep }: RecoveryPlan): readonly Side[] => sides.filter(({ node }) => node !== keep);

/** The servers that hold data. */
export const serversIn = ({ sides }: Situation): readonly string[] => sides.flatMap(({ node, followers }) => [node, ...followers]);

/** Throws LC_RECOVERY unless `keep` leads a side. */
export function planOf(system: string, nodes: readonly string[], { sides, evidence }: Situation, keep: string): RecoveryPlan {
  const choices = sides.filter(({ leads }) => leads).map(({ node }) => node);
  // The value is not repeated: it may be a whole address with a password.
  if (!choices.includes(keep)) throw refusal(`--keep names no side that can be kept: the choices are ${listed(choices)}`);
  return { system, nodes: nodes.toSorted(), sides, evidence, keep };
}

/** The automation may win the race for a loser. To go on would then report an empty save as a success. */
function changeOfLoser({ node, history, position }: Side, { servers }: ReplicationGraph): string | null {
  const loser = servers.filter(isAnswering).find((server) => server.node === node);
  if (loser === undefined) return null;
  if (hiddenBy(loser) !== null) return hiddenBy(loser);
  const isIntact = historyOf(loser) === history && loser.view.position >= position && loser.upstream?.state !== 'live';
  return isIntact ? null : `${node} was resynced or restarted before its writes were saved, so they may be lost`;
}

/**
 * What makes the plan of a system with primaries unsafe by now, or null. The losers that are `saved` are judged by the steps, which stop
 * and restart them.
 */
export function changeAmongPrimaries(plan: RecoveryPlan, graph: ReplicationGraph, saved: readonly string[]): string | null {
  const { servers } = graph;
  const winner = servers.find(({ node }) => node === plan.keep);
  if (winner === undefined || !isAnswering(winner)) return `${plan.keep}, which is to be kept, does not answer`;
  if (hiddenBy(winner) !== null) return hiddenBy(winner);
  if (winner.role !== 'primary') return `${plan.keep}, which is to be kept, is no longer a primary`;
  if (historyOf(winner) !== winnerOf(plan).history || winner.view.position < winnerOf(plan).position)
    return `${plan.keep}, which is to be kept, is on another history`;
  const known = plan.sides.filter(({ leads }) => leads).map(({ node }) => node);
  const promoted = servers
    .filter(isAnswering)
    .find(({ node, role, membership }) => role === 'primary' && membership !== 'subscriber' && !known.includes(node));
  if (promoted !== undefined) return `${promoted.node} has become a primary`;
  const unsaved = losersOf(plan).filter(({ node }) => !saved.includes(node));
  return unsaved.map((side) => changeOfLoser(side, graph)).find((change) => change !== null) ?? null;
}
