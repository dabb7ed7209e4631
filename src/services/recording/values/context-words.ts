/**
 * The words around a value, such as keys and segments of links, may be data. A recording has a digest for each such word that no request
 * has. A replay gets the words back from its own answer.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import { flatten, singular } from '../route-words/words.ts';
import { digestOf } from './digests.ts';
import { isStructuralWord, type Place } from './place.ts';

/** A digest, or a word. A name in camel case has several words. */
const WORD = /~x[\da-f]{8}~|\p{Lu}*[\p{Ll}\p{Lo}\p{Lm}\p{M}\p{N}]+|\p{L}+/gu;
/** A plan reads these words of a place. */
const PLAN_WORD = /^(location|etag|expected|next|num|no|nr|seq|sequence|\d{1,2})$/;

/** The letter keeps a digest from being read as a number. */
const digestOfWord = (word: string): string => (word.startsWith('~') ? word : `~x${digestOf(word).slice(1)}~`);
const textOf = ({ path, name, owner }: Place): string => `${path} ${name} ${owner}`;
const wordsIn = (texts: readonly string[]): readonly string[] => [
  ...new Set([...new Set(texts)].flatMap((text) => text.match(WORD) ?? [])),
];

/** The start of a path is a part of the message or a tag, and stays. */
const changeWords = (place: Place, change: (word: string) => string): Place => ({
  ...place,
  path: place.path.replace(/[ .].*/s, (rest) => rest.replace(WORD, change)),
  name: place.name.replace(WORD, change),
  owner: place.owner.replace(WORD, change),
});

export type HideContext = (place: Place) => Place;

/** `known` are the texts that the recording holds anyway. */
export function createContextHider(known: readonly string[]): HideContext {
  const stems = new Set(wordsIn(known).map((word) => singular(word.toLowerCase())));
  const names = new Set(known.map((text) => flatten(text)).filter((name) => name !== ''));
  const isKnown = (word: string): boolean => stems.has(singular(word)) || isStructuralWord(word) || PLAN_WORD.test(word);
  const saved = new Map<string, string>();
  return (place) => {
    const hidden = changeWords(place, (word) => getOrCreate(saved, word, () => (isKnown(word.toLowerCase()) ? word : digestOfWord(word))));
    // A request may send `row_version` back as `rowversion`.
    return /^[\w-]+$/.test(place.name) && names.has(flatten(place.name)) ? { ...hidden, name: place.name } : hidden;
  };
}

/** A digest stays if no place of the live answer has its word. */
export function createContextRestorer(live: readonly Place[]): (place: Place) => Place {
  let words: ReadonlyMap<string, string> | undefined;
  return (place) =>
    changeWords(place, (word) => {
      if (!word.startsWith('~')) return word;
      words ??= new Map(wordsIn(live.map(textOf)).map((each) => [digestOfWord(each), each]));
      return words.get(word) ?? word;
    });
}
