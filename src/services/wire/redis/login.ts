/** Turns each login of a client of Redis into a login of the user `default`, which takes any password. */

const ANY_LOGIN = ['AUTH', 'default', '***'].map((word) => Buffer.from(word));
/** `SETNAME` is the longest. */
const LONGEST_KEYWORD = 7;

const keywordOf = (word: Buffer | undefined): string =>
  word === undefined || word.length > LONGEST_KEYWORD ? '' : word.toString('latin1').toUpperCase();

/** Any other command stays as it is. */
export function withoutRedisCredentials(words: readonly Buffer[]): readonly Buffer[] {
  const name = keywordOf(words[0]);
  if (name === 'AUTH') return ANY_LOGIN;
  if (name !== 'HELLO') return words;
  // `HELLO 3 [AUTH user password] [SETNAME name]`, with the options in either order.
  const at = keywordOf(words[2]) === 'SETNAME' ? 4 : 2;
  return keywordOf(words[at]) === 'AUTH' ? words.toSpliced(at, 3) : words;
}
