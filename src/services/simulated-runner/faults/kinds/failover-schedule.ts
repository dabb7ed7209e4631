/** How a fail-over is drawn, with rounds of operations that meet its stages, and what it asks of its cluster. */

import type { Random } from '../../../../base/core/index.ts';
import { type ClusterLayout, orchestratorOf } from '../../../definition/index.ts';
import { ELECTION_TIMEOUT_MS } from '../../databases/mongodb/agent.ts';
import { DOWN_AFTER_MS } from '../../databases/redis/sentinel.ts';
import type { FailoverRequest } from '../../databases/replicas/failover-steps.ts';
import type { ScheduleDraft } from '../fault-kind.ts';
import { asFault, type Incident, type IncidentOptions } from '../incident.ts';

const DETECTIONS_MS = [300, 300, 2000, 10_000, 30_000];
const ENDPOINT_DELAYS_MS = [100, 1000, 5000, 20_000];
const REJOIN_DELAYS_MS = [100, 1000, 3000, 15_000];
/** From the detection until the new primary takes writes. */
const PROMOTION_MS = 150;
/** Sentinels add up to a second before they notice a crash, and as much for their election and for the promotion. */
const SENTINEL_SWITCH_MS = { switchover: 1500, other: DOWN_AFTER_MS + 2000 };
/** They turn an old primary into a replica when it has claimed its role for eight seconds. */
const SENTINEL_REJOIN_MS = 12_000;

/** MongoDB adds up to 15 % to its timeout. The winner waits as long again for the heartbeat of a silent member. */
const ELECTION_MS = Math.round(1.15 * ELECTION_TIMEOUT_MS);

function drawDelays(random: Random): Pick<IncidentOptions, 'detectMs' | 'endpointMs' | 'rejoinMs'> {
  return { detectMs: random.pick(DETECTIONS_MS), endpointMs: random.pick(ENDPOINT_DELAYS_MS), rejoinMs: random.pick(REJOIN_DELAYS_MS) };
}

type FailoverKind = FailoverRequest['kind'];

/** A fault without its time. */
export type DrawnIncident = Omit<Incident, 'atMs' | 'forMs'>;

export function drawFailoverAction(random: Random, kind: FailoverKind, { members }: ClusterLayout): DrawnIncident {
  const options = { ...drawDelays(random), ...(kind === 'failover' && random.below(3) === 0 && { crash: 'silent' as const }) };
  return { fault: 'action', name: kind, node: members[0] as string, options };
}

/** `random` draws what the incident leaves open. */
export function failoverRequestOf(kind: FailoverKind, { options }: Incident, random: Random): FailoverRequest {
  const { detectMs = 0, endpointMs = 0, rejoinMs = 0, crash } = { ...drawDelays(random), ...options };
  return { kind, isSilent: crash === 'silent', detectMs, endpointMs, rejoinMs };
}

type Stages = { readonly [stage in 'promotedMs' | 'movedMs' | 'rejoinedMs' | 'endMs']: number };

/** How long after its start a fail-over reaches each of its stages, about. */
export function stagesOf({ name, options }: Pick<Incident, 'name' | 'options'>, layout: ClusterLayout): Stages {
  if (orchestratorOf(layout) === 'elections') {
    const isSilent = name === 'split-brain' || options?.crash === 'silent';
    const promotedMs = name === 'switchover' ? PROMOTION_MS : (isSilent ? 2 : 1) * ELECTION_MS;
    const rejoinedMs = promotedMs + (options?.rejoinMs ?? 0) + PROMOTION_MS;
    return { promotedMs, movedMs: promotedMs + PROMOTION_MS, rejoinedMs, endMs: rejoinedMs };
  }
  const detectMs = name === 'switchover' ? 0 : (options?.detectMs ?? 0);
  const hasSentinels = orchestratorOf(layout) === 'sentinels';
  const promotedMs = hasSentinels ? SENTINEL_SWITCH_MS[name === 'switchover' ? name : 'other'] : detectMs + PROMOTION_MS;
  const movedMs = promotedMs + (options?.endpointMs ?? 0);
  const rejoinedMs = promotedMs + (options?.rejoinMs ?? 0) + (hasSentinels ? SENTINEL_REJOIN_MS : PROMOTION_MS);
  return { promotedMs, movedMs, rejoinedMs, endMs: Math.max(movedMs, rejoinedMs) };
}

/** With the calm round and the one after the faults, a run has at most eight. */
const MOST_ROUNDS = 6;

/**
 * A fail-over begins in or after the first round, in many seeds right after a write that the replicas have not got. Further rounds meet
 * its stages: while there is no new primary, before the endpoint moves, and afterwards.
 */
export function drawFailover(draft: ScheduleDraft, kind: FailoverKind, cluster: ClusterLayout): void {
  const { random, roundsMs } = draft;
  const places = draft.places.filter(({ peer, isOfStart }) => !isOfStart && cluster.members.includes(peer));
  const [firstMs = 0] = roundsMs;
  const action = drawFailoverAction(random, kind, cluster);
  const writes = places.filter(({ request }) => ['commit', 'lock', 'script', 'write', 'job'].includes(request.kind));
  const place = writes.length > 0 && random.below(2) === 0 ? random.pick(writes) : undefined;
  const aim = place && ({ moment: 'answered', peer: place.peer, request: place.request.kind, statement: place.request.statement } as const);
  const atMs = firstMs + (place === undefined ? random.between(5, random.pick([30, 300])) : 0);
  const failover = { ...action, node: place?.node ?? action.node, options: { ...action.options, ...aim }, atMs };
  const { promotedMs, movedMs, rejoinedMs, endMs } = stagesOf(failover, cluster);
  const lags = cluster.members
    .slice(1)
    .map((node) => ({ fault: 'action', name: 'replica-lag', node, atMs: firstMs, forMs: 1000 }) as const);
  // A crash loses writes only if the replicas are behind, so that is part of it.
  const isBehind = kind === 'failover' && random.below(4) > 0;
  const stagesMs = [random.between(20, 200), promotedMs + 100, Math.min(movedMs, rejoinedMs) + 200, endMs + 200, endMs + 2000];
  const laterMs = stagesMs.map((afterMs) => atMs + afterMs + random.between(0, 100));
  const paddingMs = roundsMs.slice(MOST_ROUNDS).map((roundMs) => roundMs + endMs);
  for (const fault of [...(isBehind ? lags : []), failover]) draft.add(asFault(fault));
  draft.roundsMs = [firstMs, ...laterMs, ...paddingMs].sort((a, b) => a - b);
}
