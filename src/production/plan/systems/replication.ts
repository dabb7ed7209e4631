/** How a real system replicates, as far as a plan needs to know: whom it waits for, and what it guarantees. */
import type { DecisionTimes, Group } from '../decision.ts';
import type { Model } from '../kinds-of-data.ts';
import type { PlannedNode } from '../plan.ts';
import type { QuorumSystem, Quorums } from '../quorums/quorums.ts';

/** A field of the plan that the system would not accept. */
export interface Refusal {
  readonly path: string;
  readonly must: string;
  readonly value: unknown;
}

export interface Replication {
  /** The system and its settings, for the headline. */
  readonly title: string;
  readonly refusal: Refusal | null;
  /** The nodes that must be up for reads and for writes. */
  readonly quorums: QuorumSystem;
  /** The sets of nodes that may hold the only copies of an acknowledged write. */
  readonly onlyCopies: Quorums;
  /** Whether the survivors can elect a leader that lacks an acknowledged write. Absent: a failover keeps any surviving copy. */
  canElectStaleLeader?(lost: ReadonlySet<string>): boolean;
  /** The setting that keeps more copies before a write is acknowledged. */
  readonly moreCopies: string;
  /** The strongest model that the system gives while no acknowledged write is lost. */
  readonly model: Model;
  /** It keeps appended entries in one order, which is enough for an audit log although `model` is weaker. */
  readonly keepsLog?: boolean;
  /** The message delays that a client waits for in a write. */
  readonly delays: number;
  /** What the figures assume, for the reader. */
  readonly assumptions: readonly string[];
  /** The latencies for the clients in `region`. */
  times(group: Group, region: string): DecisionTimes;
}

export const anyOf = (count: number, nodes: readonly PlannedNode[]): Quorums => ({ of: count, among: nodes.map(({ name }) => name) });
export const allOf = (parts: readonly Quorums[]): Quorums => ({ of: parts.length, among: parts });
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1;

/** Refuses the first node with a weight that the system does not have, or that is a witness where it has none. */
export function refuseNodes(
  nodes: readonly PlannedNode[],
  system: string,
  allowed: { readonly nonVoters: boolean; readonly witnesses: boolean },
): Refusal | null {
  for (const [i, { weight, witness }] of nodes.entries()) {
    if (witness && !allowed.witnesses)
      return { path: `nodes[${i}].witness`, must: `must be false: ${system} has no witnesses`, value: true };
    const mayAbstain = allowed.nonVoters && !witness;
    if (weight !== 1 && !(weight === 0 && mayAbstain))
      return { path: `nodes[${i}].weight`, must: `must be ${mayAbstain ? '0 or 1' : '1'} in ${system}`, value: weight };
  }
  return null;
}
