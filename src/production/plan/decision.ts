/**
 * How long a decision takes on a quiet system, by protocol: the longest chain of messages that it has to wait for.
 * Computing and disks take no time.
 */
import type { PlanProtocol } from '../../base/core/index.ts';

/** One client and its replicas, all of which are up. */
export interface Group {
  /** Votes of each replica. */
  readonly votes: readonly number[];
  /** Which replicas hold data. Witnesses do not. */
  readonly holds: readonly boolean[];
  readonly leader: number;
  /** The votes that a read and a write need. A Byzantine protocol has its own quorum. */
  readonly reads: number;
  readonly writes: number;
  /** The one-way delay between two replicas. */
  way(from: number, to: number): number;
  /** The one-way delay between the client and a replica, in either direction. */
  clientWay(replica: number): number;
}

export interface DecisionTimes {
  readonly write: number;
  /** A read that has the newest value, where the protocol has one. */
  readonly newestRead: number | null;
  /** A read of the nearest replica, which may lag. */
  readonly anyRead: number;
}

/** Votes that may lie among so many (Pease, Shostak, Lamport 1980), and those that must agree so that two quorums share an honest one. */
export const faultyVotes = (votes: number): number => Math.floor((votes - 1) / 3);
export const byzantineQuorum = (votes: number): number => Math.ceil((votes + faultyVotes(votes) + 1) / 2);

/** The moment at which answers with enough votes are there, if answer i comes at `times[i]`. */
export function whenEnough(times: readonly number[], votes: readonly number[], needed: number): number {
  const order = times.map((_, i) => i).sort((a, b) => (times[a] as number) - (times[b] as number));
  let sum = 0;
  for (const i of order) {
    sum += votes[i] as number;
    if (sum >= needed) return times[i] as number;
  }
  return Number.POSITIVE_INFINITY;
}

const replicasOf = ({ votes }: Group): number[] => votes.map((_, i) => i);
const nearest = (group: Group): number => {
  const times = group.holds.map((holds, i) => (holds ? group.clientWay(i) : Number.POSITIVE_INFINITY));
  return times.indexOf(Math.min(...times));
};

/** The round trip to the nearest replica that holds data. */
export const nearestReadMs = (group: Group): number => 2 * group.clientWay(nearest(group));

/** A round trip from `from` to replicas with enough votes, itself included: phase 2 of Paxos, an append of Raft. */
export function askQuorum(group: Group, from: number, needed: number): number {
  const times = replicasOf(group).map((i) => (i === from ? 0 : group.way(from, i) + group.way(i, from)));
  return whenEnough(times, group.votes, needed);
}

/**
 * A round trip to a write quorum. A witness stores nothing, so the write also waits for as many votes of replicas with data, or
 * for all of these that are up. MongoDB counts its arbiters in the same way.
 */
function storeAtQuorum(group: Group, from: number): number {
  const votes = group.votes.map((own, i) => (group.holds[i] === true && Number.isFinite(group.clientWay(i)) ? own : 0));
  const available = votes.reduce((sum, own) => sum + own, 0);
  return Math.max(askQuorum(group, from, group.writes), askQuorum({ ...group, votes }, from, Math.min(group.writes, available)));
}

/** Client, leader, quorum, leader, client (Ongaro 2014, 10.2; Lamport 2001, 3). A read of the newest value confirms the leader in the same way. */
function byLeader(group: Group): DecisionTimes {
  const client = 2 * group.clientWay(group.leader);
  return {
    write: client + storeAtQuorum(group, group.leader),
    newestRead: client + askQuorum(group, group.leader, group.reads),
    anyRead: nearestReadMs(group),
  };
}

/** A leader with a lease reads without asking anyone (Ongaro 2014, 6.4.1). It needs a quorum to renew the lease. */
export function withLeaseReads(group: Group): DecisionTimes {
  const times = byLeader(group);
  return Number.isFinite(times.newestRead) ? { ...times, newestRead: 2 * group.clientWay(group.leader) } : times;
}

