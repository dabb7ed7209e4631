/**
 * Strong eventual consistency (Shapiro et al. 2011): replicas that know the same changes show the same value, in whatever
 * order the changes came. Whether all changes arrive in the end is what `convergence` checks.
 */
import { equalValues, type Value } from '../../../base/core/index.ts';
import { showValue } from '../story.ts';
import { type Life, type ReplicaStep, Replicas } from './replica-steps.ts';
import { stepChecker } from './step-checker.ts';

const NAMED_MAX = 6;

/** The first value that was shown for a set of changes. */
interface Shown {
  readonly life: Life;
  /** The set is the first so many changes of `life`. */
  readonly length: number;
  readonly value: Value;
}

export class StrongConvergence {
  readonly #replicas = new Replicas();
  readonly #first = new Map<string, Shown>();
  /** Values that were compared with that of another replica. */
  tested = 0;

  /** Returns what is wrong, or null. */
  take(replica: string, step: ReplicaStep): string | null {
    this.#replicas.take(replica, step);
    if (step.shows === undefined) return null;
    const life = this.#replicas.life(replica);
    const { high, low, changes } = life;
    const set = `${changes.length},${high},${low}`;
    const first = this.#first.get(set);
    if (first === undefined) {
      this.#first.set(set, { life, length: changes.length, value: step.shows });
      return null;
    }
    if (equalValues(first.value, step.shows)) {
      if (first.life.replica !== replica && changes.length > 0) this.tested++;
      return null;
    }
    // Different sets may have the same hash.
    if (!first.life.changes.slice(0, first.length).every((change) => life.known.has(change))) return null;
    const [one, other] = [showValue(first.value), showValue(step.shows)];
    const same = first.life.replica === replica;
    return same
      ? `${replica} shows ${other} after ${one}, and knows ${knownIn(life)} both times`
      : `${first.life.replica} shows ${one} and ${replica} ${other}, and both know ${knownIn(life)}`;
  }
}

function knownIn({ changes }: Life): string {
  if (changes.length === 0) return 'no change';
  return changes.length > NAMED_MAX ? `the same ${changes.length} changes` : changes.map(({ name }) => name).join(', ');
}

export const strongConvergence = stepChecker({
  name: 'strong-eventual-consistency',
  anomaly: 'replicas-differ',
  create: () => new StrongConvergence(),
  untested: 'no two replicas showed a value while they knew the same changes: nothing was tested',
});
