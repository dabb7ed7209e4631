/** Counts saved writes and their conflicts for the review. */
import type { Conflict, HeldTransaction, SavedWrites, ShownWrite } from './step.ts';

const SHOWN_CONFLICTS = 50;
const SHOWN_TRANSACTIONS = 25;
/** Of one transaction. */
export const SHOWN_WRITES = 8;
const SHOWN_FIELDS = 40;
const LONGEST_KEY = 300;
const LONGEST_VALUE = 200;

const cut = (text: string, length: number): string => (text.length > length ? `${text.slice(0, length)}...` : text);

/** Of a wide row, the fields that differ come first. */
function shortened(write: ShownWrite): ShownWrite {
  const { loser, winner } = write;
  const all = Object.keys({ ...loser, ...winner });
  const differs = (name: string): number => Number(loser?.[name] !== winner?.[name]);
  const names = all.length > SHOWN_FIELDS ? all.sort((a, b) => differs(b) - differs(a)).slice(0, SHOWN_FIELDS) : all;
  const short = (value: string | null): string | null => (value === null ? null : cut(value, LONGEST_VALUE));
  const fields = (row: ShownWrite['loser']): ShownWrite['loser'] =>
    row && Object.fromEntries(names.filter((name) => Object.hasOwn(row, name)).map((name) => [name, short(row[name] ?? null)]));
  return { ...write, key: cut(write.key, LONGEST_KEY), loser: fields(loser), winner: fields(winner) };
}

export class Tally {
  readonly #places = new Map<string, Map<string, number>>();
  readonly #examples: Conflict[] = [];
  readonly #held: HeldTransaction[] = [];
  readonly #transactions = { all: 0, held: 0 };
  #conflicts = 0;

  /** `conflict` is the reason, or null. `key` is asked only for an example. */
  count(place: string, kind: string, conflict: string | null, key: () => string): void {
    const writes = this.#places.get(place) ?? new Map<string, number>();
    this.#places.set(place, writes.set(kind, (writes.get(kind) ?? 0) + 1));
    if (conflict === null) return;
    if (++this.#conflicts <= SHOWN_CONFLICTS) this.#examples.push({ place, key: key().slice(0, LONGEST_KEY), reason: conflict });
  }

  /** Whether the next transaction that is held back becomes an example. */
  get wantsExample(): boolean {
    return this.#held.length < SHOWN_TRANSACTIONS;
  }

  /** Counts transactions that go together. `held` is null if they can be put back, and is asked only for an example. */
  countTransactions(count: number, held: (() => HeldTransaction) | null): void {
    this.#transactions.all += count;
    if (held === null) return;
    this.#transactions.held += count;
    if (!this.wantsExample) return;
    const example = held();
    this.#held.push({ ...example, writes: example.writes.slice(0, SHOWN_WRITES).map(shortened) });
  }

  get summary(): Pick<SavedWrites, 'counts' | 'conflicts' | 'examples' | 'held' | 'transactions'> {
    const counts = [...this.#places].map(([place, writes]) => ({ place, writes: Object.fromEntries(writes) }));
    return { counts, conflicts: this.#conflicts, examples: this.#examples, held: this.#held, transactions: this.#transactions };
  }
}
