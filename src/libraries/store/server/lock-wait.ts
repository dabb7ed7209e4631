/** The time after a restore in which no lock is granted, because a holder of the lost store may not know of its loss yet. */
import { performance, setTimeout } from '../../../base/node/real-time.ts';
import { ErrorStatus, GrpcCode } from '../messages/index.ts';
import type { ReplicatedStore } from './replicated-store.ts';

const POLL_MS = 200;

export const cancelled = new ErrorStatus(GrpcCode.CANCELLED, 'context canceled');

/** False for a lease from a backup: its key may still be first in a queue, although the lost store has passed that lock on. */
export function mayAcquire({ state }: ReplicatedStore, id: bigint): boolean {
  const lease = state.leases.get(id);
  return lease !== undefined && !state.isRestored(lease);
}

/** Holds a call until the wait or its `lease` has ended. Resolves with an error if the call cannot go on. */
export async function holdDuringLockWait(
  store: ReplicatedStore,
  lease: bigint | undefined,
  signal: AbortSignal,
): Promise<ErrorStatus | null> {
  do {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS).unref());
    // It fails without a leader, and once the member has stopped.
    const error = await new Promise<ErrorStatus | null>((resolve) => store.read(() => null, resolve));
    if (error) return error;
    if (signal.aborted) return cancelled;
  } while (store.state.lockWaitSeconds > 0 && (!lease || store.state.leases.has(lease)));
  return null;
}

export class LockWait {
  readonly #store: ReplicatedStore;
  readonly #seconds: number | undefined;
  readonly #log: (line: string) => void;
  /** Any moment at which this member has seen the restored state is later than the restore. */
  #sinceMs: number | null = null;
  #isEnding = false;

  /** `seconds` replaces the time that the state asks for. */
  constructor(store: ReplicatedStore, seconds: number | undefined, log: (line: string) => void) {
    this.#store = store;
    this.#seconds = seconds;
    this.#log = log;
  }

  tick(): void {
    const { state, isLeader } = this.#store;
    if (state.lockWaitSeconds === 0 || this.#isEnding) return;
    const seconds = this.#seconds ?? state.lockWaitSeconds;
    if (this.#sinceMs === null)
      this.#log(`grants no lock for up to ${seconds} s, until those from before the restore have expired (--restore-wait-s changes that)`);
    this.#sinceMs ??= performance.now();
    if (!isLeader || performance.now() - this.#sinceMs < 1000 * seconds) return;
    this.#isEnding = true;
    this.#store.write({ endLockWait: {} }, () => {
      this.#isEnding = false;
      if (this.#store.state.lockWaitSeconds === 0) this.#log('grants locks again');
    });
  }
}
