/** The replicas of one Cassandra partition (its documentation, "Dynamo: Tunable Consistency"). A region is a datacenter. */
import { askQuorum, type Group, nearestReadMs } from '../decision.ts';
import { networkOf } from '../network.ts';
import { type CassandraLevel, type CassandraSettings, domainsOf, type Plan, type PlannedNode } from '../plan.ts';
import type { Quorums } from '../quorums/quorums.ts';
import { allOf, anyOf, majorityOf, type Refusal, type Replication, refuseNodes } from './replication.ts';

/** A number of answers from some of the replicas. A consistency level is one or several of these, over disjoint replicas. */
interface Answers {
  readonly count: number;
  readonly from: readonly PlannedNode[];
}

function answersFor(level: CassandraLevel, nodes: readonly PlannedNode[], home: string): readonly Answers[] {
  const inRegion = (region: string): PlannedNode[] => nodes.filter((node) => node.region === region);
  const quorum = (from: readonly PlannedNode[]): Answers => ({ count: majorityOf(from.length), from });
  if (level === 'EACH_QUORUM') return domainsOf(nodes, 'region').map((region) => quorum(inRegion(region)));
  if (level === 'LOCAL_QUORUM') return [quorum(inRegion(home))];
  if (level === 'LOCAL_ONE') return [{ count: 1, from: inRegion(home) }];
  return [{ count: { ONE: 1, TWO: 2, THREE: 3, QUORUM: majorityOf(nodes.length), ALL: nodes.length }[level], from: nodes }];
}

/** Whether every read shares a replica with every write. */
function intersect(read: readonly Answers[], write: readonly Answers[]): boolean {
  const overlap = (parts: readonly Answers[]): boolean =>
    parts.reduce((sum, { count }) => sum + count, 0) > new Set(parts.flatMap(({ from }) => from)).size;
  return overlap([...read, ...write]) || read.some((one) => write.some((other) => overlap([one, other])));
}

/** The time through the nearest coordinator in `home` that is up. */
function timeOf(group: Group, nodes: readonly PlannedNode[], home: string, answers: readonly Answers[]): number {
  const ways = nodes.map((node, i) => (node.region === home ? group.clientWay(i) : Number.POSITIVE_INFINITY));
  const coordinator = ways.indexOf(Math.min(...ways));
  const waits = answers.map(({ count, from }) =>
    askQuorum({ ...group, votes: nodes.map((node) => (from.includes(node) ? 1 : 0)) }, coordinator, count),
  );
  return 2 * Math.min(...ways) + Math.max(...waits);
}

function refusalOf({ nodes, load }: Plan, levels: Pick<CassandraSettings, 'reads' | 'writes'>): Refusal | null {
  for (const kind of ['reads', 'writes'] as const)
    if (answersFor(levels[kind], nodes, nodes[0]?.region ?? '').some(({ count, from }) => count > from.length))
      return { path: `cassandra.${kind}`, must: `must need at most ${nodes.length}, the replicas`, value: levels[kind] };
  if (load !== null) return { path: 'load', must: 'must be left out: the nodes are the replicas of one partition', value: load };
  return refuseNodes(nodes, 'Cassandra', { nonVoters: false, witnesses: false });
}

export function cassandraReplication(plan: Plan, settings: CassandraSettings): Replication {
  const { reads, writes, failover = 'manual' } = settings;
  const { nodes } = plan;
  const network = networkOf(plan);
  const datacenters = domainsOf(nodes, 'region');
  const byDistance = (region: string): string[] =>
    datacenters.toSorted((a, b) => network.roundTripMs({ region }, { region: a }) - network.roundTripMs({ region }, { region: b }));
  const staysHome = (level: CassandraLevel): boolean => failover === 'manual' && level.startsWith('LOCAL_');
  const usableFrom = (region: string, level: CassandraLevel): string[] => byDistance(region).slice(0, staysHome(level) ? 1 : undefined);
  const homesFor = (level: CassandraLevel): string[] => [
    ...new Set([...plan.clients.keys()].flatMap((region) => usableFrom(region, level))),
  ];
  const replicas = (level: CassandraLevel): Quorums[] =>
    homesFor(level).map((home) => allOf(answersFor(level, nodes, home).map(({ count, from }) => anyOf(count, from))));
  const working = (level: CassandraLevel): Quorums => (staysHome(level) ? allOf(replicas(level)) : { of: 1, among: replicas(level) });
  const seesNewest = homesFor(reads).every((a) =>
    homesFor(writes).every((b) => intersect(answersFor(reads, nodes, a), answersFor(writes, nodes, b))),
  );
  const datacenterUse = [reads, writes].some(staysHome)
    ? 'Clients use only their nearest datacenter, as drivers do by default. If they switch to another, set `failover: automatic`.'
    : 'Clients that outlive their datacenter use another one. Drivers must be configured for that.';
  return {
    title: `Cassandra with ${reads === writes ? reads : `${reads} reads and ${writes} writes`}`,
    refusal: refusalOf(plan, settings),
    quorums: { reads: working(reads), writes: working(writes) },
    onlyCopies: { of: 1, among: replicas(writes) },
    moreCopies: writes === 'QUORUM' ? 'write with EACH_QUORUM' : 'write with QUORUM or EACH_QUORUM',
    // Without lightweight transactions a client cannot check and write in one step, which the two strongest models need.
    model: seesNewest ? 'causal consistency' : 'eventual consistency',
    delays: writes === 'ONE' || writes === 'LOCAL_ONE' ? 2 : 4,
    assumptions: [
      'The nodes are the replicas of one partition, and each region is a datacenter.',
      ...(datacenters.length > 1 ? [datacenterUse] : []),
      ...(seesNewest ? [] : ['A read may ask only replicas that do not have the newest write yet.']),
    ],
    times(group, region) {
      const time = (level: CassandraLevel): number =>
        usableFrom(region, level)
          .map((home) => timeOf(group, nodes, home, answersFor(level, nodes, home)))
          .find(Number.isFinite) ?? Number.POSITIVE_INFINITY;
      return { write: time(writes), newestRead: seesNewest ? time(reads) : null, anyRead: nearestReadMs(group) };
    },
  };
}
