/**
 * Generated plans, and an oracle for the claim that needs exclude each other. The oracle lists every cluster with up to two more nodes:
 * all regions, zones, leaders and settings. It uses the planner only to evaluate one given cluster, and shares no code with its search.
 */
import { Random } from '../../base/core/index.ts';
import { leaderPlaces } from './latency.ts';
import { judgeNeeds } from './needs.ts';
import { writeAvailability } from './outages.ts';
import { type PlanInput, parsePlan } from './parse-plan.ts';
import { neighboursOf, placeOf } from './places.ts';
import { cassandraLevels, type Needs, type Plan, type PlannedNode } from './plan.ts';
import { replicationOf } from './systems/replication-of.ts';

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, i) => from + i);
const votesIn = (nodes: readonly PlannedNode[]): number => nodes.reduce((sum, { weight }) => sum + weight, 0);
const mechanisms = ['raft', 'raft', 'paxos', 'pbft', '2pc', 'quorum', 'quorum', 'eventual'] as const;
const systems = ['postgres', 'postgres', 'mongodb', 'mongodb', 'kafka', 'kafka', 'cassandra'] as const;

function settingsFor(
  kind: (typeof mechanisms | typeof systems)[number],
  nodes: readonly PlannedNode[],
  random: Random,
): Partial<PlanInput> {
  const votes = votesIn(nodes);
  const failover = random.pick(['manual', 'automatic'] as const);
  if (kind === 'postgres')
    return { postgres: { synchronousStandbys: random.below(votes), method: random.pick(['any', 'first'] as const), failover } };
  if (kind === 'mongodb') return { mongodb: random.pick([{}, { w: 'majority' }, { w: 1 }] as const) };
  if (kind === 'kafka')
    return { kafka: { acks: random.pick(['all', 'all', 1] as const), 'min.insync.replicas': random.between(1, votes) } };
  const levels = cassandraLevels.filter((level) => level !== 'TWO' && level !== 'THREE');
  if (kind === 'cassandra') return { cassandra: { reads: random.pick(levels), writes: random.pick(levels), failover } };
  if (kind === 'quorum') return { protocol: kind, quorum: { reads: random.between(1, votes), writes: random.between(1, votes) } };
  return kind === 'paxos' ? { protocol: kind, quorum: { reads: random.between(1, votes), writes: votes } } : { protocol: kind };
}

/** Small enough for the oracle: one to three nodes in known cities, or up to five in three places with measured round trips. */
export function generatedPlan(seed: number): Plan {
  const random = new Random(seed, 'brute force');
  const kind = random.pick([...mechanisms, ...systems]);
  const isMeasured = kind === 'cassandra' || random.below(3) > 0;
  const places = isMeasured ? ['x', 'y', 'z'] : random.shuffle(['frankfurt', 'paris', 'virginia', 'singapore']).slice(0, 2);
  const isSystem = systems.some((name) => name === kind);
  const roles = [
    ...(isSystem && kind !== 'mongodb' ? [] : [{ witness: true }]),
    ...(kind === 'kafka' || kind === 'cassandra' ? [] : [{ weight: 0 }]),
    ...(isSystem ? [] : [{ weight: 2 }]),
  ];
  const count = random.between(1, isMeasured && kind !== 'cassandra' ? 5 : 3);
  const special = roles.length > 0 && count > 1 && count < 5 && random.below(3) === 0 ? random.pick(roles) : {};
  const nodes = range(1, count).map((number) => ({
    name: `n${number}`,
    region: random.pick(places),
    zone: random.pick(['a', 'b', 'c']),
    weight: 1,
    witness: false,
    ...(number === 2 ? special : {}),
  }));
  const sometimes = <T extends object>(percent: number, fields: T) => (random.below(100) < percent ? fields : {});
  const pairs = [['x', 'y'] as const, ['x', 'z'] as const, ['y', 'z'] as const];
  const input: PlanInput = {
    plan: 1,
    name: `seed ${seed}`,
    nodes,
    ...settingsFor(kind, nodes, random),
    clients: Object.fromEntries(places.slice(0, random.between(1, 2)).map((place) => [place, random.between(1, 9)])),
    ...(isMeasured ? { roundTrips: pairs.map((between) => ({ between, ms: random.pick([4, 12, 25, 70, 150]) })) } : {}),
    ...(kind === 'cassandra' ? {} : sometimes(15, { leader: 'n1' })),
    ...sometimes(20, { mayLoseWrites: random.below(2) === 0 }),
    needs: {
      ...sometimes(70, { writeMs: random.pick([1.5, 5, 15, 30, 100, 200]) }),
      ...sometimes(35, { readMs: random.pick([1.5, 5, 30, 100, 200]) }),
      ...sometimes(80, { survives: random.pick(['node', 'zone', 'region'] as const) }),
      ...sometimes(35, { availability: random.pick([99.8, 99.9, 99.98, 99.999]) }),
    },
  };
  return parsePlan(input, input.name, () => '');
}

/** The needs that the plan meets as it stands. */
export const needsMetBy = (plan: Plan): (keyof Needs)[] =>
  judgeNeeds(plan, leaderPlaces(plan)[0].clients, () => writeAvailability(plan)).flatMap(({ need, met }) => (met ? need : []));

