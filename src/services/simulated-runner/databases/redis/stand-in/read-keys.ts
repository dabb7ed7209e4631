/** The stand-in's replacement for client tracking and Lua, with which `key-reader.ts` reads the real server. */
import type { Keyspace } from './keyspace.ts';
import type { Reply } from './reply.ts';

function contentOf(keys: Keyspace, name: string): Reply {
  const kind = keys.kindOf(name);
  if (kind === 'hash') return [...keys.read(name, kind)].flat();
  if (kind === 'list' || kind === 'set') return [...keys.read(name, kind)];
  if (kind !== 'zset') return keys.read(name, 'string');
  const members = [...keys.read(name, kind)].sort(([a, scoreA], [b, scoreB]) => scoreA - scoreB || (a < b ? -1 : 1));
  return members.flatMap(([member, score]) => [member, String(score).replace('Infinity', 'inf')]);
}

/** Answers READ_KEYS. The mode `changed` adds the keys that were written since the last read. */
export function readKeys(databases: readonly Keyspace[], [mode, ...given]: readonly string[]): Reply {
  const changed = mode === 'named' ? [] : databases.flatMap((keys) => keys.takeChangedNames());
  const wanted = [...new Set([...given, ...changed])];
  const nowMs = Date.now();
  const entries = databases.flatMap((keys, database) =>
    (mode === 'all' ? keys.names : wanted.filter((name) => keys.has(name))).map((name): Reply => {
      const ttlMs = (keys.endOf(name) as number) - nowMs;
      return [database, name, keys.kindOf(name), Number.isFinite(ttlMs) ? ttlMs : -1, contentOf(keys, name), null];
    }),
  );
  return [nowMs, mode === 'all' ? entries.length : 0, entries, mode === 'all' ? [] : changed];
}
