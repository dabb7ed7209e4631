/**
 * Looks at one cluster again and again, and tells its listeners what it sees. A service of one's own adds what only it can
 * measure. `lightcone watch` runs the same loop.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import type { Plan } from '../../plan/index.ts';
import { type Detector, judged } from '../detectors/detector.ts';
import { usualDetectors } from '../detectors/usual.ts';
import { replicationGraph } from '../graph/graph.ts';
import { findingOf } from '../graph/one-truth.ts';
import { type QuorumHealth, quorumHealthOf } from '../graph/quorum-health.ts';
import { Staleness } from '../graph/staleness.ts';
import { type ActiveLeader, checkedClusterSize, judgeLeaders, judgeQuorum, splitBrainSentence } from '../reported/reports.ts';
import { usualWords, type Words } from '../systems/words.ts';
import { type Collector, collected } from './collector.ts';
import { History } from './history.ts';
import { type Limits, limitsOf } from './limits.ts';
import type { Observation, Trouble } from './observation.ts';
import { OwnMeasures, stalenessMeasures } from './own-measures.ts';
import { steadyUnixTime } from './steady-time.ts';
import type { View } from './view.ts';

export interface MonitorOptions {
  /** The name of the cluster. */
  readonly cluster: string;
  readonly collectors: readonly Collector[];
  readonly words?: Words;
  /** Whether a write needs the servers' majority, as with consensus. Default: no. */
  readonly needsMajority?: boolean;
  /** The number of nodes, for `checkQuorumHealth(responsiveNodes)` and the limits. The default is the number of observed servers. */
  readonly clusterSize?: number;
  /** The interval between the starts of two observations. The default is one second. */
  readonly everyMs?: number;
  /** How long a server may take to answer; default: 800 ms. */
  readonly timeoutMs?: number;
  /** Detectors in addition to the built-in ones. */
  readonly detectors?: readonly Detector[];
  /** Unix time, for tests. It must never go back. */
  readonly nowMs?: () => number;
}

const MONITOR_FIELDS: OptionFields<MonitorOptions> = {
  cluster: 'refuse',
  collectors: 'refuse',
  words: 'warn',
  needsMajority: { otherNames: ['majority', 'requireMajority', 'requiresMajority', 'needsQuorum'] },
  clusterSize: 'refuse',
  everyMs: { otherNames: ['intervalMs'] },
  timeoutMs: 'refuse',
  detectors: 'refuse',
  nowMs: 'warn',
};

export const EVERY_MS = 1000;
/** The default time-out. It is shorter than the interval, so a silent server does not delay the next observation. */
export const TIMEOUT_MS = 800;

export type Listener = (observation: Observation) => void;

/** How often a signal without events is looked at. */
const POLL_MS = 100;

/** Ends after this time, or as soon as the signal is aborted. For one without events it ends earlier, so that the caller looks. */
async function pause(ms: number, signal: { readonly aborted: boolean }): Promise<void> {
  if (signal instanceof AbortSignal) await sleep(ms, undefined, { signal }).catch(() => undefined);
  else await sleep(Math.min(POLL_MS, ms));
}

export class Monitor {
  readonly cluster: string;
  readonly #options: MonitorOptions;
  readonly #nowMs: () => number;
  readonly #detectors: readonly Detector[];
  readonly #listeners = new Set<Listener>();
  readonly #staleness = new Staleness();
  readonly #own = new OwnMeasures();
  readonly #history: History;

  constructor(options: MonitorOptions) {
    this.cluster = options.cluster;
    this.#options = options;
    if (options.clusterSize !== undefined) checkedClusterSize(options.clusterSize);
    this.#nowMs = options.nowMs ?? steadyUnixTime;
    this.#detectors = [...usualDetectors, ...(options.detectors ?? [])];
    this.#history = new History(options.detectors !== undefined);
  }