/** The nearest replica asks the others (DeCandia et al. 2007, 4.5). */
function byAnyReplica(group: Group): DecisionTimes {
  const asked = nearest(group);
  const quorumsMeet = group.reads + group.writes > group.votes.reduce((sum, votes) => sum + votes, 0);
  const client = 2 * group.clientWay(asked);
  return {
    write: client + storeAtQuorum(group, asked),
    newestRead: quorumsMeet ? client + askQuorum(group, asked, group.reads) : null,
    anyRead: client,
  };
}

/** Each replica tells all others as soon as it may; from how many votes it needs the word, its own included. */
function allToAll(group: Group, ready: readonly number[], needed: number): number[] {
  return ready.map((own, to) =>
    Math.max(
      own,
      whenEnough(
        ready.map((time, from) => (from === to ? own : time + group.way(from, to))),
        group.votes,
        needed,
      ),
    ),
  );
}

/**
 * Request, proposal, two rounds of all to all, reply (Castro, Liskov 1999, figure 1; Buchman et al. 2018, algorithm 1).
 * Reads are not ordered, so the client needs equal answers of a quorum for writes too (Castro, Liskov 2002, 5.1.3).
 */
function amongLiars(group: Group): DecisionTimes {
  const total = group.votes.reduce((sum, votes) => sum + votes, 0);
  const quorum = byzantineQuorum(total);
  const asked = group.clientWay(group.leader);
  const proposed = group.votes.map((_, i) => asked + (i === group.leader ? 0 : group.way(group.leader, i)));
  const done = allToAll(group, allToAll(group, proposed, quorum), quorum);
  const enough = faultyVotes(total) + 1;
  const answers = (times: readonly number[], needed: number): number =>
    whenEnough(
      times.map((time, i) => time + group.clientWay(i)),
      group.votes,
      needed,
    );
  const asking = group.votes.map((_, i) => group.clientWay(i));
  return { write: answers(done, quorum), newestRead: answers(asking, quorum), anyRead: answers(asking, enough) };
}

/** Prepare and votes of all, then the answer (Gray, Lamport 2006, 3.2). */
function atomically(group: Group): DecisionTimes {
  const client = 2 * group.clientWay(group.leader);
  const all = group.votes.reduce((sum, votes) => sum + votes, 0);
  return { write: client + askQuorum(group, group.leader, all), newestRead: client, anyRead: client };
}

/** The nearest replica answers, and tells the others later. Writes stop when only replicas without a vote are left. */
function nearby(group: Group): DecisionTimes {
  const client = 2 * group.clientWay(nearest(group));
  const hasVoter = group.votes.some((votes, i) => votes > 0 && Number.isFinite(group.clientWay(i)));
  return { write: hasVoter ? client : Number.POSITIVE_INFINITY, newestRead: null, anyRead: client };
}

const times: { readonly [protocol in PlanProtocol]: (group: Group) => DecisionTimes } = {
  raft: byLeader,
  paxos: byLeader,
  pbft: amongLiars,
  tendermint: amongLiars,
  '2pc': atomically,
  quorum: byAnyReplica,
  causal: nearby,
  eventual: nearby,
};

export const decisionTimes = (protocol: PlanProtocol, group: Group): DecisionTimes => times[protocol](group);

/** Protocols in which one replica decides the order. */
export const hasLeader = (protocol: PlanProtocol): boolean => ['raft', 'paxos', 'pbft', 'tendermint', '2pc'].includes(protocol);
export const bearsLiars = (protocol: PlanProtocol): boolean => protocol === 'pbft' || protocol === 'tendermint';
/** Whether a plan's `quorum` has an effect. The other protocols fix their quorums themselves. */
export const takesQuorum = (protocol: PlanProtocol): boolean => ['raft', 'paxos', 'quorum'].includes(protocol);
