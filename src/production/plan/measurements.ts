/** Matches measured round trips with the regions of a plan. A measurement of these regions is used or refused, never dropped. */
import { getOrCreate, LightconeError, nearest } from '../../base/core/index.ts';
import { show } from '../../verdicts/scenario/index.ts';
import { keyOf, placeOf } from './places.ts';
import type { RoundTrip } from './plan.ts';
import type { RegionNames } from './region-names.ts';
import { areAlike } from './round-trips.ts';

const refused = (source: string, sentence: string): LightconeError =>
  new LightconeError('LC_PLAN', `${source}: \`roundTrips\` ${sentence}`, { source, path: 'roundTrips' });

/** Returns one round trip for each measured pair, under the plan's names. `used`: the regions of its nodes and clients. */
export function measurementsOf(given: readonly RoundTrip[], names: RegionNames, used: readonly string[], source: string): RoundTrip[] {
  const byPair = new Map<string, RoundTrip[]>();
  for (const trip of given) {
    const between = [names.of(trip.between[0]), names.of(trip.between[1])] as const;
    const pair = between.toSorted().join('\n');
    getOrCreate(byPair, pair, () => []).push({ ...trip, between });
  }
  const roundTrips = [...byPair.values()].map((trips) => combine(trips, source));
  checkNames(roundTrips, used, source);
  return roundTrips;
}

/** Several measurements of one pair give their mean, and the highest p99. */
function combine(trips: readonly RoundTrip[], source: string): RoundTrip {
  const sorted = trips.toSorted((a, b) => a.ms - b.ms);
  const [low, high] = [sorted[0], sorted.at(-1)] as [RoundTrip, RoundTrip];
  const { between } = trips[0] as RoundTrip;
  if (!areAlike(low.ms, high.ms)) throw refused(source, `has both ${low.ms} and ${high.ms} ms between ${between.join(' and ')}: keep one`);
  const ms = trips.reduce((sum, trip) => sum + trip.ms, 0) / trips.length;
  const tails = trips.flatMap(({ p99Ms }) => p99Ms ?? []);
  return { between, ms, ...(tails.length === 0 ? {} : { p99Ms: tails.reduce((a, b) => Math.max(a, b), ms) }) };
}

/** A table for many systems may have other regions, but not only those, and none that stands for an unmeasured region of the plan. */
function checkNames(roundTrips: readonly RoundTrip[], used: readonly string[], source: string): void {
  if (roundTrips.length === 0 || used.length < 2) return;
  const named = new Set(roundTrips.flatMap(({ between }) => between));
  const canBeEstimated = used.every((region) => placeOf(region) !== null) && used.some((region) => named.has(region));
  if (!canBeEstimated && !roundTrips.some(({ between: [a, b] }) => a !== b && used.includes(a) && used.includes(b))) {
    const others = [...named].slice(0, 12).join(', ');
    throw refused(source, `has none between the regions of the plan (${used.join(', ')}), only between ${others}: use the same names`);
  }
  const isMeasured = (a: string, b: string): boolean => roundTrips.some(({ between }) => between.includes(a) && between.includes(b));
  for (const { between } of roundTrips) {
    const [inPlan, other] = used.includes(between[0]) ? between : [between[1], between[0]];
    if (!used.includes(inPlan) || used.includes(other)) continue;
    const meant = used.find((region) => region !== inPlan && mayMean(other, region) && !isMeasured(inPlan, region));
    if (meant !== undefined) throw refused(source, `names ${show(other)}, but the plan has ${show(meant)}: use the same name in both`);
  }
}

/** Another name for the same place, or a misspelling. */
const mayMean = (name: string, region: string): boolean =>
  placeOf(name) === null ? name.length > 3 && nearest(keyOf(name), [keyOf(region)]) !== null : placeOf(name) === placeOf(region);
