/** Turns each login of a client of Redis into one of the user `default`, which takes any password. */
import type { AdapterLink, ClientAdapter } from '../../runtime/network/routes.ts';

/** Logins come at the start of a write. This bounds the search in a large one. */
const SEARCHED_BYTES = 4096;
const ANY_LOGIN = ['AUTH', 'default', '***'];

/** Returns the command that begins at `start`, or null if no whole command does. */
function commandAt(text: string, start: number): { readonly words: readonly string[]; readonly end: number } | null {
  let at = start;
  const readLength = (mark: string): number => {
    const end = text.indexOf('\r\n', at);
    const length = text[at] === mark && end > at + 1 ? Number(text.slice(at + 1, end)) : Number.NaN;
    at = end + 2;
    return length;
  };
  const count = readLength('*');
  const words: string[] = [];
  while (words.length < count) {
    const length = readLength('$');
    if (!(length >= 0 && at + length + 2 <= text.length)) return null;
    words.push(text.slice(at, at + length));
    at += length + 2;
  }
  return count > 0 ? { words, end: at } : null;
}

const encode = (words: readonly string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;

function withoutCredentials(words: readonly string[]): readonly string[] {
  const name = words[0]?.toUpperCase();
  if (name === 'AUTH') return ANY_LOGIN;
  // `HELLO 3 [AUTH user password] [SETNAME name]`, with the options in either order.
  const at = words[2]?.toUpperCase() === 'SETNAME' ? 4 : 2;
  return name === 'HELLO' && words[at]?.toUpperCase() === 'AUTH' ? words.toSpliced(at, 3) : words;
}

export function rewriteLogins(data: Buffer): Buffer {
  if (!/\$4\r\nauth\r\n/i.test(data.toString('latin1', 0, SEARCHED_BYTES))) return data;
  const text = data.toString('latin1');
  let [rewritten, at] = ['', 0];
  for (let command = commandAt(text, at); command !== null; command = commandAt(text, at)) {
    rewritten += encode(withoutCredentials(command.words));
    at = command.end;
  }
  return Buffer.from(rewritten + text.slice(at), 'latin1');
}

export const createRedisLogin = (link: AdapterLink): ClientAdapter => ({
  fromClient: (data) => link.toServer(rewriteLogins(data)),
  fromServer: (data) => link.toClient(data),
});
