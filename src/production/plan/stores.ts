/** Which protocol fits a kind of data on the nodes of a plan, if it is another one than that of the plan. */
import type { PlanProtocol } from '../../base/core/index.ts';
import { bearsLiars } from './decision.ts';
import { adviceFor, type Model, models } from './kinds-of-data.ts';
import { leaderPlaces, quorumOf, votesOf } from './latency.ts';
import { networkOf } from './network.ts';
import type { Domain, Plan, PlannedData } from './plan.ts';
import { losingWrites } from './survival.ts';
import { replicationOf } from './systems/replication-of.ts';

export interface StoreAdvice {
  readonly protocol: PlanProtocol;
  /** `stronger`: the plan's protocol does not give what the data needs. `sooner`: a weaker one is enough, and answers sooner. */
  readonly because: 'stronger' | 'sooner';
  readonly meanWriteMs: number;
  /** The time from the acknowledgement of a write until every replica has it. 0: no read returns an older value. */
  readonly everywhereMs: number;
}

/** A weaker protocol is named if it shortens the mean write by a tenth. */
const WORTH_IT = 0.9;

/** The weakest protocol that gives each model. Session guarantees need no more than causal replication. */
const fitting: { readonly [model in Model]: PlanProtocol } = {
  'strict serializability': 'raft',
  linearizability: 'raft',
  'causal consistency': 'causal',
  'session guarantees': 'causal',
  'eventual consistency': 'eventual',
};

/** The strongest model that the plan's protocol gives. One log of transactions is in one order for all. */
function given(plan: Plan, { kind }: PlannedData): Model {
  const replication = replicationOf(plan);
  const own = kind === 'audit' && replication?.keepsLog === true ? 'strict serializability' : replication?.model;
  // A fail-over that loses acknowledged writes breaks the two strongest models.
  const canLoseWrites = (domain: Domain): boolean => losingWrites(plan, domain).length > 0;
  if (own === 'strict serializability' && (canLoseWrites('node') || canLoseWrites(plan.needs.survives ?? 'node')))
    return 'causal consistency';
  if (own !== undefined) return own;
  if (plan.protocol === 'causal') return 'causal consistency';
  if (plan.protocol === 'eventual') return 'eventual consistency';
  if (plan.protocol !== 'quorum') return 'strict serializability';
  const { reads, writes } = quorumOf(plan);
  // Quorums that meet show every acknowledged write. They cannot check and write in one step, which the two strongest models need.
  return reads + writes > votesOf(plan.nodes) ? 'causal consistency' : 'eventual consistency';
}

/** Whether the plan's protocol gives less than this data needs. */
export const isTooWeak = (plan: Plan, data: PlannedData): boolean =>
  models.indexOf(given(plan, data)) > models.indexOf(adviceFor(data.kind).model);

function everywhereMs({ nodes, ...plan }: Plan): number {
  const network = networkOf(plan);
  return Math.max(...nodes.flatMap((from) => nodes.map((to) => network.roundTripMs(from, to) / 2)));
}

/**
 * `meanMs`: how long a write takes with the plan's protocol. Null: that gives what the data needs, and no weaker one is much
 * faster.
 */
export function storeAdvice(plan: Plan, meanMs: number, data: PlannedData): StoreAdvice | null {
  const { kind, conflicts } = data;
  const { model } = adviceFor(kind);
  const protocol = fitting[model];
  const stronger = isTooWeak(plan, data);
  // Only a protocol that decides can reject a conflict, and only some survive lies.
  const bound = protocol === 'raft' || conflicts === 'reject' || bearsLiars(plan.protocol);
  if (!stronger && bound) return null;
  const { system: _, leaseReads: __, ...placement } = plan;
  const { meanWriteMs } = leaderPlaces({ ...placement, protocol, quorum: null, leader: null })[0];
  if (!stronger && !(meanWriteMs < WORTH_IT * meanMs)) return null;
  return {
    protocol,
    because: stronger ? 'stronger' : 'sooner',
    meanWriteMs,
    everywhereMs: protocol === 'raft' ? 0 : everywhereMs(plan),
  };
}
