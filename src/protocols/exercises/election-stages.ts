/** The stages of the election exercise. After the start and after the last fault, an election may take four seconds. */
import type { Random } from '../../base/core/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import * as races from './election-races.ts';
import type { Stage } from './exercise.ts';

export type ElectionSettings = {
  /** The number of nodes that must follow one leader at the end. 0 leaves that unchecked, as in the playground. */
  readonly agreeing: number;
  /** When the network splits under a settled leader. 0: it does not. */
  readonly splitMs: number;
  /** All nodes draw the same first random number, unless its range is so large that this would never happen. */
  readonly isTie: boolean;
};

type Run = races.Run;

export const STABLE_MS = 1500;
const ELECTION_MS = 4000;

const script = (nodes: number, agreeing: number, calmFromMs: number, faults: readonly Fault[]): Run => ({
  nodes,
  settings: { agreeing },
  durationMs: calmFromMs + ELECTION_MS + STABLE_MS,
  faults,
});

const cut = (from: string, to: string): Fault => ({ fault: 'partition', shape: 'one-way', from: [from], to: [to], atMs: 0, forMs: 2000 });

/** n2 first reaches only one node. Later, when all have followed one leader, it is cut off with another. */
function lateSplit(run: number): Run {
  const [earlyMs, splitMs] = [1500, 1500 + ELECTION_MS + STABLE_MS];
  const [early, late] = run % 2 === 0 ? ['n1', 'n3'] : ['n5', 'n4'];
  const faults: Fault[] = [
    { fault: 'partition', shape: 'groups', groups: [['n2', early]], atMs: 0, forMs: earlyMs },
    { fault: 'partition', shape: 'groups', groups: [['n2', late]], atMs: splitMs },
  ];
  return { ...script(5, 3, splitMs, faults), settings: { agreeing: 3, splitMs } };
}

const split = (group: readonly string[]): Fault => ({ fault: 'partition', shape: 'groups', groups: [group], atMs: 0 });

/** Ten runs give all ten pairs. */
const pairOfFive = (run: number): readonly string[] => [run, run + (run % 2) + 1].map((i) => `n${1 + (i % 5)}`);

const leaderDies = (nodes: number): Run => script(nodes, nodes - 1, ELECTION_MS, [{ fault: 'kill', node: 'leader', atMs: ELECTION_MS }]);

const tie = (): Run => ({ ...script(3, 2, 0, [{ fault: 'kill', node: 'n3', atMs: 10 }]), settings: { agreeing: 2, isTie: true } });

function longOutage(random: Random): Run {
  const outageMs = random.between(12_000, 24_000);
  return script(3, 3, outageMs, [races.lose(['n1->*', 'n2->*', 'n3->*'], 0, outageMs)]);
}

function unreliableLinks(random: Random): Run {
  const during = { atMs: 0, forMs: 4000 };
  const maxMs = random.pick([100, 400, 800]);
  return script(5, 5, during.forMs + maxMs, [
    { fault: 'duplicate', rate: 0.5, ...during },
    { fault: 'delay', minMs: 0, maxMs, ...during },
    { fault: 'reorder', rate: 0.5, ...during },
    { fault: 'loss', rate: 0.2, ...during },
  ]);
}

const duplicate = (...links: string[]): Fault => ({ fault: 'duplicate', rate: 1, links, atMs: 0 });

/** Two candidates that cannot hear each other compete for the vote of n3. */
function restartingVoter(random: Random): Run {
  const everyMs = random.between(50, 100);
  const restarts = Array.from({ length: 20 }, (_, i): Fault => ({ fault: 'restart', node: 'n3', atMs: (i + 1) * everyMs }));
  return script(3, 3, 2000, [cut('n1', 'n2'), cut('n2', 'n1'), ...restarts]);
}

/** n3 is still in the first term when the majority needs it. */
const outdatedVoter = (): Run =>
  script(3, 2, ELECTION_MS + 100, [
    { fault: 'kill', node: 'n3', atMs: 10, forMs: ELECTION_MS + 90 },
    { fault: 'kill', node: 'leader', atMs: ELECTION_MS },
  ]);

