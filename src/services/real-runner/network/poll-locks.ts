/**
 * In a serial run, a lock lets only one instance of a worker run a read-only poll at a time. Otherwise, two instances that poll at the
 * same moment could both take the same job. The serial run would then contain the race too, so the comparison would miss that race.
 */
import { hasEffect, type ServiceStep } from '../../steps/index.ts';

/** A worker that finds a job may never write. Its lock is then released after this much real time. */
const LOCK_TIMEOUT_MS = 500;

interface PollLock {
  readonly node: number;
  readonly statement: string;
  readonly released: Promise<void>;
  release(): void;
}

export class PollLocks {
  isEnabled = false;
  /** The locks that are held, keyed by the service and the poll's statement. */
  readonly #locks = new Map<string, PollLock>();

  /** Acquires the lock for this poll. Waits while another instance has sent the same poll and may still claim a job. */
  async acquire(service: string, node: number, statement: string): Promise<void> {
    const key = `${service} ${statement}`;
    if (this.#locks.get(key)?.node === node) return;
    for (let other = this.#locks.get(key); other !== undefined; other = this.#locks.get(key)) await other.released;
    let resolve = (): void => undefined;
    const released = new Promise<void>((given) => {
      resolve = given;
    });
    const release = (): void => {
      clearTimeout(timer);
      this.#locks.delete(key);
      resolve();
    };
    const timer = setTimeout(release, LOCK_TIMEOUT_MS).unref();
    this.#locks.set(key, { node, statement, released, release });
  }

  /** Releases the instance's lock if the step is a poll that found no job, a commit, or an effect outside a transaction. */
  releaseAfter(step: ServiceStep, isRoutine: boolean): void {
    const isCommitted = !isRoutine && (step.kind === 'commit' || (hasEffect(step) && !step.isInTransaction));
    for (const { node, statement, release } of this.#locks.values())
      if (node === step.node && (isCommitted || (isRoutine && statement === step.statement))) release();
  }
}
