/** A process of PostgreSQL on a scratch copy. */
import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Owner } from './local-programs.ts';

const POLL_MS = 50;
const KEPT_LOG_CHARACTERS = 64 * 1024;

export class PostgresProcess {
  /** Null: a signal has ended it, or it could not be started. */
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcess;
  #log = '';
  #isRunning = true;

  /** It gets none of this process's `PG...` variables. `input` is for the single-user mode. */
  constructor(program: string, args: readonly string[], folder: string, owner: Owner | null, input = '') {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('PG')));
    this.#child = spawn(program, args, { cwd: folder, env: { ...env, LC_ALL: 'C' }, stdio: ['pipe', 'ignore', 'pipe'], ...owner });
    this.#child.stdin?.on('error', () => undefined).end(input);
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#log = (this.#log + text).slice(-KEPT_LOG_CHARACTERS);
    });
    this.ended = new Promise<number | null>((resolve) => {
      this.#child.once('close', resolve).once('error', (error) => {
        this.#log += `FATAL:  ${error.message}\n`;
        resolve(null);
      });
    }).finally(() => {
      this.#isRunning = false;
    });
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  get isReady(): boolean {
    return /ready to accept read.only connections/.test(this.#log);
  }

  /** The errors in its log, each with its detail. */
  get errors(): readonly string[] {
    return [...this.#log.matchAll(/^(?:ERROR|FATAL|PANIC): +(.*)(?:\nDETAIL: +(.*))?/gm)].map(([, text, detail]) =>
      detail === undefined ? `${text}` : `${text}; ${detail}`,
    );
  }

  /** Why it has ended. */
  get failure(): string {
    return this.errors.at(-1) ?? (this.#log.trim().split('\n').at(-1) || 'it was killed');
  }

  /** Returns when the condition holds, or the process has ended. `tick` may throw. */
  async until(condition: () => boolean, tick: () => void): Promise<void> {
    while (this.#isRunning && !condition()) {
      tick();
      await Promise.race([this.ended, sleep(POLL_MS)]);
    }
    tick();
  }

  /** An immediate shutdown, because its files are removed anyway. */
  async stop(): Promise<void> {
    this.#child.kill('SIGQUIT');
    await this.ended;
  }
}
