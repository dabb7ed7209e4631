/** How long clients wait for a plan's replicas: by region, for each place of the leader. */
import { Random } from '../../base/core/index.ts';
import { bearsLiars, byzantineQuorum, type DecisionTimes, decisionTimes, type Group, hasLeader, withLeaseReads } from './decision.ts';
import { type Network, networkOf } from './network.ts';
import { domainOf, type Plan, type PlannedNode } from './plan.ts';
import { primaryOf } from './systems/postgres.ts';
import { hasFixedLeader, replicationOf } from './systems/replication-of.ts';

/** How long the clients of a region wait, in milliseconds. */
export interface Waiting {
  readonly region: string;
  /** Of all requests. */
  readonly share: number;
  readonly median: DecisionTimes;
}

export interface LeaderPlace {
  /** Without meaning where no node leads. */
  readonly leader: PlannedNode;
  readonly clients: readonly Waiting[];
  /** Median of a write, over all requests. */
  readonly meanWriteMs: number;
}

export interface Latency extends LeaderPlace {
  readonly clients: readonly (Waiting & { readonly p99: DecisionTimes })[];
}

const SAMPLES = 1000;
/** Links times samples: bounds the time for large groups. */
const MAX_DRAWS = 4_000_000;
/** The 99th percentile of the standard normal distribution. */
const Z99 = 2.3263;

export const votesOf = (nodes: readonly PlannedNode[]): number => nodes.reduce((sum, node) => sum + node.weight, 0);

/** Votes that a read and a write need. */
export function quorumOf({ quorum, nodes, protocol }: Pick<Plan, 'quorum' | 'nodes' | 'protocol'>): {
  readonly reads: number;
  readonly writes: number;
} {
  const votes = votesOf(nodes);
  if (bearsLiars(protocol)) return { reads: byzantineQuorum(votes), writes: byzantineQuorum(votes) };
  if (protocol === '2pc') return { reads: 1, writes: votes };
  if (protocol === 'causal' || protocol === 'eventual') return { reads: 1, writes: 1 };
  const majority = Math.floor(votes / 2) + 1;
  return quorum ?? { reads: majority, writes: majority };
}

/** A number for each link: between two replicas, and between the client and a replica. */
interface Links {
  readonly ways: readonly (readonly number[])[];
  readonly clientWays: readonly number[];
}

/** The same function for every link. */
const links = (size: number, ofLink: (a: number | null, b: number) => number): Links => {
  const replicas = Array.from({ length: size }, (_, i) => i);
  return { ways: replicas.map((a) => replicas.map((b) => ofLink(a, b))), clientWays: replicas.map((b) => ofLink(null, b)) };
};

/** One way, median. */
const halves = ({ nodes }: Plan, network: Network, region: string): Links =>
  links(nodes.length, (a, b) => network.roundTripMs(a === null ? { region } : (nodes[a] as PlannedNode), nodes[b] as PlannedNode) / 2);

/** Nothing comes from a node that is down, and nothing reaches it. */
function groupOf(plan: Plan, { ways, clientWays }: Links, leader: number): Group {
  const down = plan.nodes.map((node) => plan.lost.has(node.name));
  const unlessDown = (ms: number, ...nodes: readonly number[]): number => (nodes.some((i) => down[i]) ? Number.POSITIVE_INFINITY : ms);
  return {
    votes: plan.nodes.map((node) => node.weight),
    holds: plan.nodes.map((node) => !node.witness),
    leader,
    ...quorumOf(plan),
    way: (from, to) => unlessDown(ways[from]?.[to] as number, from, to),
    clientWay: (replica) => unlessDown(clientWays[replica] as number, replica),
  };
}

function timesFor(plan: Plan): (group: Group, region: string) => DecisionTimes {
  return replicationOf(plan)?.times ?? (plan.leaseReads === true ? withLeaseReads : (group) => decisionTimes(plan.protocol, group));
}

