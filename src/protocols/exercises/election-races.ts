/** Scripts that time their faults so that a mistake gives one term two leaders. They check only safety. */
import type { Random } from '../../base/core/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import type { Stage } from './exercise.ts';

export type Run = ReturnType<Stage['draw']>;

/** By then the first timer of a paused node has run out, so the node stands as soon as it resumes, whatever its timeout. */
const WAKE_MS = 3000;

/** n1 stands at `WAKE_MS`, and asks n3, which has just started. Only safety is checked. */
const forcedElection = (forMs: number, faults: readonly Fault[]): Run => ({
  nodes: 3,
  durationMs: WAKE_MS + forMs,
  faults: [
    { fault: 'pause', node: 'n1', atMs: 10, forMs: WAKE_MS - 10 },
    { fault: 'kill', node: 'n3', atMs: 10, forMs: WAKE_MS - 10 },
    ...faults,
  ],
});

/** The vote of n3 reaches n1 in a later term, which n2 and n3 decide without n1. */
export function lateVote(random: Random): Run {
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

/** The time from waking until just before the vote requests leave. Even runs assume no pre-vote, and odd runs one round trip for it. */
const askedAfterMs = (run: number): number => (run % 2 === 0 ? 0 : 29);

export const lose = (links: readonly string[], atMs: number, untilMs: number): Fault => ({
  fault: 'loss',
  rate: 1,
  links,
  atMs,
  forMs: untilMs - atMs,
});

/** The solution's longest election timeout is unknown, so successive runs assume 300, 600 and 1,000 ms. */
const guessTimeoutMs = (run: number): number => [300, 600, 1000][run % 3] as number;

/** The node's timer takes ten times as long. */
const slowClock = (node: string, atMs: number): Fault => ({ fault: 'clock-drift', node, ppm: -900_000, atMs });

/** What is sent in the 50 ms from `atMs` arrives from `arrivalMs` on. Later messages overtake it. */
const holdBack = (link: string, atMs: number, arrivalMs: number): readonly Fault[] => [
  { fault: 'delay', minMs: arrivalMs - atMs, maxMs: arrivalMs - atMs, links: [link], atMs, forMs: 50 },
  { fault: 'reorder', rate: 1, links: [link], atMs, forMs: 50 },
];

/** n1 and n2 both get as far as standing for the second term. n2 wins it, and n1 gets the vote that n3 gave in the first. */
export function lateVoteInContest(run: number): Run {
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
export function lateRequest(run: number): Run {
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
function lateStarter(startMs: number, faults: readonly Fault[]): Run {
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
export function powerLossInContest(run: number): Run {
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
export function powerLossOfCandidate(run: number): Run {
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
export function requestAfterTimeout(run: number): Run {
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
const lateCandidate = (afterMs: number, faults: readonly Fault[]): Run =>
  forcedElection(afterMs + 300, [
    { fault: 'pause', node: 'n2', atMs: 10, forMs: WAKE_MS + afterMs - 10 },
    { fault: 'partition', shape: 'isolate', node: 'n2', atMs: 10, forMs: WAKE_MS + afterMs - 20 },
    ...faults,
  ]);

/** The voters that each candidate reaches. */
type Round = { readonly n1: readonly string[]; readonly n2: readonly string[] };

const ROUND_MS = 130;
export const TWO_AND_THREE: Round = { n1: ['n3'], n2: ['n4', 'n5'] };

/** n1 and n2 stand together, once for each round. After any pre-vote, a round's requests reach only the voters that it names. */
export function contest(nodes: number, run: number, rounds: readonly Round[], faults: readonly Fault[] = []): Run {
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

/** Like `lateVote`, for nodes that count the ticks of a short timer, which no pause makes stand. The vote of n3 reaches n1 in the second term, which n2 wins. */
export function lateVoteByTimeout(run: number): Run {
  const timeoutMs = guessTimeoutMs(run);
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
export function lateRequestByTimeout(run: number): Run {
  const timeoutMs = guessTimeoutMs(run);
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

const AFTER_ELECTION_MS = WAKE_MS + 150;

export const winnerRestarts = (): Run => lateCandidate(200, [{ fault: 'restart', node: 'n1', atMs: AFTER_ELECTION_MS }]);

export const winnerDies = (): Run => lateCandidate(200, [{ fault: 'kill', node: 'n1', atMs: AFTER_ELECTION_MS }]);

/** A leader that misses its majority may step down within its term. */
export const voterDies = (random: Random): Run =>
  lateCandidate(random.between(300, 2000), [{ fault: 'kill', node: 'n3', atMs: AFTER_ELECTION_MS }]);

export const voterLosesPower = (random: Random): Run =>
  lateCandidate(200, [
    { fault: 'loss', rate: 1, links: ['n1->n2'], atMs: WAKE_MS },
    { fault: 'slow-disk', node: 'n3', syncMs: random.pick([80, 200]), atMs: WAKE_MS, forMs: 150 },
    { fault: 'power-loss', node: 'n3', atMs: AFTER_ELECTION_MS, forMs: 10 },
  ]);

export const startsLate = (): Run => lateStarter(WAKE_MS, []);

export function startsAfterSlowSync(run: number): Run {
  const startMs = 500 + 40 * run;
  return lateStarter(startMs, [slowClock('n3', 0), { fault: 'slow-disk', node: 'n3', syncMs: 200, atMs: 0, forMs: startMs }]);
}
