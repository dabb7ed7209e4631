/** Commands about keys, whatever they hold. */
import { hashText } from '../../../../../base/core/index.ts';
import { type Command, type Commands, integer, matcher, optionsOf, syntaxError } from './command.ts';
import type { Keyspace } from './keyspace.ts';
import { Failure, OK, type Reply } from './reply.ts';

/** The time that an option or command with this name gives from now on, in milliseconds since 1970. */
export function endMs(name: string, word: string, command: string): number {
  const time = integer(word);
  const until = Date.now() + (name.startsWith('P') ? time : time * 1000);
  if (!Number.isSafeInteger(until)) throw new Failure(`ERR invalid expire time in '${command}' command`);
  return until;
}

const expires = (command: 'EXPIRE' | 'PEXPIRE'): Command => [
  -3,
  (keys, key, time, ...words) => {
    const options = optionsOf(command, words, { NX: 0 });
    const until = endMs(command, time, command.toLowerCase());
    const before = keys.endOf(key);
    if (before === null || (options.has('NX') && before !== Number.POSITIVE_INFINITY)) return 0;
    keys.endAt(key, until);
    return 1;
  },
];

/** How long a key lasts, in units of so many milliseconds. */
const lasts = (unitMs: number): Command => [
  2,
  (keys, key) => {
    const until = keys.endOf(key);
    return until === null ? -2 : until === Number.POSITIVE_INFINITY ? -1 : Math.round((until - Date.now()) / unitMs);
  },
];

/** How many keys a piece of SCAN has, unless it is told. */
const PIECE = '10';

/**
 * One piece of the keys, which may change between two pieces. They are in the order of their hashes, and the cursor is the
 * next hash: what is there the whole time is in exactly one piece.
 */
function scan(keys: Keyspace, cursor: string, ...words: readonly string[]): Reply {
  const options = optionsOf('SCAN', words, { MATCH: 1, COUNT: 1 });
  if (!/^\d+$/.test(cursor)) throw new Failure('ERR invalid cursor');
  const [count = PIECE] = options.get('COUNT') ?? [];
  if (integer(count) < 1) throw syntaxError();
  const from = BigInt(cursor);
  const left = keys.names.map((key) => [hashText(key) + 1, key] as const).filter(([hash]) => BigInt(hash) > from);
  left.sort(([a], [b]) => a - b);
  const last = left[integer(count) - 1]?.[0] ?? Number.POSITIVE_INFINITY;
  const piece = left.filter(([hash]) => hash <= last).map(([, key]) => key);
  return [String(piece.length === left.length ? 0 : last), piece.filter(matcher(options.get('MATCH')?.[0] ?? '*'))];
}

const remove = (keys: Keyspace, ...names: readonly string[]): number => names.filter((key) => keys.has(key) && keys.remove(key)).length;

export const keyCommands: Commands = {
  DEL: [-2, remove],
  UNLINK: [-2, remove],
  EXISTS: [-2, (keys, ...names) => names.filter((key) => keys.has(key)).length],
  KEYS: [2, (keys, pattern) => keys.names.filter(matcher(pattern))],
  SCAN: [-2, scan],
  EXPIRE: expires('EXPIRE'),
  PEXPIRE: expires('PEXPIRE'),
  TTL: lasts(1000),
  PTTL: lasts(1),
  PERSIST: [
    2,
    (keys, key) => {
      const until = keys.endOf(key);
      if (until === null || until === Number.POSITIVE_INFINITY) return 0;
      keys.endAt(key, Number.POSITIVE_INFINITY);
      return 1;
    },
  ],
  FLUSHDB: [
    -1,
    (keys, ...words) => {
      optionsOf('FLUSHDB', words, { ASYNC: 0, SYNC: 0 });
      keys.clear();
      return OK;
    },
  ],
};
