/**
 * Finds the answer or mail from which a request has taken a value, and the same value in the answer of a replay.
 *
 * A token or a long id is recognized by its text. A small number is the id of many things, so the nouns around it have to agree too.
 * A value that the client has sent before any answer had it is the client's own, and is never replaced.
 */
import { getOrCreate, groupBy } from '../../core/index.ts';
import { flatten } from '../../route-words/index.ts';
import type { FoundValue } from '../values/answer-values.ts';
import { isAddress, isIdPlace, looksGenerated, nounOf, type Place } from '../values/place.ts';

export interface Source {
  /** The index of the entry. */
  readonly index: number;
  /** The index of a mail of that entry. Absent: its answer. */
  readonly mail?: number;
  /** A starting state may leave the request out. Its values then have to come from a later answer. */
  readonly mayBeOmitted: boolean;
}

export interface Origin extends Source, FoundValue {
  /** Among the different values at its path. */
  readonly position: number;
  readonly count: number;
}

/** The places of a value in the first and in the latest message that had it. */
interface Appearances {
  readonly first: Origin[];
  latest: Origin[];
}

const MOST_PLACES = 4;
const SHORTEST_CODE = 4;
const SHORTEST_SLUG = 6;
/** A client sends such a field back as it has read it last. */
const VERSION_FIELD = /(version|revision|^rev|etag|updated(at|on)|modified(at)?)$/;

const nameKeyOf = ({ name }: Place, value: string): string =>
  `field ${flatten(name.replace('if-match', 'etag').replace(/^expected/, ''))} ${value}`;

const distinctValuesOf = (found: readonly FoundValue[]): readonly string[] => [...new Set(found.map(({ value }) => value))];

function nounKeysOf({ value, place }: FoundValue, routeNouns: readonly string[], kinds: readonly string[]): readonly string[] {
  if (looksGenerated(value) || !(/^[1-9]\d*$/.test(value) || (/(?<!^v)\d/.test(value) && isIdPlace(place)))) return [];
  const noun = nounOf(place);
  return (noun === '' ? routeNouns : [noun]).flatMap((each) => kinds.map((kind) => `${kind} ${each} ${value}`));
}

function keysOfAnswer(found: FoundValue, { mail }: Source, routeNouns: readonly string[]): readonly string[] {
  const { value, place } = found;
  const isId = isIdPlace(place);
  const isInBody = place.kind === 'field' && place.path.startsWith('body');
  const isCode = mail !== undefined && value.length >= SHORTEST_CODE && /^[A-Z\d-]+$/.test(value);
  const isSlug = isId && isInBody && value.length >= SHORTEST_SLUG;
  return [
    ...((looksGenerated(value) && !isAddress(value)) || isCode || isSlug ? [`text ${value}`] : []),
    ...((place.kind === 'hidden' && (/\d/.test(value) || looksGenerated(value))) || VERSION_FIELD.test(flatten(place.name))
      ? [nameKeyOf(place, value)]
      : []),
    ...(isId || (place.kind !== 'word' && nounOf(place) !== '')
      ? nounKeysOf(found, isInBody ? routeNouns : [], [isId ? 'id' : 'number'])
      : []),
  ];
}

/** Takes the requests and answers in their order. */
export class OriginIndex {
  readonly #sentValues: ReadonlySet<string>;
  /** Null: the client has sent the value first. */
  readonly #appearances = new Map<string, Appearances | null>();

  /** Only the values that some request has are kept. */
  constructor(sentValues: ReadonlySet<string>) {
    this.#sentValues = sentValues;
  }

  /** `routeNouns` say what a bare `id` of the message may be the id of. */
  addAnswer(source: Source, values: readonly FoundValue[], routeNouns: readonly string[]): void {
    const isOfSource = ([origin]: readonly Origin[]): boolean => origin?.index === source.index && origin.mail === source.mail;
    for (const atPath of groupBy(values, ({ place }) => place.path).values()) {
      const distinct = [...groupBy(atPath, ({ value }) => value).values()].map(([found]) => found as FoundValue);
      for (const [position, found] of distinct.entries()) {
        if (!this.#sentValues.has(found.value)) continue;
        const origin = { ...source, ...found, position, count: distinct.length };
        for (const key of keysOfAnswer(found, source, routeNouns)) {
          if (this.#appearances.get(key) === null) continue;
          const known = getOrCreate(this.#appearances, key, () => ({ first: [], latest: [] })) as Appearances;
          if (!isOfSource(known.latest)) known.latest = known.first.length === 0 ? known.first : [];
          if (known.latest.length < MOST_PLACES) known.latest.push(origin);
        }
      }
    }
  }

  /** Where a value of the next request may come from, the likeliest first. Empty if it is the client's own. */
  find(sent: FoundValue, routeNouns: readonly string[]): readonly Origin[] {
    const { value, place } = sent;
    const isId = isIdPlace(place);
    const isBare = nounOf(place) === '' && !isId;
    const byNoun = isBare || (place.kind === 'word' && !isId) ? [] : nounKeysOf(sent, routeNouns, isId ? ['id', 'number'] : ['id']);
    const known = [`text ${value}`, ...byNoun].map((key) => this.#appearances.get(key)).find((each) => each);
    if (!known) this.#appearances.set(`text ${value}`, null);
    const byName = this.#appearances.get(nameKeyOf(place, value))?.latest ?? [];
    const [first = [], latest = []] = [known?.first, known?.first[0]?.mayBeOmitted ? known.latest : []].map((origins) =>
      origins?.toSorted((a, b) => a.count - b.count),
    );
    // A page may have a form for each item of a list, so an id is safer to take from the answer that made it.
    return [...new Set(byName[0]?.count === 1 ? [...byName, ...first, ...latest] : [...first, ...byName, ...latest])];
  }
}

function locateAmong(candidates: readonly FoundValue[], { value, place, position, count }: Origin): string | undefined {
  const label = place.item?.label ?? '';
  const labelled = label === '' ? [] : distinctValuesOf(candidates.filter((each) => each.place.item?.label === label));
  if (labelled.length === 1) return labelled[0];
  const values = distinctValuesOf(candidates);
  const isNumber = /^\d+$/.test(value);
  // A list may come in another order, and a counter may have started elsewhere.
  if (values.includes(value) && (!isNumber || values.length !== count)) return value;
  if (values.length === count) return values[position];
  const isOfItem = isNumber || place.kind === 'segment' || /ids?$/i.test(place.name);
  return isOfItem ? undefined : values[Math.min(position, values.length - 1)];
}

/** The values that stand for the recorded ones in the answer of a replay. A field that has moved is found by its name. */
export function locateValues(origins: Iterable<Origin>, values: readonly FoundValue[]): readonly (readonly [Origin, string])[] {
  const nameOf = (place: Place): string => `${place.kind} ${place.name} ${nounOf(place)}`;
  const byPath = groupBy(values, ({ place }) => place.path);
  let byName: ReadonlyMap<string, readonly FoundValue[]> | undefined;
  return [...origins].flatMap((origin) => {
    if (!byPath.has(origin.place.path)) byName ??= groupBy(values, ({ place }) => nameOf(place));
    const moved =
      origin.place.kind === 'word'
        ? []
        : byName?.get(nameOf(origin.place))?.filter(({ value }) => /\d/.test(value) || looksGenerated(value));
    const value = locateAmong(byPath.get(origin.place.path) ?? moved ?? [], origin);
    return value === undefined ? [] : [[origin, value] as const];
  });
}
