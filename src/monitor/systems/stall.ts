/**
 * Detects writes that wait while the server completes none. A single poll cannot tell a stall from a busy server, so writes
 * must be seen waiting in every poll for several seconds, with no progress in between.
 */
import type { Answer } from '../polling/view.ts';

const STALL_MS = 4000;

/** Fewer writers than this, waiting for an application's lock, are ordinary contention. */
export const PILE_UP = 3;

/** `suspected`: writes wait, and only later polls can show whether the server makes progress. */
export type Stall = 'none' | 'suspected' | 'confirmed';

export class StallDetector {
  readonly #minimumWaiters: number;
  #progress: string | null = null;
  #waitingSinceMs: ReadonlyMap<string, number> = new Map();

  constructor(minimumWaiters = 1) {
    this.#minimumWaiters = minimumWaiters;
  }

  /** `waiters` identifies each waiting write. `progress` is any text that changes when the server completes work. */
  observe(waiters: readonly string[], progress: string, nowMs: number): Stall {
    const hasAdvanced = this.#progress !== null && this.#progress !== progress;
    const earlier = hasAdvanced ? new Map<string, number>() : this.#waitingSinceMs;
    this.#progress = progress;
    this.#waitingSinceMs = new Map(waiters.map((waiter) => [waiter, earlier.get(waiter) ?? nowMs]));
    if (hasAdvanced || waiters.length < this.#minimumWaiters) return 'none';
    const stalled = [...this.#waitingSinceMs.values()].filter((sinceMs) => nowMs - sinceMs >= STALL_MS);
    return stalled.length >= this.#minimumWaiters ? 'confirmed' : 'suspected';
  }
}

/** Identifies waiters only by their number, so that clients that time out and try again continue the same stall. */
export const anyWaiters = (length: number): readonly string[] => Array.from({ length }, (_, i) => String(i));

export function worstStall(...stalls: readonly Stall[]): Stall {
  if (stalls.includes('confirmed')) return 'confirmed';
  return stalls.includes('suspected') ? 'suspected' : 'none';
}

/**
 * Adds a stall to the answer of a primary that shows no other reason against a commit. `hint` tells the operator where to look.
 * `commit` stays as it is: a stalled primary may resume at any moment, so it still counts towards a split brain.
 */
export function withStall(answer: Answer, stall: Stall, hint: string): Answer {
  const shouldCommit = answer.role === 'primary' && answer.heldBack === null && answer.commit?.can !== 'no';
  if (stall === 'none' || !shouldCommit || answer.membership === 'subscriber') return answer;
  if (stall === 'suspected') return { ...answer, mayBeStalled: true };
  const reason = `has writes that wait while no commit ends (${hint})`;
  return { ...answer, faults: [...(answer.faults ?? []), { state: 'cannot-write', reason }] };
}
