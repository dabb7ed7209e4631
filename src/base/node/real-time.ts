/**
 * The timers and the monotonic clock of Node.js, taken once when this module loads. A test that fakes the global ones then
 * does not stop a store or a client that runs in its process.
 */
import * as timers from 'node:timers';

export { performance } from 'node:perf_hooks';
export const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = timers;
export const { nextTick } = process;
