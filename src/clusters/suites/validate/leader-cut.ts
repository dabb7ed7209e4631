/** A bug of a partition may show in one role only: in the leader, a follower, or one particular node. This file tracks which were cut off. */
import type { TraceView } from '../../../verdicts/trace/index.ts';
import { claimsWithin, leadershipClaims } from './leadership.ts';

/** One partition, as far as it concerns the leader. */
export interface Cut {
  /** The leader when the partition began. Null if it is unknown. */
  readonly leader: string | null;
  /** The nodes that could not reach a majority. */
  readonly minority: readonly string[];
  /** True if a majority acknowledged a write during the partition. */
  readonly majorityWrote: boolean;
}

/** The only node that claimed to lead in the highest epoch at this time, or null. */
export function leaderAt(trace: TraceView, atMs: number): string | null {
  const claims = claimsWithin(leadershipClaims(trace), atMs, atMs);
  const highest = Math.max(...claims.map(({ epoch }) => epoch ?? 0));
  const [leader = null, rival] = new Set(claims.filter(({ epoch }) => (epoch ?? 0) === highest).map(({ node }) => node));
  return rival === undefined ? leader : null;
}

const cutsLeader = ({ leader, minority }: Cut): boolean => leader !== null && minority.includes(leader);

const keepsLeader = ({ leader, minority }: Cut): boolean => leader !== null && !minority.includes(leader);

const spared = (cuts: readonly Cut[], nodes: readonly string[]): string[] =>
  nodes.filter((node) => !cuts.some(({ minority }) => minority.includes(node)));

/** The nodes that may lead and have not been cut off yet. Empty once the leader has been, or else every node. */
export const possibleLeaders = (cuts: readonly Cut[], nodes: readonly string[]): string[] =>
  cuts.some(cutsLeader) ? [] : spared(cuts, nodes);

/** The nodes to cut off next, most urgent first: the leader, then followers. Empty once every node and both roles have been cut off. */
export function nextToCut(cuts: readonly Cut[], nodes: readonly string[], leader: string | null): string[] {
  const followers = spared(cuts, nodes).filter((node) => node !== leader);
  // The aim misses if the leader changes just before a partition. That is not tried for ever.
  const mayAim = leader !== null && cuts.length < 2 * nodes.length + 2;
  if (mayAim && !cuts.some(cutsLeader)) return [leader, ...followers];
  if (followers.length === 0 && mayAim && nodes.length > 2 && !cuts.some(keepsLeader)) return nodes.filter((node) => node !== leader);
  return followers.length > 0 ? followers : spared(cuts, nodes);
}

/** What these partitions did not test, because the leader was not cut off or not replaced. `what` names the fault in question. */
export function untestedByCuts(cuts: readonly Cut[], nodes: readonly string[], what: string): string[] {
  if (cuts.length === 0) return [];
  const aimed = cuts.filter(cutsLeader);
  const leader = cuts.findLast((cut) => cut.leader !== null)?.leader;
  if (aimed.length === 0 && leader !== undefined) return [`${what} with the leader cut off: ${leader} stayed in the majority`];
  const left = possibleLeaders(cuts, nodes).join(', ');
  if (left !== '') return [`${what} with the leader cut off: the leader is unknown, and ${left} stayed in the majority`];
  const replaced = aimed.length > 0 ? aimed.some((cut) => cut.majorityWrote) : cuts.every((cut) => cut.majorityWrote);
  return replaced ? [] : [`${what} after a failover: no majority acknowledged a write while the other nodes were cut off`];
}
