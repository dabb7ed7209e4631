/**
 * In a serial run, the instances of a worker take turns at a poll that only reads. Workers that poll at the same moment could otherwise
 * both take one job. The serial run would then contain the race that it is compared with, and the search would pass.
 */
import { hasEffect, type ServiceStep } from '../../steps/index.ts';

/** A worker that finds a job may never write. Its turn then ends after this much real time. */
const LONGEST_TURN_MS = 500;

interface Turn {
  readonly node: number;
  readonly statement: string;
  readonly ended: Promise<void>;
  end(): void;
}

export class PollTurns {
  isEnabled = false;
  /** The instance that may currently poll, keyed by the service and the poll's statement. */
  readonly #turns = new Map<string, Turn>();

  /** Resolves when no other instance is between this poll and the claim of the job that the poll has found. */
  async take(service: string, node: number, statement: string): Promise<void> {
    const key = `${service} ${statement}`;
    if (this.#turns.get(key)?.node === node) return;
    for (let other = this.#turns.get(key); other !== undefined; other = this.#turns.get(key)) await other.ended;
    let resolve = (): void => undefined;
    const ended = new Promise<void>((given) => {
      resolve = given;
    });
    const end = (): void => {
      clearTimeout(timer);
      this.#turns.delete(key);
      resolve();
    };
    const timer = setTimeout(end, LONGEST_TURN_MS).unref();
    this.#turns.set(key, { node, statement, ended, end });
  }

  /** A turn ends when the poll has found no job, or when the instance has made a lasting change. */
  note(step: ServiceStep, isRoutine: boolean): void {
    const isLasting = !isRoutine && (step.kind === 'commit' || (hasEffect(step) && !step.isInTransaction));
    for (const { node, statement, end } of this.#turns.values())
      if (node === step.node && (isLasting || (isRoutine && statement === step.statement))) end();
  }
}
