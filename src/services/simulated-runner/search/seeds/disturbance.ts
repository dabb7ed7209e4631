/**
 * Real delays and garbage collections at random moments. A run that is simulated as a whole does not notice them. One that
 * leaves the simulation may: it reads a real clock, or acts when something is collected.
 */
import { garbageCollector } from '../../run/garbage.ts';
import { onSwitch } from '../../runtime/process/life.ts';

/** Of the events of a run, one in so many is followed by a delay, or by a collection. */
const DELAY_EVERY = 50;
const COLLECTION_EVERY = 2000;
const LONGEST_MS = 0.5;

/** Null while runs are not disturbed. */
let collect: (() => void) | null = null;

onSwitch((life) => {
  if (life !== null || collect === null) return;
  if (Math.random() * DELAY_EVERY < 1) for (const end = performance.now() + LONGEST_MS * Math.random(); performance.now() < end; );
  if (Math.random() * COLLECTION_EVERY < 1) collect();
});

export function disturbed<T>(work: () => T): T {
  collect = garbageCollector();
  try {
    return work();
  } finally {
    collect = null;
  }
}
