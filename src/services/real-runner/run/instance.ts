/** One instance of a service: starts its command, finds out where it listens, and notices when it ends by itself. */
import { mkdirSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../../base/core/index.ts';
import { LOOPBACK, Machine } from '../fence/machine.ts';
import type { PrivateFiles } from '../files/private-files.ts';
import type { HttpTarget } from '../network/http-messages.ts';
import type { Owner, TappedInstance } from '../network/tap.ts';
import type { Endpoint, RealService, Variables } from '../program.ts';
import { Sources } from '../sources/sources.ts';
import { findFirstPage } from './first-page.ts';
import { describeEnding, describeOutput, errorIn, Output } from './output.ts';
import { describeRefusal, findRefusals } from './refused-connections.ts';

const POLL_MS = 15;
/** The sockets are listed this often even if their counts stay the same, since one may have replaced another. */
const POLLS_PER_LISTING = 32;
export const LONGEST_START_MS = 600_000;
/** A start is given up after so much time in which nothing computes. Without the fence that cannot be seen, so all time counts. */
export const LONGEST_IDLE_MS = { fenced: 30_000, open: 120_000 };
/** After this idle time, a worker counts as started, and a port other than `PORT` as the right one. */
const SETTLED_MS = { fenced: 300, open: 2000 };
/** Debuggers and helpers listen on ports from here on. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** After this idle time, those ports count too. */
const ANY_PORT_MS = 10_000;

export interface InstanceOptions {
  readonly id: number;
  readonly name: string;
  readonly definition: RealService;
  /** What it finds in `PORT`. */
  readonly port: number;
  readonly mustListen: boolean;
  readonly isFenced: boolean;
  /** The command prefix that runs the instance's processes on the session's clock. */
  readonly clockPrefix: readonly string[];
  /** Lightcone's own folder for it. */
  readonly folder: string;
  readonly files: PrivateFiles;
  onCrash(instance: Instance, error: string): void;
}

export class Instance implements TappedInstance, HttpTarget {
  readonly id: number;
  readonly name: string;
  readonly service: string;
  readonly options: InstanceOptions;
  /** Its `$DATA_DIR`, as the services see it. */
  readonly dataFolder: string;
  readonly machine: Machine;
  readonly output: Output;
  readonly sources: Sources;
  readonly serving = new Map<Owner, number>();
  readonly backgroundWrites = new Set<string>();
  /** Those that came before it listened, such as migrations. A later start either repeats them as early, or skips them. */
  writesBeforeListening: ReadonlySet<string> = new Set();
  readonly databaseNames = new Set<string>();
  /** The ports at which Lightcone listens in its fence. */
  readonly takenPorts = new Set<number>();
  /** Null until it has listened. */
  endpoint: Endpoint | null = null;
  isUsed = false;
  /** Identifies the running command. Null while the instance is down. */
  #life: { ending?: number | string; isReady?: boolean } | null = null;
  #killed = Promise.resolve();

  constructor(options: InstanceOptions) {
    this.options = options;
    this.id = options.id;
    this.name = options.name;
    this.service = options.definition.name;
    mkdirSync(options.folder);
    this.dataFolder = options.files.createDataFolder(options.id);
    this.output = new Output(join(options.folder, 'output.log'));
    this.machine = new Machine(options.isFenced ? [...options.clockPrefix, ...options.files.entrance] : null);
    this.sources = new Sources(options.folder, options.files.root, this.machine.view);
  }

  get isUp(): boolean {
    return this.#life !== null;
  }

  async connect(): Promise<Socket> {
    if (this.endpoint === null || this.#life === null) throw new Error(`${this.name} does not listen`);
    this.isUsed = true;
    return (await this.machine.connect(this.endpoint)).setNoDelay(true);
  }

  kill(): void {
    this.#life = null;
    // An agent that has ended has left no process.
    this.#killed = this.machine.kill().catch(() => undefined);
  }

  async stop(): Promise<void> {
    this.kill();
    await this.#killed;
  }

  /** For a command that is meant to end. Resolves with its exit code, the name of a signal, or why it could not be started. */
  async runToEnd(env: Variables): Promise<number | string> {
    await this.#killed;
    const life = {};
    this.#life = life;
    this.databaseNames.clear();
    this.output.take();
    const ending = await this.machine.run(this.options.definition.command, this.sources.withScripts(env), this.output.path);
    if (this.#life === life) this.kill();
    return ending;
  }

  /** Rejects with LC_USAGE. */
  async start(env: Variables, signal: AbortSignal): Promise<void> {
    await this.#killed;
    const life: { ending?: number | string; isReady?: boolean } = {};
    this.#life = life;
    this.isUsed = false;
    this.backgroundWrites.clear();
    this.output.take();
    void this.machine.run(this.options.definition.command, this.sources.withPreload(env), this.output.path).then((ending) => {
      life.ending = ending;
      if (this.#life !== life || life.isReady !== true) return;
      this.kill();
      this.options.onCrash(this, errorIn(this.output.take()) ?? describeEnding(ending));
    });
    const problem = await this.#untilReady(life, signal);
    life.isReady = problem === null;
    this.writesBeforeListening = new Set(this.options.mustListen ? this.backgroundWrites : []);
    if (problem === null) return;
    const lines = this.output.take();
    await this.stop();
    if (this.sources.dropRejectedLibrary(lines)) return this.start(env, signal);
    const clashes = lines.filter((line) => /already in use|EADDRINUSE/i.test(line));
    const port = [...this.takenPorts].find((each) => new RegExp(`((?<!\\d\\d):|port )${each}\\b(?!:\\d)`, 'i').test(clashes.join()));
    const advice =
      clashes.length > 0 ? 'name the `port` that it listens on' : 'correct its command, or add what it lacks to `env` or `setup`';
    const singleNodeHint = this.name.endsWith('-2') ? ' If only one instance can run, set `nodes: 1`.' : '';
    const refused = (await findRefusals([this], lines.join('\n'))).map((each) => `\n${describeRefusal(each)}`).join('');
    throw new LightconeError(
      'LC_USAGE',
      `${this.name} does not start: ${problem}; ${advice}.${singleNodeHint}${refused}${describeOutput(lines)}`,
      {
        node: this.name,
        ...(port !== undefined && { port }),
      },
    );
  }

  /** Resolves with null, or with what went wrong. */
  async #untilReady(life: { readonly ending?: number | string }, signal: AbortSignal): Promise<string | null> {
    const { view } = this.machine;
    const { port, mustListen, definition } = this.options;
    const mode = view === null ? 'open' : 'fenced';
    const endMs = performance.now() + LONGEST_START_MS;
    for (let idleMs = 0, settledMs = 0, polls = 0, listed = ''; idleMs < LONGEST_IDLE_MS[mode] && performance.now() < endMs; polls++) {
      const pollMs = mustListen && polls > POLLS_PER_LISTING ? (settledMs > 1000 ? 8 : 3) * POLL_MS : POLL_MS;
      await sleep(pollMs);
      signal.throwIfAborted();
      if (life.ending === 0) return 'its command has ended, but has to keep running in the foreground';
      if (life.ending !== undefined) return `its command has ended with ${describeEnding(life.ending)}`;
      const isBusy = (view?.busyThreads().length ?? 0) > 0;
      idleMs += isBusy ? 0 : pollMs;
      settledMs = isBusy ? Math.max(0, settledMs - 4 * pollMs) : settledMs + pollMs;
      const isSettled = settledMs >= SETTLED_MS[mode];
      const sockets = `${view?.readSocketCounts()} ${isSettled}`;
      const mayListen = definition.port !== null && (view === null || sockets !== listed || polls % POLLS_PER_LISTING === 0);
      listed = sockets;
      const takesOtherPort = isSettled && mustListen && definition.port === undefined && this.endpoint === null;
      if (mayListen && ((await this.#findEndpoint()) || (takesOtherPort && (await this.#chooseEndpoint(settledMs, signal))))) return null;
      if (isSettled && !mustListen) return null;
    }
    const others = this.listening().map((endpoint) => endpoint.port);
    return `it does not listen on port ${port}${others.length === 0 ? '' : `, but on ${others.join(' and ')}`}`;
  }

  /** The lowest port comes first. */
  listening(): readonly Endpoint[] {
    const all = this.machine.view?.listeningEndpoints().toSorted((a, b) => a.port - b.port) ?? [];
    return all.filter(({ port }, i) => !this.takenPorts.has(port) && port !== all[i - 1]?.port);
  }

  async #findEndpoint(): Promise<boolean> {
    const port = this.endpoint?.port ?? this.options.port;
    const found = (this.machine.view === null ? await this.#probe(port) : this.listening()).find((each) => each.port === port);
    this.endpoint = found ?? this.endpoint;
    return found !== undefined;
  }

  /** For a service that does not read `PORT`. A single port gets no request. */
  async #chooseEndpoint(settledMs: number, signal: AbortSignal): Promise<boolean> {
    const all = this.listening().filter(({ port }) => port < FIRST_EPHEMERAL_PORT || settledMs >= ANY_PORT_MS);
    const page = all.length > 1 ? await findFirstPage(this.machine, all, signal) : null;
    this.endpoint = page?.endpoint ?? all[0] ?? null;
    return this.endpoint !== null;
  }

  async #probe(port: number): Promise<readonly Endpoint[]> {
    for (const host of [LOOPBACK, '::1']) {
      const socket = await this.machine.connect({ host, port }).catch(() => null);
      socket?.destroy();
      if (socket !== null) return [{ host, port }];
    }
    return [];
  }
}
