/** Folds events into a state, starting from a snapshot where there is one. */
import { checkFilter } from './check-filter.ts';
import type { Fold } from './decider.ts';
import type { Engine, Transaction } from './engine.ts';
import type { Event, Filter, Recorded, Span } from './event.ts';
import type { KnownTypes } from './event-types.ts';
import { checkSpan, PAGE, pagesOf } from './pages.ts';
import { Snapshots, type State } from './snapshots.ts';

export class StateReader<E extends Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #snapshots: Snapshots;

  constructor(engine: Engine, types: KnownTypes<E>) {
    this.#engine = engine;
    this.#types = types;
    this.#snapshots = new Snapshots(engine);
  }

  /**
   * In a caller's transaction, the state contains events that are not committed and have no final place in the order. So it is
   * read in one page, and no snapshot is saved.
   */
  async read<S>(fold: Fold<S, E>, filter: Filter, span: Span, transaction?: Transaction): Promise<State<S>> {
    checkFilter(filter);
    checkSpan(span);
    const reader = transaction ?? this.#engine;
    const snapshot = Object.keys(span).length === 0 ? fold.snapshot : undefined;
    const key = snapshot === undefined ? '' : JSON.stringify([snapshot.name, filter, this.#types.versions]);
    const kept = snapshot === undefined ? undefined : await this.#snapshots.load<S>(reader, key);
    let { state, position, version } = kept ?? { state: fold.initial(), position: 0, version: 0 };
    let count = 0;
    const size = transaction === undefined ? PAGE : Number.MAX_SAFE_INTEGER;
    for await (const page of pagesOf(reader, filter, position === 0 ? span : { after: position }, size)) {
      for (const event of this.#types.lifted(page)) state = fold.evolve(state, event);
      ({ position, version } = page.at(-1) as Recorded);
      count += page.length;
    }
    if (snapshot !== undefined && transaction === undefined && count > 0 && count >= snapshot.every)
      await this.#snapshots.save(snapshot.name, key, { state, position, version });
    return { state, position, version };
  }
}
