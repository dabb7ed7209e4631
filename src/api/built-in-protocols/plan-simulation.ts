/** Runs the placement of a plan in the simulator, to hold the plan's figures against what a protocol does there. */

import { LightconeError } from '../../base/core/index.ts';
import { type Plan, type PlannedNode, roundTripsOf } from '../../production/plan/index.ts';
import { defaultPaxosSettings, paxosSubject } from '../../protocols/paxos/verify/index.ts';
import { defaultPbftSettings, pbftSubject } from '../../protocols/pbft/verify/index.ts';
import { defaultRaftSettings, raftSubject } from '../../protocols/raft/verify/index.ts';
import { type Observer, planOf, type Settings, type Subject, simulate } from '../../simulator/index.ts';
import { defineScenario } from '../../verdicts/scenario/index.ts';

export interface SimulatedPlacement {
  /** Median of a write for the clients of each region of the plan, in milliseconds; null: no write was acknowledged. */
  readonly writeMs: ReadonlyMap<string, number | null>;
  readonly seed: number;
}

interface Simulated {
  readonly subject: Subject;
  /** `calmMs` is longer than any round trip of the protocol. */
  settings(calmMs: number): object;
}

/** Clients are patient, and nobody is suspected only because of the distance. */
const protocols: { readonly [protocol: string]: Simulated } = {
  raft: {
    subject: raftSubject(),
    settings: (calmMs) => ({
      ...defaultRaftSettings,
      electionTimeoutMs: calmMs,
      heartbeatMs: calmMs / 5,
      attemptMs: calmMs,
      giveUpMs: 20 * calmMs,
    }),
  },
  paxos: {
    subject: paxosSubject(),
    settings: (calmMs) => ({
      ...defaultPaxosSettings,
      electionTimeoutMs: calmMs,
      heartbeatMs: calmMs / 5,
      attemptMs: calmMs,
      giveUpMs: 20 * calmMs,
    }),
  },
  pbft: {
    subject: pbftSubject(),
    settings: (calmMs) => ({ ...defaultPbftSettings, viewTimeoutMs: calmMs, attemptMs: calmMs / 2, giveUpMs: 20 * calmMs }),
  },
};

export const simulatedPlans: readonly string[] = Object.keys(protocols);

/** Time until a leader is there, and between two writes, in units of `calmMs`. */
const SETTLE = 20;
const GAP = 4;
const WRITES = 9;
/** Seeds that are tried until the wanted node leads. */
const SEEDS = 200;

/** `leader` is the node that leads in the plan. Throws LC_PLAN for what the simulator does not have. */
export function simulatePlacement(plan: Plan, leader: string | null): SimulatedPlacement {
  const protocol = protocols[plan.protocol];
  const refuse = (what: string): never => {
    throw new LightconeError('LC_PLAN', `${plan.name} cannot be simulated: ${what}`, { protocol: plan.protocol });
  };
  if (plan.system !== undefined) return refuse(`it describes ${Object.keys(plan.system)[0]}, and the simulator runs protocols`);
  if (protocol === undefined) return refuse(`${plan.protocol} is none of ${simulatedPlans.join(', ')}`);
  if (plan.nodes.some((node) => node.weight !== 1 || node.witness)) refuse('it has witnesses, or nodes with different votes');
  if (plan.quorum !== null) refuse('it has quorums of its own, and the simulator majorities');
  const nodes = inOrder(plan, leader);
  const writeMs = new Map<string, number | null>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = runOnce(plan, protocol, nodes, leader, seed);
    if (!run.ledAsWanted) continue;
    [...plan.clients.keys()].forEach((region, i) => {
      const waits = [...(run.waits[i] ?? [])].sort((a, b) => a - b);
      writeMs.set(region, waits[waits.length >> 1] ?? null);
    });
    return { writeMs, seed };
  }
  return refuse(`${leader} did not lead in ${SEEDS} seeds`);
}

/** The first node leads the first view of PBFT. Of Paxos nodes that reach everybody, the last one does. */
function inOrder({ nodes, protocol }: Plan, leader: string | null): PlannedNode[] {
  const [own, others] = [nodes.filter((node) => node.name === leader), nodes.filter((node) => node.name !== leader)];
  return protocol === 'paxos' ? [...others, ...own] : [...own, ...others];
}

interface Run {
  /** The wanted leader answered every write, or nobody answered any. */
  readonly ledAsWanted: boolean;
  /** For each client, how long its writes took, but for the first. */
  readonly waits: readonly (readonly number[])[];
}

function runOnce(plan: Plan, { subject, settings }: Simulated, nodes: readonly PlannedNode[], leader: string | null, seed: number): Run {
  const regions = [...plan.clients.keys()];
  const roundTrips = roundTripsOf(plan);
  const calmMs = 100 * Math.ceil(Math.max(1000, ...roundTrips.map(({ ms }) => 10 * ms)) / 100);
  const count = regions.length;
  const operations = count * WRITES;
  const scenario = defineScenario({
    name: plan.name,
    target: plan.protocol,
    nodes: nodes.map((_, i) => ({ name: `n${i + 1}`, region: nodes[i]?.region as string })),
    workload: { kind: 'kv', clients: count, operations, readShare: 0, regions },
    roundTrips,
    faults: nodes.flatMap((node, i) => (plan.lost.has(node.name) ? [{ fault: 'kill' as const, node: `n${i + 1}`, atMs: 0 }] : [])),
    seed,
  });
  const drawn = planOf(scenario, new Map());
  const planned = Array.from({ length: operations }, (_, i) => ({
    atUs: Math.round(1000 * calmMs * (SETTLE + i * GAP)),
    client: i % count,
    f: 'write' as const,
    key: i % count,
    value: i + 1,
    expected: null,
  }));
  const quiet = {
    ...drawn,
    durationMs: calmMs * (SETTLE + (operations + 2) * GAP),
    settings: settings(calmMs) as Settings,
    disk: { syncMinUs: 0, syncMaxUs: 0 },
    workload: { ...drawn.workload, thinkMinUs: 0, thinkMaxUs: 0, planned },
  };
  let now = (): number => 0;
  const asked = new Map<number, number>();
  const waits: number[][] = regions.map(() => []);
  const answering = new Set<string | undefined>();
  const nothing = (): void => undefined;
  const observer: Observer = {
    begin: (world) => {
      now = () => world.now;
    },
    operation({ phase, server, ...half }) {
      const key = half.key as number;
      if (phase === 'invoke') asked.set(key, now());
      if (phase !== 'ok') return;
      waits[key]?.push((now() - (asked.get(key) ?? 0)) / 1000);
      answering.add(nodes[server - 1]?.name);
    },
    sent: nothing,
    dropped: nothing,
    delivered: nothing,
    believed: nothing,
    indicated: nothing,
    fault: nothing,
    note: nothing,
  };
  const { violation } = simulate(subject, quiet, { observer, skipHistory: true });
  if (violation !== null)
    throw new LightconeError('LC_BUG', `the simulated ${subject.name} broke ${violation.invariant}: ${violation.message}`);
  const ledAsWanted = plan.protocol === 'pbft' || answering.size === 0 || (answering.size === 1 && answering.has(leader ?? undefined));
  return { ledAsWanted, waits: waits.map((some) => some.slice(1)) };
}
