/** What every plan must satisfy, whether it was typed or derived from another one. */
import { Validator } from '../../verdicts/scenario/index.ts';
import { takesQuorum } from './decision.ts';
import { votesOf } from './latency.ts';
import type { Plan, PlannedNode } from './plan.ts';
import { replicationOf } from './systems/replication-of.ts';

export const MAX_NODES = 200;

export const canLead = (node: PlannedNode): boolean => node.weight > 0 && !node.witness;

/** Throws LC_PLAN. `source` names the plan in the message. */
export function checkPlan(plan: Plan, source: string): void {
  const validator = new Validator(source, 'LC_PLAN', 'the plan');
  const { nodes } = plan;
  if (nodes.length === 0 || nodes.length > MAX_NODES) validator.refuse('nodes', `must be 1 to ${MAX_NODES} nodes`, nodes.length);
  const names = new Set<string>();
  nodes.forEach(({ name }, i) => {
    if (names.has(name)) validator.refuse(`nodes[${i}].name`, 'must be a name of its own', name);
    names.add(name);
  });
  checkLeader(plan, validator);
  checkQuorum(plan, validator);
  if (plan.leaseReads === true && (plan.system !== undefined || !['raft', 'paxos'].includes(plan.protocol)))
    validator.refuse('leaseReads', 'must be left out: it needs `protocol: raft` or `paxos`', true);
  const refusal = replicationOf(plan)?.refusal ?? null;
  if (refusal !== null) validator.refuse(refusal.path, refusal.must, refusal.value);
}

/**
 * The plan with other nodes. A quorum that the plan names changes with the number of votes, so that quorums that met still meet.
 * A leader that is gone is no longer named, nor is a quorum that has no effect.
 */
export function withNodes(plan: Plan, nodes: readonly PlannedNode[]): Plan {
  const keepsLeader = nodes.some((node) => canLead(node) && (node.name === plan.leader || node.region === plan.leader));
  return { ...plan, nodes, quorum: quorumFor(plan, votesOf(nodes)), leader: keepsLeader ? plan.leader : null };
}

/** An ordinary node, with the first number in its region that none of `others` has in its name. */
export function newNode(others: readonly PlannedNode[], region: string, zone: string): PlannedNode {
  const taken = new Set(others.map(({ name }) => name));
  let number = 1;
  while (taken.has(`${region}-${number}`)) number++;
  return { name: `${region}-${number}`, region, zone, weight: 1, witness: false };
}

function quorumFor({ quorum, nodes, protocol }: Plan, votes: number): Plan['quorum'] {
  if (quorum === null || !takesQuorum(protocol)) return null;
  const before = votesOf(nodes);
  const writes = Math.min(votes, Math.max(quorum.writes, 2 * quorum.writes > before ? Math.floor(votes / 2) + 1 : 1));
  const reads = Math.min(votes, Math.max(quorum.reads, quorum.reads + quorum.writes > before ? votes - writes + 1 : 1));
  return { reads, writes };
}

function checkLeader({ leader, nodes }: Plan, validator: Validator): void {
  const able = nodes.filter(canLead);
  if (able.length === 0) validator.refuse('nodes', 'must have one that votes and holds data', nodes.map((node) => node.name).join(', '));
  if (leader === null) return;
  if (!able.some((node) => node.name === leader || node.region === leader))
    validator.refuse(
      'leader',
      `must be a node that can lead, or its region (${[...new Set(able.map((node) => node.region))].join(', ')})`,
      leader,
    );
}

function checkQuorum({ quorum, nodes, protocol }: Plan, validator: Validator): void {
  if (quorum === null) return;
  const votes = votesOf(nodes);
  for (const name of ['reads', 'writes'] as const)
    if (quorum[name] > votes) validator.refuse(`quorum.${name}`, `must be at most ${votes}, the votes of all nodes`, quorum[name]);
  if (protocol !== 'raft' && protocol !== 'paxos') return;
  const majority = Math.floor(votes / 2) + 1;
  if (quorum.writes < majority)
    validator.refuse('quorum.writes', `must be at least ${majority}, or two writes miss each other`, quorum.writes);
  const least = votes - quorum.writes + 1;
  if (quorum.reads < least) validator.refuse('quorum.reads', `must be at least ${least}, or a read misses the newest write`, quorum.reads);
}
