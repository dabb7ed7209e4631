/**
 * Evaluates changes of a plan. `nearbyPlacements` keeps the settings and looks for speed, too. `searchAll` tries every layout with
 * every setting, because only that can show that needs exclude each other. It skips what cannot meet a new combination of needs.
 */
import { bearsLiars, hasLeader } from './decision.ts';
import { type LeaderPlace, leaderPlaces, type Waiting } from './latency.ts';
import { allLayouts, allZonings, type Layout, nearbyLayouts, roleOf, withSpreadZones } from './layouts.ts';
import { type JudgedNeed, judgeNeeds } from './needs.ts';
import { type Network, networkOf } from './network.ts';
import { writeAvailability } from './outages.ts';
import { domainsOf, type Needs, type Plan, type PlannedNode } from './plan.ts';
import { canLead, withNodes } from './plan-rules.ts';
import { withEachSetting } from './settings.ts';
import { fatal } from './survival.ts';
import { replicationOf } from './systems/replication-of.ts';

export interface Placement {
  readonly plan: Plan;
  /** Nodes that the plan does not have there. One that only changes its zone keeps its name, and so does a witness or weighted node. */
  readonly moved: readonly PlannedNode[];
  readonly needs: readonly JudgedNeed[];
  readonly clients: readonly Waiting[];
  readonly meanWriteMs: number;
  /** In advice: what gets worse with this change, in words. */
  readonly price?: readonly string[];
}

/** Of each size, the layouts that `nearbyPlacements` tries. */
const NEARBY = 200;
/** Bounds the time of `searchAll` to a few seconds. See `workFor`. */
const MAX_WORK = 1_000_000;

/** The work of one evaluation. Looking at a layout without evaluating it is a quarter of that. */
const workFor = ({ length }: Layout): number => 25 + length * length;

/** A set of needs, as bits. */
const bits = { writeMs: 1, readMs: 2, survives: 4, availability: 8 } as const satisfies Record<keyof Needs, number>;
const TIMES = bits.writeMs | bits.readMs;
const setOf = (needs: readonly JudgedNeed[]): number => needs.reduce((set, { need }) => set | bits[need], 0);
const metIn = (needs: readonly JudgedNeed[]): number => setOf(needs.filter(({ met }) => met));
const includes = (set: number, part: number): boolean => (set & part) === part;

export function placementOf(changed: Plan, { clients, meanWriteMs }: LeaderPlace, original: Plan): Placement {
  return {
    plan: changed,
    moved: changed.nodes.filter((node) => !original.nodes.includes(node)),
    needs: judgeNeeds(changed, clients, () => writeAvailability(changed)),
    clients,
    meanWriteMs,
  };
}

const canRun = (plan: Plan): boolean =>
  plan.nodes.some((node) => canLead(node) && !plan.lost.has(node.name)) && (replicationOf(plan)?.refusal ?? null) === null;

interface Led {
  readonly plan: Plan;
  readonly place: LeaderPlace;
  /** The needs of time that are met. */
  readonly met: number;
}

/**
 * The fastest leader for each largest set of time needs that one meets. With `keepsLeader`, the leader that the plan names comes
 * first. The plan names its leader if that takes a choice, or if `original` does.
 */
function withBestLeaders(plan: Plan, original: Plan, keepsLeader: boolean): Led[] {
  const free = { ...plan, leader: null };
  const places = leaderPlaces(free);
  const { survives: _, availability: __, ...times } = plan.needs;
  const timed = { ...free, needs: times };
  const own = keepsLeader && plan.leader !== null ? [leaderPlaces(plan)[0]] : [];
  const all = [...own, ...places].map((place) => ({ place, met: metIn(judgeNeeds(timed, place.clients, () => 0)) }));
  return all
    .filter(({ met }, i) => !all.some((other, j) => includes(other.met, met) && (other.met !== met || j < i)))
    .map(({ place, met }) => {
      const isNamed = place !== places[0] || original.leader !== null;
      return { plan: hasLeader(plan.protocol) ? { ...free, leader: isNamed ? place.leader.name : null } : plan, place, met };
    });
}

export function nearbyPlacements(plan: Plan, regions: readonly string[]): Placement[] {
  return nearbyLayouts(plan, regions, NEARBY)
    .map((nodes) => withNodes(plan, nodes))
    .filter(canRun)
    .flatMap((changed) => withBestLeaders(changed, plan, false))
    .map((led) => placementOf(led.plan, led.place, plan));
}

