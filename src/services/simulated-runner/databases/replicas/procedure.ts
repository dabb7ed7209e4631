/**
 * Work that spans several nodes and takes simulated time, such as a fail-over. It is a generator that yields the microseconds for
 * which it sleeps. Promises would not do: their callbacks would run as part of whichever process is next.
 */
import type { NodeId } from '../../../../base/core/index.ts';
import type { FaultControls } from '../../../../simulator/index.ts';
import type { Life } from '../../runtime/process/life.ts';

export type Procedure<Result = void> = Generator<number, Result, void>;

/** The current process of a node, with what administers it. */
export interface Administered<Agent> {
  readonly id: NodeId;
  process: { readonly life: Life; readonly agent: Agent } | null;
}

const FIRST_POLL_MS = 10;
/** The pauses of a wait grow to this share of the time that it has lasted. */
const POLL_SHARE = 1 / 8;

/** Runs it between the steps of the nodes. Call this between two steps, too. */
export function runProcedure(controls: FaultControls, procedure: Procedure): void {
  const { done, value } = procedure.next();
  if (done !== true) controls.after(value, () => runProcedure(controls, procedure));
}

export function* sleepMs(ms: number): Procedure {
  yield Math.max(0, ms) * 1000;
}

/** Calls `work` in a step of the node. Returns null if the node is down or paused. */
export function* onNode<Agent, Result>(
  controls: FaultControls,
  { id, process }: Administered<Agent>,
  work: (agent: Agent) => Result,
): Procedure<Result | null> {
  if (process === null || !controls.isUp(id)) return null;
  let result: Result | null = null;
  const scheduled = process.life.schedule(0, () => {
    result = work(process.agent);
  });
  controls.wake(id);
  yield 1;
  scheduled.run = null;
  return result;
}

/** Polls until `condition` holds. Returns false if `limitMs` pass first. */
export function* waitUntil(condition: () => Procedure<boolean> | boolean, limitMs = Number.POSITIVE_INFINITY): Procedure<boolean> {
  for (let waitedMs = 0; waitedMs < limitMs; ) {
    const answer = condition();
    if (typeof answer === 'boolean' ? answer : yield* answer) return true;
    const pauseMs = Math.max(FIRST_POLL_MS, Math.floor(waitedMs * POLL_SHARE));
    waitedMs += pauseMs;
    yield* sleepMs(pauseMs);
  }
  return false;
}
