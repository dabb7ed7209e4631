/**
 * Handles all time-outs with one periodic check, because a timer for each operation would cost as much as the operation.
 * If a client hangs beyond its own time-out, the outcome is recorded as unknown.
 */
import type { Completion } from '../../../verdicts/workloads/index.ts';

const SWEEP_MS = 20;

interface Slot {
  readonly deadlineMs: number;
  readonly late: () => void;
}

export class Deadlines {
  readonly #slots = new Set<Slot>();
  readonly #timer: NodeJS.Timeout;
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
    this.#timer = setInterval(() => this.#sweep(), SWEEP_MS);
  }

  /** The completion of `work`, or `LC_TIMEOUT` after `ms`. A thrown error gives an unknown outcome with the error's code. */
  answer(work: Promise<Completion>, ms: number): Promise<Completion> {
    return new Promise((resolve) => {
      const slot: Slot = { deadlineMs: this.#nowMs() + ms, late: () => resolve({ outcome: 'info', code: 'LC_TIMEOUT' }) };
      this.#slots.add(slot);
      const end = (completion: Completion): void => {
        this.#slots.delete(slot);
        resolve(completion);
      };
      work.then(end, (error: unknown) => end({ outcome: 'info', code: codeOf(error) }));
    });
  }

  close(): void {
    clearInterval(this.#timer);
    for (const { late } of this.#slots) late();
    this.#slots.clear();
  }

  #sweep(): void {
    const nowMs = this.#nowMs();
    for (const slot of this.#slots) {
      if (slot.deadlineMs > nowMs) continue;
      this.#slots.delete(slot);
      slot.late();
    }
  }
}

/** A stable name for an error: its code, otherwise its class. */
export function codeOf(error: unknown): string {
  const { code, name } = error as { readonly code?: unknown; readonly name?: unknown };
  if (typeof code === 'string' && code !== '') return code;
  return typeof name === 'string' ? name : 'ERROR';
}
