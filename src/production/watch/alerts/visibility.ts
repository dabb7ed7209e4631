/**
 * Were acknowledged writes visible everywhere in time? A write is missed if somebody who began to read later than that
 * still saw an older value. It is decided a few seconds after it was acknowledged, and only if somebody read by then.
 */
import type { CanaryOperation } from '../polling/observation.ts';

const DECIDED_MS = 5000;

interface Write {
  readonly value: number;
  readonly answeredMs: number;
  isRead: boolean;
  isMissed: boolean;
}

export interface Decided {
  readonly writes: number;
  readonly missed: number;
}

export class Visibility {
  readonly #withinMs: number;
  /** In the order in which they were written, those without an answer too: a read may show them. */
  #writes: Write[] = [];

  constructor(withinMs: number) {
    this.#withinMs = withinMs;
  }

  /** What is decided by now, since the call before. */
  take(operations: readonly CanaryOperation[], nowMs: number): Decided {
    for (const { f, outcome, value, answeredMs } of [...operations].sort((a, b) => a.calledMs - b.calledMs))
      if (f === 'write' && value !== null && outcome !== 'fail') {
        const isKnown = outcome === 'ok';
        this.#writes.push({ value, answeredMs: isKnown ? answeredMs : Number.POSITIVE_INFINITY, isRead: false, isMissed: false });
      }
    for (const { f, outcome, value, calledMs } of operations) if (f === 'read' && outcome === 'ok') this.#read(value, calledMs);
    const decided = this.#writes.filter(({ answeredMs }) => answeredMs + DECIDED_MS <= nowMs);
    const last = this.#writes.indexOf(decided.at(-1) as Write);
    this.#writes = this.#writes.slice(last + 1);
    const counted = decided.filter(({ isRead }) => isRead);
    return { writes: counted.length, missed: counted.filter(({ isMissed }) => isMissed).length };
  }

  /** A value that is not known any more is older than all that are. */
  #read(value: number | null, calledMs: number): void {
    const shown = this.#writes.findLastIndex((write) => write.value === value);
    this.#writes.forEach((write, i) => {
      if (write.answeredMs + this.#withinMs >= calledMs) return;
      write.isRead = true;
      if (i > shown) write.isMissed = true;
    });
  }
}
