/**
 * The memory in which each thread of a command notes what it simulates (core/pulse.ts), and the watch that the main
 * thread keeps on it. A protocol or service that loops blocks its own thread, so only the main thread can end the command.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { EXPLORING, PULSE_WORDS, readPulse, sharePulse } from '../../../base/core/index.ts';

const KEY = 'lightcone.pulses';
/** Slot 0 is that of the command's thread. The others are for threads that run seeds or experiments. */
const SLOTS = 258;
/** After the slots: whether a violation was found, and its seed. */
const FOUND = SLOTS * PULSE_WORDS;
/** Then, for each slot: whether a seed of its thread has failed, and the first such seed. */
const FAILED = FOUND + 2;

/** Absent if the command runs without the main thread, as in tests. */
const memory = (): Int32Array | undefined => getEnvironmentData(KEY) as Int32Array | undefined;
const wordsOf = (all: Int32Array, slot: number): Int32Array => all.subarray(slot * PULSE_WORDS, (slot + 1) * PULSE_WORDS);

/** The runs of this thread are watched from now on. */
export function usePulseSlot(slot: number): void {
  const all = memory();
  if (all !== undefined) sharePulse(wordsOf(all, slot));
}

/** For a thread that has ended, perhaps in the middle of a run. */
export function clearPulseSlot(slot: number): void {
  const all = memory();
  if (all !== undefined) wordsOf(all, slot).fill(0);
}

/** The verdict is a violation, even if a run of the shrinking never ends. */
export function noteViolation(seed: number): void {
  memory()?.set([1, seed], FOUND);
}

/** The command's thread may be stuck in a later seed, and never read the result of this one. */
export function noteFailedSeed(slot: number, seed: number): void {
  const all = memory();
  if (all?.[FAILED + 2 * slot] === 0) all.set([1, seed], FAILED + 2 * slot);
}

/** The seed of the violation that was noted, or else the first seed before `stuckSeed` that has failed in any thread, or null. */
export function notedViolation(stuckSeed = 0): number | null {
  const all = memory();
  const seedAt = (at: number): number[] => (all === undefined || all[at] === 0 ? [] : [(all[at + 1] as number) >>> 0]);
  const failed = Array.from({ length: SLOTS }, (_, slot) => seedAt(FAILED + 2 * slot)).flat();
  const first = Math.min(...failed);
  return seedAt(FOUND)[0] ?? (first < stuckSeed ? first : null);
}

export interface StuckRun {
  /** `seed 7`, or `a step of the exploration`. */
  readonly what: string;
  /** Absent in an exploration. */
  readonly seed?: number;
}

/** Counts looks instead of reading a clock, so a process that was suspended does not seem stuck. */
export class PulseWatch {
  readonly #all = new Int32Array(new SharedArrayBuffer((FAILED + 2 * SLOTS) * Int32Array.BYTES_PER_ELEMENT));
  readonly #slots = Array.from({ length: SLOTS }, (_, slot) => ({ words: wordsOf(this.#all, slot), beats: 0, seed: 0, stillFor: 0 }));

  /** Threads that start from now on inherit the memory. */
  constructor() {
    setEnvironmentData(KEY, this.#all);
  }

  /** Looks at all threads. Returns whether a run has advanced since the last look. */
  look(): boolean {
    let hasAdvanced = false;
    for (const slot of this.#slots) {
      const pulse = readPulse(slot.words);
      slot.stillFor = pulse?.beats === slot.beats ? slot.stillFor + 1 : 0;
      Object.assign(slot, pulse);
      hasAdvanced ||= pulse !== null && slot.stillFor === 0;
    }
    return hasAdvanced;
  }

  /** Returns the run with the lowest seed that has stood still for `looks` looks, or null. */
  stuckRun(looks: number): StuckRun | null {
    const stuck = this.#slots.filter(({ stillFor }) => stillFor >= looks).map(({ seed }) => seed);
    if (stuck.length === 0) return null;
    const seed = Math.min(...stuck);
    return seed === EXPLORING ? { what: 'a step of the exploration' } : { what: `seed ${seed}`, seed };
  }
}
