/**
 * Causal order: no replica receives a change before everything that its author knew when it was made. Changes that arrive
 * together have no order among themselves.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import { type Change, type Life, type ReplicaStep, Replicas } from './replica-steps.ts';
import { stepChecker } from './step-checker.ts';

export class CausalOrder {
  readonly #replicas = new Replicas();
  /** How much a replica knows of another one's changes: the first so many, without a gap. */
  readonly #covered = new WeakMap<Life, Map<Life, number>>();
  /** The number of received changes that had at least one cause. */
  tested = 0;

  /** Returns what is wrong, or null. */
  take(replica: string, step: ReplicaStep): string | null {
    const fresh = this.#replicas.take(replica, step);
    if (step.received === undefined) return null;
    const life = this.#replicas.life(replica);
    for (const change of fresh) {
      if (change.by === null || change.before === 0) continue;
      this.tested++;
      const missing = this.#missing(life, change.by, change.before);
      if (missing === null) continue;
      return `${replica} received ${change.name} before ${missing.name}, which ${change.by.replica} knew when it made ${change.name}`;
    }
    return null;
  }

  /** The first of another one's first changes that a replica lacks. */
  #missing(life: Life, author: Life, before: number): Change | null {
    const covered = getOrCreate(this.#covered, life, () => new Map<Life, number>());
    let next = covered.get(author) ?? 0;
    while (next < before && life.known.has(author.changes[next] as Change)) next++;
    covered.set(author, next);
    return next < before ? (author.changes[next] as Change) : null;
  }
}

export const causalOrder = stepChecker({
  name: 'causal-order',
  anomaly: 'effect-before-cause',
  create: () => new CausalOrder(),
  untested: 'no replica received a change that had a cause: nothing was tested',
});
