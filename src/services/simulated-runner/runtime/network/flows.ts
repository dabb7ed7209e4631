/**
 * Which piece of a process's code wrote last to a connection. A piece begins where a server takes a connection, or with a timer, and
 * goes on behind each `await` and with each answer. So a database can tell code that waits for itself from code that waits for others.
 */
import { AsyncLocalStorage } from 'node:async_hooks';

interface Written {
  readonly flow: object | undefined;
  /** Counts all writes. */
  readonly number: number;
}

export interface Flow {
  /** The node whose connection the code serves, also behind a timer. Absent for work that the process began itself. */
  readonly client?: number | undefined;
  /** When the server accepted that connection. */
  readonly acceptedUs?: number | undefined;
  /** What `Life.watchTimer` has said of the timers that led to this code. */
  readonly timers?: readonly object[] | undefined;
}

const flows = new AsyncLocalStorage<Flow>();
const last = new Map<string, Written>();
let writes = 0;

export const currentFlow = (): Flow | undefined => flows.getStore();

/** Without a flow that it goes on with, `work` begins one. */
export const inFlow = <T>(work: () => T, flow: Flow = { ...currentFlow() }): T => flows.run(flow, work);

/** `connection`: the address and the port of the side that opened it. */
export const writtenTo = (connection: string): void => void last.set(connection, { flow: flows.getStore(), number: ++writes });

/** Nobody waits for an answer there any more, although the other side may not know it yet. */
export const leftBehind = (connection: string): void => void last.delete(connection);

/** Has the code that wrote to `first` written to `second` since, and not to `first` again? */
export function wentOnTo(first: string, second: string): boolean {
  const [before, after] = [last.get(first), last.get(second)];
  return before?.flow !== undefined && before.flow === after?.flow && before.number < after.number;
}