/** The plan's witnesses and weighted nodes anywhere or nowhere, and any number of ordinary nodes in each region. */
function* clusters(plan: Plan, regions: readonly string[]): Generator<readonly PlannedNode[]> {
  const most = plan.nodes.length + 2;
  let partial: (readonly PlannedNode[])[] = [[]];
  for (const node of plan.nodes.filter(({ weight, witness }) => weight !== 1 || witness))
    partial = partial.flatMap((nodes) => [nodes, ...regions.map((region) => [...nodes, { ...node, region }])]);
  for (const region of regions)
    partial = partial.flatMap((nodes) =>
      range(0, most - nodes.length).map((count) => [
        ...nodes,
        ...range(1, count).map((i) => ({ name: `${region}.${i}`, region, zone: 'a', weight: 1, witness: false })),
      ]),
    );
  for (const nodes of partial) if (nodes.some(({ weight, witness }) => weight > 0 && !witness)) yield nodes;
}

function allSettings({ system = {}, protocol }: Plan, nodes: readonly PlannedNode[]): Partial<Plan>[] {
  const votes = votesIn(nodes);
  const counts = range(1, nodes.length);
  const failovers = ['manual', 'automatic'] as const;
  if (system.postgres !== undefined)
    return range(0, votes - 1).flatMap((synchronousStandbys) =>
      failovers.flatMap((failover) =>
        (['any', 'first'] as const).map((method) => ({ system: { postgres: { synchronousStandbys, failover, method } } })),
      ),
    );
  if (system.mongodb !== undefined) return (['majority', ...counts] as const).map((w) => ({ system: { mongodb: { w } } }));
  if (system.kafka !== undefined)
    return counts.flatMap((count) => (['all', 1] as const).map((acks) => ({ system: { kafka: { acks, 'min.insync.replicas': count } } })));
  if (system.cassandra !== undefined)
    return cassandraLevels.flatMap((reads) =>
      cassandraLevels.flatMap((writes) => failovers.map((failover) => ({ system: { cassandra: { reads, writes, failover } } }))),
    );
  const quorums = range(1, votes).flatMap((writes) => range(1, votes).map((reads) => ({ reads, writes })));
  if (protocol === 'quorum') return quorums.map((quorum) => ({ quorum }));
  if (protocol !== 'raft' && protocol !== 'paxos') return [{}];
  return quorums
    .filter(({ reads, writes }) => 2 * writes > votes && reads + writes > votes)
    .flatMap((quorum) => [false, true].map((leaseReads) => ({ quorum, leaseReads })));
}

/** All ways to use three zones in each region, where the first node of a region is in zone 0 and so on. */
function zonings(nodes: readonly PlannedNode[]): (readonly PlannedNode[])[] {
  let partial: (readonly PlannedNode[])[] = [[]];
  for (const node of nodes)
    partial = partial.flatMap((placed) => {
      const used = new Set(placed.filter(({ region }) => region === node.region).map(({ zone }) => zone)).size;
      return range(0, Math.min(2, used)).map((zone) => [...placed, { ...node, zone: String(zone) }]);
    });
  return partial;
}

/** A cluster that meets these needs of the plan, in its regions or the three nearest to most of its clients. Null: there is none. */
export function bruteForce(plan: Plan, wanted: readonly (keyof Needs)[]): Plan | null {
  const named = [...new Set([...plan.nodes.map(({ region }) => region), ...plan.clients.keys()])];
  const [[main = ''] = []] = [...plan.clients].sort((a, b) => b[1] - a[1]);
  const regions = [...new Set([...named, ...neighboursOf(main, 3)])];
  const positions = new Map(
    regions.flatMap((region) => [placeOf(region)].flatMap((place) => (place === null ? [] : [[region, place] as const]))),
  );
  const only = (...names: (keyof Needs)[]): Needs =>
    Object.fromEntries(names.filter((name) => wanted.includes(name)).map((name) => [name, plan.needs[name]]));
  const [times, failures] = [only('writeMs', 'readMs'), only('survives', 'availability')];
  const zonesMatter = failures.survives === 'zone' || failures.availability !== undefined;
  const isEnough = (one: Plan, clients: Parameters<typeof judgeNeeds>[1]): boolean =>
    judgeNeeds(one, clients, () => writeAvailability(one)).every(({ met }) => met);
  for (const cluster of clusters(plan, regions)) {
    // With a zone for each node, the planner evaluates each node as the leader.
    const nodes = cluster.map((node) => ({ ...node, zone: node.name }));
    const zoned = zonesMatter ? zonings(nodes) : [nodes];
    for (const settings of allSettings(plan, nodes)) {
      const one: Plan = { ...plan, regions: positions, nodes, leader: null, quorum: null, ...settings };
      if ((replicationOf(one)?.refusal ?? null) !== null) continue;
      const fastEnough = leaderPlaces(one).filter(({ clients }) => isEnough({ ...one, needs: times }, clients));
      // Only a primary that nobody replaces changes what a failure does.
      for (const { leader } of one.system?.postgres?.failover === 'manual' ? fastEnough : fastEnough.slice(0, 1)) {
        const found = zoned.find((each) => isEnough({ ...one, nodes: each, leader: leader.name, needs: failures }, []));
        if (found !== undefined) return { ...one, nodes: found, leader: leader.name };
      }
    }
  }
  return null;
}
