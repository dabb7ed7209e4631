/**
 * A minimal set of operations that contradict each other, by deletion. Violation is monotone: weakening more never adds
 * one. So the smallest part that is known to be one is taken first, and one pass over its operations is enough, in chunks that double
 * while they can go and halve when they cannot (k members of n need about k log n tests).
 */
import type { Meter } from './budget.ts';
import { type Part, weakenedPart } from './part.ts';

export type Decide = (part: Part, meter: Meter) => 'pass' | 'violation' | 'unknown';

/** Operations (flags) that may contain the contradiction. */
export type Suspects = () => Uint8Array;

export interface Minimised {
  /** The kept operations and the weakened ones that matter to them. */
  readonly part: Part;
  /** Indices of `part`, ascending. */
  readonly members: readonly number[];
  /** False when minimising ended before every member was shown to be necessary. */
  readonly minimal: boolean;
}

/** Steps for one test of the first pass; what takes longer counts as necessary until a later pass, over fewer operations and with ten times as many. */
const TEST_STEPS = 20_000;
const PASSES = 4;
/** The most steps to show that a window holds the contradiction. */
const WINDOW_STEPS = 2_000_000;

interface Kept {
  readonly part: Part;
  readonly flags: Uint8Array;
}

interface Pass extends Kept {
  readonly outcome: 'minimal' | 'undecided' | 'too large';
}

/**
 * Minimises `whole`, which must be a violation, within the first of `suspects` (the likeliest first) that is one, too. Gives up as soon
 * as more than `most` members are known to be necessary.
 */
export function minimise(whole: Part, suspects: readonly Suspects[], decide: Decide, meter: Meter, most = whole.count): Minimised {
  let { part, flags } = firstViolation(whole, suspects, decide, meter);
  let outcome: Pass['outcome'] = 'undecided';
  let testSteps = TEST_STEPS;
  for (let round = 0; round < PASSES && outcome === 'undecided' && meter.exhausted === null; round++) {
    ({ part, flags, outcome } = deletionPass({ part, flags }, decide, meter, testSteps, most));
    testSteps *= 10;
  }
  return { part, members: members(flags), minimal: outcome === 'minimal' };
}

/** The first that is shown to be a violation; those that take too long get ten times as many steps once all others were tried. */
function firstViolation(whole: Part, suspects: readonly Suspects[], decide: Decide, meter: Meter): Kept {
  let left = suspects;
  for (let steps = TEST_STEPS; left.length > 0 && steps <= WINDOW_STEPS; steps *= 10) {
    const open: Suspects[] = [];
    for (const suspected of left) {
      const kept = weaken(whole, suspected());
      const test = meter.rest(steps);
      const verdict = decide(kept.part, test);
      if (verdict === 'violation') return kept;
      if (!meter.spend(test.steps + kept.part.count)) return everything(whole);
      if (verdict === 'unknown') open.push(suspected);
    }
    left = open;
  }
  return everything(whole);
}

const everything = (part: Part): Kept => ({ part, flags: new Uint8Array(part.count).fill(1) });

function members(flags: Uint8Array): readonly number[] {
  const all: number[] = [];
  for (let i = 0; i < flags.length; i++) if (flags[i] === 1) all.push(i);
  return all;
}

/** The kept operations follow the weakened ones in the new part, in their order. */
function weaken(part: Part, kept: Uint8Array): Kept {
  const weakened = weakenedPart(part, kept);
  const count = members(kept).length;
  return { part: weakened, flags: new Uint8Array(weakened.count).fill(1, weakened.count - count) };
}

function deletionPass(from: Kept, decide: Decide, meter: Meter, testSteps: number, most: number): Pass {
  let { part, flags } = from;
  let left = members(flags);
  let chunk = Math.max(1, left.length >>> 1);
  let settled = 0; // how many of `left` are known (or taken) to be necessary
  let necessary = 0; // how many of those are known to be
  while (settled < left.length) {
    const size = Math.min(chunk, left.length - settled);
    const trial = flags.slice();
    for (const index of left.slice(settled, settled + size)) trial[index] = 0;
    const weakened = weaken(part, trial);
    const test = meter.rest(testSteps);
    const verdict = decide(weakened.part, test);
    if (!meter.spend(test.steps + size)) return { part, flags, outcome: 'undecided' };
    if (verdict === 'violation') {
      ({ part, flags } = weakened);
      left = members(flags);
      chunk = size * 2;
      continue;
    }
    if (size > 1) chunk = size >>> 1;
    else {
      settled++;
      if (verdict === 'pass') necessary++;
      if (necessary > most) return { part, flags, outcome: 'too large' };
    }
  }
  return { part, flags, outcome: necessary === settled ? 'minimal' : 'undecided' };
}
