/** Better places and settings for a plan's replicas with their price, and needs that exclude each other. */
import { groupBy } from '../../base/core/index.ts';
import { leaderPlaces } from './latency.ts';
import { regionsToTry } from './layouts.ts';
import type { JudgedNeed } from './needs.ts';
import { domainsOf, type Needs, type Plan } from './plan.ts';
import { withNodes } from './plan-rules.ts';
import { type Price, pricesFor } from './price.ts';
import { nearbyPlacements, type Placement, placementOf, searchAll } from './search.ts';
import { settingsDistance } from './settings.ts';

/** A need that no placement meets, by itself or together with another one. */
export interface Clash {
  readonly need: JudgedNeed;
  /** The conflicting need. Null: the first need cannot be met even alone. */
  readonly other: JudgedNeed | null;
  /** Of the evaluated placements that meet the other need, the one that comes nearest to this one. */
  readonly nearest: Placement;
}

export interface PlacementAdvice {
  /**
   * Best first: all needs that the plan meets, and more of them or faster writes. With as few changes as possible. If both other
   * settings and other places alone meet as many needs, the first two are one of each.
   */
  readonly better: readonly Placement[];
  /** These hold for all settings, and all placements of up to two more nodes in `regions`. */
  readonly clashes: readonly Clash[];
  /** A change that meets more needs than any in `better`, but gives up a guarantee that its price names. */
  readonly tradeoff?: Placement;
  /** In place of `clashes` if the plan is too large to try everything: what nothing met that was tried. */
  readonly unresolved?: readonly Clash[];
  /** The regions in which nodes were tried. */
  readonly regions?: readonly string[];
}

/** A change that saves less than a tenth is not worth it. */
const WORTH_IT = 0.9;

const isMet = ({ needs }: Placement, wanted: keyof Needs): boolean => needs.some(({ need, met }) => need === wanted && met);
const countMet = ({ needs }: Placement): number => needs.filter(({ met }) => met).length;

/** How far a placement is from a need. One region that stops everything is further from `survives` than two of five that do. */
function distance({ plan, needs }: Placement, wanted: keyof Needs): number {
  const missedBy = needs.find(({ need }) => need === wanted)?.missedBy ?? 0;
  const domain = plan.needs.survives;
  return wanted === 'survives' && domain !== undefined ? missedBy / domainsOf(plan.nodes, domain).length : missedBy;
}

/** A quorum that only grows with the nodes is no changed setting. */
const settingsChanged = (plan: Plan, one: Placement): number => settingsDistance(withNodes(plan, one.plan.nodes), one.plan);

/** Best first. Each entry of a rank decides only between placements that are equal in those before it. */
function ranked(plan: Plan, placements: readonly Placement[]): Placement[] {
  const rankOf = (one: Placement): number[] => {
    const { nodes } = one.plan;
    const settings = settingsChanged(plan, one);
    const removed = Math.max(0, plan.nodes.length - nodes.length);
    return [
      -countMet(one),
      Number(removed > 0),
      Math.max(plan.nodes.length, nodes.length),
      settings,
      ...(settings === 0 ? [0, 0] : [one.moved.length + removed, one.price?.length ?? 0]),
      removed,
      one.meanWriteMs,
      one.moved.length,
      one.moved.filter(({ region }) => !plan.nodes.some((node) => node.region === region)).length,
    ];
  };
  const sorted = placements
    .map((one) => ({ one, rank: rankOf(one) }))
    .sort((a, b) => a.rank.map((value, i) => value - (b.rank[i] as number)).find((difference) => difference < 0 || difference > 0) ?? 0)
    .map(({ one }) => one);
  const [first] = sorted;
  if (first === undefined) return [];
  const keepsSettings = (one: Placement): boolean => settingsChanged(plan, one) === 0;
  const otherKind = sorted.find((one) => countMet(one) === countMet(first) && keepsSettings(one) !== keepsSettings(first));
  return otherKind === undefined ? sorted : [...new Set([first, otherKind, ...sorted])];
}

/** Leaves out repeated placements, and those that change settings although the same nodes meet as many needs with fewer changes. */
function withoutNeedless(plan: Plan, placements: readonly Placement[]): Placement[] {
  const byNodes = groupBy(placements, (one) => one.plan.nodes.map(({ name, region, zone }) => `${name} ${region}/${zone}`).join());
  return [...byNodes.values()].flatMap((group) => {
    if (group.length === 1) return group;
    const [best, ...others] = ranked(plan, group) as [Placement, ...Placement[]];
    const metBy = ({ needs }: Placement): string => needs.map(({ met }) => met).join();
    const different = others.find((one) => countMet(one) === countMet(best) && metBy(one) !== metBy(best));
    return different === undefined ? [best] : [best, different];
  });
}

export function placementAdvice(given: Plan): PlacementAdvice {
  const { regions, located: plan } = regionsToTry(given);
  const own = placementOf(given, leaderPlaces(given)[0], given);
  const priceFor = pricesFor(own);
  const prices = new Map<Placement, Price>();
  const priceOf = (one: Placement): Price => prices.get(one) ?? (prices.set(one, priceFor(one)).get(one) as Price);
  const isSafe = (one: Placement): boolean => !priceOf(one).weakensGuarantees;
  const isNoWorse = (one: Placement): boolean =>
    own.needs.every(({ need, met }) => !met || isMet(one, need)) && distance(one, 'survives') <= distance(own, 'survives');
  // A placement that gives up a met need is never advised, so another one that meets the same needs would add nothing.
  const isGood = (one: Placement): boolean =>
    own.needs.some(({ need, met }) => met && !isMet(one, need)) || (isNoWorse(one) && isSafe(one));
  const nearby = nearbyPlacements(plan, regions);
  const { found, isComplete } =
    countMet(own) === own.needs.length ? { found: [], isComplete: true } : searchAll(plan, regions, [own, ...nearby], isGood);
  const meetsMore = (one: Placement): boolean => countMet(one) > countMet(own);
  const gains = [
    ...nearby.filter((one) => meetsMore(one) || one.meanWriteMs < own.meanWriteMs * WORTH_IT),
    ...found.filter(meetsMore),
  ].filter(isNoWorse);
  const priced = (placements: readonly Placement[]): Placement[] => placements.map((one) => ({ ...one, price: priceOf(one).items }));
  const better = ranked(plan, withoutNeedless(plan, priced(gains.filter(isSafe))));
  const [tradeoff] = ranked(plan, priced(gains.filter((one) => countMet(one) > countMet(better[0] ?? own))));
  const clashes = clashesAmong([own, ...nearby, ...found], own);
  return {
    better,
    clashes: isComplete ? clashes : [],
    ...(tradeoff === undefined ? {} : { tradeoff }),
    ...(isComplete ? {} : { unresolved: clashes }),
    regions,
  };
}

function clashesAmong(tried: readonly Placement[], own: Placement): Clash[] {
  return own.needs.flatMap((need) => {
    const missedBy = (one: Placement): number => distance(one, need.need);
    const without = (other: JudgedNeed | null): Clash[] => {
      const left = tried.filter((one) => other === null || isMet(one, other.need));
      if (left.length === 0 || left.some((one) => isMet(one, need.need))) return [];
      return [{ need, other, nearest: left.reduce((a, b) => (missedBy(b) < missedBy(a) ? b : a)) }];
    };
    const alone = without(null);
    return need.met || alone.length > 0 ? alone : own.needs.flatMap((other) => (other === need ? [] : without(other)));
  });
}
