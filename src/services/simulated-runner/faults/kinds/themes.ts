/**
 * The themes that kinds of several files share. Faults hide each other's bugs: a kill also frees the connection that a reset has
 * leaked. So most seeds have one theme (swarm testing, Groce et al. 2012).
 */
import type { Theme } from '../fault-kind.ts';

/** The faults of links and processes, at random times. */
export const general: Theme = { share: 2, aimed: 0, timedCounts: [1, 2, 3, 5, 8] };
/** A request or its answer is late. */
export const delays: Theme = { share: 3, aimed: 3, isSequential: true };
/** A process dies at a request. */
export const crashes: Theme = { share: 2, aimed: 2 };
