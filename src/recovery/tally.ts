/** Counts saved writes and their conflicts for the review. */
import type { Conflict, SavedWrites } from './step.ts';

const SHOWN_CONFLICTS = 50;
const LONGEST_KEY = 300;

export class Tally {
  readonly #places = new Map<string, Map<string, number>>();
  readonly #examples: Conflict[] = [];
  #conflicts = 0;

  /** `conflict` is the reason, or null. `key` is asked only for an example. */
  count(place: string, kind: string, conflict: string | null, key: () => string): void {
    const writes = this.#places.get(place) ?? new Map<string, number>();
    this.#places.set(place, writes.set(kind, (writes.get(kind) ?? 0) + 1));
    if (conflict === null) return;
    if (++this.#conflicts <= SHOWN_CONFLICTS) this.#examples.push({ place, key: key().slice(0, LONGEST_KEY), reason: conflict });
  }

  get summary(): Pick<SavedWrites, 'counts' | 'conflicts' | 'examples'> {
    const counts = [...this.#places].map(([place, writes]) => ({ place, writes: Object.fromEntries(writes) }));
    return { counts, conflicts: this.#conflicts, examples: this.#examples };
  }
}
