/**
 * Faults that come again: written once, with `everyMs` and `untilMs`, carried out as one fault a turn. So every turn has
 * its own targets and its own evidence, and a failing run can be made smaller turn by turn.
 */
import { type Fault, momentaryFaults } from './fault.ts';
import type { Validator } from './validate.ts';

/** A fault as people write it. */
export type FaultInput = Fault & {
  /** The fault repeats at this interval, measured from start to start. */
  readonly everyMs?: number;
  /** The latest time at which a repetition starts. */
  readonly untilMs?: number;
};

const MOST_TURNS = 1000;

/** Throws LC_SCENARIO where the turns of a fault have no end, overlap, or are too many. */
export function checkRepetition(fault: FaultInput, path: string, validator: Validator): void {
  const { fault: kind, atMs, forMs, everyMs, untilMs } = fault;
  if (everyMs === undefined && untilMs === undefined) return;
  if (everyMs === undefined) return validator.refuse(`${path}.everyMs`, 'is required with `untilMs`', undefined);
  if (untilMs === undefined) return validator.refuse(`${path}.untilMs`, 'is required with `everyMs`', undefined);
  if (untilMs < atMs) validator.refuse(`${path}.untilMs`, `must be at least atMs, ${atMs}`, untilMs);
  const turns = Math.floor((untilMs - atMs) / everyMs) + 1;
  if (turns > MOST_TURNS)
    validator.refuse(`${path}.everyMs`, `must be long enough for at most ${MOST_TURNS} turns until \`untilMs\``, everyMs);
  if (momentaryFaults.includes(kind)) return;
  if (forMs === undefined) validator.refuse(`${path}.forMs`, 'is required with `everyMs`', undefined);
  if (forMs >= everyMs) validator.refuse(`${path}.forMs`, `must be less than everyMs, ${everyMs}`, forMs);
}

/** One fault a turn. First turns keep the places of their faults, so that what is said about `faults[i]` is true of the scenario as written. */
export function everyTurn(faults: readonly FaultInput[]): Fault[] {
  const first: Fault[] = [];
  const later: Fault[] = [];
  for (const { everyMs = Number.POSITIVE_INFINITY, untilMs = 0, ...fault } of faults as readonly FaultInput[]) {
    first.push(fault as Fault);
    for (let turn = 1; fault.atMs + turn * everyMs <= untilMs; turn++) later.push({ ...fault, atMs: fault.atMs + turn * everyMs } as Fault);
  }
  return [...first, ...later];
}
