/** A switch. `wins` says what holds if it is switched on and off at the same time. */
import { type Delta, type Entries, entriesAt, type Place } from './dot-store.ts';
import type { MergeOptions, Replicated } from './replicated.ts';

export class Flag implements Replicated<boolean, Delta<boolean>> {
  readonly #store: Entries<boolean>;
  readonly #wins: boolean;

  constructor(replica: string | Place, { wins }: { readonly wins: 'on' | 'off' }) {
    this.#store = entriesAt(replica, `flag-${wins}`, (payload) => typeof payload === 'boolean');
    this.#wins = wins === 'on';
  }

  get value(): boolean {
    const states = this.#store.at(null).map(({ payload }) => payload);
    return states.includes(this.#wins) ? this.#wins : !this.#wins && states.length > 0;
  }

  set(on: boolean): Delta<boolean> {
    return this.#store.change(null, on);
  }

  merge(change: Delta<boolean>, options?: MergeOptions): boolean {
    return this.#store.merge(change, options);
  }

  state(): Delta<boolean> {
    return this.#store.state();
  }
}
