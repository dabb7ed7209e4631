/** Plans with one thing changed, to see what it does. */
import { LightconeError, nearest } from '../core/index.ts';
import { show } from '../scenario/index.ts';
import { placeNames, placeOf } from './places.ts';
import { type Domain, domainOf, domainsOf, type Plan } from './plan.ts';

const refuse = (what: unknown, names: readonly string[], sentence: string): LightconeError => {
  const near = nearest(String(what), names);
  return new LightconeError(
    'LC_PLAN',
    `${show(what)} ${sentence}: ${near === null ? `there are ${names.slice(0, 12).join(', ')}` : `did you mean ${near}?`}`,
    { value: what },
  );
};

/** The same plan while a node, a zone (`frankfurt/a`) or a region is down. Its votes still count as missing. */
export function without(plan: Plan, name: string): Plan {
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

/** Returns the plan with one more node, in a new region. */
export function withRegion(plan: Plan, region: string): Plan {
  const position = plan.regions.get(region) ?? placeOf(region);
  if (position === null) {
    const near = nearest(region.toLowerCase(), placeNames());
    const remedy = near === null ? 'name a city near it' : `did you mean ${near}?`;
    throw new LightconeError('LC_PLAN', `${show(region)} is not a known city or cloud region: ${remedy}`, { value: region });
  }
  if (plan.nodes.some((node) => node.region === region))
    throw new LightconeError('LC_PLAN', `${region} has nodes already: name a region without any`, { value: region });
  const node = { name: `${region}-1`, region, zone: 'a', weight: 1, witness: false };
  return { ...plan, nodes: [...plan.nodes, node], regions: new Map([...plan.regions, [region, position]]) };
}

/** Returns the plan with its leader in this region or on this node. */
export function ledFrom(plan: Plan, leader: string): Plan {
  const able = plan.nodes.filter((node) => node.weight > 0 && !node.witness);
  const names = [...new Set(able.flatMap((node) => [node.region, node.name]))];
  if (!names.includes(leader)) throw refuse(leader, names, 'cannot lead');
  return { ...plan, leader };
}
