/** The search and its prices, against brute force. `npm run test:all` checks 2,000 plans. */
import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { audit, leaderPlaces, losesWrites, type Placement, type Plan, parsePlan, placementAdvice } from './index.ts';
import { domainOf, domainsOf, type Needs } from './plan.ts';
import { bruteForce, generatedPlan, needsMetBy } from './testing.ts';

const seeds = Array.from({ length: byLevel({ test: 8, all: 2000 }) }, (_, i) => i + 1);

/** The plan as a user would type it. */
function typedAgain({ protocol, system, nodes, clients, leader, quorum, roundTrips, needs, leaseReads, mayLoseWrites }: Plan): Plan {
  const optional = Object.entries({ leader, quorum, leaseReads, mayLoseWrites }).filter(
    ([, value]) => value !== null && value !== undefined,
  );
  const input = {
    ...(system ?? { protocol }),
    nodes,
    clients: Object.fromEntries(clients),
    roundTrips,
    needs,
    ...Object.fromEntries(optional),
  };
  return parsePlan({ plan: 1, name: 'advice', ...input }, 'advice', () => '');
}

/** What each region's loss does. That writes stop is read from the latencies, which the price does not use for it. */
function regionLosses(plan: Plan) {
  const lostWith = (region: string) => new Set(plan.nodes.filter((node) => domainOf(node, 'region') === region).map(({ name }) => name));
  const regions = domainsOf(plan.nodes, 'region');
  return {
    stops: regions.filter((region) => leaderPlaces({ ...plan, lost: lostWith(region) })[0].meanWriteMs === Number.POSITIVE_INFINITY),
    loses: regions.filter((region) => losesWrites(plan, lostWith(region))),
  };
}

function expectTrueAdvice(plan: Plan, { plan: changed, needs, price = [], meanWriteMs }: Placement): void {
  const applied = typedAgain(changed);
  const met = needsMetBy(applied);
  expect(met, plan.name).toEqual(needs.flatMap((need) => (need.met ? need.need : [])));
  expect(met, plan.name).toEqual(expect.arrayContaining(needsMetBy(plan)));
  expect(leaderPlaces(applied)[0].meanWriteMs, plan.name).toBeCloseTo(meanWriteMs);
  const [before, after] = [regionLosses(plan), regionLosses(applied)];
  const says = (start: string) => price.some((item) => item.startsWith(start));
  if (after.stops.some((region) => !before.stops.includes(region))) expect(says('writes then stop with'), plan.name).toBe(true);
  if (after.loses.some((region) => !before.loses.includes(region)))
    expect(says('acknowledged writes can then be lost'), plan.name).toBe(true);
  if (meanWriteMs > 1.1 * leaderPlaces(plan)[0].meanWriteMs) expect(says('writes take longer'), plan.name).toBe(true);
}

const errorsOf = (plan: Plan) =>
  audit(plan).flatMap(({ rule }) => (rule.severity === 'error' && rule.name !== 'needs-not-met' ? rule.name : []));

it('needs are never said to exclude each other where brute force meets them, and advice meets all needs where it does', () => {
  let claims = 0;
  for (const seed of seeds) {
    const plan = generatedPlan(seed);
    const { better, tradeoff, clashes, unresolved } = placementAdvice(plan);
    const sets = new Set(clashes.map(({ need, other }) => [need.need, ...(other === null ? [] : [other.need])].sort().join()));
    for (const set of sets) expect(bruteForce(plan, set.split(',') as (keyof Needs)[]), `seed ${seed}: ${set}`).toBeNull();
    claims += sets.size;
    const all = Object.keys(plan.needs) as (keyof Needs)[];
    const isSolved = needsMetBy(plan).length === all.length || (tradeoff ?? better[0])?.needs.every(({ met }) => met) === true;
    if (!isSolved && sets.size === 0) expect(bruteForce(plan, all), `seed ${seed}: all needs`).toBeNull();
    expect(unresolved, `seed ${seed}`).toBeUndefined();
    for (const one of better.slice(0, 3)) {
      expectTrueAdvice(plan, one);
      expect(errorsOf(plan), `seed ${seed}`).toEqual(expect.arrayContaining(errorsOf(one.plan)));
    }
    if (tradeoff !== undefined) {
      expectTrueAdvice(plan, tradeoff);
      expect(tradeoff.price?.length, `seed ${seed}`).toBeGreaterThan(0);
    }
  }
  expect(claims).toBeGreaterThan(seeds.length / 10);
}, 3_600_000);
