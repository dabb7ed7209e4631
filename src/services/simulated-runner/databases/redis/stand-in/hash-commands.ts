/** Commands about hashes: fields with values under one key. */
import { bigInteger, type Command, type Commands, pairsOf, sum } from './command.ts';
import type { Keyspace } from './keyspace.ts';
import { Failure, OK, type Reply, Several } from './reply.ts';

/** How many fields are new. */
function set(keys: Keyspace, key: string, pairs: readonly (readonly [string, string])[]): number {
  const added = keys.edit(key, 'hash', (hash) => {
    const before = hash.size;
    for (const [field, value] of pairs) hash.set(field, value);
    return hash.size - before;
  });
  return added ?? 0;
}

const about = (answer: (hash: ReadonlyMap<string, string>) => Reply): Command => [2, (keys, key) => answer(keys.read(key, 'hash'))];

function increase(keys: Keyspace, key: string, field: string, by: string): Reply {
  const before = keys.read(key, 'hash').get(field) ?? '0';
  const more = bigInteger(by);
  if (!/^(0|-?[1-9]\d*)$/.test(before)) throw new Failure('ERR hash value is not an integer');
  const value = sum(bigInteger(before), more);
  set(keys, key, [[field, String(value)]]);
  return value;
}

export const hashCommands: Commands = {
  HSET: [-4, (keys, key, ...words) => set(keys, key, pairsOf(words, 'hset'))],
  HMSET: [
    -4,
    (keys, key, ...words) => {
      set(keys, key, pairsOf(words, 'hmset'));
      return OK;
    },
  ],
  HSETNX: [4, (keys, key, field, value) => (keys.read(key, 'hash').has(field) ? 0 : set(keys, key, [[field, value]]))],
  HGET: [3, (keys, key, field) => keys.read(key, 'hash').get(field) ?? null],
  HMGET: [
    -3,
    (keys, key, ...fields) => {
      const hash = keys.read(key, 'hash');
      return fields.map((field) => hash.get(field) ?? null);
    },
  ],
  HGETALL: about((hash) => new Several('map', [...hash].flat())),
  HKEYS: about((hash) => [...hash.keys()]),
  HVALS: about((hash) => [...hash.values()]),
  HLEN: about((hash) => hash.size),
  HEXISTS: [3, (keys, key, field) => (keys.read(key, 'hash').has(field) ? 1 : 0)],
  HDEL: [-3, (keys, key, ...fields) => keys.edit(key, 'hash', (hash) => fields.filter((field) => hash.delete(field)).length || null) ?? 0],
  HINCRBY: [4, increase],
};