/** Draws each link from a log-normal distribution with its median and p99. A link is as slow in both directions. */
function p99Of(plan: Plan, network: Network, region: string, leader: number): DecisionTimes {
  const { nodes } = plan;
  const random = new Random(1, region);
  const normal = (): number =>
    Math.sqrt(-2 * Math.log((random.u32() + 1) / 4294967297)) * Math.cos((2 * Math.PI * random.u32()) / 4294967296);
  const median = halves(plan, network, region);
  const sigma = links(
    nodes.length,
    (a, b) => Math.log(network.tail(a === null ? { region } : (nodes[a] as PlannedNode), nodes[b] as PlannedNode)) / Z99,
  );
  const drawOne = (): Links => {
    const ways = median.ways.map((row) => [...row]);
    for (let a = 0; a < nodes.length; a++)
      for (let b = 0; b < a; b++) {
        const ms = (median.ways[a]?.[b] as number) * Math.exp((sigma.ways[a]?.[b] as number) * normal());
        (ways[a] as number[])[b] = ms;
        (ways[b] as number[])[a] = ms;
      }
    return { ways, clientWays: median.clientWays.map((ms, b) => ms * Math.exp((sigma.clientWays[b] as number) * normal())) };
  };
  const samples = Math.max(200, Math.min(SAMPLES, Math.floor(MAX_DRAWS / (nodes.length * nodes.length))));
  const times = timesFor(plan);
  const drawn = Array.from({ length: samples }, () => times(groupOf(plan, drawOne(), leader), region));
  const at99 = (part: keyof DecisionTimes): number =>
    drawn.map((one) => one[part] ?? 0).sort((a, b) => a - b)[Math.ceil(0.99 * samples) - 1] as number;
  return { write: at99('write'), newestRead: drawn[0]?.newestRead === null ? null : at99('newestRead'), anyRead: at99('anyRead') };
}

/** Nodes that can lead, by index: one of each zone and weight, since others of it are as good. Those that are named come first, then those that are up. */
function candidates(plan: Plan): number[] {
  const { nodes, leader, protocol, lost } = plan;
  if (!hasLeader(protocol)) return [0];
  if (hasFixedLeader(plan) && leader !== null) return [nodes.indexOf(primaryOf(plan) as PlannedNode)];
  const able = nodes.flatMap((node, i) => (node.weight > 0 && !node.witness ? [i] : []));
  const up = able.filter((i) => !lost.has(nodes[i]?.name ?? ''));
  const wanted = up.filter((i) => nodes[i]?.name === leader || nodes[i]?.region === leader);
  const allowed = [wanted, up, able].find((some) => some.length > 0) ?? [];
  const kinds = allowed.map((i) => `${nodes[i]?.weight} ${domainOf(nodes[i] as PlannedNode, 'zone')}`);
  return allowed.filter((_, at) => kinds.indexOf(kinds[at] as string) === at);
}

/** Returns the median latencies for each possible place of the leader, lowest mean write latency first. The list is never empty. */
export function leaderPlaces(plan: Plan): readonly [LeaderPlace, ...LeaderPlace[]] {
  const network = networkOf(plan);
  const regions = [...plan.clients].map(([region, share]) => ({ region, share, ways: halves(plan, network, region) }));
  const times = timesFor(plan);
  const places = candidates(plan).map((leader): LeaderPlace => {
    const clients = regions.map(({ region, share, ways }) => ({
      region,
      share,
      median: times(groupOf(plan, ways, leader), region),
    }));
    return {
      leader: plan.nodes[leader] as PlannedNode,
      clients,
      meanWriteMs: clients.reduce((sum, { share, median }) => sum + share * median.write, 0),
    };
  });
  return places.sort((a, b) => a.meanWriteMs - b.meanWriteMs) as [LeaderPlace, ...LeaderPlace[]];
}

/**
 * Returns how long the clients of each region wait, in milliseconds, with the leader in its best place. It includes p99.
 *
 * @example
 * ```ts
 * import { latencyOf, parsePlan } from 'lightcone';
 *
 * const roundTrips = [{ between: ['a', 'b'], ms: 20 }];
 * const input = { plan: 1, name: 'shop', protocol: 'raft', nodes: { a: 1, b: 1 }, clients: { a: 1 }, roundTrips };
 * latencyOf(parsePlan(input, 'shop', () => '')).clients[0]?.median.write; // 21
 * ```
 */
export function latencyOf(plan: Plan): Latency {
  const [best] = leaderPlaces(plan);
  const network = networkOf(plan);
  const leader = plan.nodes.indexOf(best.leader);
  return { ...best, clients: best.clients.map((client) => ({ ...client, p99: p99Of(plan, network, client.region, leader) })) };
}
