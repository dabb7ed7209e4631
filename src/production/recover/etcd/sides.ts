/**
 * The sides of an etcd cluster, as a pure function of the graph. Raft has one leader, so there are two ways to get two truths. After
 * `--force-new-cluster`, two groups with one cluster id elect their own leaders. Within one group, a member may have other data.
 */
import { groupBy } from '../../../base/core/index.ts';
import { type AnsweringServer, listed, type ReplicationGraph } from '../../watch/index.ts';
import { membersOf, refusal, type Side } from '../situation.ts';

/** Sides with equal `history` share one log. */
export const sharesLog = (a: Side, b: Side): boolean => a.history === b.history;

const groupsBy = <T>(items: readonly T[], keyOf: (item: T) => unknown): readonly (readonly T[])[] => [...groupBy(items, keyOf).values()];

const leaderOf = ({ node, role, upstream }: AnsweringServer): string | null => (role === 'primary' ? node : (upstream?.node ?? null));

function byData(members: readonly AnsweringServer[]): readonly (readonly AnsweringServer[])[] {
  const voters = members.filter(({ membership }) => membership === 'voter');
  // Members that have applied the same entries must be at the same revision.
  if (groupsBy(voters, ({ view }) => view.position).length === 1) {
    const revisions = groupsBy(voters, ({ view }) => view.committed);
    if (revisions.length > 1 && voters.some(({ view }) => view.digest === undefined || view.notCompared !== undefined)) return revisions;
  }
  const skipped = voters.find(({ view }) => view.digest === undefined);
  if (skipped !== undefined)
    throw refusal(`the data of ${skipped.node} could not be compared, because ${skipped.view.notCompared?.[0]?.reason}: try again`);
  return groupsBy(voters, ({ view }) => view.digest?.value);
}

/** The forks are left unknown. A position is a revision. Throws LC_RECOVERY. */
export function etcdSides(graph: ReplicationGraph): readonly Side[] {
  const members = membersOf(graph);
  const lost = members.find(
    (member) => leaderOf(member) === null || member.upstream?.state === 'down' || member.view.heldBack === 'deposed',
  );
  if (lost !== undefined)
    throw refusal(`${lost.node} follows no leader among these addresses: wait for an election, or name its leader too`);
  const logs = groupsBy(members, leaderOf);
  const groups = logs.length > 1 ? logs : byData(members);
  if (groups.length === 1)
    throw refusal(`there is no split brain: ${listed(members.map(({ node }) => node))} have one leader and equal data`);
  const heads = groups.map((group) => group.find(({ membership }) => membership === 'voter') ?? (group[0] as AnsweringServer));
  return heads.map(({ node, view }, i) => ({
    node,
    leads: true,
    epoch: view.epoch,
    position: view.committed ?? 0,
    // A learner comes last, because no other member can be added while it is one.
    followers: (groups[i] ?? [])
      .toSorted((a, b) => Number(a.membership !== 'voter') - Number(b.membership !== 'voter'))
      .map((member) => member.node)
      .filter((other) => other !== node),
    history: logs.length > 1 ? `${view.cluster} ${node}` : view.cluster,
    forks: Object.fromEntries(heads.filter((other) => other.node !== node).map((other) => [other.node, null])),
  }));
}
