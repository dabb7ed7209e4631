/**
 * A small counterexample for a register whose values repeat. `minimise` lets every other update take effect at any time,
 * so it has to keep each one that writes the value in question, which may be dozens. Here an acknowledged operation
 * fixes the value instead. What ended before it began cannot matter, nor can what began after the contradiction.
 */
import { NEVER } from '../trace/index.ts';
import type { Meter } from './budget.ts';
import { type Decide, minimise } from './minimise.ts';
import { CAS, READ, WRITE } from './model.ts';
import { type Part, subPart, weakenedPart, withMachine } from './part.ts';

export interface WindowCounterexample {
  /** The row of the operation that fixes the value. */
  readonly anchor: number;
  /** The rows of the later operations that contradict it, ascending. */
  readonly rows: readonly number[];
  readonly minimal: boolean;
}

/** How many operations before and after the contradiction a window reaches. */
const REACHES = [0, 1, 2, 3, 4, 6, 8, 16, 32];
const WINDOWS = REACHES.flatMap((back) => REACHES.map((on) => [back, on] as const)).sort(([a, b], [c, d]) => a + b - c - d);
const WINDOW_STEPS = 5000;

const fixesValue = (kind: number): boolean => kind === READ || kind === WRITE || kind === CAS;

/** Looks around `stuckAt`, the completion that no order got past. Null: no window there holds a contradiction. */
export function smallestWindow(part: Part, stuckAt: number, decide: Decide, meter: Meter): WindowCounterexample | null {
  const { kind, call, ret } = part;
  const stuck = ret.indexOf(stuckAt);
  if (stuck < 0) return null;
  const reach = (REACHES.at(-1) as number) + 1;
  const anchors: number[] = [];
  for (let i = stuck - 1; i >= 0 && anchors.length < reach; i--)
    if ((ret[i] as number) < stuckAt && fixesValue(kind[i] as number)) anchors.push(i);
  const ends = ret.filter((at) => at >= stuckAt && at !== NEVER).sort();
  const [from, to] = [call[anchors.at(-1) ?? 0] as number, ends[Math.min(reach, ends.length) - 1] as number];
  const near = [...kind.keys()].filter((i) => (ret[i] as number) >= from && (call[i] as number) <= to);
  const tryWindow = (anchor: number, end: number): WindowCounterexample | null => {
    const window = windowOf(part, near, anchor, end);
    const test = meter.rest(WINDOW_STEPS);
    const verdict = decide(window, test);
    if (!meter.spend(test.steps + near.length) || verdict !== 'violation') return null;
    return minimised(window, part.row[anchor] as number, decide, meter);
  };
  for (const [back, on] of WINDOWS) {
    const [anchor, end] = [anchors[back], ends[on]];
    if (anchor === undefined || end === undefined) continue;
    const found = tryWindow(anchor, end);
    if (found?.minimal === false) return withLaterAnchor(part, found, (later) => tryWindow(later, end));
    if (found !== null || meter.exhausted !== null) return found;
  }
  return null;
}

/** If the rows contradict each other whatever the anchor's value is, one of them may be the anchor of a minimal window. */
function withLaterAnchor(
  part: Part,
  found: WindowCounterexample,
  windowFrom: (anchor: number) => WindowCounterexample | null,
): WindowCounterexample {
  for (const row of found.rows.toReversed()) {
    const anchor = part.row.indexOf(row);
    const later = fixesValue(part.kind[anchor] as number) ? windowFrom(anchor) : null;
    if (later?.minimal === true && later.rows.length <= found.rows.length) return later;
  }
  return found;
}

/** The operations between the anchor and `end`, from the anchor's value on. Those that overlap either border are weakened. */
function windowOf(part: Part, near: readonly number[], anchor: number, end: number): Part {
  const { kind, a, b, call, ret, machine } = part;
  const inside = near.filter((i) => i !== anchor && (ret[i] as number) > (call[anchor] as number) && (call[i] as number) <= end);
  const kept = Uint8Array.from(inside, (i) => ((call[i] as number) > (ret[anchor] as number) && (ret[i] as number) <= end ? 1 : 0));
  const initial = (kind[anchor] === CAS ? b[anchor] : a[anchor]) as number;
  return weakenedPart(withMachine(subPart(part, inside), { ...machine, initial }), kept);
}

function minimised(window: Part, anchor: number, decide: Decide, meter: Meter): WindowCounterexample {
  const { part, members, minimal } = minimise(window, [], decide, meter);
  const explains = (initial: number): boolean =>
    decide(withMachine(part, { ...part.machine, initial }), meter.rest(WINDOW_STEPS)) === 'pass';
  const needsAnchor = [...new Set(part.a)].some(explains);
  return { anchor, rows: members.map((index) => part.row[index] as number).sort((x, y) => x - y), minimal: minimal && needsAnchor };
}
