/** Better places for the same replicas, and needs that no place meets together. */
import { leaderPlaces, type Waiting } from './latency.ts';
import { type JudgedNeed, judgeNeeds } from './needs.ts';
import { neighboursOf, placeOf } from './places.ts';
import type { Needs, Plan, PlannedNode } from './plan.ts';

export interface Placement {
  readonly plan: Plan;
  /** Nodes that the plan does not have there. */
  readonly moved: readonly PlannedNode[];
  /** All needs but availability. */
  readonly needs: readonly JudgedNeed[];
  readonly clients: readonly Waiting[];
  readonly meanWriteMs: number;
}

/** A need that no placement meets, by itself or together with another one. */
export interface Clash {
  readonly need: JudgedNeed;
  /** The conflicting need. Null: the first need cannot be met even alone. */
  readonly other: JudgedNeed | null;
  /** Of the placements that meet the other need, the one that comes nearest to this one. */
  readonly nearest: Placement;
}

/** Bounds the time: of more placements only those with the fewest moves are tried. */
const MAX_TRIED = 600;
/** Regions beside those of the plan, near most of the clients. */
const NEW_REGIONS = 3;
/** A change that saves less than a tenth is not worth it. */
const WORTH_IT = 0.9;
const ZONES = 'abc';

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

/** Nodes that stay keep their name; others get the next free number of their region. */
function place(plan: Plan, regions: readonly string[], counts: readonly number[]): PlannedNode[] {
  return regions.flatMap((region, i) => {
    const here = plan.nodes.filter((node) => node.region === region);
    const wanted = counts[i] as number;
    const more = Array.from({ length: Math.max(0, wanted - here.length) }, (_, j) => {
      const number = here.length + j;
      return { name: `${region}-${number + 1}`, region, zone: ZONES[number % ZONES.length] as string, weight: 1, witness: false };
    });
    return [...here.slice(0, wanted), ...more];
  });
}

function judge(plan: Plan, nodes: readonly PlannedNode[]): Placement {
  const there = { ...plan, nodes, leader: null };
  const [{ clients, meanWriteMs }] = leaderPlaces(there);
  const { availability: _, ...needs } = plan.needs;
  return {
    plan: there,
    moved: nodes.filter((node) => !plan.nodes.includes(node)),
    needs: judgeNeeds({ ...there, needs }, clients, () => 0),
    clients,
    meanWriteMs,
  };
}

/** As many nodes in other places, and two more. */
function placements(plan: Plan): Placement[] {
  const named = [...new Set([...plan.nodes.map((node) => node.region), ...plan.clients.keys()])];
  const [main] = [...plan.clients].reduce((a, b) => (b[1] > a[1] ? b : a));
  const measured = named.some((region) => !plan.regions.has(region));
  const near = measured ? [] : neighboursOf(main, NEW_REGIONS).filter((region) => !named.includes(region));
  const regions = [...named, ...near];
  const positions = new Map(plan.regions);
  for (const region of near) positions.set(region, placeOf(region) as NonNullable<ReturnType<typeof placeOf>>);
  const now = regions.map((region) => plan.nodes.filter((node) => node.region === region).length);
  const more = now.map((count, i) => (i === 0 ? count + 2 : count));
  return [...byMoves(now, MAX_TRIED / 2), ...byMoves(more, MAX_TRIED / 2)].map((counts) =>
    judge({ ...plan, regions: positions }, place(plan, regions, counts)),
  );
}

const isMet = ({ needs }: Placement, wanted: keyof Needs): boolean => needs.some(({ need, met }) => need === wanted && met);

export interface PlacementAdvice {
  /** Best first: all needs that the plan meets, and more of them or faster writes. With as few changes as possible. */
  readonly better: readonly Placement[];
  readonly clashes: readonly Clash[];
}

export function placementAdvice(plan: Plan): PlacementAdvice {
  const tried = placements(plan);
  const own = judge(plan, plan.nodes);
  const met = own.needs.filter((need) => need.met).length;
  const better = tried
    .filter((one) => own.needs.every((need) => !need.met || isMet(one, need.need)))
    .map((one) => ({ one, more: one.needs.filter((need) => need.met).length - met }))
    .filter(({ one, more }) => more > 0 || one.meanWriteMs < own.meanWriteMs * WORTH_IT)
    .sort(
      (a, b) =>
        b.more - a.more ||
        a.one.plan.nodes.length - b.one.plan.nodes.length ||
        a.one.meanWriteMs - b.one.meanWriteMs ||
        a.one.moved.length - b.one.moved.length,
    );
  return { better: better.map(({ one }) => one), clashes: clashesAmong(tried, own) };
}

function clashesAmong(tried: readonly Placement[], own: Placement): Clash[] {
  return own.needs.flatMap((need) => {
    const missedBy = ({ needs }: Placement): number => needs.find((one) => one.need === need.need)?.missedBy ?? 0;
    const without = (other: JudgedNeed | null): Clash[] => {
      const left = tried.filter((one) => other === null || isMet(one, other.need));
      if (left.length === 0 || left.some((one) => isMet(one, need.need))) return [];
      return [{ need, other, nearest: left.reduce((a, b) => (missedBy(b) < missedBy(a) ? b : a)) }];
    };
    const alone = without(null);
    return need.met || alone.length > 0 ? alone : own.needs.flatMap((other) => (other === need ? [] : without(other)));
  });
}
