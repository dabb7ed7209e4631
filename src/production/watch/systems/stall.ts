/**
 * Detects writes that wait while the server completes none. A single poll cannot tell a stall from a busy server, so writes
 * must be seen waiting in every poll for several seconds, with no progress in between.
 */
import type { Answer, ReportedFault } from '../polling/view.ts';

const STALL_MS = 4000;

/** Fewer writers than this, waiting for an application's lock, are ordinary contention. */
export const PILE_UP = 3;

/** Waiting for a row says little about other writes, until the waiters would fill a typical connection pool. */
const ROW_PILE_UP = 10;

/**
 * - `suspected`: writes wait, and only later polls can show whether the server makes progress.
 * - `partial`: writers keep waiting for a lock, but other writes commit, or could.
 */
export type Stall = 'none' | 'suspected' | 'partial' | 'confirmed';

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
  if (stalls.includes('partial')) return 'partial';
  return stalls.includes('suspected') ? 'suspected' : 'none';
}

/** Judges the writers that wait for an application's locks. Commits elsewhere, such as a heartbeat, do not help them. */
export class LockWaitDetector {
  readonly #tables = new StallDetector(PILE_UP);
  readonly #all = new StallDetector(ROW_PILE_UP);
  readonly #withoutCommits = new StallDetector(PILE_UP);
  readonly #lasting = new StallDetector(PILE_UP);

  /** `rowWaiters` identifies each statement, because a busy row always has a queue, which is healthy while it moves. */
  observe(tableWaiters: number, rowWaiters: readonly string[], progress: string, nowMs: number): Stall {
    const all = anyWaiters(tableWaiters + rowWaiters.length);
    const identified = [...anyWaiters(tableWaiters), ...rowWaiters.map((waiter) => `row ${waiter}`)];
    const partial = worstStall(this.#withoutCommits.observe(all, progress, nowMs), this.#lasting.observe(identified, '', nowMs));
    return worstStall(
      this.#tables.observe(anyWaiters(tableWaiters), progress, nowMs),
      this.#all.observe(all, progress, nowMs),
      partial === 'confirmed' ? 'partial' : partial,
    );
  }
}

/**
 * Adds a stall to the answer of a primary that shows no other reason against a commit. `hint` tells the operator where to look.
 * `commit` stays as it is: a stalled primary may resume at any moment, so it still counts towards a split brain.
 */
export function withStall(answer: Answer, stall: Stall, hint: string): Answer {
  const shouldCommit = answer.role === 'primary' && answer.heldBack === null && answer.commit?.can !== 'no';
  if (stall === 'none' || !shouldCommit || answer.membership === 'subscriber') return answer;
  if (stall === 'suspected') return { ...answer, mayBeStalled: true };
  const fault: ReportedFault =
    stall === 'partial'
      ? { state: 'degraded', reason: `has writers that keep waiting for a lock (${hint})` }
      : { state: 'cannot-write', reason: `has writes that wait while no commit ends (${hint})` };
  return { ...answer, faults: [...(answer.faults ?? []), fault] };
}