/** The needs that these nodes may meet with some settings, leader and zones. The others they certainly miss. */
function withinReach({ needs, clients, protocol, up }: Plan, network: Network, nodes: Layout): number {
  const regions = domainsOf(nodes, 'region');
  const trips = [...clients.keys()].map((client) => regions.map((region) => network.roundTripMs({ region: client }, { region })));
  const leastMs =
    hasLeader(protocol) && !bearsLiars(protocol)
      ? Math.min(...regions.map((_, i) => Math.max(...trips.map((row) => row[i] as number))))
      : Math.max(...trips.map((row) => Math.min(...row)));
  const { writeMs = -1, readMs = -1, survives, availability = Number.POSITIVE_INFINITY } = needs;
  const canSurvive = survives !== undefined && (survives === 'region' ? regions : nodes).length > 1;
  const anyRegionUp = 100 * (1 - (1 - up.region / 100) ** regions.length);
  return (
    (leastMs <= writeMs ? bits.writeMs : 0) |
    (leastMs <= readMs ? bits.readMs : 0) |
    (canSurvive ? bits.survives : 0) |
    (anyRegionUp >= availability - 1e-9 ? bits.availability : 0)
  );
}

/** The needs that this placement misses with evenly spread nodes, and may meet with other zones. */
function openToZones({ plan, needs }: Placement, original: Plan): number {
  const missed = setOf(needs) & ~metIn(needs);
  const { survives, availability = 0 } = plan.needs;
  const isUneven = (): boolean =>
    plan.nodes.some((node) => roleOf(plan, node) !== '') || original.nodes.some((node) => roleOf(original, node) !== '');
  const maySurvive = includes(missed, bits.survives) && survives === 'zone' && isUneven() && fatal(plan, 'node').length === 0;
  // No choice of zones is better than zones that never fail.
  const mayBeUp = includes(missed, bits.availability) && writeAvailability({ ...plan, up: { ...plan.up, zone: 100 } }) >= availability;
  return (maySurvive ? bits.survives : 0) | (mayBeUp ? bits.availability : 0);
}

export interface Search {
  readonly found: readonly Placement[];
  /** False: the search reached its limit, so a combination of needs that nothing in `found` meets may still be possible. */
  readonly isComplete: boolean;
}

/**
 * Looks for placements that meet combinations of needs which no good one with fewer changes meets. `known` were evaluated before.
 * Changes of the settings alone are always tried.
 */
export function searchAll(
  plan: Plan,
  regions: readonly string[],
  known: readonly Placement[],
  isGood: (one: Placement) => boolean,
): Search {
  const network = networkOf(plan);
  const found: Placement[] = [];
  const settled: number[] = [];
  const isNew = (set: number): boolean => !settled.some((other) => includes(other, set));
  const settle = (placements: readonly Placement[]): void => {
    for (const one of placements) if (isNew(metIn(one.needs)) && isGood(one)) settled.push(metIn(one.needs));
  };
  const wanted = setOf(known[0]?.needs ?? []);
  let [work, level, unsettled] = [0, 0, known.slice()];
  const evaluate = ({ plan: led, place }: Led, nodes: Layout): Placement => {
    work += workFor(nodes);
    const one = placementOf({ ...led, nodes }, place, plan);
    if (isNew(metIn(one.needs))) {
      found.push(one);
      unsettled.push(one);
    }
    return one;
  };
  for (const { nodes, changes } of allLayouts(plan, regions)) {
    if (changes > level) {
      settle(unsettled);
      work += unsettled.length * workFor(nodes);
      [level, unsettled] = [changes, []];
      if (!isNew(wanted)) break;
    }
    work += workFor(nodes) / 4;
    if (work > MAX_WORK) return { found, isComplete: false };
    const possible = withinReach(plan, network, nodes);
    if (!isNew(possible)) continue;
    const zonings = withSpreadZones(nodes);
    for (const changed of withEachSetting(withNodes(plan, nodes))) {
      work += workFor(nodes);
      if (work > MAX_WORK) return { found, isComplete: false };
      for (const led of canRun(changed) ? withBestLeaders(changed, plan, true) : []) {
        if (!isNew(led.met | (possible & ~TIMES))) continue;
        const spread = zonings.map((zoned) => evaluate(led, zoned)).at(-1) as Placement;
        const open = openToZones(spread, plan);
        if (open === 0 || !isNew(metIn(spread.needs) | open)) continue;
        for (const zoned of allZonings(plan, nodes)) {
          if (work > MAX_WORK) return { found, isComplete: false };
          evaluate(led, zoned);
        }
      }
    }
  }
  return { found, isComplete: true };
}
