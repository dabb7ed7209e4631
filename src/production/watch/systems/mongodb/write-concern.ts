/** Whether the members that a MongoDB primary sees can acknowledge its writes. */
import type { MemberConfig, MongoStatus, OpTime } from './status.ts';

/** What has stood still behind the primary for this long holds writes up. Replication lag alone still moves. */
const STUCK_MS = 4000;
/** No member has this name. */
const COMMIT_POINT = '';

export const timeOf = (opTime: OpTime | undefined): bigint => BigInt(opTime?.ts.toJSON().$timestamp ?? 0);

export const delayMsOf = (config: MemberConfig | undefined): number => 1000 * Number(config?.secondaryDelaySecs ?? config?.slaveDelay ?? 0);

/** Follows the commit point and the members of one primary over time. */
export class Progress {
  #behind = new Map<string, { readonly at: bigint; readonly sinceMs: number }>();

  /** Returns what is stuck, for `unmetConcern`. */
  stuck({ set: { optimes, members } }: MongoStatus, nowMs: number): ReadonlySet<string> {
    const others = members.filter(({ self, optime }) => self !== true && optime !== undefined);
    const positions = [[COMMIT_POINT, optimes.lastCommittedOpTime] as const, ...others.map(({ name, optime }) => [name, optime] as const)];
    const before = this.#behind;
    this.#behind = new Map();
    for (const [name, optime] of positions) {
      const [at, known] = [timeOf(optime), before.get(name)];
      if (at < timeOf(optimes.appliedOpTime)) this.#behind.set(name, known?.at === at ? known : { at, sinceMs: nowMs });
    }
    return new Set([...this.#behind].flatMap(([name, { sinceMs }]) => (nowMs - sinceMs >= STUCK_MS ? [name] : [])));
  }
}

/** Why writes with this write concern wait, in words that follow the primary's name. Null: they do not. */
export function unmetConcern({ set, config }: MongoStatus, w: string | number, stuck: ReadonlySet<string>): string | null {
  const isUp = ({ host }: MemberConfig): boolean =>
    set.members.some(({ name, health, stateStr }) => name === host && health === 1 && ['PRIMARY', 'SECONDARY'].includes(stateStr));
  const up = config.members.filter(isUp);
  if (w === 'majority') {
    const voters = config.members.filter(({ votes }) => votes > 0);
    const needed =
      set.writeMajorityCount ?? Math.min(voters.filter(({ arbiterOnly }) => !arbiterOnly).length, Math.floor(voters.length / 2) + 1);
    const able = up.filter(({ votes }) => votes > 0).length;
    if (able < needed) return `has ${able} of the ${needed} voters with data that a majority write needs`;
    return stuck.has(COMMIT_POINT) ? 'has writes that no majority acknowledges' : null;
  }
  const able = up.filter((member) => !stuck.has(member.host) && delayMsOf(member) === 0);
  if (typeof w === 'number') return able.length < w ? `has fewer than the ${w} members that a write needs to keep up with it` : null;
  const spread = (tag: string): number => new Set(able.flatMap(({ tags }) => tags?.[tag] ?? [])).size;
  const mode = config.settings?.getLastErrorModes?.[w];
  const isMet = mode !== undefined && Object.entries(mode).every(([tag, count]) => spread(tag) >= count);
  return isMet ? null : `has too few members for its default write concern ${JSON.stringify(w)}`;
}
