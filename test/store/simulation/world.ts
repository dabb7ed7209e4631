/** Simulated time. Each event belongs to one process, and runs with all its microtasks before the next one. */
import { Random } from '../../../src/base/core/index.ts';
import type { Disk } from './disk.ts';
import type { Network } from './network.ts';

export class Violation extends Error {
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(message);
    this.invariant = invariant;
  }
}

export interface Machine {
  host: string;
  disk: Disk;
  clockOffsetMs: number;
  /** The process to which its address leads. */
  process: SimulatedProcess | null;
}

export class SimulatedProcess {
  readonly machine: Machine;
  readonly disk: Disk;
  /** Processes with different host names cannot see whether the other is alive, like containers. */
  readonly hostname: string;
  isAlive = true;
  /** While it is frozen: the events that wait for it. */
  backlog: (() => void)[] | null = null;
  /** Called before one of its next disk operations takes effect. */
  interruption: { operations: number; readonly run: () => void } | null = null;

  constructor(machine: Machine, hostname: string) {
    this.machine = machine;
    this.disk = machine.disk;
    this.hostname = hostname;
  }
}

export interface Event {
  readonly atMs: number;
  readonly order: number;
  readonly process: SimulatedProcess | null;
  run: (() => void) | null;
}

const isBefore = (a: Event, b: Event): boolean => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
const drainMicrotasks = (process as unknown as { _tickCallback(): void })._tickCallback;

export class World {
  static active: World | null = null;
  readonly random: Random;
  /** Otherwise only syncs take time, and the calls of a process that is about to be interrupted. That makes a seed cheaper. */
  readonly hasSlowCalls: boolean;
  network!: Network;
  nowMs = 0;
  /** Null: the operator and the clients. */
  current: SimulatedProcess | null = null;
  events = 0;
  failure: Error | null = null;
  readonly #heap: Event[] = [];
  #order = 0;

  constructor(seed: number) {
    this.random = new Random(seed, 'store');
    this.hasSlowCalls = this.random.below(5) === 0;
  }

  after(delayMs: number, run: () => void, process = this.current): Event {
    const event = { atMs: this.nowMs + delayMs, order: this.#order++, process, run };
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && isBefore(event, heap[(at - 1) >> 1] as Event); at = (at - 1) >> 1) heap[at] = heap[(at - 1) >> 1] as Event;
    heap[at] = event;
    return event;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  thaw(process: SimulatedProcess): void {
    const backlog = process.backlog ?? [];
    process.backlog = null;
    for (const run of backlog) this.after(0, run, process);
  }

  fail(error: Error): void {
    this.failure ??= error;
  }

  /** It must be called from a macrotask, because only there can microtasks be drained. */
  runUntil(isDone: () => boolean): void {
    World.active = this;
    while (this.failure === null && !isDone()) {
      const { atMs, process, run } = this.#pop();
      if (run === null || process?.isAlive === false) continue;
      this.nowMs = atMs;
      if (process?.backlog) {
        process.backlog.push(run);
        continue;
      }
      this.current = process;
      this.events++;
      try {
        run();
        drainMicrotasks();
      } catch (error) {
        this.fail(error as Error);
      }
    }
    World.active = null;
  }

  #pop(): Event {
    const heap = this.#heap;
    const first = heap[0] as Event;
    const last = heap.pop() as Event;
    if (heap.length === 0) return first;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Event, heap[child] as Event)) child++;
      if (!isBefore(heap[child] as Event, last)) break;
      heap[at] = heap[child] as Event;
      at = child;
    }
    heap[at] = last;
    return first;
  }
}

export const world = (): World => World.active as World;
