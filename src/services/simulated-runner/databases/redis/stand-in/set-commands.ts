/** Commands about sets. */
import type { Commands } from './command.ts';
import type { Keyspace } from './keyspace.ts';
import { Several } from './reply.ts';

const remove = (keys: Keyspace, key: string, ...members: readonly string[]): number =>
  keys.edit(key, 'set', (set) => members.filter((member) => set.delete(member)).length || null) ?? 0;

export const setCommands: Commands = {
  SADD: [
    -3,
    (keys, key, ...members) =>
      keys.edit(key, 'set', (set) => {
        const before = set.size;
        for (const member of members) set.add(member);
        return set.size - before || null;
      }) ?? 0,
  ],
  SREM: [-3, remove],
  SCARD: [2, (keys, key) => keys.read(key, 'set').size],
  SISMEMBER: [3, (keys, key, member) => (keys.read(key, 'set').has(member) ? 1 : 0)],
  SMEMBERS: [2, (keys, key) => new Several('set', [...keys.read(key, 'set')])],
  SPOP: [
    2,
    (keys, key) => {
      const members = [...keys.read(key, 'set')];
      const member = members[Math.floor(Math.random() * members.length)];
      if (member !== undefined) remove(keys, key, member);
      return member ?? null;
    },
  ],
};
