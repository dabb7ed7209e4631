/** How long it takes until one thread sees what another has done. The delays come from the seed, so that races between threads show. */
import { AsyncResource } from 'node:async_hooks';
import { captureScope } from '../network/scopes.ts';
import type { Life, Scheduled } from '../process/life.ts';

const FASTEST_US = 10;
const USUAL_SLOWEST_US = 200;
/** Now and then the operating system does not run the other thread at once. */
const PREEMPTED_ONE_IN = 10;
const PREEMPTED_SLOWEST_US = 3000;

export function drawDelayUs({ random }: Life): number {
  const isPreempted = random.between(1, PREEMPTED_ONE_IN) === 1;
  return random.between(FASTEST_US, isPreempted ? PREEMPTED_SLOWEST_US : USUAL_SLOWEST_US);
}

/** As in Node.js, the events of a port or a `Worker` have the async context in which it was created. Only their scope is the sender's. */
export function captureContext(): (run: () => void) => void {
  const context = new AsyncResource('simulated');
  return (run) => {
    context.runInAsyncScope(captureScope(), undefined, run);
  };
}

/** Events for another thread that arrive in the order in which they were sent. */
export class OrderedEvents {
  #lastDueUs: number;

  constructor(earliestUs = 0) {
    this.#lastDueUs = Math.ceil(earliestUs);
  }

  /** The event does not keep the receiver alive: its port or its `Worker` decides that. */
  post(sender: Life, receiver: Life, run: () => void): Scheduled {
    this.#lastDueUs = Math.max(this.#lastDueUs, Math.ceil(sender.nowUs) + drawDelayUs(sender));
    const event = receiver.post(this.#lastDueUs - Math.ceil(sender.nowUs), run);
    event.isBackground = true;
    return event;
  }
}
