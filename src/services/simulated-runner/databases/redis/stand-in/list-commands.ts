/** Commands about lists, among them those that queues are made of. */
import { type Command, type Commands, integer, part, syntaxError } from './command.ts';
import type { Keyspace } from './keyspace.ts';
import { Failure, NO_LIST, OK } from './reply.ts';

export type Side = 'LEFT' | 'RIGHT';

export function sideOf(word: string): Side {
  const side = word.toUpperCase();
  if (side !== 'LEFT' && side !== 'RIGHT') throw syntaxError();
  return side;
}

const put = (list: string[], side: Side, value: string): number => (side === 'LEFT' ? list.unshift(value) : list.push(value));

const push = (side: Side): Command => [
  -3,
  (keys, key, ...values) =>
    keys.edit(key, 'list', (list) => {
      for (const value of values) put(list, side, value);
      return list.length;
    }),
];

const shift = (list: string[], side: Side): string | null => (side === 'LEFT' ? list.shift() : list.pop()) ?? null;

/** Null: the list is empty. */
export const take = (keys: Keyspace, key: string, side: Side): string | null => keys.edit(key, 'list', (list) => shift(list, side));

const pop = (side: Side): Command => [
  -2,
  (keys, key, word, ...more) => {
    if (more.length > 0) throw new Failure(`ERR wrong number of arguments for '${side === 'LEFT' ? 'lpop' : 'rpop'}' command`);
    if (word === undefined) return take(keys, key, side);
    if (!/^\d+$/.test(word)) throw new Failure('ERR value is out of range, must be positive');
    const list = keys.find(key, 'list');
    if (list === undefined) return NO_LIST;
    return Array.from({ length: Math.min(list.length, integer(word)) }, () => take(keys, key, side));
  },
];

export function move(keys: Keyspace, from: string, to: string, out: Side, into: Side): string | null {
  const turn = (list: string[]): string | null => {
    const value = shift(list, out);
    if (value !== null) put(list, into, value);
    return value;
  };
  // A list that is turned stays the same one, with its end.
  if (from === to) return keys.edit(from, 'list', turn);
  if (keys.find(from, 'list') !== undefined) keys.find(to, 'list');
  const value = take(keys, from, out);
  if (value !== null) keys.edit(to, 'list', (list) => put(list, into, value));
  return value;
}

/** Removes `value` so many times, from the end where `times` is negative; always where it is 0. */
function remove(keys: Keyspace, key: string, times: string, value: string): number {
  const most = integer(times);
  const removed = keys.edit(key, 'list', (list) => {
    const places = list.flatMap((item, at) => (item === value ? [at] : []));
    const gone = new Set(most < 0 ? places.slice(most) : places.slice(0, most || undefined));
    if (gone.size === 0) return null;
    list.splice(0, list.length, ...list.filter((_, at) => !gone.has(at)));
    return gone.size;
  });
  return removed ?? 0;
}

export const listCommands: Commands = {
  LPUSH: push('LEFT'),
  RPUSH: push('RIGHT'),
  LPOP: pop('LEFT'),
  RPOP: pop('RIGHT'),
  LMOVE: [5, (keys, from, to, out, into) => move(keys, from, to, sideOf(out), sideOf(into))],
  RPOPLPUSH: [3, (keys, from, to) => move(keys, from, to, 'RIGHT', 'LEFT')],
  LLEN: [2, (keys, key) => keys.read(key, 'list').length],
  LRANGE: [4, (keys, key, first, last) => part(keys.read(key, 'list'), first, last)],
  LTRIM: [
    4,
    (keys, key, first, last) => {
      keys.edit(key, 'list', (list) => list.splice(0, list.length, ...part(list, first, last)));
      return OK;
    },
  ],
  LREM: [4, remove],
};
