/**
 * Tells another thread that a simulation advances. Code that loops for ever cannot be stopped from its own thread, so each
 * run notes its seed and its progress in a few words of memory, which the command line shares and watches. No run reads them.
 */

/** The words: what runs, its seed, and a number that changes whenever a run begins or simulated time passes. */
const [RUNNING, SEED, BEATS] = [0, 1, 2];
/** A whole cache line, so that threads do not slow each other down. */
export const PULSE_WORDS = 16;
/** In place of a seed: a step of the explorer. */
export const EXPLORING = -1;
const [NOTHING, A_SEED, AN_EXPLORATION] = [0, 1, 2];

let words: Int32Array = new Int32Array(PULSE_WORDS);

/** From now on the runs of this thread write to `shared`. */
export function sharePulse(shared: Int32Array): void {
  words = shared;
}

export function beat(): void {
  words[BEATS] = ((words[BEATS] as number) + 1) | 0;
}

export function beginRun(seed: number): void {
  beat();
  words[SEED] = seed;
  words[RUNNING] = seed === EXPLORING ? AN_EXPLORATION : A_SEED;
}

/** The seed of the run that this thread began last. */
export const runningSeed = (): number => (words[SEED] as number) >>> 0;

export function endRun(): void {
  words[RUNNING] = NOTHING;
}

/** Runs `work`, which has a time limit of its own, without being taken for an endless loop. */
export function withoutPulse<T>(work: () => T): T {
  const running = words[RUNNING] as number;
  words[RUNNING] = NOTHING;
  try {
    return work();
  } finally {
    beat();
    words[RUNNING] = running;
  }
}

/** Null if the thread of these words simulates nothing at the moment. */
export function readPulse(shared: Int32Array): { readonly seed: number; readonly beats: number } | null {
  const running = shared[RUNNING];
  if (running === NOTHING) return null;
  return { seed: running === A_SEED ? (shared[SEED] as number) >>> 0 : EXPLORING, beats: shared[BEATS] as number };
}
