/** Commands about texts and the numbers in them. */
import { bigInteger, type Command, type Commands, integer, optionsOf, pairsOf, sum, syntaxError } from './command.ts';
import { endMs } from './key-commands.ts';
import type { Keyspace } from './keyspace.ts';
import { Failure, OK, type Reply } from './reply.ts';

/** When a new value ends, by the word after the option or the command of that name. */
function endOfNew(name: string, word: string, command: string): number {
  const until = endMs(name, word, command);
  if (integer(word) <= 0) throw new Failure(`ERR invalid expire time in '${command}' command`);
  return until;
}

function set(keys: Keyspace, key: string, value: string, ...words: readonly string[]): Reply {
  const options = optionsOf('SET', words, { EX: 1, PX: 1, NX: 0, XX: 0, GET: 0, KEEPTTL: 0 });
  const times = [...options].filter(([name]) => ['EX', 'PX', 'KEEPTTL'].includes(name));
  if (times.length > 1 || (options.has('NX') && options.has('XX'))) throw syntaxError();
  const [[name = '', [time = undefined] = []] = []] = times;
  const until = time !== undefined ? endOfNew(name, time, 'set') : name === 'KEEPTTL' ? keys.endOf(key) : null;
  const before = options.has('GET') ? (keys.find(key, 'string') ?? null) : null;
  const stays = options.has(keys.has(key) ? 'NX' : 'XX');
  if (!stays) keys.put(key, 'string', value, until ?? undefined);
  return options.has('GET') ? before : stays ? null : OK;
}

const lasting = (command: 'SETEX' | 'PSETEX'): Command => [
  4,
  (keys, key, time, value) => {
    keys.put(key, 'string', value, endOfNew(command, time, command.toLowerCase()));
    return OK;
  },
];

/** The new number has the same end. */
function add(keys: Keyspace, key: string, by: bigint): bigint {
  const value = sum(bigInteger(keys.find(key, 'string') ?? '0'), by);
  keys.put(key, 'string', String(value), keys.endOf(key) ?? undefined);
  return value;
}

export const stringCommands: Commands = {
  GET: [2, (keys, key) => keys.find(key, 'string') ?? null],
  SET: [-3, set],
  SETNX: [3, (keys, key, value) => (set(keys, key, value, 'NX') === null ? 0 : 1)],
  SETEX: lasting('SETEX'),
  PSETEX: lasting('PSETEX'),
  GETSET: [3, (keys, key, value) => set(keys, key, value, 'GET')],
  GETDEL: [
    2,
    (keys, key) => {
      const value = keys.find(key, 'string') ?? null;
      keys.remove(key);
      return value;
    },
  ],
  MGET: [-2, (keys, ...names) => names.map((key) => (keys.kindOf(key) === 'string' ? keys.read(key, 'string') : null))],
  MSET: [
    -3,
    (keys, ...words) => {
      for (const [key, value] of pairsOf(words, 'mset')) keys.put(key, 'string', value);
      return OK;
    },
  ],
  INCR: [2, (keys, key) => add(keys, key, 1n)],
  DECR: [2, (keys, key) => add(keys, key, -1n)],
  INCRBY: [3, (keys, key, by) => add(keys, key, bigInteger(by))],
  DECRBY: [3, (keys, key, by) => add(keys, key, -bigInteger(by))],
};
