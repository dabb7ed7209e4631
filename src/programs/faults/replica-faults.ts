/** The faults of a database with replicas: how they are drawn, with rounds of operations that meet them, and what each asks for. */
import type { Random } from '../../core/index.ts';
import type { Fault } from '../../scenario/index.ts';
import { ELECTION_TIMEOUT_MS } from '../databases/mongodb/agent.ts';
import { DOWN_AFTER_MS } from '../databases/redis/sentinel.ts';
import type { FailoverRequest } from '../databases/replicas/failover-steps.ts';
import { type ClusterLayout, orchestratorOf } from '../databases/replicas/layout.ts';
import { asFault, type Incident, type IncidentOptions } from './incident.ts';
import type { Place } from './survey.ts';

export const failoverKinds = ['failover', 'switchover', 'split-brain'] as const;
export const replicaFaults = ['replica-lag', 'replica-restart', ...failoverKinds] as const;
export type ReplicaFault = (typeof replicaFaults)[number];

export const isReplicaFault = (kind: string): kind is ReplicaFault => replicaFaults.some((each) => each === kind);
const isFailover = (kind: string): kind is FailoverRequest['kind'] => failoverKinds.some((each) => each === kind);

const LAGS_MS = [10, 100, 1000, 5000, 30_000, 150_000];
const DOWNTIMES_MS = [500, 3000, 15_000];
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

export interface DrawnIncident {
  readonly action: Pick<Incident, 'fault' | 'name' | 'node' | 'options'>;
  /** Null: it ends by itself. */
  readonly forMs: number | null;
}

function drawDelays(random: Random): Pick<IncidentOptions, 'detectMs' | 'endpointMs' | 'rejoinMs'> {
  return { detectMs: random.pick(DETECTIONS_MS), endpointMs: random.pick(ENDPOINT_DELAYS_MS), rejoinMs: random.pick(REJOIN_DELAYS_MS) };
}

export function drawReplicaFault(random: Random, kind: ReplicaFault, { database, members }: ClusterLayout): DrawnIncident {
  if (isFailover(kind)) {
    const options = { ...drawDelays(random), ...(kind === 'failover' && random.below(3) === 0 && { crash: 'silent' as const }) };
    return { action: { fault: 'action', name: kind, node: members[0] as string, options }, forMs: null };
  }
  const name = kind === 'replica-lag' && database === 'postgres' && random.below(2) === 0 ? 'replay-lag' : kind;
  const action = { fault: 'action', name, node: random.pick(members.slice(1)) } as const;
  return { action, forMs: random.pick(kind === 'replica-lag' ? LAGS_MS : DOWNTIMES_MS) };
}

/** Null if the incident is no fail-over. `random` draws what it leaves open. */
export function failoverRequestOf({ name, options }: Incident, random: Random): FailoverRequest | null {
  if (!isFailover(name)) return null;
  const { detectMs = 0, endpointMs = 0, rejoinMs = 0, crash } = { ...drawDelays(random), ...options };
  return { kind: name, isSilent: crash === 'silent', detectMs, endpointMs, rejoinMs };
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

export interface ReplicaSeed {
  readonly random: Random;
  readonly kind: ReplicaFault;
  readonly cluster: ClusterLayout;
  /** The requests that the services send to the cluster. */
  readonly places: readonly Place[];
  readonly roundsMs: readonly number[];
}

export interface ReplicaSchedule {
  readonly faults: readonly Fault[];
  /** Replaces the times of the rounds. */
  readonly roundsMs: readonly number[];
}

/** With the calm round and the one after the faults, a run has at most eight. */
const MOST_ROUNDS = 6;

/** A replica is behind or away when a round begins. */
function drawDisturbedReplica({ random, kind, cluster, roundsMs }: ReplicaSeed): ReplicaSchedule {
  const faults = Array.from({ length: random.between(1, 2) }, () => {
    const { action, forMs } = drawReplicaFault(random, kind, cluster);
    return asFault({
      ...action,
      atMs: random.pick(roundsMs) + (kind === 'replica-lag' ? 0 : random.between(0, 20)),
      forMs: forMs as number,
    });
  });
  return { faults, roundsMs };
}

/**
 * A fail-over begins in or after the first round, in many seeds right after a write that the replicas have not got. Further rounds meet
 * its stages: while there is no new primary, before the endpoint moves, and afterwards.
 */
function drawFailover({ random, kind, cluster, places, roundsMs }: ReplicaSeed): ReplicaSchedule {
  const [firstMs = 0] = roundsMs;
  const { action } = drawReplicaFault(random, kind, cluster);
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
  return {
    faults: [...(isBehind ? lags : []), failover].map(asFault),
    roundsMs: [firstMs, ...laterMs, ...paddingMs].sort((a, b) => a - b),
  };
}

/** The faults of a seed whose theme is one kind of fault of replicas. */
export const drawReplicaSchedule = (seed: ReplicaSeed): ReplicaSchedule =>
  isFailover(seed.kind) ? drawFailover(seed) : drawDisturbedReplica(seed);
