/** Time and timers of a simulated process: its node's clock, which runs only as the simulated world does. */
import http from 'node:http';
import net from 'node:net';
import type { MeasureOptions } from 'node:perf_hooks';
import nodeTimers from 'node:timers';
import timersPromises from 'node:timers/promises';
import { currentFlow, inFlow } from '../network/flows.ts';
import { current, type Life, perLife, type Scheduled } from '../process/life.ts';
import { hiddenSymbol } from '../process/node-internals.ts';
import { simulateValue, whileSimulated } from '../process/replace.ts';
import { simulateTemporal } from './temporal.ts';

type Callback = (...args: readonly unknown[]) => unknown;

const LONGEST_MS = 2_147_483_647;
/** An immediate takes a little time: a program that waits in a loop of them must not stop the world. */
const IMMEDIATE_US = 2;

/** Timers by the numbers that they turn into. */
const byNumber = perLife(() => new Map<number, SimulatedTimeout>());

function checked(callback: unknown): Callback {
  if (typeof callback === 'function') return callback as Callback;
  const error = new TypeError(`The "callback" argument must be of type function. Received ${String(callback)}`);
  throw Object.assign(error, { code: 'ERR_INVALID_ARG_TYPE' });
}

/** Most such timers fire long after their request has ended. The stack would show only the simulator, and takes long to capture. */
function timeoutError(): DOMException {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  const error = new DOMException('The operation was aborted due to timeout', 'TimeoutError');
  Error.stackTraceLimit = stackTraceLimit;
  return error;
}

class SimulatedTimeout {
  readonly #life: Life;
  readonly #callback: () => unknown;
  readonly #ms: number;
  readonly #repeats: boolean;
  readonly #onFired: (() => readonly object[]) | undefined;
  #event: Scheduled | null = null;
  #referenced = true;
  #isCleared = false;
  #number = 0;
  /** Node's own `clearTimeout` asks: there is nothing more to do for it. */
  readonly _destroyed = true;

  constructor(life: Life, callback: () => unknown, ms: unknown, repeats: boolean) {
    this.#life = life;
    this.#callback = callback;
    const asked = Number(ms);
    this.#ms = asked >= 1 && asked <= LONGEST_MS ? Math.trunc(asked) : 1;
    this.#repeats = repeats;
    this.refresh();
    this.#onFired = life.watchTimer?.(this);
  }

  get delayMs(): number {
    return this.#ms;
  }

  get dueUs(): number | null {
    return this.#event?.atUs ?? null;
  }

