/** The stages of the election exercise. After the start and after the last fault, an election may take four seconds. */
import type { Random } from '../core/index.ts';
import type { Fault } from '../scenario/index.ts';
import type { Stage } from './exercise.ts';

export type ElectionSettings = {
  /** The number of nodes that must follow one leader at the end. 0 leaves that unchecked, as in the playground. */
  readonly agreeing: number;
  /** When the network splits under a settled leader. 0: it does not. */
  readonly splitMs: number;
};

export const STABLE_MS = 1500;
const ELECTION_MS = 4000;

const script = (nodes: number, agreeing: number, calmFromMs: number, faults: readonly Fault[]): ReturnType<Stage['draw']> => ({
  nodes,
  settings: { agreeing },
  durationMs: calmFromMs + ELECTION_MS + STABLE_MS,
  faults,
});

const cut = (from: string, to: string): Fault => ({ fault: 'partition', shape: 'one-way', from: [from], to: [to], atMs: 0, forMs: 2000 });

/** By then the first timer of a paused node has run out, so the node stands as soon as it resumes, whatever its timeout. */
const WAKE_MS = 3000;

/** n1 stands at `WAKE_MS`, and asks n3, which has just started. Only safety is checked. */
const forcedElection = (forMs: number, faults: readonly Fault[]): ReturnType<Stage['draw']> => ({
  nodes: 3,
  durationMs: WAKE_MS + forMs,
  faults: [
    { fault: 'pause', node: 'n1', atMs: 10, forMs: WAKE_MS - 10 },
    { fault: 'kill', node: 'n3', atMs: 10, forMs: WAKE_MS - 10 },
    ...faults,
  ],
});

/** The vote of n3 reaches n1 in a later term, which n2 and n3 decide without n1. */
function lateVote(random: Random): ReturnType<Stage['draw']> {
  const delayMs = random.pick([250, 400, 600, 900, 1400, 2000]);
  // A pre-vote takes one more round trip.
  const askedMs = WAKE_MS + random.pick([0, 40]);
  return forcedElection(delayMs + 1000, [
    { fault: 'kill', node: 'n2', atMs: 10, forMs: askedMs + 20 },
    { fault: 'loss', rate: 1, links: ['n2->n1'], atMs: askedMs },
    { fault: 'delay', minMs: delayMs, maxMs: delayMs, links: ['n3->n1'], atMs: askedMs },
    { fault: 'loss', rate: 1, links: ['n1->*'], atMs: askedMs + 30 },
  ]);
}

/** The votes of an election begin with its first messages, or after a pre-vote. This is a moment just before the requests leave. */
const askedAfterMs = (run: number): number => (run % 2 === 0 ? 0 : 29);

const lose = (links: readonly string[], atMs: number, untilMs: number): Fault => ({
  fault: 'loss',
  rate: 1,
  links,
  atMs,
  forMs: untilMs - atMs,
});

/** The node's timer takes ten times as long. */
const slowClock = (node: string, atMs: number): Fault => ({ fault: 'clock-drift', node, ppm: -900_000, atMs });

/** What is sent in the 50 ms from `atMs` arrives from `arrivalMs` on. Later messages overtake it. */
const holdBack = (link: string, atMs: number, arrivalMs: number): readonly Fault[] => [
  { fault: 'delay', minMs: arrivalMs - atMs, maxMs: arrivalMs - atMs, links: [link], atMs, forMs: 50 },
  { fault: 'reorder', rate: 1, links: [link], atMs, forMs: 50 },
];

/** n1 and n2 both get as far as standing for the second term. n2 wins it, and n1 gets the vote that n3 gave in the first. */
function lateVoteInContest(run: number): ReturnType<Stage['draw']> {
  const [votedMs, asleepMs, againMs] = [WAKE_MS + askedAfterMs(run) + 12, WAKE_MS + 100, 2 * WAKE_MS];
  const asleep = { atMs: asleepMs, forMs: againMs - asleepMs };
  return forcedElection(WAKE_MS + 300, [
    { fault: 'kill', node: 'n2', atMs: 10, forMs: WAKE_MS - 10 },
    lose(['n2->n1'], votedMs, asleepMs),
    ...holdBack('n3->n1', votedMs, againMs + 80),
    { fault: 'pause', node: 'n1', ...asleep },
    { fault: 'pause', node: 'n2', ...asleep },
    { fault: 'kill', node: 'n3', ...asleep },
    lose(['n1->*', 'n2->n1'], againMs + askedAfterMs(run), againMs + 300),
  ]);
}

