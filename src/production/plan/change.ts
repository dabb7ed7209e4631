/** Plans with one thing changed, to see what it does. */
import { LightconeError, nearest } from '../../base/core/index.ts';
import { show } from '../../verdicts/scenario/index.ts';
import { roundTripsOf } from './network.ts';
import { isSameDomain, isSameRegion, placeNames, placeOf } from './places.ts';
import { type Domain, domainOf, domainsOf, type Plan } from './plan.ts';
import { checkPlan, newNode, withNodes } from './plan-rules.ts';

const refuse = (what: unknown, names: readonly string[], sentence: string): LightconeError => {
  const near = nearest(String(what), names);
  return new LightconeError(
    'LC_PLAN',
    `${show(what)} ${sentence}: ${near === null ? `there are ${names.slice(0, 12).join(', ')}` : `did you mean ${near}?`}`,
    { value: what },
  );
};

/** The plan's own spelling of a region with nodes; any other name stays as it is. */
const spelled = ({ nodes }: Plan, name: string): string =>
  nodes.some((node) => node.name === name || node.region === name)
    ? name
    : (nodes.find(({ region }) => isSameDomain(region, name))?.region ?? name);

/** The same plan while a node, a zone (`frankfurt/a`) or a region is down. Its votes still count as missing. */
export function without(plan: Plan, what: string): Plan {
  const name = spelled(plan, what);
  const domains: readonly Domain[] = ['region', 'zone', 'node'];
  const domain = domains.find((one) => domainsOf(plan.nodes, one).includes(name));
  if (domain === undefined)
    throw refuse(
      name,
      domains.flatMap((one) => domainsOf(plan.nodes, one)),
      'is not a node, zone or region of the plan',
    );
  const lost = plan.nodes.filter((node) => domainOf(node, domain) === name).map((node) => node.name);
  return { ...plan, lost: new Set([...plan.lost, ...lost]) };
}

/** Returns the plan with one more node, in a new region. A quorum that the plan names grows so that it stays safe. */
export function withRegion(plan: Plan, where: string): Plan {
  const named = [...plan.clients.keys(), ...plan.roundTrips.flatMap(({ between }) => between)];
  const region = named.find((name) => isSameRegion(name, where)) ?? where;
  const position = plan.regions.get(region) ?? placeOf(region);
  if (position === null) {
    const near = nearest(region.toLowerCase(), placeNames());
    const remedy = near === null ? 'name a city near it' : `did you mean ${near}?`;
    throw new LightconeError('LC_PLAN', `${show(region)} is not a known city or cloud region: ${remedy}`, { value: region });
  }
  if (plan.nodes.some((node) => isSameDomain(node.region, region)))
    throw new LightconeError('LC_PLAN', `${region} has nodes already: name a region without any`, { value: region });
  const regions = new Map([...plan.regions, [region, position]]);
  const changed = withNodes({ ...plan, regions }, [...plan.nodes, newNode(plan.nodes, region, 'a')]);
  const source = `${plan.name} with a node in ${region}`;
  checkPlan(changed, source);
  const unknown = roundTripsOf(changed).find(({ ms }) => Number.isNaN(ms));
  if (unknown !== undefined) {
    const sentence = `the round trip between ${unknown.between.join(' and ')} is not known: measure it, or give the places under \`regions\``;
    throw new LightconeError('LC_PLAN', `${source}: ${sentence}`, { value: region });
  }
  return changed;
}

/** Returns the plan with its leader in this region or on this node. */
export function ledFrom(plan: Plan, where: string): Plan {
  const leader = spelled(plan, where);
  const able = plan.nodes.filter((node) => node.weight > 0 && !node.witness);
  const names = [...new Set(able.flatMap((node) => [node.region, node.name]))];
  if (!names.includes(leader)) throw refuse(leader, names, 'cannot lead');
  return { ...plan, leader };
}
