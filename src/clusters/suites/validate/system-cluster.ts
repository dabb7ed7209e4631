/**
 * A real system as a target of the suite. Its servers start with the first test that applies, serve all tests, and stop
 * with `close`. Faults are those of `lightcone check`: proxied links and signals, each verified.
 */
import { join } from 'node:path';
import { getOrCreate, LightconeError } from '../../../base/core/index.ts';
import { within } from '../../../base/node/timeout.ts';
import { type Fault, SCENARIO_VERSION } from '../../../verdicts/scenario/index.ts';
import type { Completion } from '../../../verdicts/workloads/index.ts';
import { binariesOf, type ObservedBelief, type RunningSystem, type System, type SystemClient } from '../../adapters/index.ts';
import { type CarriedOut, carryOut } from '../../nemesis/index.ts';
import { codeOf } from '../system/deadlines.ts';
import type { Machinery } from '../system/machinery.ts';
import { realNemesis } from '../system/real-nemesis.ts';
import { dropData, makeRunDirectory, type RunDirectory } from '../system/run-directory.ts';
import { StartedProcesses } from '../system/started-processes.ts';
import type { LiveCluster, LiveOperation } from './live-cluster.ts';
import { throwIfAborted } from './live-run.ts';
import { liveTarget, type OpenTarget } from './live-target.ts';
import type { TargetProfile } from './target.ts';

const times = { operationMs: 1000, lateMs: 2500, startMs: 60_000, recoverMs: 30_000, stopMs: 15_000 } as const;
const CONNECTIONS = { ordinary: 20, local: 5 } as const;
/** The workloads that read and write single keys, in the order of preference. */
const registerWorkloads = ['register', 'cas-register', 'kv', 'sessions'];

export interface SystemTargetOptions {
  readonly nodes: number;
  readonly seed: number;
  /** The folder that will contain `.lightcone/runs`. */
  readonly root: string;
  readonly signal: AbortSignal;
}

interface Started {
  readonly directory: RunDirectory;
  readonly machinery: Machinery;
  readonly processes: StartedProcesses;
  running: RunningSystem | null;
}

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

class SystemCluster implements LiveCluster {
  readonly hasLocalReads = true;
  readonly failoverMs = 30_000;
  readonly #system: System;
  readonly #nodes: readonly string[];
  readonly #workload: string;
  readonly #options: SystemTargetOptions;
  readonly #connections = new Map<string, Promise<SystemClient>>();
  #started: Started | null = null;
  #faults: { readonly stop: AbortController; readonly done: Promise<unknown> } | null = null;
  #crashesSeen = 0;

  constructor(system: System, nodes: readonly string[], workload: string, options: SystemTargetOptions) {
    this.#system = system;
    this.#nodes = nodes;
    this.#workload = workload;
    this.#options = options;
  }

