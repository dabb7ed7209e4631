/**
 * Draws random fault schedules for real systems. Each fault lasts long enough to be noticed, and pauses let the system
 * recover. A schedule consists of rounds: one fault, sometimes two at once or one that flaps, then a pause. Half of the
 * faults affect the leader.
 */
import { checkFields, type OptionFields, type Random } from '../../../base/core/index.ts';
import type { Fault, FaultKind, Target } from '../fault.ts';
import { drawFault, oneWay, type Strength } from './draw-fault.ts';

export interface DrawOptions {
  readonly nodes: readonly string[];
  readonly durationMs: number;
  readonly kinds: readonly FaultKind[];
  /** The time in which the system detects a failure. Faults last from half of it to four times as long. Default 1000. */
  readonly timeoutMs?: number;
}

const DRAW_FIELDS: OptionFields<DrawOptions> = { nodes: 'refuse', durationMs: 'refuse', kinds: 'refuse', timeoutMs: 'refuse' };

/** Half of the faults of single nodes affect the current leader. */
function victim(random: Random, nodes: readonly string[]): Target {
  const turn = random.below(4);
  return turn < 2 ? 'leader' : turn === 2 ? random.pick(nodes) : random.pick(['follower', random.pick(nodes)]);
}

/** Strong enough to be noticed, weak enough that the system still serves. */
const strength: Strength = {
  lossRates: [0.02, 0.1, 0.3],
  delay(random) {
    const minMs = random.pick([5, 20, 60]);
    return { minMs, maxMs: minMs * random.between(1, 4) };
  },
  syncMs: (random) => random.pick([20, 100, 300]),
  jumpMs: (random) => random.between(-10_000, 10_000),
};

/** What nobody can do to a real node, or only who knows it. */
const undrawn: ReadonlySet<FaultKind> = new Set(['duplicate', 'reorder', 'torn-write', 'clock-drift', 'version', 'adversary', 'action']);

function one(random: Random, kind: FaultKind, nodes: readonly string[], atMs: number, forMs: number): Fault | null {
  if (undrawn.has(kind) || (kind === 'partition' && nodes.length < 2)) return null;
  // A lost disk is never a majority's: that no protocol survives.
  const mortal = kind === 'disk-loss' ? nodes.slice(-Math.max(1, (nodes.length - 1) >> 1)) : null;
  const target = (): Target => (mortal === null ? victim(random, nodes) : random.pick(mortal));
  // Leaders that hear nobody, or are heard by nobody, are where real systems differ most.
  if (kind === 'partition' && random.below(4) === 0) return { fault: kind, ...oneWay(random, target()), atMs, forMs };
  return drawFault(random, kind, { nodes, atMs, forMs, victim: target, strength, versions: [] });
}

/**
 * The same stream and options give the same schedule. All faults end before `durationMs`. Kinds that cannot be drawn are
 * ignored.
 */
export function drawSchedule(random: Random, options: DrawOptions): Fault[] {
  checkFields('drawSchedule', options, DRAW_FIELDS);
  const { nodes, durationMs, kinds, timeoutMs = 1000 } = options;
  const faults: Fault[] = [];
  if (kinds.length === 0 || nodes.length === 0) return faults;
  let atMs = random.between(timeoutMs >> 1, timeoutMs);
  while (atMs < durationMs) {
    const lastMs = durationMs - atMs - 1;
    const forMs = Math.max(1, Math.min(lastMs, random.between(timeoutMs >> 1, timeoutMs * 4)));
    const kind = random.pick(kinds);
    const drawn = one(random, kind, nodes, atMs, forMs);
    if (drawn !== null) faults.push(...(random.below(6) === 0 ? flapping(drawn, forMs) : [drawn]));
    if (random.below(4) === 0) {
      const offset = random.below(forMs);
      const second = one(random, random.pick(kinds), nodes, atMs + offset, Math.max(1, Math.min(lastMs - offset, forMs)));
      if (second !== null) faults.push(second);
    }
    atMs += forMs + random.between(timeoutMs >> 1, timeoutMs * 3);
  }
  return faults.sort((a, b) => a.atMs - b.atMs);
}

/** Repeats a fault four times in short intervals. This finds retries and elections that never settle. */
function flapping(fault: Fault, forMs: number): Fault[] {
  const turnMs = Math.floor(forMs / 4);
  if (fault.forMs === undefined || turnMs < 50 || (fault.fault !== 'partition' && fault.fault !== 'pause')) return [fault];
  return [0, 1, 2, 3].map((turn) => ({ ...fault, atMs: fault.atMs + turn * turnMs, forMs: turnMs >> 1 }));
}
