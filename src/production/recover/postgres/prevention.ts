/** The settings under which at most one side of a PostgreSQL cluster could have acknowledged commits. */
import { primaryWithStandbys } from '../audited-plans.ts';
import { losersOf, type RecoveryPlan, serversIn } from '../plan.ts';
import type { Prevention, StepContext } from '../step.ts';

export const synchronousKey = (node: string): string => `synchronous standbys of ${node}`;

export function preventionOf(plan: RecoveryPlan, recall: StepContext['recall'], hasPatroni: boolean): Prevention {
  const count = serversIn(plan).length;
  // Two synchronous servers stop with either of them, so the proposal has at least three.
  const proposedCount = Math.max(3, count);
  const needed = Math.floor(proposedCount / 2);
  const found = Math.min(count - 1, ...losersOf(plan).map(({ node }) => recall<number>(synchronousKey(node)) ?? 0));
  const setting = hasPatroni
    ? `In Patroni, set synchronous_mode: true, synchronous_mode_strict: true and synchronous_node_count: ${needed}.`
    : `Set synchronous_standby_names = 'ANY ${needed} (*)' on every server, standbys included, and keep synchronous_commit = on.`;
  return {
    advice: [
      `The cluster had ${count} servers. Synchronous standbys that the losing side needed: ${found}.`,
      ...(found >= needed
        ? ['That was enough. So it acknowledged only commits with a lower synchronous_commit, or whose wait was cancelled.']
        : []),
      `With ${proposedCount} servers and ${needed} synchronous, a commit needs a majority, which only one side can have. ${setting}`,
    ],
    found: primaryWithStandbys('postgres', count, found, hasPatroni),
    proposed: primaryWithStandbys('postgres', proposedCount, needed, hasPatroni),
  };
}
