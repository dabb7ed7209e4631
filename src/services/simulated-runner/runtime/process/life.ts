/**
 * One life of a simulated process: its clock, its randomness, and what it still has to do. An event runs out with all its
 * `nextTick`s and microtasks before the next one begins, so whose code runs is one variable: `current()`.
 * What a process began may still be continued by the real event loop, even after the run. Its async context gives it away:
 * it then runs as a stray process, which has no disk and no network, and whose timers never fire.
 */
import { AsyncLocalStorage, AsyncResource, executionAsyncId } from 'node:async_hooks';
import type { Readable } from 'node:stream';
import { stripVTControlCharacters } from 'node:util';
import { LightconeError, Random } from '../../../../base/core/index.ts';
import type { Advice } from '../advice.ts';
import { currentFlow, inFlow } from '../network/flows.ts';
import { EPOCH_MS, USUAL_CLOCK, type WallClock } from '../time/wall-clock.ts';
import { Agenda, type Scheduled } from './agenda.ts';
import { callingPackages, wayForwardFor } from './calling-packages.ts';
import { drain, uncaught } from './node-internals.ts';
import type { Wiretap } from './wiretap.ts';

export { EPOCH_MS, type Scheduled };

/** The async type of an event that one process has posted to another. Its trigger is the code that did so. */
export const POSTED = 'posted';

const LONGEST_PRINT = 2000;
const MOST_RECENT_PRINTS = 100;

let running: Life | null = null;
let refused: LightconeError | null = null;
const listeners: ((life: Life | null) => void)[] = [];

let isOutside = false;

/** True in the async context of everything that a simulated process began. */
const begunInSimulation = new AsyncLocalStorage<boolean>();
let stray: Life | null = null;
/** The async context of no process. */
const emptyContext = new AsyncResource('simulated');

/** The process whose code runs now; null: the real world. */
export function current(): Life | null {
  if (running !== null || isOutside || begunInSimulation.getStore() !== true) return running;
  stray ??= new StrayLife('what a simulated program left behind', {}, 0, 0);
  return stray;
}

/** Marks the asynchronous work that `work` begins as that of a simulated process. */
export const markSimulated = <T>(work: () => T): T => begunInSimulation.run(true, work);

/** True while the simulation runs a process; false for the real world and for a stray process. */
export const isSimulating = (): boolean => running !== null;

/** `listener` hears whose code runs next. */
export const onSwitch = (listener: (life: Life | null) => void): void => void listeners.push(listener);

/** The process whose globals, patches and module cache are in place. `outside` leaves them there. */
let placed: Life | null = null;

function place(life: Life | null): void {
  placed = life;
  for (const listener of listeners) listener(life);
}

function enter(life: Life | null, hasUserCode: boolean): void {
  running = life;
  if (hasUserCode) place(life);
}

/** Does `work` as the real world, in the middle of what a process does. */
export function outside<T>(work: () => T): T {
  const [inside, wasOutside] = [running, isOutside];
  running = null;
  isOutside = true;
  try {
    return begunInSimulation.run(false, work);
  } finally {
    running = inside;
    isOutside = wasOutside;
  }
}

/** Like `outside`, and with the real globals, functions and module cache in place of those of the process. It costs two switches. */
export function whollyOutside<T>(work: () => T): T {
  const life = placed;
  return outside(() => {
    if (life !== null) place(null);
    try {
      return work();
    } finally {
      if (life !== null) enter(life, true);
    }
  });
}

/** The run means nothing from here on, whatever the program makes of this error. */
export function stopRun(error: LightconeError): LightconeError {
  refused ??= error;
  return error;
}

/** A program asked for something that is not simulated; `instead` is the way out. */
export function refuse(who: string, what: string, instead: Advice | string): LightconeError {
  const packages = callingPackages();
  const caller = packages.length === 0 ? '' : ` (called by the package ${packages.join(', for ')})`;
  const chosen = wayForwardFor(packages) ?? instead;
  const { text: nextStep, ...details } = typeof chosen === 'string' ? { text: chosen } : chosen;
  const problem = `${who} uses ${what}${caller}, which is not simulated`;
  const data = { node: who, what, problem, nextStep, ...details, ...(packages.length === 0 ? {} : { packages }) };
  return stopRun(new LightconeError('LC_NOT_SIMULATED', `${problem}: ${nextStep}`, data));
}

/** The error that made the run invalid, or null. */
export const refusal = (): LightconeError | null => refused;

