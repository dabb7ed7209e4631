/** Random quorums for tests, small enough that all sets of nodes can be tried. */
import { Random } from '../../../base/core/index.ts';
import { availability } from './availability.ts';
import type { FailureDomain } from './failure-domains.ts';
import type { LinearSolver } from './linear-program.ts';
import { isQuorum, type QuorumSystem, type Quorums } from './quorums.ts';
import { type Demand, leastLatency, leastLoad } from './strategy.ts';

/** Quorums over some of the nodes, up to three levels deep. A node can stand in several places. */
export function randomQuorums(random: Random, nodes: readonly string[], levels = 3): Quorums {
  const among = Array.from({ length: random.between(1, 4) }, () =>
    levels > 1 && random.chance(400_000) ? randomQuorums(random, nodes, levels - 1) : random.pick(nodes),
  );
  const weights = among.map(() => random.between(1, 3));
  return {
    of: random.between(
      1,
      weights.reduce((sum, weight) => sum + weight, 0),
    ),
    among,
    weights,
  };
}

export const subsets = (nodes: readonly string[]): string[][] =>
  Array.from({ length: 2 ** nodes.length }, (_, bits) => nodes.filter((_, i) => (bits >> i) % 2 === 1));

/** n1, n2 ... */
export const nodeNames = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i + 1}`);

/** Regions with zones with nodes, at random; each domain is down with a chance of up to one half. */
export function randomDomains(random: Random, nodes: readonly string[]): FailureDomain[] {
  const down = (): number => random.between(0, 500) / 1000;
  const group = (names: readonly FailureDomain[], kind: string, groups: number): FailureDomain[] => {
    const members = Array.from({ length: groups }, (): FailureDomain[] => []);
    for (const name of names) random.pick(members).push(name);
    return members.map((domains, i) => ({ name: `${kind}-${i + 1}`, down: down(), domains }));
  };
  const leaves = random.shuffle([...nodes]).map((name) => ({ name, down: down() }));
  return group(group(leaves, 'zone', random.between(1, 4)), 'region', random.between(1, 3));
}

/** The share of `draws` random states of the domains in which no quorum is up. */
export function drawnUnavailability(quorums: Quorums, domains: readonly FailureDomain[], random: Random, draws: number): number {
  const up = new Set<string>();
  const draw = (domain: FailureDomain): void => {
    if (random.chance(domain.down * 1_000_000)) return;
    up.add(domain.name);
    domain.domains?.forEach(draw);
  };
  let none = 0;
  for (let i = 0; i < draws; i++) {
    up.clear();
    domains.forEach(draw);
    if (!isQuorum(quorums, (node) => up.has(node))) none++;
  }
  return none / draws;
}

/** A random placement of up to ten nodes: what `availability` says, and what is drawn, in standard errors apart. */
export function errorsApart(seed: number): number {
  const random = new Random(seed, 'placement');
  const nodes = nodeNames(random.between(1, 10));
  const quorums = randomQuorums(random, nodes);
  const domains = randomDomains(random, nodes);
  const draws = 10_000;
  const { unavailable } = availability(quorums, domains);
  const error = Math.sqrt((unavailable * (1 - unavailable)) / draws);
  const apart = Math.abs(drawnUnavailability(quorums, domains, random, draws) - unavailable);
  return apart === 0 ? 0 : apart / error;
}

/** The best load, or the best latency within a load, from a linear program that lists every quorum. */
function listedBest(system: QuorumSystem, demand: Demand, solve: LinearSolver, mostLoad: number | null): number {
  const nodes = Object.keys(demand.capacities ?? {});
  const least = Number.NEGATIVE_INFINITY;
  const columns = (['reads', 'writes'] as const).flatMap((kind, side) => {
    const share = side === 0 ? demand.readShare : 1 - demand.readShare;
    const quorums = subsets(nodes).filter((some) => isQuorum(system[kind], (node) => some.includes(node)));
    return quorums.map((quorum) => ({
      cost: mostLoad === null ? 0 : share * Math.max(...quorum.map((node) => demand.latenciesMs?.[node] ?? 0)),
      entries: [
        ...quorum.map((node) => {
          const capacity = demand.capacities?.[node] ?? 1;
          return { row: nodes.indexOf(node), value: share / (typeof capacity === 'number' ? capacity : capacity[kind]) };
        }),
        { row: nodes.length + side, value: 1 },
      ],
    }));
  });
  const load = { cost: mostLoad === null ? 1 : 0, entries: nodes.map((_, row) => ({ row, value: -1 })) };
  const rows = [...nodes.map(() => ({ least, most: 0 })), { least: 1, most: 1 }, { least: 1, most: 1 }, { least, most: mostLoad ?? 1e9 }];
  const all = [...columns, { ...load, entries: [...load.entries, { row: nodes.length + 2, value: 1 }] }];
  return solve({ rows, columns: all }).values.reduce((sum, value, i) => sum + value * (all[i]?.cost ?? 0), 0);
}

/** A random system of up to six nodes: how far the best load and latency are from those of all listed quorums, in parts. */
export function farFromListed(seed: number, solve: LinearSolver): number {
  const random = new Random(seed, 'strategy');
  const nodes = nodeNames(random.between(1, 6));
  const system = { reads: randomQuorums(random, nodes), writes: randomQuorums(random, nodes) };
  const each = <T>(value: () => T): { [node: string]: T } => Object.fromEntries(nodes.map((node) => [node, value()]));
  const demand = {
    readShare: random.between(0, 10) / 10,
    capacities: each(() => ({ reads: random.between(1, 9), writes: random.between(1, 9) })),
    latenciesMs: each(() => random.between(1, 9)),
  };
  const { load, capacity } = leastLoad(system, demand, solve);
  const operations = capacity * (random.between(1, 10) / 10);
  const { latencyMs } = leastLatency(system, demand, solve, operations);
  const apart = (found: number, listed: number): number => Math.abs(found / listed - 1);
  const listedLatency = listedBest(system, demand, solve, (1 + 1e-9) / operations);
  return Math.max(apart(load, listedBest(system, demand, solve, null)), apart(latencyMs ?? 0, listedLatency));
}
