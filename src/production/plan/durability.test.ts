/** Compares `losesWrites` with an oracle that tries every set of acknowledging nodes and every set of voters. */
import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { LightconeError, Random } from '../../base/core/index.ts';
import { answer, audit, losesWrites, type Plan, type PlannedNode, parsePlan } from './index.ts';

type Nodes = readonly PlannedNode[];

const planOf = (input: object): Plan => parsePlan({ plan: 1, name: 'test', ...input }, 'test', () => '');
const subsetsOf = (nodes: Nodes): Nodes[] =>
  Array.from({ length: 2 ** nodes.length }, (_, bits) => nodes.filter((_, i) => (bits >> i) & 1));
const votesOf = (nodes: Nodes): number => nodes.reduce((sum, { weight }) => sum + weight, 0);
const majorityOf = (nodes: Nodes): number => Math.floor(votesOf(nodes) / 2) + 1;
const canLead = ({ weight, witness }: PlannedNode): boolean => weight > 0 && !witness;
/** A witness stores nothing, so a quorum waits for as many votes of nodes with data, or for all of them. */
const storesAt = (copies: Nodes, nodes: Nodes, votes: number): boolean =>
  votesOf(copies) >= Math.min(votes, votesOf(nodes.filter(canLead)));

interface System {
  readonly fields: object;
  /** Whether a write is acknowledged once these nodes with data have it. */
  acknowledges(copies: Nodes, nodes: Nodes): boolean;
  /** A majority elects the leader, and a voter with a copy refuses a candidate without one. Otherwise any surviving copy is kept. */
  readonly elects?: boolean;
  /** Without a copy it stops for good, since nobody can force it to go on. */
  readonly stops?: boolean;
}

const systems: { readonly [name: string]: (count: number) => System } = {
  'MongoDB with a number': (w) => ({
    fields: { mongodb: { w } },
    acknowledges: (copies) => copies.length >= w && copies.some(canLead),
    elects: true,
  }),
  'MongoDB with a majority': () => ({
    fields: { mongodb: { w: 'majority' } },
    acknowledges: (copies, nodes) => storesAt(copies, nodes, majorityOf(nodes)),
    elects: true,
  }),
  Raft: () => ({
    fields: { protocol: 'raft' },
    acknowledges: (copies, nodes) => storesAt(copies, nodes, majorityOf(nodes)),
    elects: true,
    stops: true,
  }),
  PostgreSQL: (count) => ({
    fields: { postgres: { synchronousStandbys: count - 1, failover: 'automatic' } },
    acknowledges: (copies) => votesOf(copies) >= count,
  }),
  Kafka: (count) => ({ fields: { kafka: { 'min.insync.replicas': count } }, acknowledges: (copies) => copies.length >= count }),
  Cassandra: () => ({
    fields: { cassandra: { reads: 'QUORUM', writes: 'QUORUM' } },
    acknowledges: (copies, nodes) => copies.length >= majorityOf(nodes),
  }),
  'a store with quorums': (writes) => ({
    fields: { protocol: 'quorum', quorum: { reads: 1, writes } },
    acknowledges: (copies, nodes) => storesAt(copies, nodes, writes),
  }),
  'eventual replication': () => ({ fields: { protocol: 'eventual' }, acknowledges: (copies) => copies.length >= 1 }),
};

function oracle({ acknowledges, elects = false, stops = false }: System, nodes: Nodes, lost: Nodes): boolean {
  const survivors = nodes.filter((node) => !lost.includes(node));
  return subsetsOf(nodes.filter(({ witness }) => !witness)).some((copies) => {
    if (!acknowledges(copies, nodes)) return false;
    if (copies.every((node) => lost.includes(node)) && !stops) return survivors.some(({ witness }) => !witness);
    const mayHaveLostLeader = copies.some((node) => canLead(node) && lost.includes(node));
    const willing = subsetsOf(survivors.filter((node) => !copies.includes(node)));
    return elects && mayHaveLostLeader && willing.some((voters) => votesOf(voters) >= majorityOf(nodes) && voters.some(canLead));
  });
}

/** Draws layouts until the system accepts one. */
function drawPlan(random: Random, systemOf: (count: number) => System): { readonly plan: Plan; readonly system: System } {
  const roles = [{}, {}, {}, {}, { witness: true }, { witness: true }, { weight: 0 }, { weight: 2 }];
  for (;;) {
    const nodes = Array.from({ length: 2 + random.below(5) }, () => ({ region: 'paris', ...random.pick(roles) }));
    const system = systemOf(1 + random.below(4));
    try {
      return { plan: planOf({ nodes, ...system.fields }), system };
    } catch (error) {
      if (!(error instanceof LightconeError && error.code === 'LC_PLAN')) throw error;
    }
  }
}

it.each(Object.entries(systems))('%s loses writes exactly where the oracle finds a way', (_, systemOf) => {
  for (let seed = 1; seed <= byLevel({ test: 60, all: 1000 }); seed++) {
    const { plan, system } = drawPlan(new Random(seed, 'durability'), systemOf);
    const failures = subsetsOf(plan.nodes);
    const namesOf = (lost: Nodes): string[] => lost.map(({ name }) => name);
    const found = failures.filter((lost) => losesWrites(plan, new Set(namesOf(lost))));
    expect(found.map(namesOf), `seed ${seed}`).toEqual(failures.filter((lost) => oracle(system, plan.nodes, lost)).map(namesOf));
  }
});

it('MongoDB with w: 2 of four voters survives a region, and a linearizable read has the newest value', () => {
  const four = { frankfurt: 1, paris: 1, london: 1, dublin: 1 };
  const answerFor = (nodes: object) => answer(planOf({ mongodb: { w: 2 }, nodes, needs: { survives: 'region', readMs: 1000 } }));
  expect(answerFor(four)).toMatchObject({ writeLoss: null, needs: [{ met: true }, { met: true }] });
  expect(answerFor({ ...four, madrid: 1 })).toMatchObject({ writeLoss: { domain: 'node' }, needs: [{ met: false }, { met: false }] });
});

it('money is at risk if one node can lose writes, although the loss of its region takes an arbiter too and loses none', () => {
  const nodes = ['paris', 'london', 'dublin'].flatMap((region) => [{ region }, { region, witness: true }]);
  const plan = planOf({ mongodb: { w: 2 }, nodes, needs: { survives: 'region' }, data: [{ name: 'orders', kind: 'money' }] });
  expect(losesWrites(plan, new Set(['paris-1', 'paris-2']))).toBe(false);
  expect(audit(plan).map(({ rule }) => rule.name)).toEqual(expect.arrayContaining(['acknowledged-writes-at-risk', 'weaker-than-needed']));
});