/** The same, and forgotten. */
export function takeRefusal(): LightconeError | null {
  const taken = refused;
  refused = null;
  return taken;
}

export const sleep = (life: Life, ms: number): Promise<void> => new Promise((resolve) => life.schedule(ms * 1000, resolve));

/** Something that each life has for itself, made when it is first asked for. */
export function perLife<T>(make: (life: Life) => T): (life: Life) => T {
  const known = new WeakMap<Life, { readonly it: T }>();
  return (life) => {
    const found = known.get(life) ?? { it: make(life) };
    known.set(life, found);
    return found.it;
  };
}

function runToEnd(work: () => void): void {
  // What an error left behind has to run out too: it would run as somebody else's.
  for (let next = work, done = false; !done; next = drain) {
    try {
      markSimulated(next);
      done = next === drain;
    } catch (error) {
      uncaught(error);
    }
  }
}

export interface UncaughtError {
  readonly error: unknown;
  readonly text: string;
  readonly atUs: number;
  /** No listener took it. */
  readonly wasFatal: boolean;
}

/** The error whose listener began the code that runs. */
const handledError = new AsyncLocalStorage<UncaughtError | null>();

const describe = (error: unknown): string => (error instanceof Error ? `${error.name}: ${error.message}` : String(error));

/** Takes what a process prints, and the errors that it did not catch. */
export interface Listener {
  printed(method: string, text: string): void;
  failed(error: unknown): void;
}

/** Hears the signs that a process is set up wrongly. */
export interface Diagnostics {
  notePrinted(text: string, isError: boolean): void;
  /** Nobody listens at `destination`, which is a local port or the path of a Unix socket. */
  noteFailedConnection(life: Life, destination: number | string): void;
  /** What to do about a server that usually has this port, and cannot be reached. */
  adviceForPort(port: number, host?: string): string | undefined;
  /** The same with its setting. @internal */
  adviseOnPort(port: number, host?: string): Advice | undefined;
}

export interface WatchedTimer {
  readonly delayMs: number;
  /** Null: it has fired for the last time, or was cleared. */
  readonly dueUs: number | null;
}

/** What a process has open, apart from timers. */
export interface Handle {
  /** Whether it keeps the process alive. */
  hasRef(): boolean;
  /** The child that has it has ended. No process runs. */
  release(): void;
}

export interface Sink {
  /** False: nobody reads it any more. */
  (data: string | Uint8Array): unknown;
  end?(): void;
}

/** Where the standard streams of a child lead. Without `stdin` it reads nothing, and without a sink it writes to the node's log. */
export interface Stdio {
  stdin?: (() => Readable) | undefined;
  /** For `fs.readSync` of the standard input. Returns the number of bytes. */
  readSync?: ((into: Uint8Array) => number) | undefined;
  1?: Sink | undefined;
  2?: Sink | undefined;
}

export class Life {
  readonly name: string;
  env: { [name: string]: string | undefined };
  readonly random: Random;
  pid: number;
  /** The process or thread that has started it. Null: it is the main process of its node. */
  parent: Life | null = null;
  /** The main process of its node. */
  root: Life = this;
  /** Itself, or for a thread the process to which it belongs. */
  process: Life = this;
  /** The number of faults and signals that keep a child process from running. */
  stops = 0;
  /** The signal that has ended it. */
  signal: NodeJS.Signals | null = null;
  readonly handles = new Set<Handle>();
  stdio: Stdio = {};
  /** Microseconds of the node's own clock. */
  nowUs: number;
  /** When a child process was started, on that clock. `performance.now` and `process.uptime` count from there. */
  startUs = 0;
  clock: WallClock = USUAL_CLOCK;
  /** `performance.timeOrigin`. It stays as it is when the clock steps. */
  timeOriginMs = EPOCH_MS;
  /** Why it ended by itself; null while it runs. */
  ended: string | null = null;
  /** The error or the sentence that `ended` describes. */
  endedBy: unknown;
  /** The latest error that its code did not catch, also if a listener of `process` got it. */
  uncaught: UncaughtError | null = null;
  /** Its end does not end the run. So it runs its listeners of `exit`, and nothing that its code does afterwards has an effect. */
  isSupervised = false;
  /** Called within a supervised process when it has ended. */
  onEnded: () => void = () => undefined;
  /** Null while it runs, and after a signal. */
  exitCode: number | null = null;
  /** The uncaught error whose listener has made it exit. */
  exitCause: UncaughtError | null = null;
  /** The path of the module that it was started with. Null: the process does not belong to a service. */
  main: string | null = null;
  /** Null: nobody hears it, and an error ends it. */
  readonly listener: Listener | null;
  /** Takes each line that the process prints. */
  onLine: (line: string) => void = () => undefined;
  /** Called once, within the process, when it has nothing left to wait for. */
  onIdle: (() => void) | null = null;
  /** False for a real server, which needs no globals and modules of its own. Switching them is most of the cost of a short step. */
  hasUserCode = true;
  lastPrinted = '';
  /** The latest texts that it has printed, as they were. */
  readonly recentPrints: string[] = [];
  wiretap: Wiretap | null = null;
  diagnostics: Diagnostics | null = null;
  /** Gives the running code random numbers of its request, for one kind of use. Undefined: it gets those of the process. */
  requestRandom: ((use: string) => Random | undefined) | null = null;
  /** Of a main process: which of the node's workers, counted from 0, takes a connection. Undefined: any, as usual. */
  chooseWorker: ((client: number, port: number) => number | undefined) | null = null;
  /** Hears of each new timer. The function that it may return is called when the timer fires, and gives the `timers` of its flow. */
  watchTimer: ((timer: WatchedTimer) => (() => readonly object[]) | undefined) | null = null;
  readonly #agenda = new Agenda();
  #isExiting = false;