  get #running(): RunningSystem {
    return this.#started?.running as RunningSystem;
  }

  facts(): { readonly [name: string]: string } {
    if (this.#started === null) return {};
    return { version: this.#started.running?.version ?? 'unknown', logs: this.#started.directory.path };
  }

  /** Throws LC_ENVIRONMENT. */
  async #start(): Promise<void> {
    const [system, nodes, { root, seed, signal }] = [this.#system, this.#nodes, this.#options];
    const binary = binariesOf(system);
    for (const requirement of system.requires) binary(requirement.binary);
    const workload = { kind: this.#workload, clients: nodes.length, operations: 0 };
    const cluster = { name: 'validate', target: system.name, nodes: nodes.map((name) => ({ name })), workload, seed };
    const directory = makeRunDirectory(root, system.name, { scenario: SCENARIO_VERSION, ...cluster, faults: [], checks: [] }, new Date());
    const machinery = await realNemesis.open(directory.path, nodes);
    const processes = new StartedProcesses(machinery.processes);
    const started: Started = { directory, machinery, processes, running: null };
    this.#started = started;
    try {
      const { links, ports } = machinery;
      const log = (text: string): void => directory.log(text);
      started.running = await system.start({
        nodes,
        links,
        ports,
        processes,
        binary,
        signal,
        log,
        settings: system.validation?.settings ?? {},
        directory: directory.path,
      });
      await processes.survive(nodes, started.running.ready(times.startMs));
    } catch (error) {
      throwIfAborted(signal);
      const sentence = `${system.name} could not be tested: ${messageOf(error)} (logs: ${directory.path})`;
      throw new LightconeError('LC_ENVIRONMENT', sentence, { directory: directory.path }, error);
    }
  }

  async ready(): Promise<string | null> {
    if (this.#started === null) return this.#start().then(() => null);
    return this.#running.ready(times.recoverMs).then(
      () => null,
      (error) => `not all nodes served again after an earlier fault: ${messageOf(error)}`,
    );
  }

  concurrency(local: boolean): number {
    return local ? CONNECTIONS.local : CONNECTIONS.ordinary;
  }

  /** Each node gets one login of each kind at a time. */
  async connect(key: string, clients: number): Promise<void> {
    const open = async (node: string, local: boolean, count: number): Promise<void> => {
      for (let number = 1; number <= count && !this.#options.signal.aborted; number++)
        if ((await this.invoke(number, node, { f: 'read', key, local })).outcome !== 'ok') return;
    };
    const writers = Math.min(CONNECTIONS.ordinary, Math.ceil(clients / this.#nodes.length));
    await Promise.all(this.#nodes.flatMap((node) => [open(node, false, writers), open(node, true, CONNECTIONS.local)]));
  }

  async invoke(client: number, node: string, { f, key, value, local = false }: LiveOperation): Promise<Completion> {
    const id = `${client} ${node} ${local}`;
    const options = { workload: this.#workload, node, name: `client-${client + 1}`, timeoutMs: times.operationMs, localReads: local };
    const name = this.#workload === 'kv' ? { read: 'get', write: 'put' }[f] : f;
    const send = async (): Promise<Completion> => {
      const connection = getOrCreate(this.#connections, id, () => this.#running.client(options));
      return (await connection).invoke({ f: name, key, ...(value === undefined ? {} : { value }) }, times.operationMs);
    };
    const late = (): Promise<never> => Promise.reject(new LightconeError('LC_TIMEOUT', `${node} did not answer`));
    try {
      const completion = await within(send(), times.lateMs, late);
      // The answer to a write with an unknown outcome may still arrive, and must not be taken for the next one.
      if (completion.outcome === 'info') this.#disconnect(id);
      return completion;
    } catch (error) {
      this.#disconnect(id);
      return { outcome: f === 'write' ? 'info' : 'fail', code: codeOf(error ?? {}) };
    }
  }

  /** Does not wait: a connection to a node that is cut off may never close. */
  #disconnect(id: string): void {
    this.#connections
      .get(id)
      ?.then((connection) => connection.close())
      .catch(() => undefined);
    this.#connections.delete(id);
  }

  async beliefs(node: string): Promise<readonly ObservedBelief[]> {
    return within(this.#running.beliefs(node), times.operationMs, () => []).catch(() => []);
  }

  inject(faults: readonly Fault[]): Promise<string | null> {
    const { machinery, processes, directory } = this.#started as Started;
    const [stop, startMs] = [new AbortController(), performance.now()];
    let waiting = faults.length;
    return new Promise((resolve) => {
      const done = carryOut({
        faults: faults.map(({ forMs: _forMs, ...fault }) => ({ ...fault, atMs: 0 }) as Fault),
        nodes: this.#nodes,
        links: machinery.links,
        processes,
        system: this.#running,
        leader: () => null,
        clock: { nowMs: () => performance.now() - startMs },
        durationMs: Number.POSITIVE_INFINITY,
        signal: stop.signal,
        logFile: join(directory.path, 'nemesis.log'),
        record({ phase, fault, detail }) {
          directory.log(`${phase} of ${fault}: ${JSON.stringify(detail)}`);
          const { verified, why, wrong } = (detail as unknown as { readonly carriedOut: CarriedOut }).carriedOut;
          if (verified === false) resolve(`the fault ${fault} did not take effect: ${why ?? wrong?.join(', ') ?? 'a probe got through'}`);
          else if (--waiting === 0) resolve(null);
        },
      });
      this.#faults = { stop, done };
      done.catch((error) => resolve(messageOf(error)));
    });
  }

  async heal(): Promise<void> {
    const faults = this.#faults;
    this.#faults = null;
    faults?.stop.abort();
    await faults?.done;
  }

  async finish(): ReturnType<LiveCluster['finish']> {
    for (const id of [...this.#connections.keys()]) this.#disconnect(id);
    const crashes = (await this.#started?.processes.crashes(this.#nodes)) ?? [];
    const crash = crashes[this.#crashesSeen];
    this.#crashesSeen = crashes.length;
    return { violation: null, undecided: crash === undefined ? null : `${crash.node} ended by itself (${crash.why})` };
  }

  /** Stops the servers and deletes their data. Their logs are kept. */
  async close(): Promise<void> {
    if (this.#started === null) return;
    const { running, machinery, directory } = this.#started;
    for (const id of [...this.#connections.keys()]) this.#disconnect(id);
    try {
      if (running !== null) await within(running.stop(), times.stopMs, () => undefined);
    } catch (error) {
      directory.log(messageOf(error));
    }
    await machinery.close();
    dropData(directory, this.#nodes);
  }
}

/** Throws LC_USAGE if the system does not run with this number of nodes. */
export function systemTarget(system: System, options: SystemTargetOptions): OpenTarget {
  const { name, capabilities } = system;
  const [least, most] = capabilities.nodes;
  if (options.nodes < least || options.nodes > most)
    throw new LightconeError('LC_USAGE', `${name} runs with ${least} to ${most} nodes, not with ${options.nodes}`, {
      nodes: options.nodes,
    });
  const nodes = Array.from({ length: options.nodes }, (_, i) => `n${i + 1}`);
  const workload = registerWorkloads.find((kind) => capabilities.workloads[kind] !== undefined);
  const promise = workload === undefined ? null : (capabilities.workloads[workload] as string);
  const others = Object.keys(capabilities.workloads).join(', ');
  const operations = `the suite reads and writes keys, and ${name} has no \`register\` workload: \`lightcone check\` tests ${others}`;
  const profile: TargetProfile = {
    consistency: promise === 'strict-serializable' ? 'linearizable' : promise,
    failover: capabilities.failover ?? true,
    strict: false,
    faults: capabilities.faults,
    lacks: {
      liars: `${name} promises to survive crashes, and its servers cannot be made to lie`,
      ...(promise === null ? { operations } : {}),
    },
  };
  const cluster = new SystemCluster(system, nodes, workload ?? 'register', options);
  const description = { name: `${name} (real, ${nodes.length} nodes)`, scenarioTarget: name, nodes, profile };
  return { ...liveTarget(description, cluster, options.signal), facts: () => cluster.facts(), close: () => cluster.close() };
}
