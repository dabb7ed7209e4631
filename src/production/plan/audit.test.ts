import { describe, expect, it } from 'vitest';
import { audit, checklistOf, type PlanInput, parsePlan, rules } from './index.ts';

const allDone = Object.fromEntries(
  [
    'fencingTokens',
    'idempotentRetries',
    'boundedCaches',
    'partitionsTested',
    'upgradesTested',
    'restoresTested',
    'lagWatched',
    'leadersWatched',
    'replicasCompared',
  ].map((name) => [name, true]),
);
const roundTrips = ['frankfurt', 'virginia', 'singapore'].flatMap((a, i, all) =>
  all.slice(i + 1).map((b) => ({ between: [a, b] as const, ms: 100 })),
);
const sound = { nodes: { frankfurt: 1, virginia: 1, singapore: 1 }, roundTrips, practices: allDone } as const;
const auditOf = (input: Omit<PlanInput, 'plan' | 'name'>) => audit(parsePlan({ plan: 1, name: 'test', ...input }, 'test', () => ''));
const broken = (input: Omit<PlanInput, 'plan' | 'name'>): string[] => auditOf(input).map(({ rule }) => rule.name);

describe('audit', () => {
  it('finds nothing in a sound plan, and all points are done', () => {
    expect(broken(sound)).toEqual([]);
    expect(checklistOf([]).map(({ done }) => done)).toEqual(new Array(11).fill(true));
  });

  const cases: readonly [string, Partial<PlanInput>][] = [
    ['needs-not-met', { needs: { writeMs: 5 } }],
    ['quorum-has-no-effect', { protocol: 'eventual', quorum: { reads: 3, writes: 3 } }],
    ['quorums-do-not-meet', { protocol: 'quorum', quorum: { reads: 1, writes: 2 } }],
    ['writes-do-not-meet', { protocol: 'quorum', quorum: { reads: 3, writes: 1 } }],
    ['even-number-of-voters', { nodes: { frankfurt: 2, virginia: 1, singapore: 1 } }],
    ['too-few-for-liars', { protocol: 'pbft' }],
    [
      'majority-in-one-zone',
      { nodes: [{ region: 'frankfurt', zone: 'a', name: 'x' }, { region: 'frankfurt', zone: 'a', name: 'y' }, { region: 'virginia' }] },
    ],
    ['all-in-one-zone', { nodes: [1, 2, 3].map((i) => ({ region: 'frankfurt', zone: 'a', name: `n${i}` })) }],
    ['two-sites-without-witness', { nodes: { frankfurt: 2, virginia: 1 } }],
    ['last-writer-wins', { data: [{ name: 'orders', kind: 'money', conflicts: 'last-writer-wins' }] }],
    ['weaker-than-needed', { protocol: 'eventual', data: [{ name: 'orders', kind: 'money' }] }],
    ['no-fencing-tokens', { data: [{ name: 'jobs', kind: 'locks' }], practices: { ...allDone, fencingTokens: false } }],
    ['conflicts-unresolved', { protocol: 'eventual', data: [{ name: 'carts', kind: 'cart', conflicts: 'reject' }] }],
    ['acknowledged-writes-at-risk', { postgres: { failover: 'automatic' } }],
    ['no-failover', { postgres: { synchronousStandbys: 1 } }],
    ['one-node-stops-it', { postgres: { synchronousStandbys: 2, failover: 'automatic' } }],
    ['leases-trust-clocks', { leaseReads: true }],
    ['replicas-uncompared', { practices: { ...allDone, replicasCompared: false } }],
    ['unsafe-retries', { practices: { ...allDone, idempotentRetries: false } }],
    ['unbounded-caches', { practices: { ...allDone, boundedCaches: false } }],
    ['round-trips-assumed', { roundTrips: [] }],
    ['partitions-untested', { practices: { ...allDone, partitionsTested: false } }],
    ['upgrades-untested', { practices: { ...allDone, upgradesTested: false } }],
    ['restores-untested', { practices: { ...allDone, restoresTested: false } }],
    ['lag-unwatched', { practices: { ...allDone, lagWatched: false } }],
    ['leaders-unwatched', { practices: { ...allDone, leadersWatched: false } }],
  ];
  it.each(cases)('%s', (name, change) => expect(broken({ ...sound, ...change })).toContain(name));

  const shown = { ...sound, needs: { survives: 'zone' }, data: [{ name: 'orders', kind: 'money' }] } as const;
  const openPoints = (change: Partial<PlanInput>): string[] => {
    const plan = parsePlan({ plan: 1, name: 'test', ...shown, ...change }, 'test', () => '');
    return checklistOf(audit(plan), plan).flatMap(({ point, done }) => (done ? [] : [point]));
  };
  const inZones = ['a', 'b', 'c'].map((zone) => ({ region: 'frankfurt', zone }));
  const within = [{ between: ['frankfurt', 'frankfurt'], ms: 1 }] as const;
  const unplaced = [
    ['a', 'b'],
    ['a', 'c'],
    ['b', 'c'],
  ] as const;

  it('a plan with evidence for every checklist point leaves no point open', () => {
    expect([openPoints({}), openPoints({ nodes: inZones, roundTrips: within })]).toEqual([[], []]);
  });

  it.each<[string, string, Partial<PlanInput>]>([
    ['The needs are met', 'no needs', { needs: {} }],
    ['Each kind of data has its consistency', 'no data', { data: [] }],
    ['Distances are measured', 'one region and no round trip', { nodes: inZones, roundTrips: [] }],
    ['Distances are measured', 'round trips to other regions', { nodes: inZones }],
    ['No single zone stops it', 'assumed zones', { nodes: { frankfurt: 3 }, roundTrips: within }],
    [
      'No single zone stops it',
      'unknown places',
      { nodes: { a: 1, b: 1, c: 1 }, roundTrips: unplaced.map((between) => ({ between, ms: 1 })) },
    ],
    ['No single zone stops it', 'one node', { nodes: { frankfurt: 1 } }],
    ['No single zone stops it', 'a manual failover', { postgres: { synchronousStandbys: 1 } }],
    ['Quorums meet', 'reads and writes of one replica', { cassandra: { reads: 'ONE', writes: 'ONE' } }],
    ['Quorums meet', 'no quorums', { protocol: 'eventual' }],
  ])('"%s" stays open with %s', (point, _, change) => expect(openPoints(change)).toContain(point));

  it('every rule has a case, and belongs to a point of the checklist', () => {
    expect(rules.map((rule) => rule.name).sort()).toEqual(cases.map(([name]) => name).sort());
    for (const rule of rules) expect(checklistOf([{ rule, what: 'x' }]).filter(({ done }) => !done)).toHaveLength(1);
  });
});
