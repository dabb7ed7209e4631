/**
 * Makes a failing fault schedule smaller, on simulated and real systems alike. It first removes faults (ddmin: Zeller and
 * Hildebrandt, Simplifying and Isolating Failure-Inducing Input, IEEE TSE 28(2), 2002), then shortens the remaining
 * faults, then the run. The caller runs each scenario that is yielded, and answers whether it fails.
 */
import type { Fault } from '../fault.ts';
import type { Scenario } from '../scenario.ts';

export type Candidates = Generator<Scenario, Scenario, boolean>;

/** A shorter fault may go unnoticed by the system. */
const SHORTEST_MS = 500;
/** Time after the last fault in which its effects can show. */
const AFTERMATH_MS = 2000;
/** A run is shortened only if its new length is below this fraction of the old one. */
const WORTH_IT = 0.8;

/** `failing` is known to fail. Returns a scenario that fails, and of which no single fault can be removed. */
export function* smallerSchedules(failing: Scenario): Candidates {
  // It may need no fault at all: then every fault is beside the point.
  const calm: Scenario = { ...failing, faults: [] };
  const fewest = failing.faults.length === 0 || (yield calm) ? calm : yield* fewestFaults(failing);
  return yield* shorterRun(yield* shorterFaults(fewest));
}

/** ddmin: afterwards, no single fault can be removed. */
function* fewestFaults(failing: Scenario): Candidates {
  let faults: readonly Fault[] = failing.faults;
  const withFaults = (some: readonly Fault[]): Scenario => ({ ...failing, faults: some });
  for (let parts = 2; faults.length >= 2; ) {
    const size = Math.ceil(faults.length / parts);
    const starts = Array.from({ length: Math.ceil(faults.length / size) }, (_, i) => i * size);
    const subsets: (readonly Fault[])[] = starts.map((start) => faults.slice(start, start + size));
    const complements = starts.map((start) => [...faults.slice(0, start), ...faults.slice(start + size)]);
    // Halves are each other's complements; single faults are left to the complements, which are what minimal means.
    const candidates = starts.length === 2 ? subsets : [...(size > 1 ? subsets : []), ...complements];
    let found: readonly Fault[] | null = null;
    for (const some of candidates) {
      if (!(yield withFaults(some))) continue;
      found = some;
      break;
    }
    if (found !== null) {
      parts = subsets.includes(found) ? 2 : Math.max(2, Math.min(found.length, starts.length - 1));
      faults = found;
    } else if (size === 1) break;
    else parts = Math.min(faults.length, parts * 2);
  }
  return withFaults(faults);
}

/** Halves the length of each fault as long as the schedule still fails. */
function* shorterFaults(scenario: Scenario): Candidates {
  let best = scenario;
  for (let i = 0; i < best.faults.length; i++) {
    for (;;) {
      const fault = best.faults[i] as Fault;
      const forMs = Math.round((fault.forMs ?? 0) / 2);
      if (forMs < SHORTEST_MS) break;
      const candidate = { ...best, faults: best.faults.map((other, at) => (at === i ? { ...fault, forMs } : other)) };
      if (!(yield candidate)) break;
      best = candidate;
    }
  }
  return best;
}

/** Ends the run soon after its last fault. */
function* shorterRun(scenario: Scenario): Candidates {
  const { faults, durationMs } = scenario;
  if (durationMs === undefined || faults.some(({ forMs, fault }) => forMs === undefined && fault !== 'restart')) return scenario;
  const end = Math.round(Math.max(0, ...faults.map(({ atMs, forMs = 0 }) => atMs + forMs)) + AFTERMATH_MS);
  if (end >= durationMs * WORTH_IT) return scenario;
  const candidate = { ...scenario, durationMs: end };
  return (yield candidate) ? candidate : scenario;
}