  constructor(name: string, env: { readonly [name: string]: string }, seed: number, nowUs: number, listener: Listener | null = null) {
    this.name = name;
    this.listener = listener;
    this.env = { ...env };
    this.random = new Random(seed, 'program');
    this.pid = this.random.between(100, 32_767);
    this.nowUs = nowUs;
  }

  /** Makes it a child. Without a `pid` of its own, it is a thread. */
  descendFrom(parent: Life, pid: number | null): void {
    const { root, clock, timeOriginMs, wiretap, diagnostics, requestRandom } = parent;
    Object.assign(this, { parent, root, clock, timeOriginMs, wiretap, diagnostics, requestRandom, isSupervised: true });
    this.pid = pid ?? parent.pid;
    if (pid === null) this.process = parent.process;
    this.startUs = pid === null ? parent.startUs : this.nowUs;
    if (pid !== null) this.timeOriginMs = this.dateMs;
    this.onLine = (line) => root.onLine(`[${this.name.slice(root.name.length + 1)}] ${line}`);
  }

  get isThread(): boolean {
    return this.process !== this;
  }

  get isStopped(): boolean {
    return this.stops > 0;
  }

  get dateMs(): number {
    return EPOCH_MS + this.clock.offsetMs + this.nowUs / 1000;
  }

  /** In [0, 1), 53 bits, as Math.random. */
  float(): number {
    const random = this.requestRandom?.('float') ?? this.random;
    return ((random.u32() >>> 5) * 67108864 + (random.u32() >>> 6)) / 9007199254740992;
  }

  schedule(delayUs: number, run: () => void): Scheduled {
    return this.#add(delayUs, run, new AsyncResource('simulated'));
  }

