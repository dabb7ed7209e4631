/** Runs the members of a folder as processes, and starts one again when it dies. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import * as nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';
import type { ErrorCode } from '../../../base/core/index.ts';
import type { ServerConfig } from './config.ts';
import { heapOptions } from './heap-options.ts';

export type MemberReport =
  | { readonly kind: 'log'; readonly line: string }
  | { readonly kind: 'listening' | 'ready' | 'removed' }
  | { readonly kind: 'failed'; readonly code: ErrorCode; readonly message: string };

/** `died`: the process ended without saying why, and will be started again. After `removed` and `failed` it stays down. */
export type MemberEvent = MemberReport | { readonly kind: 'died'; readonly cause: string; readonly restartMs: number };

const FIRST_RESTART_MS = 1000;
const LAST_RESTART_MS = 30_000;
const STOP_TIMEOUT_MS = 4000;

const siblingModule = (name: string): string =>
  fileURLToPath(new URL(`./${name}${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url));

/** The arguments of Node.js that run a member. */
export function memberArguments(config: ServerConfig): string[] {
  return [siblingModule('member-process'), JSON.stringify(config)];
}

export class MemberProcess {
  readonly #config: () => ServerConfig;
  readonly #heapMb: number;
  readonly #onEvent: (event: MemberEvent) => void;
  #child: ChildProcess | undefined;
  #restart: NodeJS.Timeout | undefined;
  #restartMs = FIRST_RESTART_MS;
  #isFinal = false;

  constructor(config: () => ServerConfig, heapMb: number, onEvent: (event: MemberEvent) => void) {
    this.#config = config;
    this.#heapMb = heapMb;
    this.#onEvent = onEvent;
    this.#start();
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  async stop(): Promise<void> {
    this.#isFinal = true;
    clearTimeout(this.#restart);
    const child = this.#child;
    if (child === undefined) return;
    const force = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
    child.kill('SIGTERM');
    await once(child, 'close');
    clearTimeout(force);
  }

  #start(): void {
    const [script = '', ...args] = memberArguments(this.#config());
    const cache = nodeModule.getCompileCacheDir?.();
    const child = fork(script, args, {
      execArgv: heapOptions(this.#heapMb),
      env: cache === undefined ? process.env : { NODE_COMPILE_CACHE: cache, ...process.env },
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    this.#child = child;
    child.on('message', (report: MemberReport) => {
      if (report.kind === 'ready') this.#restartMs = FIRST_RESTART_MS;
      if (report.kind === 'failed' || report.kind === 'removed') this.#isFinal = true;
      this.#onEvent(report);
    });
    child.on('error', (error) => this.#onEvent({ kind: 'log', line: error.message }));
    child.once('close', (code, signal) => {
      this.#child = undefined;
      if (this.#isFinal) return;
      this.#onEvent({ kind: 'died', cause: signal ?? `exit code ${code}`, restartMs: this.#restartMs });
      this.#restart = setTimeout(() => this.#start(), this.#restartMs);
      this.#restartMs = Math.min(2 * this.#restartMs, LAST_RESTART_MS);
    });
  }
}
