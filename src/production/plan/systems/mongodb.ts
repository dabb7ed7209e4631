/**
 * A MongoDB replica set. Witnesses are arbiters. The majorities and the default write concern are those of the server's
 * `repl_set_config.cpp`; the formula in the manual also counts members without a vote, which the server does not.
 * A member refuses to vote for a candidate that is behind it (`processReplSetRequestVotes` in `topology_coordinator.cpp`). An
 * arbiter has no copy to compare with, and a member without a vote is not asked.
 */
import { askQuorum, type Group, nearestReadMs } from '../decision.ts';
import type { MongodbSettings, Plan, PlannedNode } from '../plan.ts';
import { allOf, anyOf, majorityOf, type Refusal, type Replication, refuseNodes } from './replication.ts';

const MAX_VOTERS = 7;
const MAX_MEMBERS = 50;

function refusalOf({ nodes }: Plan, w: 'majority' | number): Refusal | null {
  const voters = nodes.filter(({ weight }) => weight > 0).length;
  const holders = nodes.filter(({ witness }) => !witness).length;
  if (nodes.length > MAX_MEMBERS) return { path: 'nodes', must: `must be at most ${MAX_MEMBERS} in MongoDB`, value: nodes.length };
  if (voters > MAX_VOTERS)
    return { path: 'nodes', must: `must have at most ${MAX_VOTERS} voters in MongoDB (give the others \`weight: 0\`)`, value: voters };
  if (w !== 'majority' && w > holders) return { path: 'mongodb.w', must: `must be at most ${holders}, the members with data`, value: w };
  return refuseNodes(nodes, 'MongoDB', { nonVoters: true, witnesses: true });
}

/** Whether a majority of `voters` can elect one of `available` that lacks a write, although `copies` of those with data have it. */
function hasStaleMajority(voters: readonly PlannedNode[], available: readonly PlannedNode[], copies: number): boolean {
  const hasStaleCandidate = available.filter(({ witness }) => !witness).length > copies;
  return hasStaleCandidate && available.length - copies >= majorityOf(voters.length);
}

export function mongodbReplication(plan: Plan, settings: MongodbSettings): Replication {
  const voters = plan.nodes.filter(({ weight }) => weight > 0);
  const holders = plan.nodes.filter(({ witness }) => !witness);
  const electable = voters.filter(({ witness }) => !witness);
  const majority = majorityOf(voters.length);
  const writeMajority = Math.min(majority, electable.length);
  const hasArbiters = electable.length < voters.length;
  const w = settings.w ?? (hasArbiters && electable.length <= majority ? 1 : 'majority');
  // A number also counts members without a vote, and an election may ignore their copies.
  const votingCopies = w === 'majority' ? writeMajority : Math.max(1, w - (holders.length - electable.length));
  const isDurable = !hasStaleMajority(voters, voters, votingCopies);
  const primary = allOf([anyOf(majority, voters), anyOf(1, electable)]);
  // A linearizable read waits for a majority write, which arbiters cannot acknowledge.
  const reads = isDurable ? allOf([primary, anyOf(writeMajority, electable)]) : primary;
  const acknowledging = w === 'majority' ? anyOf(writeMajority, electable) : anyOf(w, holders);
  const ask = (group: Group, needed: number, counts: (i: number) => boolean): number =>
    askQuorum({ ...group, votes: group.votes.map((_, i) => (group.holds[i] === true && counts(i) ? 1 : 0)) }, group.leader, needed);
  return {
    title: `MongoDB with w: ${w}`,
    refusal: refusalOf(plan, w),
    quorums: { reads, writes: allOf([primary, acknowledging]) },
    onlyCopies: allOf([anyOf(1, electable), acknowledging]),
    canElectStaleLeader(lost) {
      // At worst, the primary and as many other copies as possible are among the lost members.
      const lostCopies = Math.min(votingCopies, electable.filter(({ name }) => lost.has(name)).length);
      const survivors = voters.filter(({ name }) => !lost.has(name));
      return lostCopies > 0 && hasStaleMajority(voters, survivors, votingCopies - lostCopies);
    },
    moreCopies: votingCopies >= writeMajority ? 'place the voters so that no one place has a majority of them' : 'use `w: majority`',
    model: 'strict serializability',
    delays: w === 1 ? 2 : 4,
    assumptions: [
      ...(settings.w === undefined ? [`\`w: ${w}\` is the default of MongoDB 5.0 and later for these members.`] : []),
      ...(isDurable && w !== 'majority'
        ? ['Writes have `j: true`. Without it, a member that restarts may have lost a write that it acknowledged.']
        : []),
      ...(isDurable ? ['A read of the newest value has the read concern `linearizable`.'] : []),
    ],
    times(group) {
      const hasPrimary = Number.isFinite(askQuorum(group, group.leader, majority));
      const client = hasPrimary ? 2 * group.clientWay(group.leader) : Number.POSITIVE_INFINITY;
      const atMajority = client + ask(group, writeMajority, (i) => (group.votes[i] ?? 0) > 0);
      return {
        write: w === 'majority' ? atMajority : client + ask(group, w, () => true),
        newestRead: isDurable ? atMajority : null,
        anyRead: nearestReadMs(group),
      };
    },
  };
}
