/** Finds the numbers and other ids in keys and values, and indexes ranges of numbers. */

/** The digits within a UUID or a hash are not numbers. */
const HEX_ID = '[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?=\\d{0,127}[a-f])(?![a-f]{1,3}\\d{1,40}(?![0-9a-z]))[0-9a-f]{16,128}';
const WORDS = new RegExp(`(${HEX_ID})(?![0-9a-z])|[0-9a-z]+`, 'gi');
const [SHORTEST_RANDOM_ID, LONGEST_ID] = [16, 128];
/** The ends of a range are rounded outwards to this many bits of its length. */
const RANGE_PRECISION_BITS = 7;

export const isNumber = (text: string): boolean => /^\d{1,40}$/.test(text);
export const parseInteger = (text: string): bigint | null => (/^-?\d{1,40}$/.test(text) ? BigInt(text) : null);
const withoutPadding = (digits: string): string => digits.replace(/^0+(?=\d)/, '');

/** Everything in a text that may refer to an id. */
export function* findReferences(text: string): Generator<string> {
  for (const [word, hex] of text.matchAll(WORDS)) {
    if (word.length >= SHORTEST_RANDOM_ID && word.length <= LONGEST_ID && !isNumber(word)) yield word;
    if (hex === undefined) for (const [digits] of word.matchAll(/\d+/g)) yield withoutPadding(digits);
  }
}

/** The ids that stand alone in a text: 6 in `order:6`, but not 2 in `v2:orders`. */
export function findIds(text: string): string[] {
  return [...text.matchAll(WORDS)].flatMap(([word]) => {
    if (isNumber(word)) return [withoutPadding(word)];
    return word.length >= SHORTEST_RANDOM_ID && word.length <= LONGEST_ID && /\d/.test(word) ? [word] : [];
  });
}

/** A key may also end with its id, as `order6` does. */
export function findIdsInKey(key: string): string[] {
  const ids = findIds(key);
  const suffix = /\d{1,40}$/.exec(key)?.[0];
  return ids.length > 0 || suffix === undefined ? ids : [withoutPadding(suffix)];
}

const nameBlock = (level: bigint, index: bigint): string => (level === 0n ? String(index) : `${level}/${index}`);

/** Covers ranges with a few aligned blocks, so that the cost of a range does not depend on its length. Signs are ignored. */
export class RangeBlocks {
  readonly #levels = new Set([0n]);

  /** The names of the blocks that cover the range, including both ends. */
  cover(first: bigint, last: bigint): string[] {
    if (last < 0n) return this.cover(-last, -first);
    if (first < 0n) return this.cover(0n, last > -first ? last : -first);
    const blocks: string[] = [];
    let level = BigInt(Math.max(0, (last - first).toString(2).length - RANGE_PRECISION_BITS));
    for (let low = first >> level, end = (last >> level) + 1n; low < end; low >>= 1n, end >>= 1n, level++) {
      this.#levels.add(level);
      if (low % 2n === 1n) blocks.push(nameBlock(level, low++));
      if (end % 2n === 1n) blocks.push(nameBlock(level, --end));
    }
    return blocks;
  }

  /** The names of the blocks in which a number lies, for the ranges that were covered so far. */
  containing(number: bigint): string[] {
    return [...this.#levels].map((level) => nameBlock(level, number >> level));
  }
}
