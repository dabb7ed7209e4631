/** Whether the writers of a MongoDB primary make progress. The oplog shows that; the server's counters also count writes that time out. */
import { anyWaiters, PILE_UP, type Stall, StallDetector, worstStall } from '../stall.ts';
import type { SlowWrite } from './status.ts';

/** An idle primary adds an empty entry every 10 s, so the first entry after a pause of this length proves nothing. */
const IDLE_MS = 7000;

/** A write behind an open transaction yields after each conflict. A long scan yields far more often than it meets a conflict. */
const isBlocked = ({ waitingForLock, waitingForFlowControl, writeConflicts = 0, numYields }: SlowWrite): boolean =>
  waitingForLock === true || waitingForFlowControl === true || 2 * writeConflicts > numYields;

export class WriterProgress {
  readonly #hanging = new StallDetector(PILE_UP);
  readonly #blocked = new StallDetector(PILE_UP);
  #oplog = { position: -1n, firstSeenMs: 0, lastSeenMs: 0 };
  #progress = '';

  observe(writes: readonly SlowWrite[], position: bigint, nowMs: number): Stall {
    if (position !== this.#oplog.position) {
      if (this.#oplog.lastSeenMs - this.#oplog.firstSeenMs < IDLE_MS) this.#progress = String(position);
      this.#oplog = { position, firstSeenMs: nowMs, lastSeenMs: nowMs };
    }
    this.#oplog.lastSeenMs = nowMs;
    const untilNextYield = writes.map(({ opid, numYields }) => `${opid} ${numYields}`);
    return worstStall(
      this.#hanging.observe(untilNextYield, this.#progress, nowMs),
      this.#blocked.observe(anyWaiters(writes.filter(isBlocked).length), this.#progress, nowMs),
    );
  }
}
