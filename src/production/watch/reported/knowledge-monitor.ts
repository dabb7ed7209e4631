/** A monitor that a service feeds from its own code. It contacts nothing and starts no timer. */
import { agreementCosts, checkFields, getOrCreate, type OptionFields } from '../../../base/core/index.ts';
import type { Plan } from '../../plan/index.ts';
import type { QuorumHealth } from '../graph/quorum-health.ts';
import { familiesText } from '../http/metric-families.ts';
import { limitsOf } from '../polling/limits.ts';
import { steadyUnixTime } from '../polling/steady-time.ts';
import { type KnowledgeAlert, OpenAlerts } from './open-alerts.ts';
import { Durations, familiesOf, type Reported } from './reported-metrics.ts';
import {
  type ActiveLeader,
  badArgument,
  checkedClusterSize,
  judgeLeaders,
  judgeQuorum,
  nameOf,
  shownNode,
  splitBrainSentence,
} from './reports.ts';

const protocols = {
  strong: 'raft',
  linearizable: 'raft',
  causal: 'causal',
  eventual: 'eventual',
} as const satisfies { readonly [model: string]: Plan['protocol'] };

export interface KnowledgeMonitorOptions {
  /** The number of nodes that vote. */
  readonly clusterSize: number;
  /** With `causal` and `eventual`, any node accepts writes and none has to lead. The default is `strong`. */
  readonly consistencyModel?: keyof typeof protocols;
  /** The label `cluster` of the metrics. The default is `default`. */
  readonly cluster?: string;
  /** A longer replication lag is a warning. The default is 10,000. */
  readonly maxLagMs?: number;
  /** A longer round of consensus is a warning. The default is 1,000. */
  readonly maxConsensusMs?: number;
  /** Called when an alert begins and when it ends. The default writes one line of JSON to standard error. */
  readonly onAlert?: (alert: KnowledgeAlert) => void;
  /** Unix time, for tests. */
  readonly nowMs?: () => number;
}

const MONITOR_FIELDS: OptionFields<KnowledgeMonitorOptions> = {
  clusterSize: 'refuse',
  consistencyModel: 'refuse',
  cluster: 'refuse',
  maxLagMs: 'refuse',
  maxConsensusMs: 'refuse',
  onAlert: 'refuse',
  nowMs: 'refuse',
};

/** The times are null until something was measured. */
export interface TheoreticalLimits {
  /** The time of a write if computing and disks take no time. */
  readonly minLatencyMs: number | null;
  /** The maximum rate of writes that wait for each other, such as writes to one key. */
  readonly maxThroughputOpsSec: number | null;
  /** Messages between nodes for one write. */
  readonly coordinationOverhead: number;
  readonly basis: 'round trip' | 'fastest consensus' | 'nothing measured';
}

/** Bounds the memory and the number of series if names contain ids. */
const MAX_NAMES = 1000;
/** One fast round among slow ones does not end the alert. */
const SLOW_CONSENSUS_QUIET_MS = 60_000;

const boundedName = (known: ReadonlyMap<string, unknown>, name: string): string =>
  known.has(name) || known.size < MAX_NAMES ? name : 'other';

function durationOf(call: string, ms: unknown): number {
  if (typeof ms !== 'number' || !Number.isFinite(ms) || ms < 0) throw badArgument(call, 'milliseconds from 0', ms);
  return ms;
}

/**
 * Turns what a service measures itself into alerts and Prometheus metrics. Its methods throw LC_USAGE for a bad argument.
 *
 * @example
 * ```ts
 * import { DistributedKnowledgeMonitor } from 'lightcone';
 *
 * const monitor = new DistributedKnowledgeMonitor({ clusterSize: 5, consistencyModel: 'strong', onAlert: () => {} });
 * monitor.trackReplicationLag('replica-2', 250);
 * monitor.detectSplitBrain(['a', 'b']); // true
 * monitor.checkQuorumHealth(4).requiredQuorum; // 3
 * ```
 */
