/**
 * The simulator on full Raft: Replica, key-value machine, clients, protocol invariants, histories judged; the first
 * seeds of the default portfolio as `lightcone simulate raft` runs them. An event is one `step` on a live node.
 */

import { raftSubject } from '../src/api/built-in-protocols/index.ts';
import { searchProtocol } from '../src/cli/testing.ts';
import { type CampaignResult, drawPlan, type Plan, type RunResult, simulate } from '../src/simulator/index.ts';
import { cpuSeconds, type Figure, median } from './measure.ts';

export const name = 'simulator';

const SEEDS = 200;
/** Optimising compilers take some millions of events; a campaign takes minutes, so the first rounds do not count. */
const WARM_UP = 8;
const ROUNDS = 15;

const subject = raftSubject();

interface Sum {
  readonly steps: number;
  readonly acknowledged: number;
  readonly simulatedSeconds: number;
  readonly violations: number;
}

function sumOf(results: readonly RunResult[]): Sum {
  const sum = (of: (result: RunResult) => number): number => results.reduce((total, result) => total + of(result), 0);
  return {
    steps: sum(({ steps }) => steps),
    acknowledged: sum(({ acknowledged }) => acknowledged),
    simulatedSeconds: sum(({ timeUs }) => timeUs) / 1e6,
    violations: sum(({ violation }) => (violation === null ? 0 : 1)),
  };
}

/** Events per CPU-second in each round, and what a round does. */
function measure(of: typeof subject, plans: readonly Plan[]): { rates: number[]; sum: Sum } {
  const rates: number[] = [];
  let results: RunResult[] = [];
  for (let round = 0; round < WARM_UP + ROUNDS; round++) {
    const seconds = cpuSeconds(() => {
      results = plans.map((plan) => simulate(of, plan));
    });
    if (round >= WARM_UP) rates.push(sumOf(results).steps / seconds);
  }
  return { rates, sum: sumOf(results) };
}

/** Each thread compiles for itself, so the first seconds of a search do not count. */
const SEARCH_WARM_UP_MS = 8000;
const SEARCH_MS = 12_000;
const PAIRS = 3;

/** Seeds per second of wall time in a search of `lightcone simulate raft`, and per CPU-second. */
async function searchRates(threads: number): Promise<{ readonly wall: number; readonly cpu: number }> {
  const startMs = performance.now();
  const marks: { readonly runs: number; readonly ms: number; readonly cpuUs: number }[] = [];
  const onSeed = ({ runs }: CampaignResult): boolean => {
    const ms = performance.now() - startMs;
    if (ms < SEARCH_WARM_UP_MS + marks.length * SEARCH_MS) return true;
    const { user, system } = process.cpuUsage();
    return marks.push({ runs, ms, cpuUs: user + system }) < 2;
  };
  const data = { called: 'raft', blackBox: false, options: {} };
  await searchProtocol(subject, data, { firstSeed: 1, seeds: 1_000_000, onSeed }, threads, () => performance.now());
  const [from, to] = marks;
  if (from === undefined || to === undefined) throw new Error('the search ended at a violation');
  const seeds = to.runs - from.runs;
  return { wall: (seeds * 1000) / (to.ms - from.ms), cpu: (seeds * 1e6) / (to.cpuUs - from.cpuUs) };
}

async function threadFigures(): Promise<Figure[]> {
  const pairs = [];
  for (let pair = 0; pair < PAIRS; pair++) pairs.push({ one: await searchRates(1), two: await searchRates(2) });
  const hundredth = (value: number): number => Math.round(value * 100) / 100;
  const cost = hundredth(median(pairs.map(({ one, two }) => one.cpu / two.cpu)));
  return [
    { metric: 'seeds, one thread', value: Math.round(median(pairs.map(({ one }) => one.wall))), unit: 'seeds per second' },
    {
      metric: 'seeds per second, two threads against one',
      value: hundredth(median(pairs.map(({ one, two }) => two.wall / one.wall))),
      unit: 'times',
      bar: '>= 1.7',
      note: `median of ${PAIRS} pairs of ${SEARCH_MS / 1000} s, each after ${SEARCH_WARM_UP_MS / 1000} s of warm-up; a seed costs ${cost} times the CPU time`,
    },
  ];
}

export async function run(): Promise<Figure[]> {
  const plans = Array.from({ length: SEEDS }, (_, i) => drawPlan(subject, i + 1));
  const { rates, sum } = measure(subject, plans);
  const rate = median(rates);
  const bare = measure(raftSubject({ invariants: false }), plans);
  const tenth = (value: number): number => Math.round(value * 10) / 10;
  return [
    ...(await threadFigures()),
    {
      metric: 'events, all invariants on',
      value: Math.round(rate),
      unit: 'events per CPU-second',
      note: `${SEEDS} seeds, ${sum.steps} events, ${sum.violations} violations; best round ${Math.round(Math.max(...rates))}`,
    },
    {
      metric: 'events, without the invariants of Raft',
      value: Math.round(median(bare.rates)),
      unit: 'events per CPU-second',
      note: `the checks of any protocol and of the histories stay; best round ${Math.round(Math.max(...bare.rates))}`,
    },
    { metric: 'events per committed operation', value: tenth(sum.steps / sum.acknowledged), unit: 'events', bar: '<= 50' },
    {
      metric: 'simulated time',
      value: Math.round((sum.simulatedSeconds * rate) / sum.steps),
      unit: 'simulated seconds per CPU-second',
    },
  ];
}
