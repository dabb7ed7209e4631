/** Whether a Redis primary accepts writes: the checks of `processCommand` (server.c), as far as `INFO` and `CONFIG GET` show them. */
import { FENCE_REPLICAS, FENCED, leftover } from '../../graph/fences.ts';
import type { Answer, ReportedFault } from '../../polling/view.ts';

export type Fields = { readonly [name: string]: string };
export type Writability = Pick<Answer, 'commit' | 'heldBack' | 'access' | 'faults'>;

/** The value of a setting. Null: the watcher may not read it. */
type Setting = (name: string) => Promise<string | null>;

const refuses = (reason: string, heldBack: Answer['heldBack'] = 'read-only'): Writability => ({ commit: { can: 'no', reason }, heldBack });

/** A sum over the databases: `db0:keys=3,expires=1`. */
export function countOf(info: Fields, what: 'keys' | 'expires'): number {
  const counted = what === 'keys' ? /keys=(\d+)/ : /,expires=(\d+)/;
  let sum = 0;
  for (const name in info) if (name.startsWith('db')) sum += Number(counted.exec(info[name] ?? '')?.[1] ?? 0);
  return sum;
}

const NEARLY_FULL = 0.9;

/** The share of `maxclients` that is in use. NaN before Redis 6.2. */
export const connectionShare = (info: Fields): number =>
  (Number(info.connected_clients) + Number(info.connected_slaves ?? 0) + Number(info.cluster_connections ?? 0)) / Number(info.maxclients);

export const isNearlyFull = (info: Fields): boolean => connectionShare(info) >= NEARLY_FULL;

function isFull(info: Fields): boolean {
  const { maxmemory = 0, used_memory, mem_not_counted_for_evict = 0, maxmemory_policy: policy = '' } = info;
  if (Number(maxmemory) === 0 || Number(used_memory) - Number(mem_not_counted_for_evict) <= Number(maxmemory)) return false;
  return policy === 'noeviction' || countOf(info, policy.startsWith('volatile') ? 'expires' : 'keys') === 0;
}

/** The fence of a recovery outlasts the resync, and then stops the writes of a replica that is promoted. */
export async function fenceFaults(info: Fields, setting: Setting, user: string): Promise<readonly ReportedFault[]> {
  const needed = info.min_slaves_good_slaves === undefined ? '0' : await setting('min-slaves-to-write');
  if (needed === String(FENCE_REPLICAS))
    return [leftover(FENCED, 'send it `CONFIG SET min-replicas-to-write 0` (or your own value) and `CONFIG REWRITE`')];
  const reason = `does not show how many replicas a write would need after a failover (ACL SETUSER ${user} +config|get)`;
  return needed === null && info.role !== 'master' ? [{ state: 'degraded', reason }] : [];
}

/** `before` is the previous answer: errors that were counted since then show what settings and thresholds may not. */
export async function writabilityOf(info: Fields, before: Fields | null, setting: Setting, user: string): Promise<Writability> {
  const errors = (fields: Fields, code: string): number => Number(/\d+/.exec(fields[`errorstat_${code}`] ?? '')?.[0] ?? 0);
  const hasRefused = (code: string): boolean =>
    before !== null && before.run_id === info.run_id && errors(info, code) > errors(before, code);
  const hidden = (problem: string): Writability => ({
    heldBack: null,
    commit: { can: 'unknown', reason: problem },
    access: [{ problem, grant: `ACL SETUSER ${user} +config|get` }],
  });
  if (isFull(info) || hasRefused('OOM')) return refuses('is out of memory (maxmemory)');
  if (info.aof_enabled === '1' && info.aof_last_write_status === 'err') return refuses('cannot write its append-only file');
  if ((info.master_failover_state ?? 'no-failover') !== 'no-failover') return refuses('has paused writes for a FAILOVER');
  if ((info.paused_actions ?? 'none') !== 'none') return refuses('has paused writes (CLIENT PAUSE)');
  let result: Writability = { heldBack: null, commit: { can: 'yes' } };
  if (info.rdb_last_bgsave_status === 'err') {
    const [stops, save] = [await setting('stop-writes-on-bgsave-error'), await setting('save')];
    if (hasRefused('MISCONF') || (stops === 'yes' && (save ?? '') !== ''))
      return refuses('refuses writes because its last background save failed');
    if (stops === null || (stops === 'yes' && save === null)) result = hidden('does not show whether a failed save stops writes');
    result = { ...result, faults: [{ state: 'degraded', reason: 'failed in its last background save' }] };
  }
  // The field is there only if writes need replicas.
  if (info.min_slaves_good_slaves === undefined) return result;
  const good = Number(info.min_slaves_good_slaves);
  const configured = await setting('min-slaves-to-write');
  if (configured === String(FENCE_REPLICAS)) return refuses(FENCED);
  const needed = good === 0 ? '1' : configured;
  if (good < Number(needed) || hasRefused('NOREPLICAS'))
    return refuses('has fewer good replicas than min-replicas-to-write', 'no-synchronous-standby');
  return needed === null ? { ...result, ...hidden('does not show how many replicas a write needs') } : result;
}
