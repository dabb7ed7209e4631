/** A switch. `wins` says what holds if it is switched on and off at the same time. */
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { type Delta, type Entries, entriesAt, type Place } from './dot-store.ts';
import { OWNERSHIP_TEST, type OwnershipTest, ownershipTestOf } from './ownership.ts';
import type { MergeOptions, Replicated } from './replicated.ts';
import { describe } from './values.ts';

const FLAG_FIELDS: OptionFields<ConstructorParameters<typeof Flag>[1]> = { wins: 'refuse' };

export class Flag implements Replicated<boolean, Delta<boolean>> {
  readonly #store: Entries<boolean>;
  readonly #wins: boolean;

  constructor(replica: string | Place, options: { readonly wins: 'on' | 'off' }) {
    checkFields('Flag', options, FLAG_FIELDS);
    const { wins } = options;
    // Earlier releases stored whatever `set` was given, such as 1 or "on". It counts by its truth value.
    this.#store = entriesAt(replica, `flag-${wins}`, (payload) => payload !== undefined);
    this.#wins = wins === 'on';
  }

  get value(): boolean {
    const states = this.#store.at(null).map(({ payload }) => Boolean(payload));
    return states.includes(this.#wins) ? this.#wins : !this.#wins && states.length > 0;
  }

  set(on: boolean): Delta<boolean> {
    if (typeof on !== 'boolean') throw new LightconeError('LC_VALUE', `value is ${describe(on)}: a flag takes true or false`, {});
    return this.#store.change(null, on);
  }

  merge(change: Delta<boolean>, options?: MergeOptions): boolean {
    return this.#store.merge(change, options);
  }

  state(): Delta<boolean> {
    return this.#store.state();
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<Delta<boolean>> {
    return ownershipTestOf(this.#store);
  }
}