/**
 * n1 wins with n3 and n4, while n2 gets the vote of n5 and, with a slow clock, keeps waiting for a third. Its request reaches n1
 * in a later term, in which n1 has not voted because it was down.
 */
function lateRequest(run: number): ReturnType<Stage['draw']> {
  const askedMs = WAKE_MS + askedAfterMs(run);
  const downMs = 400 << (Math.floor(run / 2) % 4);
  const backMs = askedMs + 250 + downMs;
  const arrivalMs = backMs + downMs / 4;
  const durationMs = arrivalMs + 1200;
  const asleep = { atMs: 10, forMs: WAKE_MS - 10 };
  return {
    nodes: 5,
    durationMs,
    faults: [
      ...['n1', 'n2'].map((node): Fault => ({ fault: 'pause', node, ...asleep })),
      ...['n3', 'n4', 'n5'].map((node): Fault => ({ fault: 'kill', node, ...asleep })),
      slowClock('n2', askedMs + 10),
      lose(['n1->n2', 'n1->n5', 'n2->n3', 'n2->n4'], askedMs, backMs),
      ...holdBack('n2->n1', askedMs, arrivalMs),
      lose(['n2->n1', 'n3->n2', 'n4->n2', 'n5->n2'], askedMs + 70, durationMs),
      { fault: 'kill', node: 'n1', atMs: askedMs + 250, forMs: downMs },
    ],
  };
}

/**
 * n2 starts after an election, when only one node of it is left, which has lost its memory. Unlike a pause, this also makes a
 * node stand that counts the ticks of a short timer.
 */
function lateStarter(startMs: number, faults: readonly Fault[]): ReturnType<Stage['draw']> {
  return {
    nodes: 3,
    durationMs: startMs + 2000,
    faults: [
      { fault: 'kill', node: 'n2', atMs: 10, forMs: startMs },
      { fault: 'kill', node: 'n1', atMs: startMs - 50 },
      { fault: 'power-loss', node: 'n3', atMs: startMs - 50, forMs: 60 },
      slowClock('n3', startMs),
      ...faults,
    ],
  };
}

/** n1 and n2 stand together. n3 loses power after one sync and before a second, and only then gets the request of n2. */
function powerLossInContest(run: number): ReturnType<Stage['draw']> {
  const askedMs = WAKE_MS + askedAfterMs(run);
  return forcedElection(400, [
    { fault: 'pause', node: 'n2', atMs: 10, forMs: WAKE_MS - 10 },
    lose(['n1->n2', 'n2->n1'], askedMs, WAKE_MS + 400),
    ...holdBack('n2->n3', askedMs, askedMs + 140),
    { fault: 'slow-disk', node: 'n3', syncMs: 60, atMs: askedMs, forMs: 125 },
    { fault: 'power-loss', node: 'n3', atMs: askedMs + 125, forMs: 10 },
  ]);
}

/** n1 and n2 stand together. n1 loses power before its first sync ends, and only then gets the request of n2. */
function powerLossOfCandidate(run: number): ReturnType<Stage['draw']> {
  const askedMs = WAKE_MS + askedAfterMs(run);
  return forcedElection(600, [
    { fault: 'pause', node: 'n2', atMs: 10, forMs: WAKE_MS - 10 },
    lose(['n1->n2'], askedMs, askedMs + 125),
    lose(['n2->n3', 'n3->n2'], askedMs, WAKE_MS + 600),
    ...holdBack('n2->n1', askedMs, askedMs + 140),
    { fault: 'slow-disk', node: 'n1', syncMs: 200, atMs: askedMs, forMs: 125 },
    { fault: 'power-loss', node: 'n1', atMs: askedMs + 125, forMs: 10 },
  ]);
}

