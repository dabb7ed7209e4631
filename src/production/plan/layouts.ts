/** Other arrangements of a plan's nodes over regions and zones, those with the fewest changes first. */
import type { Position } from './physics.ts';
import { isSameDomain, isSameRegion, neighboursOf, placeOf } from './places.ts';
import { domainOf, domainsOf, type Plan, type PlannedNode } from './plan.ts';
import { MAX_NODES, newNode } from './plan-rules.ts';
import { emptiestZone, inFullestZone, spreadOverZones, zonesFor } from './zones.ts';

export type Layout = readonly PlannedNode[];

/** Regions beside those of the plan, near most of the clients. */
const NEW_REGIONS = 3;
/** Advice adds at most this many nodes. */
const MORE_NODES = 2;

/** The regions in which nodes are tried, and the plan with the positions of the new ones. */
export function regionsToTry(plan: Plan): { readonly regions: readonly string[]; readonly located: Plan } {
  const regions = domainsOf(plan.nodes, 'region');
  const named = [...new Set([...regions, ...plan.clients.keys()])];
  const [main] = [...plan.clients].reduce((a, b) => (b[1] > a[1] ? b : a));
  const measured = named.some((region) => !plan.regions.has(region));
  const spelled = (region: string): string =>
    plan.roundTrips.flatMap(({ between }) => between).find((name) => isSameRegion(name, region)) ?? region;
  const near = measured ? [] : neighboursOf(main, NEW_REGIONS).map(spelled);
  for (const region of [...named, ...near]) if (!regions.some((other) => isSameDomain(other, region))) regions.push(region);
  const positions = new Map(plan.regions);
  for (const region of regions) if (!named.includes(region)) positions.set(region, placeOf(region) as Position);
  return { regions, located: { ...plan, regions: positions } };
}

/** `now`, then all counts that differ by one move, by two, ... up to the limit. */
function byMoves(now: readonly number[], limit: number): readonly (readonly number[])[] {
  const seen = new Set([now.join()]);
  const found: (readonly number[])[] = [now];
  for (let at = 0; at < found.length && found.length < limit; at++) {
    const counts = found[at] as readonly number[];
    for (let from = 0; from < counts.length; from++)
      for (let to = 0; to < counts.length; to++) {
        if (counts[from] === 0 || from === to) continue;
        const next = counts.map((count, i) => count + (i === to ? 1 : 0) - (i === from ? 1 : 0));
        if (!seen.has(next.join())) found.push(next);
        seen.add(next.join());
      }
  }
  return found.slice(0, limit);
}

/** The nodes `kept` of one region, with as many more or fewer as it takes to have `count`. `beside` also stand in that region. */
function resized(plan: Plan, region: string, kept: Layout, count: number, beside: Layout = []): PlannedNode[] {
  const here = [...kept];
  while (here.length > count) here.splice(here.indexOf(inFullestZone(here)), 1);
  while (here.length < count) here.push(newNode([...plan.nodes, ...here], region, emptiestZone([...beside, ...here])));
  return here;
}

/** The plan's nodes in its order, then the new ones. PostgreSQL's `FIRST` chooses standbys by their order. */
function inPlanOrder(plan: Plan, nodes: Layout): Layout {
  const ranks = new Map(plan.nodes.map(({ name }, i) => [name, i]));
  return nodes.toSorted((a, b) => (ranks.get(a.name) ?? ranks.size) - (ranks.get(b.name) ?? ranks.size));
}

const inRegion = (nodes: Layout, region: string): Layout => nodes.filter((node) => node.region === region);

/** The layout, and if that differs, the same with its nodes spread evenly over the zones. */
export function withSpreadZones(nodes: Layout): Layout[] {
  const spread = new Map(
    domainsOf(nodes, 'region').flatMap((region) => spreadOverZones(inRegion(nodes, region)).map((node) => [node.name, node])),
  );
  return nodes.every((node) => spread.get(node.name) === node)
    ? [nodes]
    : [nodes, nodes.map(({ name }) => spread.get(name) as PlannedNode)];
}

/** The layout with a node that holds data in the place of each witness, if there are any. */
function withoutWitnesses({ nodes }: Plan): Layout[] {
  const changed = nodes.filter(({ witness }) => !witness);
  for (const { witness, region, zone } of nodes) if (witness) changed.push(newNode([...nodes, ...changed], region, zone));
  return nodes.some(({ witness }) => witness) ? [changed] : [];
}

/** As many nodes in other places, one more and two more: of each size the `limit` with the fewest moves. */
export function nearbyLayouts(plan: Plan, regions: readonly string[], limit: number): Layout[] {
  const now = regions.map((region) => inRegion(plan.nodes, region));
  return Array.from({ length: Math.min(MORE_NODES, MAX_NODES - plan.nodes.length) + 1 }, (_, more) => more)
    .flatMap((more) =>
      byMoves(
        now.map(({ length }, i) => (i === 0 ? length + more : length)),
        limit,
      ),
    )
    .flatMap((counts) => withSpreadZones(regions.flatMap((region, i) => resized(plan, region, now[i] as Layout, counts[i] as number))))
    .concat(withoutWitnesses(plan))
    .map((nodes) => inPlanOrder(plan, nodes));
}

