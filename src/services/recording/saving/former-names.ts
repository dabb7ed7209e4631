/** Gives requests that are recorded again the names that they had, because `skip`, `accept` and regression tests refer to those. */
import { groupBy } from '../../../base/core/index.ts';
import type { Entry } from '../entry.ts';
import { nameOfRequest, routeOf, selectorsOf } from '../names.ts';
import { dispatchWordsOf } from '../route-words/dispatch.ts';

const kindOf = ({ request, effects }: Entry): string =>
  `${request.method} ${nameOfRequest(request)} ${selectorsOf(request)} ${effects?.length === 0}`;

/** Ids and tokens differ between two recordings. */
const withoutIds = (text: string): string => text.replace(/[\w%+/-]+/g, (word) => (word.length >= 16 && /\d/.test(word) ? '' : word));

/** What two requests may have in common, the most exact first. */
const KEYS: readonly ((entry: Entry) => string)[] = [
  (entry) => `${kindOf(entry)} ${entry.request.path.split('/').map(withoutIds)} ${withoutIds(entry.request.body)}`,
  (entry) => `${kindOf(entry)} ${routeOf(entry.request)} ${dispatchWordsOf(entry.request)}`,
];

export class FormerNames {
  readonly #indexes: readonly { keyOf(entry: Entry): string; readonly entries: ReadonlyMap<string, readonly Entry[]> }[];
  readonly #given = new Set<Entry>();

  constructor(former: readonly Entry[]) {
    const named = former.filter(({ name }) => name !== undefined);
    this.#indexes = named.length === 0 ? [] : KEYS.map((keyOf) => ({ keyOf, entries: groupBy(named, keyOf) }));
  }

  /** Returns the names of the entries that have a predecessor. Each name is given once, and equal requests get their names in order. */
  assign(entries: readonly Entry[]): ReadonlyMap<Entry, string> {
    const names = new Map<Entry, string>();
    for (const index of this.#indexes)
      for (const entry of entries.filter((each) => !names.has(each))) {
        const former = index.entries.get(index.keyOf(entry))?.find((each) => !this.#given.has(each));
        if (former?.name === undefined) continue;
        this.#given.add(former);
        names.set(entry, former.name);
      }
    return names;
  }
}
