/** The files that are read to find secrets only decide what a report hides. They are no input of a simulated run or of a cached result. */

/** Runs `read` on the real file system, without a trace in the simulator's log of reads. */
export let unobserved = <T>(read: () => T): T => read();

/** The simulator calls this before it intercepts the file system. */
export function setUnobserved(bypass: typeof unobserved): void {
  unobserved = bypass;
}