  #add(delayUs: number, run: () => void, context: AsyncResource): Scheduled {
    const event: Scheduled = {
      atUs: this.nowUs + Math.round(delayUs),
      run: () => context.runInAsyncScope(() => markSimulated(run)),
      isBackground: false,
    };
    this.#agenda.add(event);
    return event;
  }

  /** Schedules an event on behalf of another process or of the kernel. Of the caller's async context, only the flow goes with it. */
  post(delayUs: number, run: () => void): Scheduled {
    const [flow, triggerAsyncId] = [currentFlow(), executionAsyncId()];
    const inSameFlow = flow === undefined ? run : (): void => inFlow(run, flow);
    return emptyContext.runInAsyncScope(() => this.#add(delayUs, inSameFlow, new AsyncResource(POSTED, triggerAsyncId)));
  }

  /** Calls `release` when a child has ended. The main process takes its node's state with it. */
  atEnd(release: () => void): void {
    if (this.parent !== null) this.handles.add({ hasRef: () => false, release });
  }

  /** An event or a handle keeps it alive. */
  get hasWork(): boolean {
    for (const handle of this.handles) if (handle.hasRef()) return true;
    return this.#agenda.keepsProcessAlive;
  }

  /** When the next thing is due. */
  get nextUs(): number {
    return this.#agenda.next?.atUs ?? Number.POSITIVE_INFINITY;
  }

  /** The same, without events that were cancelled. */
  get dueUs(): number {
    while (this.#agenda.next?.run === null) this.#agenda.removeNext();
    return this.nextUs;
  }

  /** Does what is due; when the next thing is. */
  runDue(): number {
    for (;;) {
      const { next } = this.#agenda;
      if (next === undefined || this.ended !== null) return Number.POSITIVE_INFINITY;
      if (next.run !== null && next.atUs > this.nowUs) return next.atUs;
      this.runNext();
    }
  }

  /** Runs its earliest event. */
  runNext(): void {
    const next = this.#agenda.next as Scheduled;
    this.#agenda.removeNext();
    const { run } = next;
    next.run = null;
    if (run !== null) this.run(run);
  }

  /** `work` and all that follows from it at this instant. */
  run(work: () => void): void {
    const { hasUserCode } = this;
    enter(this, hasUserCode);
    try {
      markSimulated(() => runToEnd(work));
    } finally {
      enter(null, hasUserCode);
    }
  }

  /** Writes to its standard output (1) or error (2). Returns false if nobody reads that any more. */
  write(fd: 1 | 2, data: string | Uint8Array): boolean {
    return (this.parent !== null && this.ended !== null) || this.writeAfterEnd(fd, data);
  }

  /** The same for what Node.js itself writes about the end of a process. */
  writeAfterEnd(fd: 1 | 2, data: string | Uint8Array): boolean {
    const sink = this.stdio[fd];
    if (sink === undefined) this.print(typeof data === 'string' ? data : Buffer.from(data).toString());
    return sink?.(data) !== false;
  }

  /** Adds text to the log of the node, without colours and control characters. */
  print(text: string): void {
    const { root } = this;
    if (!root.hasExited && root.recentPrints.push(text) > MOST_RECENT_PRINTS) root.recentPrints.shift();
    this.lastPrinted = stripVTControlCharacters(text.slice(0, LONGEST_PRINT));
    root.lastPrinted = this.lastPrinted;
    for (const line of this.lastPrinted.split('\n')) if (line.trim() !== '') this.onLine(line.replace(/\p{Cc}/gu, ' ').trimEnd());
  }

  /** An error that nobody caught ends a process. */
  fails(error: unknown): void {
    this.wiretap?.uncaught(this, error);
    if (this.listener !== null) return this.listener.failed(error);
    this.noteUncaught(error, true);
    this.#end(error, 1);
  }

  noteUncaught(error: unknown, wasFatal: boolean): void {
    if (this.ended === null && this.uncaught?.wasFatal !== true)
      this.uncaught = { error, text: describe(error), atUs: this.nowUs, wasFatal };
  }

  /** The process ends without an uncaught error. `code` is null if a signal ends it. */
  exits(reason: unknown, code: number | null): void {
    this.wiretap?.uncaught(this, reason, code);
    if (this.listener !== null) return this.listener.failed(reason);
    if (this.ended === null && !this.#isExiting) this.exitCause = handledError.getStore() ?? null;
    this.#end(reason, code);
  }

  /** A signal or `terminate` ends a child, and none of its code runs any more. Any process may call it. */
  kill(signal: NodeJS.Signals): void {
    if (this.ended !== null) return;
    this.signal = signal;
    this.#end(`it was ended by ${signal}`, null);
  }

  /** Runs the listeners of an error that its code did not catch. Returns what `emit` returns; true also if a listener throws. */
  handle(error: unknown, emit: () => boolean): boolean {
    if (this.ended !== null) return true;
    this.noteUncaught(error, false);
    try {
      return handledError.run(this.uncaught, emit);
    } catch (thrown) {
      this.fails(thrown);
      return true;
    }
  }

  get hasExited(): boolean {
    return this.isSupervised && (this.ended !== null || this.root.ended !== null);
  }

  #end(reason: unknown, given: number | null): void {
    let code = given;
    if (this.isSupervised && this.ended === null && code !== null && !this.#isExiting) {
      this.#isExiting = true;
      try {
        // A listener can change the code that the parent gets.
        if (this.parent !== null) process.exitCode = code;
        process.emit('exit', code);
        if (this.parent !== null) code = Number(process.exitCode ?? code);
      } catch (error) {
        this.fails(error);
      }
    }
    if (this.ended !== null) return;
    this.ended = describe(reason);
    this.endedBy = reason;
    this.exitCode = code;
    if (this.isSupervised) this.onEnded();
  }
}

/** A process whose code the real event loop has called. Nothing that it schedules is ever run. */
export class StrayLife extends Life {
  override schedule(): Scheduled {
    return { atUs: Number.POSITIVE_INFINITY, run: null, isBackground: true };
  }
}
