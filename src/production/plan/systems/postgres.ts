/** PostgreSQL's streaming replication (its manual, "Synchronous Replication" and "Failover"). */
import { askQuorum, type Group, nearestReadMs } from '../decision.ts';
import type { Plan, PlannedNode, PostgresSettings } from '../plan.ts';
import { allOf, anyOf, type Replication, refuseNodes } from './replication.ts';

/** The node that the plan names as its leader, or the first one that can lead in the named region, or in the plan. */
export function primaryOf({ nodes, leader }: Pick<Plan, 'nodes' | 'leader'>): PlannedNode | undefined {
  const able = nodes.filter(({ weight }) => weight > 0);
  return able.find(({ name }) => name === leader) ?? able.find(({ region }) => region === leader) ?? able[0];
}

/** `FIRST n` waits for the first n standbys of the list that are connected, however far away they are. */
function firstStandbys(group: Group, count: number): Group {
  const connected = group.votes.flatMap((votes, i) => (votes > 0 && i !== group.leader && Number.isFinite(group.clientWay(i)) ? [i] : []));
  const chosen = new Set([group.leader, ...connected.slice(0, count)]);
  return { ...group, votes: group.votes.map((_, i) => (chosen.has(i) ? 1 : 0)) };
}

/** Without them, Patroni may promote a standby that lacks acknowledged writes (its manual, "Replication modes"). Null if none are needed. */
export function patroniSettings({ synchronousStandbys: count = 0, method = 'any', failover }: PostgresSettings = {}): string | null {
  if (failover !== 'automatic' || count === 0) return null;
  const mode = method === 'any' ? 'quorum' : 'true';
  return `\`synchronous_mode: ${mode}\`, \`synchronous_node_count: ${count}\` and \`synchronous_mode_strict: true\``;
}

export function postgresReplication(plan: Plan, settings: PostgresSettings): Replication {
  const { synchronousStandbys: count = 0, method = 'any', failover = 'manual' } = settings;
  const candidates = plan.nodes.filter(({ weight }) => weight > 0);
  const primary = failover === 'manual' ? (primaryOf(plan)?.name ?? '') : anyOf(1, candidates);
  const patroni = patroniSettings(settings) ?? '`synchronous_mode_strict`';
  const tooMany = {
    path: 'postgres.synchronousStandbys',
    must: `must be at most ${candidates.length - 1}, the standbys with weight 1, or every commit hangs`,
    value: count,
  };
  return {
    title: `PostgreSQL with ${count === 0 ? 'asynchronous standbys' : `${count} synchronous standby${count === 1 ? '' : 's'}`}`,
    refusal: refuseNodes(plan.nodes, 'PostgreSQL', { nonVoters: true, witnesses: false }) ?? (count < candidates.length ? null : tooMany),
    quorums: { reads: primary, writes: allOf([primary, anyOf(count + 1, candidates)]) },
    onlyCopies: allOf([primary, anyOf(count + 1, candidates)]),
    moreCopies: 'raise `synchronousStandbys`, and keep one more standby than that',
    model: 'strict serializability',
    delays: count === 0 ? 2 : 4,
    assumptions: [
      failover === 'manual'
        ? 'PostgreSQL does not fail over by itself. If a manager such as Patroni does it, set `failover: automatic`.'
        : 'The failover manager is assumed to keep its own quorum, to fence the old primary, and to promote the most advanced standby.',
      ...(count === 0 ? [] : [`Commits wait while too few standbys are connected (in Patroni: ${patroni}).`]),
    ],
    times(group) {
      const client = 2 * group.clientWay(group.leader);
      const asked = method === 'first' ? firstStandbys(group, count) : group;
      return { write: client + askQuorum(asked, group.leader, count + 1), newestRead: client, anyRead: nearestReadMs(group) };
    },
  };
}