  refresh(): this {
    if (this.#isCleared) return this;
    if (this.#event !== null) this.#event.run = null;
    this.#event = this.#life.schedule(this.#ms * 1000, () => {
      this.#event = null;
      if (this.#repeats) this.refresh();
      inFlow(this.#callback, this.#onFired && { ...currentFlow(), timers: this.#onFired() });
    });
    this.#event.isBackground = !this.#referenced;
    return this;
  }

  close(): this {
    this.#isCleared = true;
    if (this.#event !== null) this.#event.run = null;
    this.#event = null;
    return this;
  }

  /** Node's own `clearTimeout` sets it to null. */
  get _onTimeout(): (() => unknown) | null {
    return this.#isCleared ? null : this.#callback;
  }

  set _onTimeout(_: null) {
    this.close();
  }

  ref(): this {
    return this.#setReferenced(true);
  }

  unref(): this {
    return this.#setReferenced(false);
  }

  #setReferenced(referenced: boolean): this {
    this.#referenced = referenced;
    if (this.#event !== null) this.#event.isBackground = !referenced;
    return this;
  }

  hasRef(): boolean {
    return this.#referenced;
  }

  [Symbol.toPrimitive](): number {
    const known = byNumber(this.#life);
    if (this.#number === 0) {
      this.#number = known.size + 1;
      known.set(this.#number, this);
    }
    return this.#number;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

class SimulatedImmediate {
  readonly #event: Scheduled;

  constructor(life: Life, callback: () => unknown) {
    this.#event = life.schedule(IMMEDIATE_US, callback);
  }

  close(): void {
    this.#event.run = null;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function clears(owner: object, name: string): void {
  const original = Reflect.get(owner, name) as (timer: unknown) => void;
  const clear = (timer: unknown): void => {
    const life = current();
    if (timer instanceof SimulatedTimeout || timer instanceof SimulatedImmediate) timer.close();
    else if (life !== null) byNumber(life).get(Number(timer))?.close();
    else original(timer);
  };
  Reflect.set(owner, name, clear);
}

interface SleepOptions {
  readonly signal?: AbortSignal;
}

function sleep(life: Life, ms: unknown, value: unknown, { signal }: SleepOptions = {}): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      timer.close();
      const error = new Error('The operation was aborted', { cause: signal?.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    const end = (): void => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    };
    const timer = new SimulatedTimeout(life, end, ms, false);
    if (signal?.aborted === true) abort();
    else signal?.addEventListener('abort', abort, { once: true });
  });
}

function simulateTimers(): void {
  for (const owner of [nodeTimers, globalThis]) {
    for (const [name, repeats] of [
      ['setTimeout', false],
      ['setInterval', true],
    ] as const)
      whileSimulated(owner, name, (life, [callback, ms, ...args]) => {
        const call = checked(callback);
        return new SimulatedTimeout(life, () => call(...args), ms, repeats);
      });
    whileSimulated(owner, 'setImmediate', (life, [callback, ...args]) => {
      const call = checked(callback);
      return new SimulatedImmediate(life, () => call(...args));
    });
    for (const name of ['clearTimeout', 'clearInterval', 'clearImmediate']) clears(owner, name);
  }
  whileSimulated(timersPromises, 'setTimeout', (life, [ms, value, options]) => sleep(life, ms, value, options as SleepOptions));
  whileSimulated(timersPromises, 'setImmediate', (life, [value, options]) => sleep(life, 1, value, options as SleepOptions));
  whileSimulated(timersPromises, 'setInterval', async function* (life, [ms, value, options]) {
    for (;;) yield await sleep(life, ms, value, options as SleepOptions);
  });
  whileSimulated(timersPromises.scheduler, 'wait', (life, [ms, options]) => sleep(life, ms, undefined, options as SleepOptions));
  whileSimulated(timersPromises.scheduler, 'yield', (life) => new Promise<void>((resolve) => new SimulatedImmediate(life, resolve)));
  whileSimulated(AbortSignal, 'timeout', (life, [ms]) => {
    const controller = new AbortController();
    new SimulatedTimeout(life, () => controller.abort(timeoutError()), ms, false);
    return controller.signal;
  });
}

interface IdleSocket {
  destroyed: boolean;
  timeout: number;
  _onTimeout(): void;
  once(name: 'timeout', callback: unknown): void;
  removeListener(name: 'timeout', callback: unknown): void;
  [timer: symbol]: SimulatedTimeout | null | undefined;
}

/** `node:net` has a list of real timers for sockets that fall idle. */
function simulateIdleSockets(): void {
  const timer = hiddenSymbol(new net.Socket(), 'timeout');
  whileSimulated(net.Socket.prototype, 'setTimeout', (life, [ms, callback], self) => {
    const socket = self as IdleSocket;
    if (socket.destroyed) return socket;
    socket.timeout = Number(ms);
    socket[timer]?.close();
    if (socket.timeout === 0) {
      if (callback !== undefined) socket.removeListener('timeout', callback);
      return socket;
    }
    socket[timer] = new SimulatedTimeout(life, () => socket._onTimeout(), ms, false);
    if (callback !== undefined) socket.once('timeout', callback);
    return socket;
  });
}

/** `Date` of a simulated process. Other code gets the real one, through the same name. */
function simulateDate(): void {
  const RealDate = Date;
  const now = (): number => {
    const life = current();
    return life === null ? RealDate.now() : Math.floor(life.dateMs);
  };
  const SimulatedDate = function (this: unknown, ...args: readonly unknown[]): unknown {
    if (new.target === undefined) return new RealDate(now()).toString();
    const target = new.target === (SimulatedDate as unknown) ? RealDate : new.target;
    return Reflect.construct(RealDate, args.length === 0 ? [now()] : args, target);
  };
  Object.defineProperties(SimulatedDate, Object.getOwnPropertyDescriptors(RealDate));
  Reflect.set(SimulatedDate, 'now', now);
  RealDate.prototype.constructor = SimulatedDate;
  Reflect.set(globalThis, 'Date', SimulatedDate);
  // The header `Date` comes from a clock that cannot be replaced; its text can.
  const prototype = http.OutgoingMessage.prototype as unknown as { _storeHeader(...args: readonly unknown[]): void };
  const { _storeHeader: store } = prototype;
  prototype._storeHeader = function (this: { sendDate: boolean; _header: string }, ...args) {
    Reflect.apply(store, this, args);
    if (current() !== null && this.sendDate)
      this._header = this._header.replace(/\r\nDate: [^\r]*/, `\r\nDate: ${new RealDate(now()).toUTCString()}`);
  };
}

/** Without a date, these take the time from the engine itself. */
function simulateFormats(): void {
  const { prototype } = Intl.DateTimeFormat;
  const { format, formatToParts } = Object.getOwnPropertyDescriptors(prototype);
  const dated =
    (work: Callback) =>
    (date: unknown = new Date()): unknown =>
      work(date);
  Object.defineProperty(prototype, 'format', {
    ...format,
    get(this: Intl.DateTimeFormat): unknown {
      const own = Reflect.apply(format.get as () => Callback, this, []);
      return current() === null ? own : dated(own);
    },
  });
  whileSimulated(prototype, 'formatToParts', (_, [date], self) =>
    dated((given) => Reflect.apply(formatToParts.value as Callback, self, [given]))(date),
  );
}

const uptimeMs = ({ nowUs, startUs }: Life): number => (nowUs - startUs) / 1000;

function simulatePerformance(): void {
  whileSimulated(performance, 'now', uptimeMs);
  simulateValue(performance, 'timeOrigin', (life) => life.timeOriginMs);
  const { mark, measure } = performance;
  whileSimulated(performance, 'mark', (life, [name, options]) =>
    Reflect.apply(mark, performance, [name as string, { startTime: uptimeMs(life), ...(options as object) }]),
  );
  whileSimulated(performance, 'measure', (life, [name, from, end]) => {
    const asked = from as MeasureOptions | string | undefined;
    const options: MeasureOptions =
      typeof asked === 'object' ? asked : { start: asked ?? 0, ...(end === undefined ? {} : { end: end as string }) };
    const until = options.end === undefined && options.duration === undefined ? { end: uptimeMs(life) } : {};
    return Reflect.apply(measure, performance, [name as string, { ...options, ...until }]);
  });
  simulateValue(performance, 'nodeTiming', () => ({ name: 'node', entryType: 'node', startTime: 0, duration: performance.now() }));
  whileSimulated(performance, 'toJSON', () => {
    const { nodeTiming, timeOrigin } = performance;
    return { nodeTiming, timeOrigin, eventLoopUtilization: performance.eventLoopUtilization() };
  });
  // A list that nobody reads in here, kept by real timers.
  whileSimulated(performance, 'markResourceTiming', () => undefined);
}

export function simulateClock(): void {
  simulateTimers();
  simulateIdleSockets();
  simulateDate();
  simulateTemporal();
  simulateFormats();
  simulatePerformance();
  whileSimulated(process, 'uptime', ({ nowUs, startUs }) => (nowUs - startUs) / 1_000_000);
  const { bigint } = process.hrtime;
  whileSimulated(process, 'hrtime', (life, [before]) => {
    const [seconds, nanoseconds] = (before ?? [0, 0]) as readonly [number, number];
    const us = Math.round(life.nowUs) - seconds * 1_000_000 - nanoseconds / 1000;
    return [Math.floor(us / 1_000_000), (us % 1_000_000) * 1000];
  });
  const exact = (): bigint => {
    const life = current();
    return life === null ? bigint() : BigInt(Math.round(life.nowUs)) * 1000n;
  };
  Reflect.set(process.hrtime, 'bigint', exact);
}
