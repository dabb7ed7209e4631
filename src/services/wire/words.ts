/** Tells names that are made of words from random letters, by how usual their pairs of letters are. */

const BOUNDARY = 26;

/**
 * The bits that a letter costs after another one, as hexadecimal digits: one row for each first letter, with a column for `a` to `z`
 * and a last one for the end of the word. The pairs were counted in English technical documentation.
 */
const PAIR_BITS = [
  'c544b75b496353c5c34366786a6', // a
  '387a28c946c37c38c4473ccc5c5', // b
  '3b693cc35b44bc2bb4735cbc7c5', // c
  '5896297b3bc69a59c64958ac7c1', // d
  '4843667979c55385733596758c2', // e
  '3ccc34cc2a95c93cc5654ccc5c4', // f
  '5cac3c644cc6855ac4585ccc981', // g
  '3aca2ccc3cc8693ac4846ccc7c3', // h
  '5645455ccc844236a543a5c7c77', // i
  '3ccc2cccccc7cc2ccc2c3ccccc6', // j
  '5cc9288c3cc6c478c638689c9c2', // k
  '3895289a3c839b38c955579c4c3', // l
  '35c72c9c38c75833ac5c5ccc8c4', // m
  '4b4446395a779657bc3366bc7a3', // n
  '6655866b79644255c3544548aa5', // o
  '39c73b875cc37834a3545cc87c4', // p
  'ccccccccccc4cccccccc0ccccc4', // q
  '3865276b3c675649c644668c5c3', // r
  '6c5b38c54c7789569a535a7a7c1', // s
  '49682a943cc79948c4456c7a5c2', // t
  '5555475c5c934374c333acc99c7', // u
  '3ccc1c7c2ccc9c5cc8898ccccc6', // v
  '3cc93c933cc6c43cc44c9ccccc3', // w
  '4c4c4cc83ccc8872ccc2cccc7c2', // x
  '777c678c69c66554c846cc7cc81', // y
  '2ccc1ccc3ccccc3ccc6c6ccccc4', // z
  '45344565577445548434665c8ac', // start of a word
];

/** Words cost less than 4 bits for each character, and random letters more than 7. */
const MOST_BITS_PER_CHARACTER = 4.7;
/** An abbreviation or two may cost so much more than words do. */
const MOST_STRETCH_BITS = 16;
/** A word in capitals is rare among words in lower case. */
const ACRONYM_BITS = 8;
const WORDS = /[A-Z]?[a-z]+|[A-Z]+(?![a-z])/g;

function countBits(word: string): number {
  const letters = [...word.toLowerCase()].map((letter) => letter.charCodeAt(0) - 'a'.charCodeAt(0));
  let bits = 0;
  let previous = BOUNDARY;
  for (const letter of [...letters, BOUNDARY]) {
    bits += Number.parseInt(PAIR_BITS[previous]?.[letter] as string, 16);
    previous = letter;
  }
  return bits;
}

/** Each of `parts` consists of ASCII letters, and is one word or several in camel case. */
export function looksLikeWords(parts: readonly string[]): boolean {
  const hasLowerCase = parts.some((part) => /[a-z]/.test(part));
  let excessBits = 0;
  // Of the worst stretch that ends here, so that a long prefix of words does not make up for random letters.
  let stretchBits = 0;
  for (const part of parts) {
    for (const [i, word] of (part.match(WORDS) ?? []).entries()) {
      const caseBits = hasLowerCase && /^[A-Z]+$/.test(word) ? ACRONYM_BITS : 0;
      // Only a separator counts as a character between words, so frequent changes of case are expensive.
      const bits = countBits(word) + caseBits - MOST_BITS_PER_CHARACTER * (word.length + (i === 0 ? 1 : 0));
      excessBits += bits;
      stretchBits = Math.max(0, stretchBits + bits);
      if (stretchBits > MOST_STRETCH_BITS) return false;
    }
  }
  return excessBits <= 0;
}