export class DistributedKnowledgeMonitor {
  readonly #cluster: string;
  readonly #clusterSize: number;
  readonly #protocol: Plan['protocol'];
  readonly #maxLagMs: number;
  readonly #maxConsensusMs: number;
  readonly #nowMs: () => number;
  readonly #alerts: OpenAlerts;
  readonly #reported: Reported = {
    lags: new Map(),
    operations: new Map(),
    convergence: new Durations(),
    conflicts: 0,
    leadership: null,
    quorum: null,
  };
  #fastestConsensusMs = Number.POSITIVE_INFINITY;

  constructor(options: KnowledgeMonitorOptions);
  constructor(clusterSize: number, consistencyModel?: KnowledgeMonitorOptions['consistencyModel']);
  constructor(given: KnowledgeMonitorOptions | number, model?: KnowledgeMonitorOptions['consistencyModel']) {
    const isOptions = typeof given === 'object' && given !== null && !Array.isArray(given);
    if (isOptions && model !== undefined) throw badArgument('DistributedKnowledgeMonitor', 'no second argument after its options', model);
    const options = (isOptions ? given : { clusterSize: given, consistencyModel: model }) as KnowledgeMonitorOptions;
    checkFields('DistributedKnowledgeMonitor', options, MONITOR_FIELDS, { unknown: 'refuse' });
    this.#clusterSize = checkedClusterSize(options.clusterSize);
    const { consistencyModel = 'strong', cluster = 'default', maxLagMs = 10_000, maxConsensusMs = 1000, nowMs = steadyUnixTime } = options;
    if (!Object.hasOwn(protocols, consistencyModel))
      throw badArgument('consistencyModel', `one of ${Object.keys(protocols).join(', ')}`, consistencyModel);
    const { onAlert = (alert) => console.error(JSON.stringify({ cluster, ...alert })) } = options;
    if (typeof onAlert !== 'function') throw badArgument('onAlert', 'a function', onAlert);
    this.#cluster = nameOf('cluster', cluster);
    this.#protocol = protocols[consistencyModel];
    this.#maxLagMs = durationOf('maxLagMs', maxLagMs);
    this.#maxConsensusMs = durationOf('maxConsensusMs', maxConsensusMs);
    this.#nowMs = nowMs;
    this.#alerts = new OpenAlerts(onAlert, nowMs);
  }

  /** Records how far a replica is behind. A negative lag, which clock skew produces, counts as 0. */
  trackReplicationLag(replica: string, lagMs: number): void {
    const { lags } = this.#reported;
    const subject = shownNode(nameOf('trackReplicationLag', replica));
    const ms = durationOf('trackReplicationLag', Number.isFinite(lagMs) ? Math.max(0, lagMs) : lagMs);
    lags.delete(subject);
    lags.set(subject, { ms, atMs: this.#nowMs() });
    const [oldest] = lags.keys();
    if (lags.size > MAX_NAMES) lags.delete(oldest as string);
    const message = ms > this.#maxLagMs ? `Replication lag of ${subject} is ${ms} ms, above ${this.#maxLagMs} ms.` : null;
    this.#alerts.update({ name: 'replication-lag', severity: 'warning', subject }, message);
  }

  /** Records how long one round of consensus took to succeed or fail. */
  trackConsensusLatency(operation: string, latencyMs: number, succeeded = true): void {
    const { operations } = this.#reported;
    const subject = boundedName(operations, nameOf('trackConsensusLatency', operation));
    const ms = durationOf('trackConsensusLatency', latencyMs);
    const tracked = getOrCreate(operations, subject, () => ({ durations: new Durations(), agreed: 0, failed: 0 }));
    tracked.durations.add(ms);
    tracked[succeeded ? 'agreed' : 'failed']++;
    if (succeeded && ms > 0) this.#fastestConsensusMs = Math.min(this.#fastestConsensusMs, ms);
    const message = ms > this.#maxConsensusMs ? `Consensus on ${operation} took ${ms} ms, above ${this.#maxConsensusMs} ms.` : null;
    this.#alerts.update({ name: 'consensus-latency', severity: 'warning', subject }, message, SLOW_CONSENSUS_QUIET_MS);
  }

  /** Records conflicts between concurrent writes. */
  trackConflicts(count = 1): void {
    if (!Number.isSafeInteger(count) || count < 0) throw badArgument('trackConflicts', 'a whole number from 0', count);
    this.#reported.conflicts += count;
  }

  /** Records the time from a change until every replica had it. */
  trackConvergence(durationMs: number): void {
    this.#reported.convergence.add(durationOf('trackConvergence', durationMs));
  }

  /**
   * Returns whether two nodes lead at once. Leaders of different epochs are only a warning: a deposed leader may not have learned of
   * its successor yet.
   */
  detectSplitBrain(activeLeaders: Iterable<ActiveLeader>): boolean {
    const leadership = judgeLeaders(activeLeaders);
    const { claimants, rivals } = leadership;
    this.#reported.leadership = leadership;
    const subject = this.#cluster;
    const several = `${claimants.length} nodes claim to lead, in different epochs (${claimants.join(', ')}).`;
    const isLeaderless = claimants.length === 0 && this.#protocol === 'raft';
    this.#alerts.update({ name: 'split-brain', severity: 'critical', subject }, rivals.length > 0 ? splitBrainSentence(rivals) : null);
    this.#alerts.update(
      { name: 'several-leaders', severity: 'warning', subject },
      rivals.length === 0 && claimants.length > 1 ? several : null,
    );
    this.#alerts.update({ name: 'no-leader', severity: 'warning', subject }, isLeaderless ? 'No node leads.' : null);
    return rivals.length > 0;
  }

  /** Returns whether a majority answers. `responsiveNodes` is their number or their names. */
  checkQuorumHealth(responsiveNodes: number | Iterable<string | number>): QuorumHealth {
    const quorum = judgeQuorum(responsiveNodes, this.#clusterSize);
    this.#reported.quorum = quorum;
    const message = `Quorum lost: ${quorum.responsiveNodes} of ${this.#clusterSize} nodes answer, ${quorum.requiredQuorum} are needed.`;
    this.#alerts.update({ name: 'quorum-lost', severity: 'critical', subject: this.#cluster }, quorum.quorumHealthy ? null : message);
    const isLeaderless = this.#reported.leadership?.claimants.length === 0;
    return { ...quorum, canAcceptWrites: this.#protocol === 'raft' ? quorum.quorumHealthy && !isLeaderless : quorum.responsiveNodes > 0 };
  }

  /** Returns what no tuning can beat, from a measured round trip between the nodes. Without one, it uses the fastest tracked consensus. */
  calculateTheoreticalLimits(roundTripMs?: number): TheoreticalLimits {
    if (roundTripMs !== undefined) return { ...limitsOf(roundTripMs, this.#clusterSize, this.#protocol), basis: 'round trip' };
    const coordinationOverhead = agreementCosts[this.#protocol].messages.of(this.#clusterSize);
    const fastest = this.#fastestConsensusMs;
    return Number.isFinite(fastest)
      ? { minLatencyMs: fastest, maxThroughputOpsSec: 1000 / fastest, coordinationOverhead, basis: 'fastest consensus' }
      : { minLatencyMs: null, maxThroughputOpsSec: null, coordinationOverhead, basis: 'nothing measured' };
  }

  /** Returns the alerts that fire now, the critical ones first. */
  alerts(): KnowledgeAlert[] {
    return this.#alerts.list();
  }

  /** Returns the metrics in the text format of Prometheus. */
  metrics(): string {
    return familiesText(familiesOf(this.#reported, this.alerts()), { cluster: this.#cluster });
  }
}
