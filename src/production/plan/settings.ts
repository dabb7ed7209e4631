/** The other settings that a plan's nodes could run with. Those are left out that another one equals or beats in every need. */
import { votesOf } from './latency.ts';
import { cassandraLevels, domainsOf, type Plan, type PlannedSystem } from './plan.ts';

const upTo = (last: number): number[] => Array.from({ length: last }, (_, i) => i + 1);
const distinct = <const T>(...values: T[]): T[] => [...new Set(values)];

function systemSettings({ nodes, needs }: Plan, { postgres, mongodb, cassandra, kafka }: PlannedSystem): PlannedSystem[] {
  if (mongodb !== undefined) return (['majority', ...upTo(nodes.length)] as const).map((w) => ({ mongodb: { w } }));
  if (kafka !== undefined)
    return [
      ...upTo(nodes.length).map((count) => ({ kafka: { ...kafka, acks: 'all', 'min.insync.replicas': count } }) as const),
      { kafka: { ...kafka, acks: 1 } },
      { kafka: { ...kafka, acks: 1, 'min.insync.replicas': 1 } },
    ];
  if (postgres !== undefined)
    return distinct(postgres.failover ?? 'manual', 'automatic').flatMap((failover) =>
      distinct(postgres.method ?? 'any', 'any').flatMap((method) =>
        upTo(nodes.length).map((copies) => ({ postgres: { synchronousStandbys: copies - 1, method, failover } })),
      ),
    );
  if (cassandra === undefined) return [];
  const isOneDatacenter = domainsOf(nodes, 'region').length === 1;
  // Majorities come first, since they stay right when replicas are added.
  const levels = distinct<(typeof cassandraLevels)[number]>('QUORUM', 'LOCAL_QUORUM', 'EACH_QUORUM', ...cassandraLevels).filter(
    (level) => !isOneDatacenter || !level.includes('_'),
  );
  return distinct(cassandra.writes, ...levels).flatMap((writes) =>
    distinct(cassandra.reads, ...(needs.readMs === undefined ? ([writes, 'ONE'] as const) : levels)).flatMap((reads) => {
      const { failover: own = 'manual' } = cassandra;
      const hasEffect = !isOneDatacenter && [reads, writes].some((level) => level.startsWith('LOCAL_'));
      return (hasEffect ? distinct(own, 'manual', 'automatic') : [own]).map((failover) => ({ cassandra: { reads, writes, failover } }));
    }),
  );
}

function otherSettings(plan: Plan): Plan[] {
  const { system, protocol, quorum, needs } = plan;
  if (system !== undefined) return systemSettings(plan, system).map((other) => ({ ...plan, system: other }));
  if (protocol === 'raft' || protocol === 'paxos') {
    // No quorum writes sooner or more often than a majority, and none reads sooner than a lease.
    const plans = quorum === null ? [plan] : [plan, { ...plan, quorum: null }];
    return needs.readMs === undefined ? plans : [...plans, ...plans.map((one) => ({ ...one, leaseReads: true }))];
  }
  if (protocol !== 'quorum') return [];
  const votes = votesOf(plan.nodes);
  return upTo(votes).flatMap((writes) => distinct(votes - writes + 1, 1).map((reads) => ({ ...plan, quorum: { reads, writes } })));
}

/** The settings by the names that they have in a plan file, with their defaults. */
function settingsOf({ system = {}, leaseReads = false }: Plan): { readonly [name: string]: string | number | boolean | undefined } {
  const { postgres, mongodb, cassandra, kafka } = system;
  if (postgres !== undefined) return { synchronousStandbys: 0, method: 'any', failover: 'manual', ...postgres };
  if (cassandra !== undefined) return { failover: 'manual', ...cassandra };
  if (kafka !== undefined) return { acks: 'all', 'min.insync.replicas': 1, ...kafka };
  return mongodb === undefined ? { leaseReads } : { ...mongodb };
}

/** The settings of `after` that differ from those of `before`, as a plan file has them: `w: majority`. `quorum` is not among them. */
export function changedSettings(before: Plan, after: Plan): string[] {
  const old = settingsOf(before);
  return Object.entries(settingsOf(after)).flatMap(([name, value]) => (value === old[name] ? [] : [`${name}: ${value}`]));
}

/** The number of settings that differ, with the quorum as one. */
export const settingsDistance = (before: Plan, after: Plan): number =>
  changedSettings(before, after).length +
  Number(before.quorum?.reads !== after.quorum?.reads || before.quorum?.writes !== after.quorum?.writes);

/** The plan, then the same with other settings. The system may refuse some of them. */
export const withEachSetting = (plan: Plan): Plan[] => [plan, ...otherSettings(plan).filter((other) => settingsDistance(plan, other) > 0)];