/** Nodes with the same role can stand in for each other. New nodes have the role ''. */
export const roleOf = ({ lost }: Plan, { name, weight, witness }: PlannedNode): string =>
  weight === 1 && !witness && !lost.has(name) ? '' : `${weight} ${witness} ${lost.has(name)}`;

/** The number of nodes of each role (outer index) in each region (inner index). */
type Counts = readonly (readonly number[])[];

/** All counts that differ by one node that is added, removed, moved, or replaced by an ordinary one. Role 0 is the ordinary one. */
function* afterOneChange(counts: Counts, maxSize: number): Generator<Counts> {
  const plus = (base: Counts, role: number, region: number, more: number): Counts =>
    base.with(role, (base[role] as number[]).with(region, (base[role]?.[region] as number) + more));
  const size = counts.flat().reduce((sum, count) => sum + count, 0);
  const regions = [...(counts[0] as number[]).keys()];
  if (size < maxSize) for (const to of regions) yield plus(counts, 0, to, 1);
  for (const [role, row] of counts.entries())
    for (const from of regions) {
      if (row[from] === 0) continue;
      const fewer = plus(counts, role, from, -1);
      if (size > 1) yield fewer;
      for (const to of regions) for (const newRole of new Set([0, role])) yield plus(fewer, newRole, to, 1);
    }
}

/** Nodes stay where they can. One with a special role keeps its name when it moves. */
function layoutOf(plan: Plan, regions: readonly string[], byRole: readonly Layout[], counts: Counts): Layout {
  const nodes: PlannedNode[] = [];
  for (let role = 1; role < byRole.length; role++) {
    const own = byRole[role] as Layout;
    const staying = regions.flatMap((region, i) => inRegion(own, region).slice(0, counts[role]?.[i]));
    const moving = own.filter((node) => !staying.includes(node));
    nodes.push(...staying);
    for (const [i, region] of regions.entries())
      for (const node of moving.splice(0, (counts[role]?.[i] as number) - inRegion(staying, region).length))
        nodes.push({ ...node, region, zone: emptiestZone(inRegion([...plan.nodes, ...nodes], region)) });
  }
  const ordinary = regions.flatMap((region, i) =>
    resized(plan, region, inRegion(byRole[0] as Layout, region), counts[0]?.[i] as number, inRegion(nodes, region)),
  );
  return inPlanOrder(plan, [...nodes, ...ordinary]);
}

/**
 * Every way to put from one node to two more than the plan has into these regions, with the number of changes that it takes.
 * Witnesses and weighted nodes of the plan may move or go; new nodes are ordinary.
 */
export function* allLayouts(plan: Plan, regions: readonly string[]): Generator<{ readonly nodes: Layout; readonly changes: number }> {
  const roles = [...new Set(['', ...plan.nodes.map((node) => roleOf(plan, node))])];
  const byRole = roles.map((role) => plan.nodes.filter((node) => roleOf(plan, node) === role));
  const maxSize = Math.min(MAX_NODES, plan.nodes.length + MORE_NODES);
  const start = byRole.map((nodes) => regions.map((region) => inRegion(nodes, region).length));
  const queue: { readonly counts: Counts; readonly changes: number }[] = [{ counts: start, changes: 0 }];
  const seen = new Set([start.join()]);
  yield { nodes: plan.nodes, changes: 0 };
  for (const { counts, changes } of queue)
    for (const next of afterOneChange(counts, maxSize)) {
      const key = next.join();
      if (seen.has(key)) continue;
      seen.add(key);
      queue.push({ counts: next, changes: changes + 1 });
      yield { nodes: layoutOf(plan, regions, byRole, next), changes: changes + 1 };
    }
}

/** Every way to put these nodes into the zones of their regions. Of those that differ only in the names of zones, one is given. */
export function* allZonings(plan: Plan, nodes: Layout): Generator<Layout> {
  const seen = new Set<string>();
  function* extend(placed: Layout): Generator<Layout> {
    const node = nodes[placed.length];
    if (node === undefined) return yield placed;
    const zones = zonesFor(inRegion([...nodes, ...plan.nodes], node.region)).slice(0, zonesFor(inRegion(plan.nodes, node.region)).length);
    for (const zone of new Set([node.zone, ...zones])) {
      const next = [...placed, zone === node.zone ? node : { ...node, zone }];
      const key = domainsOf(next, 'zone')
        .map((name) =>
          next
            .filter((one) => domainOf(one, 'zone') === name)
            .map((one) => `${one.region}/${roleOf(plan, one)}`)
            .sort()
            .join(),
        )
        .sort()
        .join('\n');
      if (seen.has(key)) continue;
      seen.add(key);
      yield* extend(next);
    }
  }
  yield* extend([]);
}
