/**
 * How often too few votes are left. Regions, zones and nodes fail independently of each other, but with a region all its
 * zones are lost, and with a zone all its nodes.
 */
import { type Domain, domainOf, domainsOf, type Plan, type PlannedNode } from './plan.ts';
import { availability, chanceOfNone } from './quorums/availability.ts';
import { type FailureDomain, surroundings } from './quorums/failure-domains.ts';
import { losses } from './quorums/losses.ts';
import { isQuorum, type Quorums } from './quorums/quorums.ts';
import { quorumsOf } from './survival.ts';

export interface LossClass {
  /** Such as `frankfurt` and `a node in virginia`. */
  readonly lost: readonly string[];
  /** That one of the losses of this kind is there, at a time. */
  readonly chance: number;
}

export interface Outage {
  /** Share of the time in which it does not work. */
  readonly unavailable: number;
  /** The same if every node failed by itself, as often as it does: the usual, wrong sum. */
  readonly unavailableIfIndependent: number;
  /** The smallest losses that stop it, the likeliest first. */
  readonly losses: readonly LossClass[];
}

export interface Outages {
  readonly reads: Outage;
  readonly writes: Outage;
}

/** Single losses that are looked at, before those of one kind are joined. */
const mostLosses = ({ nodes }: Plan): number => (nodes.length <= 12 ? 10_000 : 200);

const domains = ['region', 'zone', 'node'] as const;
/** A zone may have the name of a node. */
const keyOf = (domain: Domain, name: string): string => (domain === 'node' ? name : `${domain} ${name}`);

/** What holds a single node is as good as the node: they are one domain. */
function domainTree(plan: Plan, nodes: readonly PlannedNode[] = plan.nodes, depth = 0): FailureDomain[] {
  const domain = domains[depth] as Domain;
  return domainsOf(nodes, domain).map((name) => {
    const held = nodes.filter((node) => domainOf(node, domain) === name);
    const down = 1 - plan.up[domain] / 100;
    if (domain !== 'node' && held.length > 1) return { name: keyOf(domain, name), down, domains: domainTree(plan, held, depth + 1) };
    const up = domains.slice(depth).reduce((share, inner) => (share * plan.up[inner]) / 100, 1);
    return { name: keyOf('node', (held[0] as PlannedNode).name), down: 1 - up };
  });
}

/** A zone or node is as good as another of its region: they are listed together. */
const wordFor = (domain: Domain, region: string): string => (domain === 'region' ? region : `a ${domain} in ${region}`);

function wordsFor({ nodes }: Plan): ReadonlyMap<string, string> {
  return new Map(
    nodes.flatMap((node) => domains.map((domain) => [keyOf(domain, domainOf(node, domain)), wordFor(domain, node.region)] as const)),
  );
}

function outage(plan: Plan, quorums: Quorums): Outage {
  if (!isQuorum(quorums, () => true)) return { unavailable: 1, unavailableIfIndependent: 1, losses: [] };
  const tree = domainTree(plan);
  const words = wordsFor(plan);
  const regions = domainsOf(plan.nodes, 'region');
  const order = domains.flatMap((domain) => regions.map((region) => wordFor(domain, region)));
  const classes = new Map<string, LossClass>();
  for (const { domains: names, chance } of losses(quorums, tree, mostLosses(plan))) {
    // One order for all losses of a kind, so that they are joined.
    const lost = names
      .toSorted((a, b) => order.indexOf(words.get(a) ?? a) - order.indexOf(words.get(b) ?? b))
      .map((name) => words.get(name) ?? name);
    classes.set(lost.join('\n'), { lost, chance: chance + (classes.get(lost.join('\n'))?.chance ?? 0) });
  }
  return { ...availability(quorums, tree), losses: [...classes.values()].sort((a, b) => b.chance - a.chance) };
}

export function outagesOf(plan: Plan): Outages {
  const { reads, writes } = quorumsOf(plan);
  return { reads: outage(plan, reads), writes: outage(plan, writes) };
}

/** The share of the time in which writes succeed, in percent. It costs less than `outagesOf`. */
export function writeAvailability(plan: Plan): number {
  const { writes } = quorumsOf(plan);
  return isQuorum(writes, () => true) ? 100 * (1 - chanceOfNone(writes, surroundings(domainTree(plan)))) : 0;
}
