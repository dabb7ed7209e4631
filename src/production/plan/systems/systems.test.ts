/** Each expected value follows from the system's own documentation, which the file of that system names. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { answer, audit, leaderPlaces, losesWrites, outagesOf, type Plan, parsePlan, placementAdvice, without } from '../index.ts';

const roundTrips = [
  { between: ['a', 'b'], ms: 20 },
  { between: ['a', 'c'], ms: 80 },
  { between: ['b', 'c'], ms: 70 },
];
const planOf = (input: object): Plan =>
  parsePlan({ plan: 1, name: 'test', nodes: { a: 1, b: 1, c: 1 }, clients: { a: 1 }, roundTrips, ...input }, 'test', () => '');
const times = (plan: Plan, ...lost: string[]) => leaderPlaces(lost.reduce(without, plan))[0].clients[0]?.median;
const survival = (input: object, survives: string) => answer(planOf({ ...input, needs: { survives } })).needs[0]?.is;
const rulesOf = (plan: Plan) => audit(plan).map(({ rule }) => rule.name);
const NEVER = Number.POSITIVE_INFINITY;

describe('PostgreSQL', () => {
  it('a commit waits for the number of synchronous standbys, and a read for the primary alone', () => {
    const [async, one, two] = [0, 1, 2].map((synchronousStandbys) => times(planOf({ postgres: { synchronousStandbys } })));
    expect([async?.write, one?.write, two?.write, two?.newestRead]).toEqual([1, 21, 81, 1]);
  });

  it('FIRST waits for the first listed standby that is up, and a standby with weight 0 never counts', () => {
    const first = planOf({ nodes: { a: 1, c: 1, b: 1 }, postgres: { synchronousStandbys: 1, method: 'first' } });
    expect([times(first)?.write, times(first, 'c')?.write, times(first, 'b', 'c')?.write]).toEqual([81, 21, NEVER]);
    const nodes = [{ region: 'a' }, { region: 'b', weight: 0 }, { region: 'c' }];
    expect(times(planOf({ nodes, postgres: { synchronousStandbys: 1 } }))?.write).toBe(81);
  });

  it('nothing replaces the primary unless fail-over is automatic', () => {
    const postgres = { synchronousStandbys: 1 };
    expect([survival({ postgres }, 'node'), times(planOf({ postgres }), 'a')?.write]).toEqual(['without a-1 it stops', NEVER]);
    expect(answer(without(planOf({ postgres }), 'a')).outages.writes.unavailable).toBe(1);
    const managed = { postgres: { ...postgres, failover: 'automatic' } };
    expect([survival(managed, 'region'), times(planOf(managed), 'a')?.write]).toEqual(['it does', 90]);
  });

  it('a fail-over to an asynchronous standby loses commits, which money cannot accept', () => {
    const input = { nodes: { a: 2, b: 2 }, postgres: { synchronousStandbys: 1, failover: 'automatic' } };
    expect(survival(input, 'zone')).toBe('it does');
    expect(survival(input, 'region')).toBe('without a, or without b acknowledged writes can be lost');
    expect(survival({ ...input, mayLoseWrites: true }, 'region')).toBe('it does');
    const data = [{ name: 'orders', kind: 'money' }];
    expect(rulesOf(planOf({ postgres: {}, data }))).toContain('weaker-than-needed');
    expect(rulesOf(planOf({ ...input, data }))).not.toContain('weaker-than-needed');
    expect(['a-1', 'a'].map((name) => losesWrites(planOf(input), without(planOf(input), name).lost))).toEqual([false, true]);
  });

  it('advice does not gain speed by keeping both copies in the region that may be lost', () => {
    const postgres = { synchronousStandbys: 1, failover: 'automatic' };
    const nodes = { frankfurt: 1, virginia: 1, oregon: 1 };
    const { better } = placementAdvice(
      planOf({ postgres, nodes, clients: { frankfurt: 1 }, roundTrips: [], needs: { survives: 'region' } }),
    );
    expect(better.length).toBeGreaterThan(0);
    for (const { plan } of better) expect(new Set(plan.nodes.map(({ region }) => region)).size).toBe(plan.nodes.length);
  });
});

describe('MongoDB', () => {
  const psa = [{ region: 'a' }, { region: 'c' }, { region: 'b', witness: true }];

  it('majority writes wait for the secondary, and stop without it although the arbiter keeps a primary', () => {
    const plan = planOf({ nodes: psa, mongodb: { w: 'majority' } });
    expect([times(plan)?.write, times(plan, 'b')?.write, times(plan, 'c')?.write]).toEqual([81, 81, NEVER]);
    expect(survival({ nodes: psa, mongodb: { w: 'majority' } }, 'node')).toBe('without a-1, or without c-1 it stops');
  });

  it('the default write concern is 1 for two members and an arbiter, and majority for four and an arbiter', () => {
    const plan = planOf({ nodes: psa, mongodb: {} });
    expect([times(plan), times(plan, 'c')?.write, times(plan, 'b', 'c')?.write]).toEqual([
      { write: 1, newestRead: null, anyRead: 1 },
      1,
      NEVER,
    ]);
    expect(survival({ nodes: psa, mongodb: {} }, 'node')).toBe('without a-1, or without c-1 acknowledged writes can be lost');
    expect(times(planOf({ nodes: [...psa, { region: 'a' }, { region: 'b' }], mongodb: {} }))?.write).toBe(21);
  });

  it('a member without a vote does not count for the default write concern', () => {
    expect(times(planOf({ nodes: [...psa, { region: 'b', weight: 0 }], mongodb: {} }))?.write).toBe(1);
  });

  it('a write that more than a majority has acknowledged outlasts the loss of a majority', () => {
    const lost = new Set(['a-1', 'b-1']);
    expect(['majority', 2, 3].map((w) => losesWrites(planOf({ mongodb: { w } }), lost))).toEqual([true, true, false]);
  });

  it('linearizable reads stop together with majority writes', () => {
    const { reads, writes } = outagesOf(planOf({ nodes: psa, mongodb: { w: 'majority' } }));
    expect(reads.unavailable).toBe(writes.unavailable);
  });

  it('advice replaces the arbiter where it stands, and never adds members that make a numeric w too small', () => {
    const nodes = [{ region: 'paris' }, { region: 'paris' }, { region: 'paris', witness: true }];
    const input = { nodes, clients: { paris: 1 }, roundTrips: [], needs: { survives: 'node' } };
    const [best] = placementAdvice(planOf({ ...input, mongodb: { w: 'majority' } })).better;
    expect(best?.moved).toMatchObject([{ region: 'paris', zone: 'c', witness: false }]);
    const far = planOf({ ...input, nodes: { paris: 1, tokyo: 1, sydney: 1 }, needs: {}, mongodb: { w: 2 } });
    // Every majority of four members includes one of two copies, but not every majority of five.
    expect(new Set(placementAdvice(far).better.map(({ plan }) => plan.nodes.length))).toEqual(new Set([3, 4]));
  });

  it('a number below the majority can be rolled back, and counts members without a vote', () => {
    const nodes = [{ region: 'a' }, { region: 'a', weight: 0 }, { region: 'b' }, { region: 'c' }];
    const plan = planOf({ nodes, mongodb: { w: 2 } });
    expect([times(plan)?.write, answer(plan).writeLoss?.domain]).toEqual([2, 'node']);
    expect(answer(planOf({ mongodb: { w: 2 } })).writeLoss).toBeNull();
  });
});

describe('Cassandra', () => {
  const two = { nodes: { a: 3, b: 3 }, clients: { a: 1, b: 1 } };
  const levels = (reads: string, writes = reads, more = {}) => ({ ...two, cassandra: { reads, writes, ...more } });

  it.each([
    ['LOCAL_QUORUM', 'LOCAL_QUORUM', 2, null],
    ['LOCAL_QUORUM', 'EACH_QUORUM', 21, 2],
    ['LOCAL_QUORUM', 'QUORUM', 21, null],
    ['QUORUM', 'QUORUM', 21, 21],
    ['THREE', 'EACH_QUORUM', 21, 2],
    ['LOCAL_ONE', 'EACH_QUORUM', 21, null],
    ['ONE', 'ALL', 21, 1],
  ])('%s reads and %s writes in two datacenters', (reads, writes, write, newestRead) =>
    expect(times(planOf(levels(reads, writes)))).toMatchObject({ write, newestRead }),
  );

  it('LOCAL_QUORUM reads the newest value while all clients use one datacenter', () => {
    expect(times(planOf({ ...levels('LOCAL_QUORUM'), clients: { a: 1 } }))?.newestRead).toBe(2);
  });

  it('clients stay in their datacenter unless fail-over is automatic', () => {
    expect(survival(levels('LOCAL_QUORUM'), 'zone')).toBe('it does');
    expect(survival({ ...levels('LOCAL_QUORUM'), nodes: { a: 2, b: 3 } }, 'node')).toBe('without a-1, or without a-2 it stops');
    expect(times(planOf(levels('LOCAL_QUORUM')), 'a')?.write).toBe(NEVER);
    const switching = levels('LOCAL_QUORUM', 'LOCAL_QUORUM', { failover: 'automatic' });
    expect(times(planOf(switching), 'a-1', 'a-2')?.write).toBe(21);
    expect(survival(switching, 'region')).toBe('without a, or without b acknowledged writes can be lost');
  });

  it('QUORUM over three datacenters survives a region', () => {
    expect(survival({ ...levels('QUORUM'), nodes: { a: 2, b: 2, c: 2 } }, 'region')).toBe('it does');
  });

  it('the later clock wins a conflict unless the plan says otherwise', () => {
    expect(rulesOf(planOf({ ...levels('QUORUM'), data: [{ name: 'carts', kind: 'cart' }] }))).toContain('last-writer-wins');
  });
});

describe('Kafka', () => {
  const kafka = { 'min.insync.replicas': 2 };

  it('acks=all waits for every replica in sync, and needs min.insync.replicas of them', () => {
    const plan = planOf({ kafka });
    expect([times(plan)?.write, times(plan, 'c')?.write, times(plan, 'b', 'c')]).toEqual([
      81,
      21,
      { write: NEVER, newestRead: 1, anyRead: 1 },
    ]);
    expect(survival({ kafka }, 'region')).toBe('it does');
  });

  it('with acks=1, consumers see nothing new below min.insync.replicas', () => {
    const input = { nodes: { a: 2 }, mayLoseWrites: true };
    expect(survival({ ...input, kafka: { ...kafka, acks: 1 } }, 'node')).toBe('without a-1, or without a-2 it stops');
    expect(survival({ ...input, kafka: { acks: 1 } }, 'node')).toBe('it does');
  });

  it('a partition that cannot lose writes is enough for an audit log, but not for money', () => {
    const isTooWeak = (settings: object, kind: string) =>
      rulesOf(planOf({ kafka: settings, data: [{ name: 'x', kind }] })).includes('weaker-than-needed');
    expect([isTooWeak(kafka, 'audit'), isTooWeak({}, 'audit'), isTooWeak(kafka, 'money')]).toEqual([false, true, true]);
  });

  it.each([[{}], [{ ...kafka, acks: 1 }]])('with %j one broker can lose acknowledged writes', (settings) =>
    expect(answer(planOf({ kafka: settings })).writeLoss?.domain).toBe('node'),
  );
});

it('a lease read needs no round trip to a majority, but it stops without one', () => {
  const plan = planOf({ leaseReads: true });
  expect([times(plan), times(plan, 'b', 'c')?.newestRead]).toEqual([{ write: 21, newestRead: 1, anyRead: 1 }, NEVER]);
});

it.each([
  [{ postgres: { synchronousStandbys: 3 } }, 'must be at most 2, the standbys with weight 1, or every commit hangs, not 3'],
  [{ postgres: {}, protocol: 'raft' }, '`protocol` must be left out in a plan with `postgres`'],
  [{ postgres: {}, kafka: {} }, '`kafka` must be left out in a plan with `postgres`'],
  [{ postgres: {}, nodes: [{ region: 'a' }, { region: 'b', witness: true }] }, 'PostgreSQL has no witnesses'],
  [{ mongodb: {}, nodes: { a: 8 } }, 'must have at most 7 voters in MongoDB'],
  [{ mongodb: { w: 4 } }, 'must be at most 3, the members with data'],
  [{ cassandra: { reads: 'THREE', writes: 'ONE' }, nodes: { a: 2 } }, 'must need at most 2, the replicas'],
  [{ kafka: { 'min.insync.replicas': 4 } }, 'must be at most 3, the replicas'],
  [{ kafka: {}, leaseReads: true }, 'it needs `protocol: raft` or `paxos`'],
])('refuses %j', (input, sentence) => expect(() => planOf(input)).toThrow(sentence));

it.each([
  ['postgres-synchronous', []],
  ['postgres-asynchronous', ['without eu-central-1, or without eu-west-1 acknowledged writes can be lost']],
  ['mongodb-arbiter', ['without primary, or without secondary it stops']],
  ['cassandra', []],
  ['kafka', []],
  ['etcd-zones', []],
  ['lease-reads', []],
])('the example %s misses only the needs that its comment says', (name, missed) => {
  const plan = parsePlan(parse(readFileSync(`examples/plans/${name}.yaml`, 'utf8')), name, () => '');
  expect(answer(plan).needs.flatMap(({ met, is }) => (met ? [] : [is]))).toEqual(missed);
});