  /** Calls the listener with every observation. Returns a function that removes the listener. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Makes one observation and passes it to the listeners. */
  async look(): Promise<Observation> {
    const { cluster, collectors, words = usualWords, timeoutMs = TIMEOUT_MS, needsMajority = false } = this.#options;
    const atMs = this.#nowMs();
    const told = await Promise.all(collectors.map((collector) => collected(collector, timeoutMs)));
    const views = told.flatMap((one) => one.views ?? []);
    const operations = told.flatMap((one) => one.operations ?? []);
    const graph = replicationGraph(views, atMs, this.#history.newest?.graph);
    this.#history.add({
      cluster,
      atMs,
      views,
      troubles: [],
      graph,
      finding: findingOf(graph, words, needsMajority),
      measures: [
        ...stalenessMeasures(this.#staleness.after(views, atMs, graph)),
        ...this.#own.measures(),
        ...told.flatMap((one) => one.measures ?? []),
      ],
      ...(told.some((one) => one.operations !== undefined) ? { operations } : {}),
    });
    const observation = judged(this.#history.looks, this.#detectors, { needsMajority, leaderless: words.leaderless === true });
    this.#history.replaceNewest(observation);
    for (const listener of this.#listeners) listener(observation);
    return observation;
  }

  /** Observes until the signal is aborted, then closes the collectors. Rejects if a listener throws. */
  async run(signal: { readonly aborted: boolean }): Promise<void> {
    const { everyMs = EVERY_MS, collectors } = this.#options;
    try {
      while (!signal.aborted) {
        const before = this.#history.newest?.finding.state;
        const { atMs, finding } = await this.look();
        // One look does not prove two leaders: the next one does, and is not to wait.
        const dueMs = finding.state === 'split-brain' && before !== 'split-brain' ? atMs : atMs + everyMs;
        while (!signal.aborted && this.#nowMs() < dueMs) await pause(Math.max(1, dueMs - this.#nowMs()), signal);
      }
    } finally {
      await Promise.all(collectors.map((collector) => collector.close?.()));
    }
  }

  /** Records the replication lag of a server, as the service measures it. More than 10 s is a trouble. */
  trackReplicationLag(node: string, lagMs: number): void {
    this.#own.lag(node, lagMs);
  }

  /** Records how long a round of consensus took to succeed or fail. */
  trackConsensusLatency(operation: string, latencyMs: number, agreed?: boolean): void;
  trackConsensusLatency(latencyMs: number, agreed?: boolean): void;
  trackConsensusLatency(first: string | number, second?: number | boolean, agreed = true): void {
    if (typeof first === 'string' && typeof second === 'number') this.#own.consensus(second, agreed);
    else this.#own.consensus(first as number, second === undefined || Boolean(second));
  }

  /** Records conflicts between concurrent writes. */
  trackConflicts(count = 1): void {
    this.#own.conflicts(count);
  }

  /** Records the time from a change until every replica had it. */
  trackConvergence(durationMs: number): void {
    this.#own.convergence(durationMs);
  }

  /** Returns the split brain among `activeLeaders`, or else in the latest observation. Null: no two servers have led at the same time. */
  detectSplitBrain(activeLeaders?: Iterable<ActiveLeader>): Trouble | null {
    if (activeLeaders === undefined) return this.#history.newest?.troubles.find(({ kind }) => kind === 'split-brain') ?? null;
    const { rivals } = judgeLeaders(activeLeaders);
    if (rivals.length === 0) return null;
    const sentence = splitBrainSentence(rivals);
    return { kind: 'split-brain', nodes: rivals, severity: 'page', sinceMs: this.#nowMs(), certainty: 1, sentence, evidence: [] };
  }

  /** Returns the health of the quorum with `responsiveNodes` (their number or names), or else in the latest observation. */
  checkQuorumHealth(responsiveNodes?: number | Iterable<string | number>): QuorumHealth {
    if (responsiveNodes === undefined) return quorumHealthOf(this.#views);
    const { clusterSize = this.#views.length } = this.#options;
    if (clusterSize === 0)
      throw new LightconeError('LC_USAGE', 'checkQuorumHealth does not know the number of nodes: give `clusterSize` to createMonitor');
    return judgeQuorum(responsiveNodes, clusterSize);
  }

  /**
   * Computes the limits for the servers of the latest observation. `roundTripMs` is the measured round trip between them. Throws
   * LC_USAGE.
   */
  calculateTheoreticalLimits(roundTripMs: number, protocol?: Plan['protocol']): Limits {
    return limitsOf(roundTripMs, this.#options.clusterSize ?? Math.max(1, this.#views.length), protocol);
  }

  get #views(): readonly View[] {
    return this.#history.newest?.views ?? [];
  }
}

/**
 * Creates a monitor that polls the servers of a cluster and reports problems such as a split brain or a lost quorum.
 *
 * @example
 * ```ts
 * import { createMonitor, lookingAt } from 'lightcone';
 * import type { View } from 'lightcone/monitor';
 *
 * declare function askMyServers(timeoutMs: number): Promise<View[]>;
 * const monitor = createMonitor({ cluster: 'shop', collectors: [lookingAt('shop', askMyServers)], needsMajority: true });
 * monitor.listen(({ troubles }) => console.log(troubles.map(({ sentence }) => sentence)));
 * await monitor.run(AbortSignal.timeout(60_000));
 * ```
 */
export const createMonitor = (options: MonitorOptions): Monitor => {
  checkFields('createMonitor', options, MONITOR_FIELDS);
  return new Monitor(options);
};
