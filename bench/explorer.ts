/**
 * The explorer: generated states a CPU-second on the abstract two-phase commit and on the `step` of full Raft, and the
 * time to find a bug that random runs hardly ever meet. CPU time of this process.
 */
import { mutantNamed, raftWorld, synodWorld, TwoPhaseSpecification } from '../src/api/built-in-protocols/index.ts';
import { explore, exploreProtocol, OrderObserver, WorldModel } from '../src/simulator/index.ts';
import { cpuSeconds, type Figure, median, NO_SLOWER, type Timing } from './measure.ts';

export const name = 'explorer';
export const rounds = 4;

const SYNOD = 'single-decree Paxos, 2 proposers, 3 acceptors';
const STATE_RATE = { unit: 'states/CPU-s', isRate: true, bar: NO_SLOWER } as const;

function stateCounts(): Figure[] {
  const figures: Figure[] = [];
  for (const [resourceManagers, expected] of [
    [3, 288],
    [5, 8_832],
    [8, 1_745_408],
  ] as const) {
    const unique = explore(new TwoPhaseSpecification(resourceManagers)).unique;
    figures.push({
      metric: `2PC, ${resourceManagers} resource managers: unique states`,
      value: unique,
      unit: 'states',
      bar: `= ${expected}`,
    });
  }
  const unique = explore(new WorldModel(synodWorld(2, 2, 3))).unique;
  return [...figures, { metric: `${SYNOD}: unique states`, value: unique, unit: 'states', bar: '= 493886' }];
}

function specification(): Timing {
  // The warm-up.
  explore(new TwoPhaseSpecification(6));
  let generated = 0;
  const seconds = cpuSeconds(() => {
    generated = explore(new TwoPhaseSpecification(8)).generated;
  });
  return {
    metric: '2PC, 8 resource managers: generated states',
    value: Math.round(generated / seconds),
    ...STATE_RATE,
    work: `${generated} states`,
    note: `${generated} generated, exact comparison of states`,
  };
}

/** Three nodes, records durable at once, two timeouts, one crash, one proposal, breadth-first to a million states. */
function raft(): Timing {
  const { protocol, create, nodes, inputs } = raftWorld(3);
  let generated = 0;
  let unique = 0;
  let steps = 0;
  const seconds = cpuSeconds(() => {
    const world = new WorldModel({
      name: 'raft',
      protocol,
      create,
      nodes,
      inputs: inputs.slice(0, 1),
      network: 'unordered',
      disk: 'instant',
      bounds: { timers: 2, crashes: 1, drops: 0, duplicates: 0 },
      observer: new OrderObserver(),
    });
    ({ generated, unique } = explore(world, { bounds: { states: 1_000_000 } }));
    steps = world.locals.steps;
  });
  return {
    metric: 'Raft step, 3 nodes, 2 timeouts, 1 crash, 1 proposal: generated states',
    value: Math.round(generated / seconds),
    ...STATE_RATE,
    work: `${generated} states`,
    note: `${unique} unique of ${generated} generated; ${steps} steps made, the rest remembered`,
  };
}

/** Single-decree Paxos: two proposers of two ballots each, three acceptors, messages lost and out of order, nobody crashes. */
function synod(): Timing {
  let unique = 0;
  const seconds = cpuSeconds(() => {
    unique = explore(new WorldModel(synodWorld(2, 2, 3))).unique;
  });
  return { metric: `${SYNOD}: all states`, value: seconds, unit: 'CPU-s', bar: NO_SLOWER, work: `${unique} states` };
}

function bug(runs: number): Timing {
  const mutant = mutantNamed('vote-not-persisted');
  if (mutant === undefined || mutant === null) throw new Error('there is no mutant vote-not-persisted');
  const seconds = Array.from({ length: runs }, () => cpuSeconds(() => void exploreProtocol({ ...raftWorld(3, mutant.raft), seed: 1 })));
  return { metric: 'vote-not-persisted found breadth-first', value: median(seconds), unit: 'CPU-s', bar: NO_SLOWER, resolution: 0.05 };
}

export const timings = async (): Promise<Timing[]> => [specification(), raft(), synod(), bug(5)];

export const run = async (): Promise<Figure[]> => stateCounts();
