/**
 * Remembers where each promise, tick and timer of a simulated process was made: in which request, and with which stack. It also tells
 * which promises the bytes from a socket settle. A driver settles the promise that it gave to its caller, so that finds the caller of
 * a statement even where a pool or a queue wrote it to the socket on behalf of somebody else.
 */

import { createHook, executionAsyncId } from 'node:async_hooks';
import { isSimulating, POSTED } from '../runtime/process/life.ts';
import type { Scope } from '../runtime/process/wiretap.ts';

export interface Origin<Request> {
  readonly request: Request | null;
  /** Its `stack` is formatted only when it is read, which few are. */
  readonly trace: { readonly stack?: unknown };
  /** What was running when this was made. */
  readonly parent: Origin<Request> | null;
  /** All that was made in the same callback or continuation, in order, including this. */
  readonly siblings: readonly Origin<Request>[];
  /** The promise that bytes from a socket settled, if this was made by code that awaited it, directly or through other promises. */
  readonly cause: Origin<Request> | null;
  /** Counts all origins. */
  readonly number: number;
}

const FRAMES = 48;

/** What follows at once from the bytes that a socket has read, before any microtask. */
interface Arrival<Request> {
  readonly request: Request | null;
  readonly settled: Origin<Request>[];
}

export class Origins<Request> {
  readonly #origins = new Map<number, Origin<Request>>();
  #arrival: Arrival<Request> | null = null;
  /** Within a scope, it takes the place of what the async context says. */
  #parent: Origin<Request> | null = null;
  #count = 0;
  #siblings: Origin<Request>[] = [];
  /** For each promise of a `then` or an `await`, the promise that it waits for. */
  readonly #awaited = new Map<number, number>();
  /** The cause of the code that settled each promise. */
  readonly #causes = new Map<number, Origin<Request>>();
  readonly #hook = createHook({
    init: (id, type, triggerId) => {
      // A parser of HTTP lives as long as its connection, and runs the code of many requests.
      if (!isSimulating() || type.startsWith('HTTP')) return;
      this.#origins.set(id, this.here(type === POSTED ? triggerId : undefined));
      if (type === 'PROMISE' && triggerId !== executionAsyncId()) this.#awaited.set(id, triggerId);
    },
    before: () => {
      this.#siblings = [];
    },
    promiseResolve: (id) => {
      const origin = this.#origins.get(id);
      if (origin === undefined) return;
      this.#arrival?.settled.push(origin);
      const cause = this.#arrival === null ? this.#cause() : origin;
      if (cause === null) this.#causes.delete(id);
      else this.#causes.set(id, cause);
    },
  });

  #cause(): Origin<Request> | null {
    return this.#causes.get(this.#awaited.get(executionAsyncId()) ?? 0) ?? null;
  }

  start(): void {
    this.#hook.enable();
  }

  stop(): void {
    this.#hook.disable();
  }

  watch<T>(work: () => T): T {
    this.start();
    try {
      return work();
    } finally {
      this.stop();
    }
  }

  /** The origin of the code that runs now. */
  here(parentId = executionAsyncId()): Origin<Request> {
    const parent = this.#parent ?? this.#origins.get(parentId) ?? null;
    const trace = {};
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = FRAMES;
    Error.captureStackTrace(trace);
    Error.stackTraceLimit = stackTraceLimit;
    const request = parent === null ? (this.#arrival?.request ?? null) : parent.request;
    const origin = { request, trace, parent, siblings: this.#siblings, cause: this.#cause(), number: ++this.#count };
    this.#siblings.push(origin);
    return origin;
  }

  /** What is made within this scope descends from `origin`. */
  scopeOf(origin: Origin<Request>): Scope {
    return (work) => {
      const outer = this.#parent;
      this.#parent = origin;
      try {
        return work();
      } finally {
        this.#parent = outer;
      }
    };
  }

  /**
   * A socket is about to hand over bytes, which belong to `request` if they are one. `done` gets the origins of the promises that
   * they settle. Ticks run before microtasks, and pg reports a broken connection in a tick, so it waits for two.
   */
  arrive(request: Request | null, done: (settled: readonly Origin<Request>[]) => void): void {
    const arrival = { request, settled: [] };
    this.#arrival = arrival;
    process.nextTick(() =>
      process.nextTick(() => {
        if (this.#arrival === arrival) this.#arrival = null;
        done(arrival.settled);
      }),
    );
  }
}
