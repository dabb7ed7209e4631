/** What a row of the table of drills works with: a folder, ports, processes, and `lightcone watch` as a process of its own. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../../src/base/core/index.ts';
import { commandIn, type Started } from '../../../src/cli/testing.ts';
import { loopbackPorts, type ManagedProcess, managedProcesses, type RunProcesses } from '../../../src/clusters/nemesis/index.ts';
import type { ClusterHealth, ConsensusHealth } from '../../../src/production/watch/index.ts';
import { goOn, lines } from '../watching.ts';

const POLL_MS = 50;
const PATIENCE_MS = 60_000;

export interface WatchOptions {
  /** The section `alerts` of the configuration. */
  readonly alerts?: object;
  readonly environment?: NodeJS.ProcessEnv;
  /** Set this if the situation exists before the watch starts. Otherwise `watch` waits until the cluster is healthy. */
  readonly startsUnhealthy?: true;
}

/** An alert as the watch printed it when it began. */
export interface PrintedAlert {
  readonly name: string;
  readonly severity: string;
  readonly sentence: string;
}

export class Stage {
  readonly folder = mkdtempSync(join(tmpdir(), 'lightcone-drill-'));
  readonly ports = loopbackPorts();
  readonly processes: RunProcesses;
  readonly #signal: AbortSignal;
  readonly #timeoutMs: number | undefined;
  readonly #cleanUps: (() => unknown)[] = [];
  #watch: Started | null = null;
  #environment: NodeJS.ProcessEnv = {};
  #url = '';

  /** `timeoutMs`: how long a server may take to answer the watch, if not the default. */
  constructor(signal: AbortSignal, timeoutMs?: number) {
    this.#signal = signal;
    this.#timeoutMs = timeoutMs;
    // Some servers refuse to run as root, and their own user needs the folder.
    chmodSync(this.folder, 0o777);
    mkdirSync(this.path('run'));
    this.processes = managedProcesses({ directory: this.path('run') });
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** Returns the path. */
  write(name: string, text: string, mode = 0o644): string {
    writeFileSync(this.path(name), text, { mode });
    return this.path(name);
  }

  /** Starts a process with the log `OWNER.log`. `user` applies only if the drill runs as root. */
  start(owner: string, command: string, args: readonly string[], user?: string): Promise<ManagedProcess> {
    return this.processes.spawn({
      owner,
      command,
      args,
      cwd: this.folder,
      logFile: this.path(`${owner}.log`),
      ...(user === undefined ? {} : { user }),
    });
  }

  /** Runs before the processes are stopped. */
  atEnd(cleanUp: () => unknown): void {
    this.#cleanUps.unshift(cleanUp);
  }

  /** Polls until the condition holds. An error counts as "not yet". Throws LC_ENVIRONMENT after a minute, and LC_INTERRUPTED. */
  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = performance.now() + PATIENCE_MS;
    let reason = '';
    while (performance.now() < deadline) {
      goOn(this.#signal);
      try {
        if (await holds()) return;
      } catch (error) {
        reason = `: ${(error as Error).message}`;
      }
      await sleep(POLL_MS);
    }
    throw new LightconeError('LC_ENVIRONMENT', `the drill waited in vain until ${what}${reason}\n${this.output()}`);
  }

  /** Starts the watch. `cluster` is the entry of a configuration: `{ servers, canary: true }`. */
  async watch(cluster: object, { alerts = {}, environment = {}, startsUnhealthy }: WatchOptions = {}): Promise<void> {
    const port = await this.ports.take();
    this.write('watch.json', JSON.stringify({ watch: 1, timeoutMs: this.#timeoutMs, clusters: { drill: cluster }, alerts }));
    this.#url = `http://127.0.0.1:${port}`;
    this.#environment = environment;
    this.#watch = commandIn(this.folder).started(`watch --config watch.json --http ${port}`, environment);
    await this.until('the watch has observed', async () => (await this.health()) !== undefined);
    if (startsUnhealthy !== true) await this.until('the cluster is healthy', async () => (await this.health())?.state === 'one-truth');
  }

  /** Everything that the watch has printed. */
  output(): string {
    return this.#watch?.out() ?? '';
  }

  alerts(): readonly PrintedAlert[] {
    return (this.#watch === null ? [] : lines(this.#watch)).flatMap((line) => {
      const [, name, severity = '', sentence = ''] = /^\S+ ALERT (\S+) \((\w+)\) drill: (.*)$/.exec(line) ?? [];
      return name === undefined ? [] : [{ name, severity, sentence }];
    });
  }

  async health(): Promise<(ClusterHealth & { readonly httpStatus: number }) | undefined> {
    const response = await fetch(`${this.#url}/health/consensus`);
    const { drill } = ((await response.json()) as ConsensusHealth).clusters;
    return drill === undefined ? undefined : { ...drill, httpStatus: response.status };
  }

  async metrics(): Promise<string> {
    return await (await fetch(`${this.#url}/metrics`)).text();
  }

  /** `watch --once` with the same configuration. */
  async once(): Promise<{ readonly code: number | null; readonly out: string }> {
    return await commandIn(this.folder).started('watch --once --config watch.json', this.#environment).ended;
  }

  async end(): Promise<void> {
    this.#watch?.child.kill('SIGINT');
    await this.#watch?.ended;
    for (const cleanUp of this.#cleanUps) await cleanUp();
    await this.processes.stopAll(500);
    await this.ports.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
