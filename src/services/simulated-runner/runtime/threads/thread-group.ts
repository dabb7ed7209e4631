/** The threads of one simulated process, and what they have in common. Each thread is a `Life`. */
import type { ResourceLimits } from 'node:worker_threads';
import type { Life } from '../process/life.ts';
import { OrderedEvents } from './delays.ts';

/** A life's own values of `node:worker_threads`. */
export interface Thread {
  readonly group: ThreadGroup;
  readonly threadId: number;
  readonly threadName: string;
  readonly resourceLimits: ResourceLimits;
  readonly environmentData: Map<unknown, unknown>;
  /** Orders what other threads send to it without a port. Nothing arrives before its start. */
  readonly events: OrderedEvents;
  parentPort: object | null;
  workerData: unknown;
}

export class ThreadGroup {
  /** The threads that have not ended, by `threadId`. */
  readonly lives = new Map<number, Life>();
  lastThreadId = 0;

  constructor(main: Life) {
    this.lives.set(0, main);
  }

  get hasStartedThreads(): boolean {
    return this.lastThreadId > 0;
  }
}

const threads = new WeakMap<Life, Thread>();

export function addThread(life: Life, thread: Thread): Thread {
  threads.set(life, thread);
  thread.group.lives.set(thread.threadId, life);
  return thread;
}

/** A life that no `Worker` has started is the main thread of its process. */
export const threadOf = (life: Life): Thread =>
  threads.get(life) ??
  addThread(life, {
    group: new ThreadGroup(life),
    threadId: 0,
    threadName: '',
    resourceLimits: {},
    environmentData: new Map(),
    events: new OrderedEvents(),
    parentPort: null,
    workerData: null,
  });

/** State that all threads of a process share, created on first use. */
export function perProcess<T>(create: () => T): (life: Life) => T {
  const known = new WeakMap<ThreadGroup, T>();
  return (life) => {
    const { group } = threadOf(life);
    const value = known.get(group) ?? create();
    known.set(group, value);
    return value;
  };
}
