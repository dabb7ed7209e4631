/**
 * Runs one experiment on a live cluster, in real time. A fault is recorded from the moment it is in force until just
 * before its heal. The nodes' beliefs about the leader are polled meanwhile.
 */
import { LightconeError, type Value } from '../../../base/core/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { ObservedBelief } from '../../adapters/index.ts';
import { pause } from '../system/pause.ts';
import type { Answer, Connection, Driver, Request } from './experiment/driver.ts';
import { type EarlierWrites, Experiment, type ExperimentOptions } from './experiment/experiment.ts';
import { start, type Task, wait } from './experiment/tasks.ts';
import { TraceLog } from './experiment/trace-log.ts';
import { type LiveCluster, leaderAmong } from './live-cluster.ts';
import type { TargetRun } from './target.ts';

const POLL_MS = 200;

export interface LiveRunOptions extends ExperimentOptions {
  readonly cluster: LiveCluster;
  readonly keyPrefix: string;
  readonly signal: AbortSignal;
}

export function throwIfAborted(signal: AbortSignal): void {
  if (signal.aborted) throw new LightconeError('LC_INTERRUPTED', 'interrupted: the validation was stopped');
}

class LiveDriver implements Driver {
  readonly placement = 'pinned';
  readonly slowdown = 1;
  readonly hasLocalReads: boolean;
  readonly failoverMs: number;
  readonly log: TraceLog;
  readonly #options: LiveRunOptions;
  readonly #beliefs = new Map<string, readonly ObservedBelief[]>();
  readonly #startMs = performance.now();
  #inForce: readonly Fault[] = [];

  constructor(options: LiveRunOptions) {
    const { cluster, scenario } = options;
    this.#options = options;
    this.hasLocalReads = cluster.hasLocalReads;
    this.failoverMs = cluster.failoverMs;
    this.log = new TraceLog({ seed: scenario.seed, nodes: scenario.nodes.map(({ name }) => name) }, () => this.nowMs());
  }

  get aborted(): boolean {
    return this.#options.signal.aborted;
  }

  nowMs(): number {
    return performance.now() - this.#startMs;
  }

  after(ms: number, work: () => void): void {
    setTimeout(work, Math.ceil(ms));
  }

  concurrency(_node: string | null, local: boolean): number {
    return this.#options.cluster.concurrency(local);
  }

  keyName(key: number): string {
    return `${this.#options.keyPrefix}k${key}`;
  }

  send({ node, local, number }: Connection, request: Request, done: (answer: Answer) => void): void {
    // Operations that were waiting for a connection must not delay the end.
    if (this.aborted) return queueMicrotask(() => done({ outcome: 'fail', code: 'LC_INTERRUPTED' }));
    void this.#options.cluster.invoke(number, node as string, { ...request, key: this.keyName(request.key), local }).then(done);
  }

  leader(): string | null {
    return leaderAmong(this.#beliefs);
  }

  *inject(faults: readonly Fault[]): Task<string | null> {
    const problem = yield* wait<string | null>((resume, fail) => this.#options.cluster.inject(faults).then(resume, fail));
    this.#inForce = problem === null ? faults : [];
    this.#record('start');
    return problem;
  }

  *heal(): Task {
    this.#record('end');
    this.#inForce = [];
    yield* wait((resume, fail) => this.#options.cluster.heal().then(resume, fail));
  }

  #record(phase: 'start' | 'end'): void {
    for (const fault of this.#inForce) this.log.add({ type: 'fault', phase, fault: fault.fault, detail: fault as unknown as Value });
  }

  /** Records the changes of a node's beliefs about leadership. They can be one interval old, so they have a clock of their own. */
  async poll(node: string, signal: AbortSignal): Promise<void> {
    const recorded = new Map<string, string>();
    for (; !signal.aborted; await pause(POLL_MS, signal)) {
      const beliefs = await this.#options.cluster.beliefs(node);
      this.#beliefs.set(node, beliefs);
      for (const belief of beliefs) {
        const text = JSON.stringify(belief);
        if (!['role', 'leader', 'epoch'].includes(belief.kind) || recorded.get(belief.kind) === text) continue;
        recorded.set(belief.kind, text);
        this.log.add({ type: 'belief', clock: 'poll', uncertaintyNs: POLL_MS * 1e6, node, subject: 'group', ...belief });
      }
    }
  }
}

/** Throws LC_INTERRUPTED, and LC_ENVIRONMENT if a fault cannot be healed. */
export async function runLive(options: LiveRunOptions): Promise<{ readonly run: TargetRun; readonly written: EarlierWrites }> {
  const { cluster, scenario, request, keyPrefix, signal } = options;
  const unready = await cluster.ready();
  const hasFaults = scenario.faults.length > 0 || request.cutLeader === true;
  if (unready === null && request.readBackMs !== undefined) await cluster.connect?.(`${keyPrefix}k0`, scenario.workload.clients);
  const driver = new LiveDriver(options);
  const experiment = new Experiment(driver, driver.log, options);
  if (unready === null && !signal.aborted) {
    const stops = (hasFaults ? scenario.nodes : []).map(({ name }) => ({ name, stop: new AbortController() }));
    // Without faults, polling would only compete with the reads that are timed.
    const polling = stops.map(({ name, stop }) => driver.poll(name, stop.signal));
    await new Promise<void>((resolve, reject) => start(experiment.run(), resolve, reject)).finally(() => {
      for (const { stop } of stops) stop.abort();
      return Promise.all(polling);
    });
  }
  const { violation, undecided: spoiled } = await cluster.finish();
  throwIfAborted(signal);
  const run = experiment.result();
  return { run: { ...run, violation, undecided: unready ?? run.undecided ?? spoiled }, written: experiment.leftBehind() };
}
