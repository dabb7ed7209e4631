/** Whether the writers of a MongoDB primary make progress. The oplog shows that; the server's counters also count writes that time out. */
import { LockWaitDetector, PILE_UP, type Stall, StallDetector, worstStall } from '../stall.ts';
import type { SlowWrite } from './status.ts';

/** An idle primary adds an empty entry every 10 s, so the first entry after a pause of this length proves nothing. */
const IDLE_MS = 7000;

const isBlocked = ({ waitingForLock, waitingForFlowControl }: SlowWrite): boolean =>
  waitingForLock === true || waitingForFlowControl === true;

/** A write behind an open transaction yields after each conflict. A long scan yields far more often than it meets a conflict. */
const waitsForDocument = (write: SlowWrite): boolean => !isBlocked(write) && 2 * (write.writeConflicts ?? 0) > write.numYields;

export class WriterProgress {
  readonly #hanging = new StallDetector(PILE_UP);
  readonly #blocked = new LockWaitDetector();
  #oplog = { position: -1n, firstSeenMs: 0, lastSeenMs: 0 };
  #progress = '';

  observe(writes: readonly SlowWrite[], position: bigint, nowMs: number): Stall {
    if (position !== this.#oplog.position) {
      if (this.#oplog.lastSeenMs - this.#oplog.firstSeenMs < IDLE_MS) this.#progress = String(position);
      this.#oplog = { position, firstSeenMs: nowMs, lastSeenMs: nowMs };
    }
    this.#oplog.lastSeenMs = nowMs;
    const documentWaiters = writes.filter(waitsForDocument).map(({ opid }) => String(opid));
    const untilNextYield = writes.filter((write) => !waitsForDocument(write)).map(({ opid, numYields }) => `${opid} ${numYields}`);
    return worstStall(
      this.#hanging.observe(untilNextYield, this.#progress, nowMs),
      this.#blocked.observe(writes.filter(isBlocked).length, documentWaiters, this.#progress, nowMs),
    );
  }
}
