/** A real server and its files. One instance serves all runs of a thread, one after the other; each run starts new processes. */
import { readFileSync, rmSync, statfsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { CacheIsFull } from '../../../../base/node/cached-folder.ts';
import { findServer, type InstalledServer } from '../../../../clusters/adapters/index.ts';
import { EPOCH_MS, outside } from '../../runtime/process/life.ts';
import { USUAL_CLOCK, type WallClock } from '../../runtime/time/wall-clock.ts';
import { Conductor, type Order, type Outcome } from './conductor.ts';
import { captureFolder, type FileTree, NO_FILES, restoreFolder, temporaryRoot, writeServerFile } from './folders.ts';
import { buildNativeCode, type NativeCode } from './native.ts';
import type { ServerKind } from './servers.ts';

const STUCK_SECONDS = 20;
const SHUTDOWN_LIMIT_US = 600_000_000;
/** A server with threads first starts this long before its run. */
const HEAD_START_US = 10_000_000;
/** A server that fails with less room than this has probably run out of it. */
const LEAST_FREE_BYTES = 32e6;
/** The text of ENOSPC, and the field of PostgreSQL's error `disk_full`. */
const NO_SPACE = ['No space left on device', '\0C53100\0'];
const LOGGED_NO_SPACE = /No space left on device|\berror (number )?28\b/;
const A_YEAR_SECONDS = 31_536_000;

/** A server reads this file of its data folder, if it has one. */
export const STANDARD_INPUT = '.standard-input';

/** The CPU time that a server may use without any simulated time passing. As for the command, 0 turns the limit off. */
export function stuckSeconds(): number {
  const seconds = Number.parseFloat(process.env.LIGHTCONE_STUCK_SECONDS ?? '');
  if (seconds === 0 || seconds > A_YEAR_SECONDS) return A_YEAR_SECONDS;
  return seconds > 0 ? seconds : STUCK_SECONDS;
}

/** How one start differs from the usual one. */
export interface StartOptions {
  /** Replaces the arguments of its kind. */
  readonly args?: readonly string[];
  /** It may open connections, which the simulator then routes. */
  readonly mayDial?: boolean;
}

/** Its methods use real files and processes: simulated code calls them through `outside`. */
export class RealServer {
  readonly kind: ServerKind;
  readonly installed: InstalledServer;
  /** That of the node whose process it is. */
  clock: WallClock = USUAL_CLOCK;
  readonly #native: NativeCode;
  #conductor: Conductor | null = null;
  #empty = NO_FILES;
  #restoredFrom = NO_FILES;
  #isRunning = false;
  #nowUs = 0;

  /** Throws an Error that says what this machine lacks. */
  constructor(kind: ServerKind) {
    if (process.platform !== 'linux') throw new Error(`this needs Linux, not ${process.platform}`);
    this.kind = kind;
    this.installed = findServer(kind);
    this.#native = buildNativeCode(kind.hasThreads);
  }

  get label(): string {
    return this.installed.label;
  }

  /** Throws LC_ENVIRONMENT. */
  prepare(): void {
    if (this.#conductor?.isClosed === false) return;
    this.clock = USUAL_CLOCK;
    try {
      this.#conductor = new Conductor(this.#native);
      this.#empty = this.kind.createEmpty(this.installed.binary, this.#conductor, this.#native, this);
    } catch (error) {
      this.#conductor?.close();
      throw error instanceof LightconeError && 'engine' in error.data
        ? error
        : this.cannotRun((error as Error).message, error instanceof CacheIsFull);
    }
  }

  /** Kills the server, and replaces its files. The default is an empty database. */
  reset(files: FileTree = this.#empty): void {
    this.stop();
    const origin = this.#restoredFrom;
    // In case that it fails half way.
    this.#restoredFrom = NO_FILES;
    restoreFolder(this.#path('data'), files, origin);
    this.#restoredFrom = files;
  }

  /** Adds a file to the data folder, or replaces it. */
  writeFile(name: string, content: string): void {
    writeServerFile(this.#path('data', name), content);
  }

  /** Its files, for `reset`. Those of a server that runs are what a crash would leave, because all its processes are waiting. */
  captureFiles(): FileTree {
    return captureFolder(this.#path('data'), this.#restoredFrom);
  }

  /** Starts on the files that are there. A server that still runs is killed first, so the new one recovers from a crash. */
  start(seed: number, nowUs: number, { args = this.kind.args, mayDial = false }: StartOptions = {}): Outcome {
    this.stop();
    const { socket, lockFiles } = this.kind;
    for (const name of lockFiles) rmSync(this.#path('data', name), { force: true });
    const paths = [this.#path('data'), socket, this.#path('server.log'), this.installed.binary];
    const words = [Math.ceil(stuckSeconds() * 1000), Number(mayDial), ...paths, ...args];
    const outcome = this.carryOut({ kind: 'start', id: seed, data: Buffer.from(`${words.join('\0')}\0`) }, nowUs);
    const objection = this.kind.objectionTo?.(this.log) ?? null;
    if (objection !== null) throw this.cannotRun(objection);
    return outcome;
  }

  /** Like `start`, but early enough to be ready at `nowUs`. For files that no run has written to, whose times all lie before that. */
  startAhead(seed: number, nowUs: number, options?: StartOptions): Outcome {
    if (this.kind.hasThreads !== true) return this.start(seed, nowUs, options);
    const isReady = ({ listens }: Outcome): boolean => listens && (this.kind.isReady?.(this.log) ?? true);
    const outcome = this.runUntil(this.start(seed, nowUs - HEAD_START_US, options), isReady, nowUs);
    return outcome.failure === null ? this.carryOut({ kind: 'tick' }, nowUs) : outcome;
  }

  /** Lets time pass for a server without clients, until it `isDone`, has ended, waits for ever, or has reached `limitUs`. */
  runUntil(latest: Outcome, isDone: (outcome: Outcome) => boolean, limitUs: number): Outcome {
    let outcome = latest;
    while (outcome.wakeInUs !== null && this.#nowUs + outcome.wakeInUs < limitUs && !isDone(outcome))
      outcome = this.carryOut({ kind: 'tick' }, this.#nowUs + outcome.wakeInUs);
    return outcome;
  }

  /** The simulated time of the latest order. */
  get nowUs(): number {
    return this.#nowUs;
  }

  /** `nowUs` is simulated time. Throws LC_ENVIRONMENT. */
  carryOut(order: Order, nowUs: number): Outcome {
    this.#nowUs = nowUs;
    this.#isRunning = false;
    try {
      const outcome = (this.#conductor as Conductor).carryOut(order, EPOCH_MS * 1000 + nowUs, this.clock.offsetMs * 1000);
      this.#isRunning = order.kind !== 'stop' && outcome.failure === null;
      return outcome;
    } catch (error) {
      throw this.cannotRun((error as Error).message);
    }
  }

  stop(): void {
    try {
      if (this.#isRunning) this.carryOut({ kind: 'stop' }, this.#nowUs);
    } catch {
      // The server has ended with its conductor.
    }
  }

  /** Shuts the server down in order, and returns its files for `reset`. */
  shutDown(): FileTree {
    const limitUs = this.#nowUs + SHUTDOWN_LIMIT_US;
    const outcome = this.runUntil(this.carryOut({ kind: 'signal', id: this.kind.shutdownSignal }, this.#nowUs), () => false, limitUs);
    if (outcome.failure?.kind !== 'ended') throw this.cannotRun(`it does not shut down: ${this.lastLogLine()}`);
    return this.captureFiles();
  }

  /** Starts the server once, connects to it, and leaves nothing behind. Throws an Error that says why it does not start. */
  tryOut(): void {
    try {
      this.prepare();
      this.reset();
      const failure = this.startAhead(1, 0).failure ?? this.carryOut({ kind: 'open', id: 1 }, 0).failure;
      if (failure !== null) throw new Error(`it does not start: ${this.lastLogLine()}`);
    } catch (error) {
      throw error instanceof LightconeError ? new Error(String(error.data.reason)) : error;
    } finally {
      this.#conductor?.close();
    }
  }

  lastLogLine(): string {
    const lines = this.log.trim().split('\n');
    // Redis quotes a setting that it refuses on the line before its reason.
    if (lines.at(-2)?.startsWith('>>> ') === true) return lines.slice(-2).join(': ').slice('>>> '.length);
    // MongoDB logs each step of its shutdown after the reason for it.
    return (
      lines
        .slice(this.kind.hasThreads === true ? -100 : -5)
        .findLast((line) => /FATAL|PANIC|\[ERROR\] (?!Aborting)|"s":"[EF]"/.test(line)) ??
      lines.at(-1) ??
      ''
    );
  }

  /** Throws LC_ENVIRONMENT if this reply tells of a full disk, which is the real machine's and no fault of the program. */
  refuseFullDisk(reply: Buffer): void {
    // A server may already have removed the files of the statement that failed.
    if (NO_SPACE.some((sign) => reply.includes(sign)) && this.#freeBytes() < 100 * LEAST_FREE_BYTES) throw this.#diskIsFull();
    if (this.kind.storageErrors?.some((sign) => reply.includes(sign)) !== true) return;
    if (this.#freeBytes() < LEAST_FREE_BYTES || LOGGED_NO_SPACE.test(outside(() => this.log))) throw this.#diskIsFull();
  }

  get #root(): string {
    return this.#conductor === null ? outside(temporaryRoot) : dirname(this.#conductor.folder);
  }

  #freeBytes(): number {
    const { bavail, bsize } = outside(() => statfsSync(this.#root));
    return bavail * bsize;
  }

  #diskIsFull(): LightconeError {
    const reason = `the disk of ${this.#root} is full: make room, run fewer seeds at once, or name another folder in TMPDIR`;
    return new LightconeError('LC_ENVIRONMENT', `${this.label} cannot run in the simulator: ${reason}`, { engine: this.label, reason });
  }

  cannotRun(reason: string, hasOwnAdvice = false): LightconeError {
    if (!hasOwnAdvice && (/ENOSPC|No space left/.test(reason) || this.#freeBytes() < LEAST_FREE_BYTES)) return this.#diskIsFull();
    const advice = `name another build in ${this.kind.variable}${this.kind.hasThreads ? '' : ", or choose `engine: 'stand-in'`"}`;
    return new LightconeError(
      'LC_ENVIRONMENT',
      `${this.label} cannot run in the simulator${hasOwnAdvice ? `: ${reason}` : ` (${reason}): ${advice}`}`,
      {
        engine: this.label,
        reason,
      },
    );
  }

  /** Of its latest start. */
  get log(): string {
    return readFileSync(this.#path('server.log'), 'utf8');
  }

  #path(...names: readonly string[]): string {
    return join((this.#conductor as Conductor).folder, ...names);
  }
}
