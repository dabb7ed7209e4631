/** What an experiment needs of a cluster, whether it runs in real time (`live-run.ts`) or in the simulator (`simulated-driver.ts`). */
import type { Value } from '../../../../base/core/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import type { Completion } from '../../../../verdicts/workloads/index.ts';
import { type Task, wait } from './tasks.ts';

/** A connection carries one operation at a time. */
export interface Connection {
  /** Null if the protocol's own client chooses the server. */
  readonly node: string | null;
  /** True if its reads show the node's own copy. The target promises nothing about those, except that they converge. */
  readonly local: boolean;
  /** Counts the connections of one node and kind from 0. Number 0 of the ordinary ones belongs to the node's pinned client. */
  readonly number: number;
}

export interface Request {
  readonly f: 'read' | 'write';
  readonly key: number;
  readonly value?: number;
}

export interface Answer extends Completion {
  /** The node that answered, if the connection has none. */
  readonly server?: string;
}

export interface Driver {
  /**
   * Where ordinary operations go. `pinned`: to the node that the experiment names. `either`: the protocol's own client can
   * also choose the server. `roaming`: it always does, because it needs the answers of several servers.
   */
  readonly placement: 'pinned' | 'either' | 'roaming';
  /** True if reads of a node's own copy differ from ordinary reads. */
  readonly hasLocalReads: boolean;
  /** The pauses of the clients that every experiment has are this many times as long as usual. */
  readonly slowdown: number;
  /** The longest time for which a partition is extended to let the majority take over. */
  readonly failoverMs: number;
  /** True once the run has to end as soon as it can. */
  readonly aborted: boolean;
  nowMs(): number;
  after(ms: number, work: () => void): void;
  /** The number of connections of this kind that may be busy at once, not counting that of the pinned client. */
  concurrency(node: string | null, local: boolean): number;
  /** The name under which the user finds this key in the cluster. */
  keyName(key: number): Value;
  /** Calls `done` later, within the time-out of an operation. */
  send(connection: Connection, request: Request, done: (answer: Answer) => void): void;
  /** Null if it is unknown. */
  leader(): string | null;
  /** Begins faults whose targets are resolved, and records them. Returns the reason if they are not in force. `heal` follows in any case. */
  inject(faults: readonly Fault[]): Task<string | null>;
  /** Ends all faults. Throws if that fails. */
  heal(): Task;
}

const POLL_MS = 100;

/** Sleeps for `ms`, or until the run is aborted or `isOver` returns true. */
export function* sleep(driver: Driver, ms: number, isOver?: () => boolean): Task {
  const endMs = driver.nowMs() + ms;
  for (let leftMs = ms; leftMs > 0.01 && !driver.aborted && isOver?.() !== true; leftMs = endMs - driver.nowMs())
    yield* wait((resume) => driver.after(Math.min(leftMs, POLL_MS), resume));
}