/** Each kind of script gets its number of runs, which it counts from 0. */
function inTurn(...kinds: readonly (readonly [runs: number, draw: Stage['draw']])[]): Pick<Stage, 'runs' | 'draw'> {
  const all = kinds.flatMap(([runs, draw]) => Array.from({ length: runs }, (_, run) => (random: Random) => draw(random, run)));
  return { runs: all.length, draw: (random, run) => (all[run] as (typeof all)[number])(random) };
}

export const electionStages: readonly Stage[] = [
  {
    title: 'Five nodes elect a leader',
    hint: 'Ask for votes in a new term, and give one vote in each term. Nodes that time out together tie. Only heartbeats keep followers from standing.',
    ...inTurn([10, () => script(5, 5, 0, [])]),
  },
  {
    title: 'The leader dies',
    hint: 'A follower whose timer runs out must stand for the next term. Give one vote in each term, also if it is for yourself. Some runs have three nodes. Two nodes can draw the same timeout: draw anew each time, and leave time for a second round.',
    ...inTurn([7, () => leaderDies(5)], [3, () => leaderDies(3)], [2, tie]),
  },
  {
    title: 'The network splits',
    hint: 'Any three of five must elect a leader. Two of five must not, and neither must two of four. A node that enters a new term has no leader yet.',
    ...inTurn(
      [10, (_, run) => script(5, 3, 0, [split(pairOfFive(run))])],
      [6, (_, run) => script(4, 4, 2000, [{ ...split(['n1', `n${2 + (run % 3)}`]), forMs: 2000 }])],
      [4, (_, run) => races.contest(4, run, [{ n1: ['n3'], n2: ['n4'] }])],
    ),
  },
  {
    title: 'The old leader returns',
    hint: 'An old leader steps down at a message of a higher term, and a message of a lower term must change nothing. Each term needs new votes from a majority of all nodes. After a long outage, an election must be as quick as ever.',
    ...inTurn(
      [
        10,
        () => script(5, 5, ELECTION_MS + 2000, [{ fault: 'partition', shape: 'isolate', node: 'leader', atMs: ELECTION_MS, forMs: 2000 }]),
      ],
      [6, (_, run) => lateSplit(run)],
      [4, (_, run) => races.contest(5, run, [{ n1: ['n4'], n2: ['n5'] }, races.TWO_AND_THREE])],
      [4, longOutage],
    ),
  },
  {
    title: 'Messages come late or twice',
    hint: 'Count voters, not votes. A vote counts only in the term for which it was given, and it binds the voter until that term ends.',
    ...inTurn(
      [30, unreliableLinks],
      [40, races.lateVote],
      [6, (_, run) => races.lateVoteInContest(run)],
      [4, (_, run) => races.contest(5, run, [races.TWO_AND_THREE], [duplicate('n3->n1')])],
      [9, (_, run) => races.lateVoteByTimeout(run)],
      [1, () => script(5, 3, 0, [split(['n1', 'n2']), duplicate('n1->n2', 'n2->n1')])],
    ),
  },
  {
    title: 'A voter restarts',
    hint: 'A node that forgets its vote can give it twice. Save the term and the vote before you answer. A restart also loses the timer.',
    ...inTurn([20, restartingVoter], [2, () => script(3, 3, 2000, [{ fault: 'restart', node: 'all', atMs: 2000 }])]),
  },
  {
    title: 'A node sleeps through an election',
    hint: 'It stands for a term that is decided, and must learn the newer one. A vote binds for its whole term, also a vote for yourself. A request of an older term gets none. Call `save` before `send`.',
    ...inTurn(
      [4, races.winnerRestarts],
      [8, races.voterLosesPower],
      [2, races.winnerDies],
      [16, races.voterDies],
      [12, races.startsLate],
      [16, (_, run) => races.startsAfterSlowSync(run)],
      [4, (_, run) => races.powerLossInContest(run)],
      [4, (_, run) => races.powerLossOfCandidate(run)],
      [6, (_, run) => races.requestAfterTimeout(run)],
      [4, outdatedVoter],
      [16, (_, run) => races.lateRequest(run)],
      [24, (_, run) => races.lateRequestByTimeout(run)],
    ),
  },
];
