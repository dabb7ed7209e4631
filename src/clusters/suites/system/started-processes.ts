/**
 * Keeps track of the processes that a run starts. If a node's process ends while the run waits for the node to serve,
 * this is reported at once, with the cause from its log. It does not depend on the system's own `ready`. A server that
 * ends later, although nothing ended it, is remembered: heals start it again, and nobody else would know.
 */
import { LightconeError } from '../../../base/core/index.ts';
import { causeInLog } from '../../adapters/index.ts';
import type { ManagedProcess, Processes, SpawnOptions } from '../../nemesis/index.ts';
import { pause } from './pause.ts';

const LOOK_MS = 100;

interface Started {
  readonly process: ManagedProcess;
  readonly logFile: string;
}

/** A server that ended although nothing had ended it. */
export interface Crash {
  readonly node: string;
  /** `exit code 1: address already in use` */
  readonly why: string;
}

const howOf = ({ code, signal }: Awaited<ManagedProcess['exited']>): string => signal ?? `exit code ${code}`;

export class StartedProcesses implements Processes {
  readonly #inner: Processes;
  /** The newest process of each owner. */
  readonly #newest = new Map<string, Started>();
  readonly #asked = new WeakSet<ManagedProcess>();
  readonly #crashes: { readonly node: string; readonly how: string; readonly logFile: string }[] = [];

  constructor(inner: Processes) {
    this.#inner = inner;
  }

  async spawn(options: SpawnOptions): Promise<ManagedProcess> {
    const process = await this.#inner.spawn(options);
    const { owner: node, logFile } = options;
    this.#newest.set(node, { process, logFile });
    void process.exited.then((end) => {
      if (!this.#asked.has(process)) this.#crashes.push({ node, how: howOf(end), logFile });
    });
    return process;
  }

  of(owner: string): readonly ManagedProcess[] {
    return this.#inner.of(owner);
  }

  #ask(owner: string): void {
    for (const process of this.#inner.of(owner)) this.#asked.add(process);
  }

  kill(owner: string): Promise<void> {
    this.#ask(owner);
    return this.#inner.kill(owner);
  }

  pause(owner: string): void {
    this.#inner.pause(owner);
  }

  resume(owner: string): void {
    this.#inner.resume(owner);
  }

  stop(owner: string, graceMs: number, signal?: 'SIGTERM' | 'SIGINT'): Promise<void> {
    this.#ask(owner);
    return this.#inner.stop(owner, graceMs, signal);
  }

  stopAll(graceMs: number): Promise<void> {
    return this.#inner.stopAll(graceMs);
  }

  /** The servers that have ended although nothing had ended them. */
  crashes(nodes: readonly string[]): Promise<Crash[]> {
    const servers = this.#crashes.filter(({ node }) => nodes.includes(node));
    return Promise.all(servers.map(async ({ node, how, logFile }) => ({ node, why: `${how}${await causeInLog(logFile)}` })));
  }

  /** Resolves with `ready`. Throws LC_ENVIRONMENT as soon as the process of one of `nodes` has ended. */
  async survive(nodes: readonly string[], ready: Promise<void>): Promise<void> {
    const over = new AbortController();
    ready.catch(() => undefined);
    const watch = async (): Promise<void> => {
      for (; !over.signal.aborted; await pause(LOOK_MS, over.signal)) {
        for (const node of nodes) {
          const started = this.#newest.get(node);
          if (started === undefined || started.process.running) continue;
          // The system's own words first, where it notices too.
          await Promise.race([ready, pause(LOOK_MS, over.signal)]);
          const how = `${node} ended while it started (${howOf(await started.process.exited)})`;
          throw new LightconeError('LC_ENVIRONMENT', `${how}${await causeInLog(started.logFile)}`, { node, log: started.logFile });
        }
      }
    };
    try {
      await Promise.race([ready, watch()]);
    } finally {
      over.abort();
    }
  }
}