/** n1 and n2 stand together. n3 votes for n1, and gets the request of n2 only after its own timer has run out. */
function requestAfterTimeout(run: number): ReturnType<Stage['draw']> {
  const askedMs = WAKE_MS + askedAfterMs(run);
  const waitMs = guessTimeoutMs(run) + 100;
  const endMs = askedMs + waitMs + 200;
  return forcedElection(endMs - WAKE_MS, [
    { fault: 'pause', node: 'n2', atMs: 10, forMs: WAKE_MS - 10 },
    slowClock('n2', askedMs + 10),
    lose(['n1->n2', 'n2->n1'], askedMs, endMs),
    lose(['n1->n3'], askedMs + 30, endMs),
    lose(['n3->n2'], askedMs, askedMs + waitMs),
    ...holdBack('n2->n3', askedMs, askedMs + waitMs),
  ]);
}

/** n2 misses the election of n1, and stands for the same term `afterMs` later. Neither n1 nor n3 may vote again. */
const lateCandidate = (afterMs: number, faults: readonly Fault[]): ReturnType<Stage['draw']> =>
  forcedElection(afterMs + 300, [
    { fault: 'pause', node: 'n2', atMs: 10, forMs: WAKE_MS + afterMs - 10 },
    { fault: 'partition', shape: 'isolate', node: 'n2', atMs: 10, forMs: WAKE_MS + afterMs - 20 },
    ...faults,
  ]);

/** The voters that each candidate reaches. */
type Round = { readonly n1: readonly string[]; readonly n2: readonly string[] };

const ROUND_MS = 130;
const TWO_AND_THREE: Round = { n1: ['n3'], n2: ['n4', 'n5'] };

/** n1 and n2 stand together, once for each round. After any pre-vote, a round's requests reach only the voters that it names. */
function contest(nodes: number, run: number, rounds: readonly Round[], faults: readonly Fault[] = []): ReturnType<Stage['draw']> {
  const all = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const durationMs = rounds.length * WAKE_MS + 1000;
  const ofRound = (round: Round, i: number): Fault[] => {
    const asleep = { atMs: i * WAKE_MS + (i === 0 ? 10 : ROUND_MS), forMs: WAKE_MS - (i === 0 ? 10 : ROUND_MS) };
    const wakeMs = (i + 1) * WAKE_MS;
    const lost = Object.entries(round).flatMap(([from, voters]) =>
      all.filter((to) => to !== from && !voters.includes(to)).map((to) => `${from}->${to}`),
    );
    return [
      ...all.map((node): Fault => (node in round ? { fault: 'pause', node, ...asleep } : { fault: 'kill', node, ...asleep })),
      lose(lost, wakeMs + askedAfterMs(run), i + 1 < rounds.length ? wakeMs + ROUND_MS : durationMs),
    ];
  };
  return { nodes, durationMs, faults: [...rounds.flatMap(ofRound), ...faults] };
}

/** A pause does not make a node stand that counts the ticks of a short timer. The next two scripts guess its longest timeout. */
const guessTimeoutMs = (run: number): number => [300, 600, 1000][run % 3] as number;

/** Like `lateVote`: the vote of n3 reaches n1 in the second term, which n2 wins. */
function lateVoteByTimeout(timeoutMs: number): ReturnType<Stage['draw']> {
  const durationMs = 3 * timeoutMs + 300;
  return {
    nodes: 3,
    durationMs,
    faults: [
      slowClock('n3', 0),
      { fault: 'kill', node: 'n2', atMs: 10, forMs: timeoutMs },
      { fault: 'delay', minMs: timeoutMs, maxMs: timeoutMs, links: ['n3->n1'], atMs: 0 },
      lose(['n1->*', 'n2->n1'], timeoutMs, durationMs),
    ],
  };
}

