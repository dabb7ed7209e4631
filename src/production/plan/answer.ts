/** Everything that a plan is told, as data. */
import { agreementCosts, type Formula } from '../../base/core/index.ts';
import { bearsLiars, faultyVotes, hasLeader } from './decision.ts';
import { adviceFor } from './kinds-of-data.ts';
import { type Latency, type LeaderPlace, latencyOf, leaderPlaces, quorumOf, votesOf } from './latency.ts';
import { type JudgedNeed, judgeNeeds } from './needs.ts';
import { networkOf } from './network.ts';
import { type Outages, outagesOf } from './outages.ts';
import { type PlacementAdvice, placementAdvice } from './placement.ts';
import type { Domain, Plan, PlannedData } from './plan.ts';
import type { LinearSolver } from './quorums/linear-program.ts';
import { leastLoad } from './quorums/strategy.ts';
import { type DailyCost, dailyCostOfLag, missShare, oversoldPerDay, oversoldShare, unseenSales } from './staleness.ts';
import { type StoreAdvice, storeAdvice } from './stores.ts';
import { quorumsOf, writeLossOf } from './survival.ts';
import { replicationOf } from './systems/replication-of.ts';

export interface DataAnswer extends ReturnType<typeof adviceFor> {
  readonly name: string;
  readonly kind: string;
  /** Another protocol that fits this data; null: that of the plan does. */
  readonly store: StoreAdvice | null;
  /** For stock that is sold from old data. */
  readonly oversold: {
    /** The share of the stock that is oversold when it sells out. */
    readonly share: number;
    /** The number of items that are oversold then. */
    readonly perSellOut?: number;
    /** @deprecated It applies one item's share to all purchases of the shop. Use `perSellOut`. */
    readonly perDay: number;
    readonly windowMs: number;
    /** Present if the plan has `oversoldItemCost`. `perSellOut` is for this item, and the daily figures are for a whole shop of such items. */
    readonly cost?: DailyCost & { readonly perItem: number; readonly perSellOut: number };
  } | null;
}

export interface Answer {
  readonly plan: Plan;
  /** The node that leads; null: none does. */
  readonly leader: string | null;
  readonly latency: Latency;
  /** The best leader in another region; null: there is none. */
  readonly nextLeader: LeaderPlace | null;
  readonly outages: Outages;
  /** The smallest kind of failure that can lose acknowledged writes, and where. Null: no single failure does. */
  readonly writeLoss?: { readonly domain: Domain; readonly names: readonly string[] } | null;
  /** The number of Byzantine votes that are tolerated. Null: the protocol trusts every node. */
  readonly liars: number | null;
  readonly needs: readonly JudgedNeed[];
  readonly placement: PlacementAdvice;
  /** The messages and message delays of a write, and its messages with one and two more replicas. */
  readonly cost: { readonly messages: number; readonly delays: number; readonly withMore: readonly number[] };
  /** Operations a second that all nodes can serve together; null: the capacity of a node is unknown. */
  readonly capacity: number | null;
  /** How often a read that asks R nodes misses the newest write; 0 where quorums meet. */
  readonly missShare: number;
  readonly data: readonly DataAnswer[];
}

/** Evaluates a plan. `solve` is needed only for the load of quorums without a leader. */
export function answer(plan: Plan, solve: LinearSolver | null = null): Answer {
  const latency = latencyOf(plan);
  const outages = outagesOf(plan);
  const led = hasLeader(plan.protocol);
  const others = led ? leaderPlaces({ ...plan, leader: null }).filter(({ leader }) => leader.region !== latency.leader.region) : [];
  return {
    plan,
    leader: led ? latency.leader.name : null,
    latency,
    nextLeader: others[0] ?? null,
    outages,
    writeLoss: writeLossOf(plan),
    liars: bearsLiars(plan.protocol) ? faultyVotes(votesOf(plan.nodes)) : null,
    needs: judgeNeeds(plan, latency.clients, () => 100 * (1 - outages.writes.unavailable)),
    placement: placementAdvice(plan),
    cost: costOf(plan),
    capacity: capacityOf(plan, solve),
    missShare: missShareOf(plan),
    data: plan.data.map((item) => dataAnswer(item, plan, latency.meanWriteMs)),
  };
}

/** The formula for a write's messages. In each of the real systems, every other replica gets the write and answers. */
export const messagesOf = ({ protocol, system }: Plan): Formula => agreementCosts[system === undefined ? protocol : 'quorum'].messages;

function costOf(plan: Plan): Answer['cost'] {
  const messages = messagesOf(plan);
  const size = plan.nodes.length;
  const delays = replicationOf(plan)?.delays ?? agreementCosts[plan.protocol].delays.of(size);
  return { messages: messages.of(size), delays, withMore: [1, 2].map((more) => messages.of(size + more)) };
}

/** A leader takes part in everything. Without one, the load is spread over the quorums, or every replica applies every write. */
function capacityOf(plan: Plan, solve: LinearSolver | null): number | null {
  const { load, protocol, nodes } = plan;
  if (load === null) return null;
  if (protocol === 'eventual' || protocol === 'causal') {
    const readers = nodes.filter((node) => !node.witness && !plan.lost.has(node.name)).length;
    return readers === 0 ? 0 : (load.perNode * readers) / (load.readShare + (1 - load.readShare) * readers);
  }
  if (protocol !== 'quorum' || solve === null) return load.perNode;
  const capacities = Object.fromEntries(nodes.map(({ name }) => [name, load.perNode]));
  return leastLoad(quorumsOf(plan), { readShare: load.readShare, capacities }, solve).capacity;
}

function missShareOf(plan: Plan): number {
  const { reads, writes } = quorumOf(plan);
  return plan.protocol === 'quorum' && plan.system === undefined ? missShare(votesOf(plan.nodes), reads, writes) : 0;
}

/** Without a window of its own, what a buyer sees is as old as the longest way between two regions with clients. */
function dataAnswer(item: PlannedData, plan: Plan, meanWriteMs: number): DataAnswer {
  const { name, kind, requestsPerSecond, popularity, items, oversoldItemCost: perItem } = item;
  const advice = { name, kind, ...adviceFor(kind), store: storeAdvice(plan, meanWriteMs, item) };
  if (requestsPerSecond === undefined || popularity === undefined || items === undefined) return { ...advice, oversold: null };
  const network = networkOf(plan);
  const regions = [...plan.clients.keys()];
  const ways = regions.flatMap((from) => regions.map((to) => network.roundTripMs({ region: from }, { region: to }) / 2));
  const window = { requestsPerSecond, popularity, items, windowMs: item.windowMs ?? Math.max(...ways) };
  // Each further region can sell the whole stock once more.
  const most = items * Math.max(1, regions.length - 1);
  const [perSellOut, perDay] = [Math.min(unseenSales(window), most), Math.min(oversoldPerDay(window), most)];
  const oversold = { share: oversoldShare(window), perSellOut, perDay, windowMs: window.windowMs };
  if (perItem === undefined) return { ...advice, oversold };
  // `most` limits one sell-out, and a day has many, so the daily cost does not follow from `perDay`.
  const cost = { perItem, perSellOut: perItem * perSellOut, ...dailyCostOfLag(window, perItem) };
  return { ...advice, oversold: { ...oversold, cost } };
}
