/** What a Redis primary holds, for the comparison with what it has after a restart. */
import type { StoredData } from '../../polling/view.ts';
import { countOf, type Fields } from './commit.ts';

/** Clients may delete this many keys between the last look and a stop, and this many times the changes between the last two looks. */
const UNSEEN = 10;
/** A base file without keys has about 89 bytes. */
const EMPTY_BASE_BYTES = 96;

/** Redis 7 counts the empty base file that it made at its first start only after a restart, so it is left out. */
function logBytesOf({ aof_current_size, aof_base_size, aof_rewrites }: Fields): number {
  const base = Number(aof_base_size);
  return Number(aof_current_size) - (aof_rewrites !== undefined && base <= EMPTY_BASE_BYTES ? base : 0);
}

/** `before` is the previous answer, and `earlier` what this function made of it. */
export function storedOf(info: Fields, before: Fields | null, earlier: StoredData | undefined): StoredData {
  const keys = countOf(info, 'keys');
  const permanentKeys = keys - countOf(info, 'expires');
  if (info.aof_enabled === '1')
    return { keys, permanentKeys, ...(info.aof_current_size === undefined ? {} : { logBytes: logBytesOf(info) }) };
  const last = before?.role === 'master' && before.run_id === info.run_id && before.master_replid === info.master_replid ? before : info;
  const grown = (field: string): number => Number(info[field] ?? 0) - Number(last[field] ?? 0);
  const added = keys - countOf(last, 'keys');
  // The offset also grows with pings, and a save resets the count of changes.
  const changes = Math.max(0, grown('rdb_changes_since_last_save'));
  const hasWritten = (changes > 0 || added > 0) && grown('master_repl_offset') > 0;
  const wroteAfter = hasWritten ? Number(last.master_repl_offset) : last === info ? undefined : earlier?.wroteAfter;
  return {
    keys,
    permanentKeys,
    expiredKeys: Number(info.rdb_last_load_keys_expired ?? 0),
    lastingKeys: Math.max(0, permanentKeys - UNSEEN * (1 + Math.max(changes, -added))),
    ...(info.rdb_last_load_keys_loaded === undefined ? {} : { loadedKeys: Number(info.rdb_last_load_keys_loaded) }),
    ...(wroteAfter === undefined ? {} : { wroteAfter }),
  };
}