/** Like `lateRequest`: n2 stands within `timeoutMs`, and a pause keeps it waiting. */
function lateRequestByTimeout(timeoutMs: number): ReturnType<Stage['draw']> {
  const [downMs, backMs, wakeMs] = [2 * timeoutMs, 4 * timeoutMs, 5 * timeoutMs + 100];
  const durationMs = wakeMs + 100;
  return {
    nodes: 5,
    durationMs,
    faults: [
      { ...slowClock('n5', 0), forMs: timeoutMs },
      lose(['n2->n3', 'n2->n4', 'n3->n2', 'n4->n2'], 0, durationMs),
      lose(['n1->n5', 'n3->n5', 'n4->n5'], 0, downMs),
      lose(['n5->n2'], timeoutMs, durationMs),
      lose(['n1->n2'], 0, backMs),
      { fault: 'delay', minMs: backMs, maxMs: backMs, links: ['n2->n1'], atMs: 0 },
      { fault: 'pause', node: 'n2', atMs: timeoutMs, forMs: wakeMs - timeoutMs },
      { fault: 'kill', node: 'n1', atMs: downMs, forMs: backMs - downMs },
      lose(['n3->n4', 'n4->n3', 'n3->n5', 'n4->n5'], downMs, downMs + timeoutMs),
    ],
  };
}

/** n2 first reaches only one node. Later, when all have followed one leader, it is cut off with another. */
function lateSplit(run: number): ReturnType<Stage['draw']> {
  const [earlyMs, splitMs] = [1500, 1500 + ELECTION_MS + STABLE_MS];
  const [early, late] = run % 2 === 0 ? ['n1', 'n3'] : ['n5', 'n4'];
  const faults: Fault[] = [
    { fault: 'partition', shape: 'groups', groups: [['n2', early]], atMs: 0, forMs: earlyMs },
    { fault: 'partition', shape: 'groups', groups: [['n2', late]], atMs: splitMs },
  ];
  return { ...script(5, 3, splitMs, faults), settings: { agreeing: 3, splitMs } };
}

/** Ten runs in a row give all ten pairs. */
const pairOfFive = (run: number): readonly string[] => [run, run + (run % 2) + 1].map((i) => `n${1 + (i % 5)}`);

