/** Whether reads and writes go on when something is lost. */
import { quorumOf, votesOf } from './latency.ts';
import { type Domain, domainOf, domainsOf, type Plan } from './plan.ts';
import { isQuorum, type QuorumSystem, type Quorums } from './quorums/quorums.ts';
import { replicationOf } from './systems/replication-of.ts';

/** What a loss takes away: a node, a zone with its nodes, or a region with its zones. */
export interface Loss {
  readonly domain: Domain;
  readonly name: string;
}

/** Removes the lost nodes, and the parts that cannot be formed without them. Each part has weight 1. */
function withoutLost(quorums: Quorums, lost: ReadonlySet<string>): Quorums {
  const gate = typeof quorums === 'string' ? { of: 1, among: [quorums] } : quorums;
  const left = gate.among.filter((part) => isQuorum(part, (node) => !lost.has(node)));
  return { of: gate.of, among: left.map((part) => (typeof part === 'string' ? part : withoutLost(part, lost))) };
}

/** Enough votes of nodes that are up, and a node that holds the data. Too few may be up. */
export function quorumsOf(plan: Plan): QuorumSystem {
  const own = replicationOf(plan)?.quorums;
  if (own !== undefined) return { reads: withoutLost(own.reads, plan.lost), writes: withoutLost(own.writes, plan.lost) };
  const nodes = plan.nodes.filter((node) => !plan.lost.has(node.name));
  const needed = quorumOf(plan);
  const holders = nodes.filter((node) => !node.witness).map((node) => node.name);
  const enough = (votes: number): Quorums => {
    const gate = { of: votes, among: nodes.map((node) => node.name), weights: nodes.map((node) => node.weight) };
    return holders.length === nodes.length ? gate : { of: 2, among: [gate, { of: 1, among: holders }] };
  };
  return { reads: enough(needed.reads), writes: enough(needed.writes) };
}

export interface Working {
  readonly reads: boolean;
  readonly writes: boolean;
}

/** What still works without these. */
export function workingWithout(plan: Plan, losses: readonly Loss[], { reads, writes } = quorumsOf(plan)): Working {
  const lost = new Set(
    plan.nodes.filter((node) => losses.some(({ domain, name }) => domainOf(node, domain) === name)).map((node) => node.name),
  );
  const has = (node: string): boolean => !lost.has(node);
  return { reads: isQuorum(reads, has), writes: isQuorum(writes, has) };
}

/** The nodes, zones or regions whose loss alone stops reads or writes. */
export function fatal(plan: Plan, domain: Domain): Loss[] {
  const quorums = quorumsOf(plan);
  return domainsOf(plan.nodes, domain)
    .map((name): Loss => ({ domain, name }))
    .filter((loss) => {
      const { reads, writes } = workingWithout(plan, [loss], quorums);
      return !reads || !writes;
    });
}

const isLeaderless = ({ protocol, system }: Plan): boolean => system === undefined && ['quorum', 'causal', 'eventual'].includes(protocol);

/** Whether `needs.survives` accepts the loss of acknowledged writes. */
export const mayLoseWrites = (plan: Plan): boolean => plan.mayLoseWrites ?? isLeaderless(plan);

/** The sets of nodes that may hold the only copies of a write, in a protocol without a leader. As in `decision.ts`, witnesses hold none. */
function leaderlessCopies(plan: Plan): Quorums {
  const holders = plan.nodes.filter(({ name, witness }) => !witness && !plan.lost.has(name));
  const among = holders.map(({ name }) => name);
  if (plan.protocol !== 'quorum') return { of: 1, among };
  const votes = Math.max(1, Math.min(quorumOf(plan).writes, votesOf(holders)));
  return { of: votes, among, weights: holders.map(({ weight }) => weight) };
}

/**
 * Returns a test of whether the other replicas can go on without an acknowledged write after some nodes are lost: these held its only
 * copies, or a majority without a copy can elect a leader. A consensus protocol has no such majority, and stops instead.
 */
function lossTest(plan: Plan): (lost: ReadonlySet<string>) => boolean {
  const replication = replicationOf(plan);
  const onlyCopies = replication?.onlyCopies ?? (isLeaderless(plan) ? leaderlessCopies(plan) : null);
  return (lost) =>
    onlyCopies !== null &&
    plan.nodes.some((node) => !node.witness && !lost.has(node.name)) &&
    (isQuorum(onlyCopies, (node) => lost.has(node)) || replication?.canElectStaleLeader?.(lost) === true);
}

/** Whether acknowledged writes can be lost together with these nodes. */
export const losesWrites = (plan: Plan, lost: ReadonlySet<string>): boolean => lossTest(plan)(lost);

/** The nodes, zones or regions whose loss alone can lose acknowledged writes. */
export function losingWrites(plan: Plan, domain: Domain): string[] {
  const loses = lossTest(plan);
  const nodesIn = (name: string): Set<string> =>
    new Set(plan.nodes.filter((node) => domainOf(node, domain) === name).map((node) => node.name));
  return domainsOf(plan.nodes, domain).filter((name) => loses(nodesIn(name)));
}

/** The smallest kind of failure that can lose acknowledged writes, and where. Null: no single failure does. */
export function writeLossOf(plan: Plan): { readonly domain: Domain; readonly names: readonly string[] } | null {
  const losses = (['node', 'zone', 'region'] as const).map((domain) => ({ domain, names: losingWrites(plan, domain) }));
  return losses.find(({ names }) => names.length > 0) ?? null;
}
