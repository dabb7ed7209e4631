/**
 * A counterexample for operations that ran one after the other. They have only one order, so the model simply runs them,
 * and the first wrong answer is the contradiction. No search is needed, and the state stands for all that came before.
 */
import type { Value } from '../../base/core/index.ts';
import { NEVER } from '../trace/index.ts';
import { ILLEGAL } from './model.ts';
import type { Part } from './part.ts';

export interface WrongAnswer {
  /** Its index in the part, which is also the number of operations before it. */
  readonly index: number;
  /** The state that those leave, if the model can show it. */
  readonly state: Value | undefined;
}

/** The limit for models whose states grow, because each state is kept. */
const GROWING_MAX = 2000;

/** Null if operations overlap before an answer is wrong. */
export function firstWrongAnswer({ count, kind, a, b, call, ret, machine }: Part): WrongAnswer | null {
  const most = machine.registers || machine.counts === true ? count : Math.min(count, GROWING_MAX);
  let state = machine.initial;
  for (let index = 0; index < most; index++) {
    if (ret[index] === NEVER || (ret[index] as number) > (call[index + 1] ?? NEVER)) return null;
    const next = machine.step(state, kind[index] as number, a[index] as number, b[index] as number);
    if (next === ILLEGAL) return { index, state: machine.show?.(state) };
    state = next;
  }
  return null;
}
