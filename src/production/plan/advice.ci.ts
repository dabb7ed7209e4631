/** Advice and other derived plans are as valid and as safe as typed ones. */
import { describe, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { planProtocols, Random } from '../../base/core/index.ts';
import { answer, audit, latencyOf, leaderPlaces, type Plan, type PlanInput, parsePlan, placementAdvice, withRegion } from './index.ts';
import { quorumOf } from './latency.ts';
import { judgeNeeds } from './needs.ts';
import { outagesOf } from './outages.ts';

const planOf = (input: Omit<PlanInput, 'plan' | 'name'>): Plan => parsePlan({ plan: 1, name: 'test', ...input }, 'test', () => '');
const votesOf = ({ nodes }: Pick<Plan, 'nodes'>) => nodes.reduce((sum, { weight }) => sum + weight, 0);
const regionsOf = ({ nodes }: Plan) => nodes.map(({ region }) => region);

/** The plan as a user would type it. */
const typedAgain = ({ protocol, system, nodes, clients, leader, quorum, roundTrips, needs, leaseReads }: Plan): Plan =>
  planOf({
    ...(system ?? { protocol }),
    nodes,
    clients: Object.fromEntries(clients),
    roundTrips,
    needs,
    ...(leader && { leader }),
    ...(quorum && { quorum }),
    ...(leaseReads && { leaseReads }),
  });

const metNeeds = (plan: Plan) =>
  judgeNeeds(plan, leaderPlaces(plan)[0].clients, () => 100 * (1 - outagesOf(plan).writes.unavailable)).flatMap(({ need, met }) =>
    met ? need : [],
  );

function randomPlan(seed: number): Plan {
  const random = new Random(seed, 'plan');
  const places = random.shuffle(['frankfurt', 'Paris', 'virginia', 'us-east-2', 'eu-west-1', 'singapore']).slice(0, random.between(1, 3));
  const nodes = Array.from({ length: random.between(1, 5) }, (_, i) => ({
    // Some names are those that new nodes would get.
    name: `${random.pick(places)}-${i + 1}`,
    region: random.pick(places),
    zone: random.pick(['a', 'b', 'rack-7']),
    weight: i === 0 ? 1 : random.pick([1, 1, 1, 1, 0, 2]),
    witness: i > 0 && random.below(6) === 0,
  }));
  const protocol = random.pick([...planProtocols, 'raft', 'raft', 'quorum'] as const);
  const votes = votesOf({ nodes });
  const isLed = protocol === 'raft' || protocol === 'paxos';
  const writes = random.between(isLed ? Math.floor(votes / 2) + 1 : 1, votes);
  const sometimes = <T extends object>(fields: T) => (random.below(2) === 0 ? fields : {});
  return planOf({
    protocol,
    nodes,
    clients: Object.fromEntries(places.slice(0, random.between(1, 2)).map((place) => [place, random.between(1, 9)])),
    ...sometimes({ quorum: { writes, reads: random.between(isLed ? votes - writes + 1 : 1, votes) } }),
    ...sometimes(sometimes({ leader: nodes[0]?.name ?? '' })),
    needs: {
      ...sometimes({ writeMs: random.pick([5, 30, 120, 400]) }),
      ...sometimes({ readMs: random.pick([5, 30, 120, 400]) }),
      ...sometimes({ survives: random.pick(['node', 'zone', 'region'] as const) }),
      ...sometimes({ availability: random.pick([99, 99.9, 99.999]) }),
    },
  });
}

/** A generated plan's places and needs, with the members and settings of a real system. */
function randomSystemPlan(seed: number): Plan {
  const random = new Random(seed, 'system');
  const { nodes, clients, needs } = randomPlan(seed);
  const plain = nodes.map((node) => ({ ...node, weight: 1, witness: false }));
  const failover = random.pick(['manual', 'automatic'] as const);
  const level = () => random.pick(['ONE', 'QUORUM', 'ALL', 'LOCAL_ONE', 'LOCAL_QUORUM', 'EACH_QUORUM'] as const);
  const systems: Omit<PlanInput, 'plan' | 'name'>[] = [
    {
      nodes: plain,
      postgres: { synchronousStandbys: random.below(nodes.length), method: random.pick(['any', 'first'] as const), failover },
    },
    {
      nodes: nodes.map((node) => ({ ...node, weight: node.witness ? 1 : Math.min(1, node.weight) })),
      mongodb: random.pick([{}, { w: 'majority' }] as const),
    },
    { nodes: plain, cassandra: { reads: level(), writes: level(), failover } },
    { nodes: plain, kafka: { acks: random.pick(['all', 1] as const), 'min.insync.replicas': random.between(1, nodes.length) } },
  ];
  return planOf({ ...random.pick(systems), clients: Object.fromEntries(clients), needs });
}

function expectSafeQuorums(before: Plan, after: Plan): void {
  if (before.system !== undefined || !['raft', 'paxos', 'quorum'].includes(before.protocol)) return expect(after.quorum).toBeNull();
  const [old, { reads, writes }] = [quorumOf(before), quorumOf(after)];
  if (2 * old.writes > votesOf(before)) expect(2 * writes).toBeGreaterThan(votesOf(after));
  if (old.reads + old.writes > votesOf(before)) expect(reads + writes).toBeGreaterThan(votesOf(after));
}

it.each([
  ['protocols', randomPlan, 2000],
  ['real systems', randomSystemPlan, 500],
])(
  'in generated plans of %s, all advice parses again, keeps quorums that meet, and keeps every need that was met',
  (_, generate, all) => {
    let checked = 0;
    const plans = byLevel({ test: 3, all });
    for (let seed = 1; seed <= plans; seed++) {
      const plan = generate(seed);
      const met = metNeeds(plan);
      const advice = placementAdvice(plan).better;
      for (const { plan: changed, needs } of byLevel({ test: advice.slice(0, 4), all: advice })) {
        const again = typedAgain(changed);
        expect(again.nodes, `seed ${seed}`).toEqual(changed.nodes);
        expectSafeQuorums(plan, again);
        const metThen = metNeeds(again);
        expect(metThen, `seed ${seed}`).toEqual(expect.arrayContaining(met));
        expect(metThen, `seed ${seed}`).toEqual(needs.flatMap((need) => (need.met ? need.need : [])));
        checked++;
      }
      expectSafeQuorums(plan, typedAgain(withRegion(plan, 'tokyo')));
    }
    expect(checked).toBeGreaterThan(plans);
  },
  3_600_000,
);

describe('advice', () => {
  const three = { nodes: { frankfurt: 1, virginia: 1, dublin: 1 }, clients: { frankfurt: 1 } };

  it('raises a named quorum together with the number of nodes', () => {
    const plan = planOf({ ...three, quorum: { reads: 2, writes: 2 } });
    const larger = placementAdvice(plan).better.filter((one) => one.plan.nodes.length === 5);
    expect(new Set(larger.map((one) => JSON.stringify(one.plan.quorum)))).toEqual(new Set(['{"reads":3,"writes":3}']));
    expect(withRegion(plan, 'paris').quorum).toEqual({ reads: 2, writes: 3 });
  });

  it.each([
    [{ postgres: { synchronousStandbys: 1, failover: 'automatic' } }],
    [{ kafka: { 'min.insync.replicas': 2 } }],
    [{ protocol: 'raft' }],
  ] as const)('adds a third node to two of %j', (system) => {
    const { better, clashes } = placementAdvice(planOf({ ...system, nodes: { paris: 2 }, needs: { survives: 'zone', writeMs: 5 } }));
    expect([better[0]?.moved, better[0]?.price, clashes]).toMatchObject([[{ region: 'paris', zone: 'c' }], ['one more node'], []]);
  });

  it('claims no clash for a plan that is too large to try everything', () => {
    const places = { nodes: { x: 20, y: 20 }, clients: { x: 1 }, roundTrips: [{ between: ['x', 'y'], ms: 50 }] } as const;
    const plan = planOf({ ...places, protocol: 'quorum', mayLoseWrites: false, needs: { writeMs: 5, survives: 'region' } });
    const { clashes, unresolved } = placementAdvice(plan);
    expect([clashes, unresolved?.map(({ need }) => need.need)]).toEqual([[], expect.arrayContaining(['survives'])]);
  });

  it('adds regions for an availability that one region cannot give', () => {
    const [best] = placementAdvice(planOf({ nodes: { frankfurt: 3 }, needs: { availability: 99.999 } })).better;
    expect([new Set(best && regionsOf(best.plan)).size, best?.needs]).toEqual([3, [expect.objectContaining({ met: true })]]);
  });

  it('does not gain speed by moving further away from surviving a region', () => {
    const plan = planOf({ nodes: { frankfurt: 2, tokyo: 1 }, clients: { tokyo: 1 }, needs: { survives: 'region' } });
    const { better } = placementAdvice(plan);
    expect(better.length).toBeGreaterThan(0);
    expect(better.filter((one) => new Set(regionsOf(one.plan)).size === 1)).toEqual([]);
  });

  it('prefers a third zone to another region', () => {
    const nodes = ['a', 'A', 'b'].map((zone) => ({ region: 'frankfurt', zone }));
    const [best] = placementAdvice(planOf({ nodes, needs: { survives: 'zone' } })).better;
    expect(best?.moved).toMatchObject([{ name: 'frankfurt-2', region: 'frankfurt', zone: 'c' }]);
  });

  it.each([
    [['eu-west-1a', 'eu-west-1b'], 'eu-west-1c'],
    [['az2', 'az1'], 'az3'],
    [['east', 'west'], 'new-zone-1'],
  ])('beside the zones %j it names %s', ([first = '', second = ''], third) => {
    const nodes = [first, first, second].map((zone) => ({ region: 'eu-west-1', zone }));
    expect(placementAdvice(planOf({ nodes, needs: { survives: 'zone' } })).better[0]?.moved).toMatchObject([{ zone: third }]);
  });

  it('a plan stays valid when the advice removes the only other measured region', () => {
    const roundTrips = [{ between: ['frankfurt', 'virginia'], ms: 88 }] as const;
    expect(planOf({ nodes: { frankfurt: 2, paris: 1 }, roundTrips }).roundTrips).toEqual(roundTrips);
  });

  it('moves only the leader where that is enough', () => {
    const [best] = placementAdvice(planOf({ ...three, leader: 'virginia', needs: { writeMs: 40, survives: 'region' } })).better;
    expect(placementAdvice(planOf({ ...three, leader: 'virginia' })).better).toContainEqual(expect.objectContaining({ moved: [] }));
    expect([best?.plan.leader, best?.needs.map(({ met }) => met)]).toEqual(['frankfurt-1', [true, true]]);
  });

  it('--add-region refuses a region whose round trips are unknown, or that has nodes under another name', () => {
    const measured = planOf({ nodes: { x: 1, y: 1 }, roundTrips: [{ between: ['x', 'y'], ms: 5 }] });
    expect(() => withRegion(measured, 'paris')).toThrow('test with a node in paris: the round trip between x and paris is not known');
    expect(() => withRegion(planOf(three), 'Ashburn')).toThrow('Ashburn has nodes already');
  });
});

describe('a need is met only if the protocol guarantees it', () => {
  it('no read has the newest value unless R + W > N', () => {
    const met = (reads: number) =>
      metNeeds(planOf({ protocol: 'quorum', nodes: { paris: 6 }, quorum: { reads, writes: 2 }, needs: { readMs: 10 } }));
    expect([met(4), met(5)]).toEqual([[], ['readMs']]);
  });

  it('a write waits for a second copy of the data, not for a witness', () => {
    const nodes = [{ region: 'a' }, { region: 'b' }, { region: 'w', witness: true }];
    const roundTrips = [['a', 'b', 90] as const, ['a', 'w', 10] as const, ['b', 'w', 90] as const].map(([a, b, ms]) => ({
      between: [a, b] as const,
      ms,
    }));
    const plan = planOf({ nodes, clients: { a: 1 }, roundTrips });
    expect(latencyOf(plan).clients[0]?.median).toMatchObject({ write: 91, newestRead: 11 });
    expect(latencyOf({ ...plan, lost: new Set(['b-1']) }).clients[0]?.median.write).toBe(11);
  });

  it('the plan and its audit agree on the needs and on the data', () => {
    for (const protocol of planProtocols)
      for (const kind of ['money', 'locks', 'cart', 'feed'] as const) {
        const plan = planOf({ protocol, nodes: { paris: 4 }, data: [{ name: 'x', kind }], needs: { readMs: 10 } });
        const { needs, data } = answer(plan);
        const found = audit(plan).map(({ rule }) => rule.name);
        expect(found.includes('needs-not-met')).toBe(needs.some(({ met }) => !met));
        expect(found.includes('weaker-than-needed')).toBe(data[0]?.store?.because === 'stronger');
        if (protocol === 'quorum') expect(found.includes('weaker-than-needed')).toBe(kind === 'money' || kind === 'locks');
      }
  });

  it('no more is oversold than the other regions can sell', () => {
    const stock = { name: 's', kind: 'stock', requestsPerSecond: 1000, popularity: 0.5, items: 100 } as const;
    expect(answer(planOf({ nodes: { paris: 1, tokyo: 1, sydney: 1 }, data: [stock] })).data[0]?.oversold?.perDay).toBe(200);
  });

  it('replicas without coordination share the reads, and each applies every write', () => {
    const capacity = (readShare: number) =>
      answer(planOf({ protocol: 'eventual', nodes: { paris: 6 }, load: { perNode: 1000, readShare } })).capacity;
    expect([capacity(1), capacity(0)]).toEqual([6000, 1000]);
  });
});

describe('places', () => {
  it.each([
    [['São Paulo', 'sao-paulo'], 1],
    [['virginia', 'Ashburn'], 1],
    [['frankfurt', 'eu-central-1'], 1],
    [['eu-central-1', 'europe-west3'], 2],
    [['frankfurt', 'eu-central-1', 'europe-west3'], 2],
    [['eastus', 'eastus2'], 2],
  ])('nodes in %j are in %i failure domains', (regions, count) => {
    expect(new Set(regionsOf(planOf({ nodes: regions.map((region) => ({ region })) }))).size).toBe(count);
  });

  it.each([
    ['us-east-1', ['us-east-1a', 'a', 'Zone A', 'b'], 2],
    ['virginia', ['us-east-1a', 'a'], 1],
    ['europe-west3', ['europe-west3-b', 'b', 'europe-west3-c'], 2],
    ['eastus', ['eastus-1', '1', 'az1', '2'], 2],
    ['paris', ['rack-1', 'hall-1', '1'], 3],
  ])('in %s the zones %j are %i failure domains', (region, zones, count) => {
    expect(new Set(planOf({ nodes: zones.map((zone) => ({ region, zone })) }).nodes.map(({ zone }) => zone)).size).toBe(count);
  });

  it('advice does not take another spelling of a zone for a new zone', () => {
    const nodes = ['us-east-1a', 'b'].map((zone) => ({ region: 'us-east-1', zone }));
    expect(placementAdvice(planOf({ nodes, needs: { survives: 'zone' } })).better[0]?.moved).toMatchObject([{ zone: 'us-east-1c' }]);
  });

  it('all losses of a zone and one more node are one row', () => {
    const { losses } = outagesOf(planOf({ protocol: 'quorum', nodes: { paris: 6 }, quorum: { writes: 4, reads: 3 } })).writes;
    const rows = losses.filter(({ lost }) => lost.includes('a zone in paris') && lost.includes('a node in paris'));
    expect(rows.map(({ chance }) => chance)).toEqual([expect.closeTo(3 * 4 * 0.0001 * 0.001, 12)]);
  });

  it('eastus2 is not next door to eastus', () => {
    expect(latencyOf(planOf({ nodes: { eastus: 1 }, clients: { eastus2: 1 } })).meanWriteMs).toBeGreaterThan(3);
  });

  const measured = (...rows: (readonly [string, string, number])[]) =>
    planOf({ nodes: { frankfurt: 1, virginia: 1, dublin: 1 }, roundTrips: rows.map(([a, b, ms]) => ({ between: [a, b], ms })) });
  const known = ['frankfurt', 'dublin', 25] as const;

  it('a measurement is used however its regions are spelled, and two of one pair give their mean', () => {
    expect(measured(['Frankfurt', 'Ashburn', 88], ['virginia', 'frankfurt', 90], ['tokyo', 'dublin', 200]).roundTrips).toEqual([
      { between: ['frankfurt', 'virginia'], ms: 89 },
      { between: ['tokyo', 'dublin'], ms: 200 },
    ]);
  });

  it.each([
    [['frankfurt', 'virgina', 88], 'names "virgina", but the plan has "virginia"'],
    [['us-east-1', 'frankfurt', 88], 'names "us-east-1", but the plan has "virginia"'],
    [['dublin', 'frankfurt', 80], 'has both 25 and 80 ms between frankfurt and dublin'],
  ] as const)('the measurement %j is refused', (row, sentence) => expect(() => measured(known, row)).toThrow(sentence));

  it('an availability written as a share is refused', () => {
    expect(() => planOf({ nodes: { paris: 1 }, needs: { availability: 0.99999 } })).toThrow(
      'must be in percent, such as 99.999, not 0.99999',
    );
  });
});

describe('the price names the settings outside the plan that advice relies on', () => {
  const spread = { nodes: { frankfurt: 1, ireland: 1, paris: 1 }, clients: { frankfurt: 100 }, needs: { survives: 'region' } } as const;
  const priceOf = (system: Partial<PlanInput>): string => String(placementAdvice(planOf({ ...spread, ...system })).better[0]?.price);

  it('drivers of Cassandra leave their datacenter only if told to, also at QUORUM', () => {
    expect(priceOf({ cassandra: { reads: 'LOCAL_QUORUM', writes: 'LOCAL_QUORUM' } })).toContain('`dc-failover.max-nodes-per-remote-dc`');
  });

  it.each(['manual', 'automatic'] as const)(
    'Patroni keeps acknowledged writes only in its synchronous modes (fail-over: %s)',
    (failover) => {
      expect(priceOf({ postgres: { failover } })).toContain(
        '`synchronous_mode: quorum`, `synchronous_node_count: 1` and `synchronous_mode_strict: true`',
      );
    },
  );
});
