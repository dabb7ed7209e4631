/** What load balancers and people ask: is there one truth, and does a majority answer? In the shape of health+json. */

import type { Alert } from '../alerts/alert.ts';
import { replicationGraph } from '../graph/graph.ts';
import { withTroubles } from '../graph/one-truth.ts';
import { quorumHealthOf } from '../graph/quorum-health.ts';
import { healthOf, isUnwritable, type State } from '../graph/state.ts';
import type { Observation } from '../polling/observation.ts';

/** An observation that is older says nothing about the present. */
export const FRESH_MS = 10_000;

type Status = 'pass' | 'warn' | 'fail';

export interface ClusterHealth {
  readonly status: Status;
  readonly state: State;
  readonly output: string;
  readonly time: string;
  readonly quorum_healthy: boolean;
  readonly responsive_nodes: number;
  readonly required_quorum: number;
  /** True if each shard has a primary that acknowledges writes, as far as the servers show. */
  readonly can_accept_writes: boolean;
  readonly troubles: readonly string[];
}

export interface ConsensusHealth {
  readonly status: Status;
  readonly clusters: { readonly [cluster: string]: ClusterHealth };
}

/** An observation, and the alerts of thresholds that fire for its cluster. These are judged after it, and are no troubles. */
export interface AlertedObservation extends Observation {
  readonly thresholds?: readonly Pick<Alert, 'severity' | 'sentence'>[];
}

/** A cluster for which such an alert fires is not called healthy. */
export function withThresholds(observation: Observation, thresholds: NonNullable<AlertedObservation['thresholds']>): AlertedObservation {
  const { finding } = observation;
  const [first] = thresholds;
  if (first === undefined) return observation;
  return {
    ...observation,
    thresholds,
    finding: finding.state === 'one-truth' ? { ...finding, state: 'degraded', sentence: first.sentence } : finding,
  };
}

/** The status of a cluster at the time of the observation. */
export function statusOf({ views, finding, troubles, thresholds = [] }: AlertedObservation): Status {
  const mustAct = [...troubles, ...thresholds].some(({ severity }) => severity === 'page');
  return mustAct ? 'fail' : healthOf(withTroubles(finding, troubles, views).state);
}

/** The status now: an old observation fails. */
export function currentStatus(observation: AlertedObservation, nowMs: number, freshMs: number): { status: Status; isOld: boolean } {
  const isOld = nowMs - observation.atMs > freshMs;
  return { status: isOld ? 'fail' : statusOf(observation), isOld };
}

function clusterHealth(observation: AlertedObservation, nowMs: number, freshMs: number): ClusterHealth {
  const { atMs, views, graph, finding, troubles, thresholds = [] } = observation;
  const { quorumHealthy, responsiveNodes, requiredQuorum } = quorumHealthOf(views);
  const { status, isOld } = currentStatus(observation, nowMs, freshMs);
  const { shards } = graph ?? replicationGraph(views);
  const isBlocked = [finding, ...(finding.problems ?? [])].some(({ state }) => isUnwritable(state));
  return {
    status,
    state: finding.state,
    output: isOld ? `The servers have not been asked since then. ${finding.sentence}` : finding.sentence,
    time: new Date(atMs).toISOString(),
    quorum_healthy: quorumHealthy,
    responsive_nodes: responsiveNodes,
    required_quorum: requiredQuorum,
    can_accept_writes: !isBlocked && shards.every(({ acting }) => acting.length > 0),
    troubles: [...troubles, ...thresholds].map(({ sentence }) => sentence),
  };
}

const order: readonly Status[] = ['pass', 'warn', 'fail'];

/** The worst cluster decides. Without an observation: `fail`, since nothing is known. */
export function consensusHealth(observations: Iterable<AlertedObservation>, nowMs: number, freshMs = FRESH_MS): ConsensusHealth {
  const clusters = Object.fromEntries([...observations].map((each) => [each.cluster, clusterHealth(each, nowMs, freshMs)]));
  const found = Object.values(clusters).map(({ status }) => order.indexOf(status));
  return { status: order[found.length === 0 ? order.length - 1 : Math.max(...found)] as Status, clusters };
}
