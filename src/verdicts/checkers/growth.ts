/**
 * What appending makes of a value, and which compared values (those that some operation saw or expected) a state can still
 * become. Compared values are sorted so that all that begin alike stand together: then the answer is one range.
 */
import { equalValues, partitionPoint, type Value } from '../../base/core/index.ts';
import { type History, NONE } from '../trace/index.ts';
import { type Domain, memoized, valueKey } from './domain.ts';
import { type Growth, UNSEEN } from './model.ts';

/** append concatenates texts, and adds an element to a list; a missing key starts as the empty text or list. */
function appended(before: Value, item: Value, lists: boolean): Value {
  if (typeof before === 'string' && typeof item === 'string') return before + item;
  if (Array.isArray(before)) return [...(before as readonly Value[]), item];
  if (before === null && typeof item === 'string' && !lists) return item;
  return before === null ? [item] : [before, item];
}

/** A text that begins the texts of all values that appending makes of `value`: of a list, each element behind a mark that no text has inside. */
const growthKey = (value: Value): string =>
  Array.isArray(value) ? value.map((item: Value) => `[${JSON.stringify(valueKey(item))}`).join('') : valueKey(value);

export interface Appending {
  readonly growth: Growth;
  /** The state after an append; UNSEEN where nothing that was compared can come of it. */
  append(state: number, item: number): number;
}

export function appending(domain: Domain): Appending {
  const { history } = domain;
  const lists = history.values.some((value) => Array.isArray(value));
  const compared = comparedValues(history).map((id) => ({ id, key: growthKey(history.values[id] as Value) }));
  compared.sort((x, y) => (x.key < y.key ? -1 : x.key > y.key ? 1 : 0));
  const places = new Map(compared.map(({ id }, place) => [id, place]));
  /** The first place whose text is no less than `text`, and does not begin with it if `past`. */
  const bound = (text: string, past: boolean): number =>
    partitionPoint(compared.length, (place) => {
      const { key } = compared[place] as { readonly key: string };
      return key < text || (past && key.startsWith(text));
    });
  /** Only a list grows out of what is neither text nor list, and even a text may become one: then anything may come of it. */
  const mixed = (value: Value): boolean => value === null || (lists && !Array.isArray(value));
  const from = (value: Value): number => (mixed(value) ? 0 : bound(growthKey(value), false));
  const to = (value: Value): number => (mixed(value) ? compared.length : bound(growthKey(value), true));
  const append = memoized(domain, (state, item) => {
    const value = appended(domain.value(state), domain.value(item), lists);
    return from(value) === to(value) ? UNSEEN : domain.intern(value);
  });
  const first = memoized(domain, (state) => from(domain.value(state)));
  const end = memoized(domain, (state) => to(domain.value(state)));
  return {
    growth: {
      place: (id) => places.get(id) as number,
      from: (state) => (state === UNSEEN ? 0 : first(state, 0)),
      to: (state) => (state === UNSEEN ? 0 : end(state, 0)),
      piecesOf: (seen) =>
        piecesOf(
          [...seen].map((id) => domain.value(id)),
          domain,
        ),
    },
    append: (state, item) => (state === UNSEEN ? UNSEEN : append(state, item)),
  };
}

/** Texts have every part of theirs as a piece, lists their elements; nothing, the start of all, is a piece of everything. */
function piecesOf(seen: readonly Value[], domain: Domain): (a: number) => boolean {
  const texts = seen.filter((value) => typeof value === 'string');
  const elements = new Set(
    seen.flatMap((value) => (Array.isArray(value) ? value.map((item: Value) => valueKey(item)) : [valueKey(value)])),
  );
  const one = (value: Value): boolean =>
    value === null || elements.has(valueKey(value)) || (typeof value === 'string' && texts.some((text) => text.includes(value)));
  return (a) => {
    const value = domain.value(a);
    return Array.isArray(value) ? value.every((item: Value) => one(item)) : one(value);
  };
}

function comparedValues({ result, expected }: History): number[] {
  const ids = new Set(result).add(0);
  for (const id of expected) ids.add(id);
  ids.delete(NONE);
  return [...ids];
}

/** Whether appends alone can turn `start` into `whole`. */
export function growsInto(start: Value, whole: Value): boolean {
  if (start === null) return true;
  if (typeof start === 'string' && typeof whole === 'string') return whole.startsWith(start);
  const head: readonly Value[] = Array.isArray(start) ? start : [start];
  return Array.isArray(whole) && head.every((item, i) => i < whole.length && equalValues(item, whole[i] as Value));
}
