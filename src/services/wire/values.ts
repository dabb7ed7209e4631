/**
 * Replaces the values in a text by `#`, so that all requests from one place in the code have the same text.
 *
 * Random values contain the separators of names (`_` and `-` in base64url, `/` in base64), so no piece of one may be kept for
 * looking like a word. A token keeps its words only if all of it is explained as words and plain values.
 */
import { looksLikeWords } from './words.ts';

const KEY_TOKEN = /[\w.+/=%@~\u0080-\uffff-]+/g;
const CODE_TOKEN = /[\w-]+/g;
const PART = /[A-Za-z0-9]+/g;
const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gi;
/** Only values have these characters: e-mail addresses, base64, and escapes of URLs. */
const SIGN_OF_VALUE = /[+=%@~\u0080-\uffff]/;
/** Hexadecimal numbers, ULIDs, lower-case ids such as cuids, and numbers with or without a prefix. */
const PLAIN_VALUE = /^(?:[0-9a-f]{6,}|[0-9A-F]{8,}|[0-9A-Z]{20,}|[0-9a-z]{20,}|[a-z]*\d[0-9a-z]*|[A-Z]?\d+)$/;
/** Shorter names are often abbreviations, such as `csrf` or `otp_rl`. */
const SHORTEST_RANDOM_KEY = 8;
const SHORTEST_RANDOM_NAME = 16;
const FEWEST_LETTERS = 3;

const isValue = (part: string): boolean =>
  PLAIN_VALUE.test(part) || (part.length >= SHORTEST_RANDOM_KEY && /^[a-z]+$/.test(part) && !looksLikeWords([part]));

/** `shortest`: the length from which a token without digits may be random. */
function maskToken(token: string, shortest: number): string {
  if (SIGN_OF_VALUE.test(token)) return '#';
  if (token.length < shortest && !/\d|^[a-f]{6,7}$/.test(token)) return token;
  const masked = token.replace(UUID, '0').replace(PART, (part) => (isValue(part) ? '#' : part));
  const words = masked.match(PART) ?? [];
  // Beside a value, a capital that begins no word is more likely a piece of base64 than of a name.
  const hasOddCase = masked.includes('#') && /[a-z]/.test(masked) && /[A-Z](?![a-z]{2})/.test(masked);
  if (words.join('').length < FEWEST_LETTERS || hasOddCase || /\d/.test(masked) || !looksLikeWords(words)) return '#';
  return masked.replace(/#(?:[-_./]+#)+/g, '#');
}

/** For text in which any word may be a value, such as a key of Redis or a segment of a path. */
export const withoutValues = (text: string): string => text.replace(KEY_TOKEN, (token) => maskToken(token, SHORTEST_RANDOM_KEY));

/** A path of HTTP without its query and its values. */
export const patternOfPath = (path: string): string => (path.split('?', 1)[0] as string).split('/').map(withoutValues).join('/');

/** For SQL without its literals, and for names of fields. There a short word is a name, however odd. */
export const withoutValuesInNames = (text: string): string => text.replace(CODE_TOKEN, (token) => maskToken(token, SHORTEST_RANDOM_NAME));

/** The rule of earlier releases. Their saved runs aim faults by its texts, so it must not change. */
export const withoutValuesAsFormerly = (text: string): string =>
  text.replace(/[A-Za-z0-9]{20,}|[A-Za-z]*\d[A-Za-z0-9]*/g, '#').replace(/#(-#)+/g, '#');
