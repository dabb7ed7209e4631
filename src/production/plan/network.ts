/** How long a round trip between two places of a plan takes: measured, or from the distance. */
import { distanceKm, usualRoundTripMs } from './physics.ts';
import type { Plan, RoundTrip } from './plan.ts';

/** A node, or clients, somewhere in a region. */
export interface Spot {
  readonly region: string;
}

/** Between the zones of a region. Assumed where nothing was measured. */
const WITHIN_REGION_MS = 1;

export interface Network {
  roundTripMs(a: Spot, b: Spot): number;
  /** p99 of the round trip divided by its median. */
  tail(a: Spot, b: Spot): number;
}

type Places = Pick<Plan, 'regions' | 'roundTrips' | 'tail'>;

/** The search evaluates thousands of plans with the same places. */
const networks = new WeakMap<Plan['regions'], Places & { readonly network: Network }>();

export function networkOf({ regions, roundTrips, tail }: Places): Network {
  const known = networks.get(regions);
  if (known?.roundTrips === roundTrips && known.tail === tail) return known.network;
  const network = buildNetwork({ regions, roundTrips, tail });
  networks.set(regions, { regions, roundTrips, tail, network });
  return network;
}

function buildNetwork({ regions, roundTrips, tail }: Places): Network {
  const measured = new Map(
    roundTrips.flatMap((trip) => [trip.between, [...trip.between].reverse()].map((pair) => [pair.join('\n'), trip])),
  );
  const usualMs = (a: string, b: string): number => {
    if (a === b) return WITHIN_REGION_MS;
    const [from, to] = [regions.get(a), regions.get(b)];
    return from === undefined || to === undefined ? Number.NaN : Math.max(WITHIN_REGION_MS, usualRoundTripMs(distanceKm(from, to)));
  };
  const between = (a: Spot, b: Spot): (typeof roundTrips)[number] | undefined => measured.get(`${a.region}\n${b.region}`);
  const computed = new Map<string, Map<string, number>>();
  return {
    roundTripMs(a, b) {
      const row = computed.get(a.region) ?? new Map<string, number>();
      const known = row.get(b.region);
      if (known !== undefined) return known;
      const ms = between(a, b)?.ms ?? usualMs(a.region, b.region);
      computed.set(a.region, row.set(b.region, ms));
      return ms;
    },
    tail(a, b) {
      const trip = between(a, b);
      return trip?.p99Ms === undefined ? tail : trip.p99Ms / trip.ms;
    },
  };
}

/** Between any two regions of the plan, and within each. */
export function roundTripsOf(plan: Plan): RoundTrip[] {
  const network = networkOf(plan);
  const regions = [...new Set([...plan.nodes.map((node) => node.region), ...plan.clients.keys()])];
  return regions.flatMap((a, i) =>
    regions.slice(i).map((b) => ({ between: [a, b] as const, ms: network.roundTripMs({ region: a }, { region: b }) })),
  );
}

/** The pairs of different regions that messages pass between, and whose round trip is estimated from their distance. */
export function estimatedPairs(plan: Plan): RoundTrip['between'][] {
  const measured = new Set(plan.roundTrips.map(({ between }) => between.toSorted().join('\n')));
  const withNodes = new Set(plan.nodes.map((node) => node.region));
  return roundTripsOf(plan)
    .map(({ between }) => between)
    .filter(([a, b]) => a !== b && (withNodes.has(a) || withNodes.has(b)) && !measured.has([a, b].sort().join('\n')));
}