export const electionStages: readonly Stage[] = [
  {
    title: 'Five nodes elect a leader',
    hint: 'Ask for votes in a new term, and give one vote in each term. Nodes that time out together tie. Only heartbeats keep followers from standing.',
    runs: 10,
    draw: () => script(5, 5, 0, []),
  },
  {
    title: 'The leader dies',
    hint: 'A follower whose timer runs out must stand for the next term. A vote of an earlier term binds nobody, and the dead node will not vote. Some runs have three nodes.',
    runs: 10,
    draw(_random, run) {
      const nodes = run < 7 ? 5 : 3;
      return script(nodes, nodes - 1, ELECTION_MS, [{ fault: 'kill', node: 'leader', atMs: ELECTION_MS }]);
    },
  },
  {
    title: 'The network splits',
    hint: 'Any three of five must elect a leader. Two of five must not, and neither must two of four.',
    runs: 26,
    draw(random, run) {
      if (run >= 16) return script(5, 3, 0, [{ fault: 'partition', shape: 'groups', groups: [pairOfFive(run)], atMs: 0 }]);
      if (run >= 12) return contest(4, run, [{ n1: ['n3'], n2: ['n4'] }]);
      const split: Fault = {
        fault: 'partition',
        shape: 'groups',
        groups: [
          random.pick([
            ['n1', 'n2'],
            ['n3', 'n4'],
          ]),
        ],
        atMs: 0,
      };
      return random.below(2) === 0 ? script(5, 3, 0, [split]) : script(4, 4, 2000, [{ ...split, forMs: 2000 }]);
    },
  },
  {
    title: 'The old leader returns',
    hint: 'It still believes that it leads. A message of a higher term ends that, and a message of a lower term must change nothing. Each term needs new votes from a majority of all nodes. After a long outage, an election must be as quick as ever.',
    runs: 24,
    draw(random, run) {
      if (run >= 20) {
        const outageMs = random.between(12_000, 24_000);
        return script(3, 3, outageMs, [lose(['n1->*', 'n2->*', 'n3->*'], 0, outageMs)]);
      }
      if (run >= 16) return contest(5, run, [{ n1: ['n4'], n2: ['n5'] }, TWO_AND_THREE]);
      if (run >= 10) return lateSplit(run);
      return script(5, 5, ELECTION_MS + 2000, [{ fault: 'partition', shape: 'isolate', node: 'leader', atMs: ELECTION_MS, forMs: 2000 }]);
    },
  },
  {
    title: 'Messages come late or twice',
    hint: 'Count voters, not votes. A vote counts only in the term for which it was given, and a request of an older term gets none.',
    runs: 130,
    draw(random, run) {
      if (run >= 129)
        return script(5, 3, 0, [
          { fault: 'partition', shape: 'groups', groups: [['n1', 'n2']], atMs: 0 },
          { fault: 'duplicate', rate: 1, links: ['n1->n2', 'n2->n1'], atMs: 0 },
        ]);
      if (run >= 120) return lateVoteByTimeout(guessTimeoutMs(run));
      if (run >= 96) return lateRequestByTimeout(guessTimeoutMs(run));
      if (run >= 92) return contest(5, run, [TWO_AND_THREE], [{ fault: 'duplicate', rate: 1, links: ['n3->n1'], atMs: 0 }]);
      if (run >= 76) return lateRequest(run);
      if (run >= 70) return lateVoteInContest(run);
      if (run >= 30) return lateVote(random);
      const during = { atMs: 0, forMs: 4000 };
      const maxMs = random.pick([100, 400, 800]);
      return script(5, 5, during.forMs + maxMs, [
        { fault: 'duplicate', rate: 0.5, ...during },
        { fault: 'delay', minMs: 0, maxMs, ...during },
        { fault: 'reorder', rate: 0.5, ...during },
        { fault: 'loss', rate: 0.2, ...during },
      ]);
    },
  },
  {
    title: 'A voter restarts',
    hint: 'A node that forgets its vote can give it twice. Save the term and the vote before you answer. A restart also loses the timer.',
    runs: 22,
    draw(random, run) {
      if (run >= 20) return script(3, 3, 2000, [{ fault: 'restart', node: 'all', atMs: 2000 }]);
      // Two candidates that cannot hear each other compete for the vote of n3.
      const everyMs = random.between(50, 100);
      const restarts = Array.from({ length: 20 }, (_, i): Fault => ({ fault: 'restart', node: 'n3', atMs: (i + 1) * everyMs }));
      return script(3, 3, 2000, [cut('n1', 'n2'), cut('n2', 'n1'), ...restarts]);
    },
  },
  {
    title: 'A node sleeps through an election',
    hint: 'It stands for a term that is decided, and must learn the newer one. A vote binds for its whole term, also a vote for yourself. Call `save` before `send`.',
    runs: 76,
    draw(random, run) {
      if (run >= 72)
        return script(3, 2, ELECTION_MS + 100, [
          { fault: 'kill', node: 'n3', atMs: 10, forMs: ELECTION_MS + 90 },
          { fault: 'kill', node: 'leader', atMs: ELECTION_MS },
        ]);
      if (run >= 66) return requestAfterTimeout(run);
      if (run >= 62) return powerLossOfCandidate(run);
      if (run >= 58) return powerLossInContest(run);
      if (run >= 42) {
        const startMs = 500 + 40 * (run - 42);
        return lateStarter(startMs, [slowClock('n3', 0), { fault: 'slow-disk', node: 'n3', syncMs: 200, atMs: 0, forMs: startMs }]);
      }
      if (run >= 30) return lateStarter(WAKE_MS, []);
      const atMs = WAKE_MS + 150;
      if (run < 4) return lateCandidate(200, [{ fault: 'restart', node: 'n1', atMs }]);
      if (run < 12)
        return lateCandidate(200, [
          { fault: 'loss', rate: 1, links: ['n1->n2'], atMs: WAKE_MS },
          { fault: 'slow-disk', node: 'n3', syncMs: random.pick([80, 200]), atMs: WAKE_MS, forMs: 150 },
          { fault: 'power-loss', node: 'n3', atMs, forMs: 10 },
        ]);
      if (run < 14) return lateCandidate(200, [{ fault: 'kill', node: 'n1', atMs }]);
      // A leader that misses its majority may step down within its term.
      return lateCandidate(random.between(300, 2000), [{ fault: 'kill', node: 'n3', atMs }]);
    },
  },
];
