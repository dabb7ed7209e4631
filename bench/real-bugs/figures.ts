/** The bars of the benchmark, and a line for each bug. A part that did not run, or ran with too few seeds, never meets a bar. */
import type { Figure } from '../measure.ts';
import type { Bug } from './catalog.ts';
import { firstTryFigures } from './first-tries.ts';
import { type Part, parts } from './outcome.ts';
import { SEEDS } from './settings.ts';
import type { Summaries, Summary } from './summary.ts';

export type Row = { readonly bug: Bug } & Summaries;

type Search = NonNullable<Summary['beside']>;

/** The two searches for one bug, of which the stress test had at least the simulator's CPU time. */
interface Pair {
  readonly bug: Bug;
  readonly simulator: Search;
  readonly stress: Search;
}

/** With less, a stress test could not start its processes more than once or twice. */
const LEAST_STRESS_CPU_SECONDS = 10;

export const stressBudget = (affected: Pick<Search, 'cpuSeconds'>): number => Math.max(LEAST_STRESS_CPU_SECONDS, affected.cpuSeconds);

/** Returns why a part does not apply to a bug, or undefined if it applies. */
export function exemption(bug: Bug, part: Part): string | undefined {
  if (part === 'fixed' && bug.fixed === null) return 'no release';
  if (part === 'stress' && !bug.hasStressTest) return 'not compared';
  return part === 'without-check' && bug.withoutCheck === null ? 'not found (only `check` can see it)' : undefined;
}

const namesOf = (rows: readonly { readonly bug: Bug }[]): string => rows.map(({ bug }) => bug.name).join(', ');
const percent = (count: number, of: number): number => Math.floor((1000 * count) / of) / 10;

/** Such as "22 at abc, 4 at def". */
function commitsOf(results: readonly (Pick<Summary, 'commit'> | undefined)[]): string {
  const commits = results.flatMap((result) => result?.commit ?? []);
  const counts = [...new Set(commits)].map((commit) => `${commits.filter((each) => each === commit).length} at ${commit}`);
  return `results: ${counts.join(', ') || 'none'}`;
}

function simulatorFigures(rows: readonly Row[]): Figure[] {
  const found = rows.filter(({ affected }) => affected?.isFound);
  const foundWithoutCheck = rows.filter((row) => row.bug.withoutCheck !== null && row['without-check']?.isFound);
  const blind = rows.filter(({ bug }) => bug.blind);
  const blindFound = `${found.filter(({ bug }) => bug.blind).length} of the ${blind.length} blind ones`;
  return [
    { metric: 'public bugs', value: rows.length, unit: 'bugs', bar: '>= 20' },
    { metric: 'of these, collected blind', value: blind.length, unit: 'bugs', bar: '>= 12' },
    {
      metric: `found within ${SEEDS.affected} seeds, for the right reason`,
      value: percent(found.length, rows.length),
      unit: '% of bugs',
      bar: '>= 90',
      note: `${found.length} of ${rows.length}; ${blindFound}; ${commitsOf(rows.map(({ affected }) => affected))}`,
    },
    {
      metric: 'of these, bugs of replicas and failovers',
      value: found.filter(({ bug }) => bug.needsReplicas).length,
      unit: 'bugs',
      bar: '>= 5',
      note: `of ${rows.filter(({ bug }) => bug.needsReplicas).length}; not compared with the stress test, which has no replicas`,
    },
    {
      metric: 'found without `check`, for the right reason',
      value: percent(foundWithoutCheck.length, rows.length),
      unit: '% of bugs',
      bar: '>= 50',
      note: `${foundWithoutCheck.length} of ${rows.length}; ${commitsOf(rows.map((row) => row['without-check']))}`,
    },
  ];
}

function fixedFigure(rows: readonly Row[]): Figure {
  const passing = rows.filter(({ fixed }) => fixed?.verdict === 'pass' && fixed.count >= SEEDS.fixed);
  const failing = rows.filter(({ fixed }) => fixed?.verdict === 'violation');
  const failures = `${failing.length} failed${failing.length === 0 ? '' : ` (${namesOf(failing)})`}`;
  const open = `${rows.length - passing.length - failing.length} are unknown or did not run all seeds`;
  return {
    metric: `fixed versions with a complete, passing search of ${SEEDS.fixed} seeds (an incomplete search is not a false alarm)`,
    value: passing.length,
    unit: 'versions',
    bar: `= ${rows.length}`,
    note: `${failures}; ${open}; ${commitsOf(rows.map(({ fixed }) => fixed))}`,
  };
}

function pairOf({ bug, stress }: Row): Pair[] {
  if (stress?.beside === undefined) return [];
  const hasVerdict = stress.isFound || (stress.verdict !== 'unknown' && stress.limit >= stressBudget(stress.beside));
  return hasVerdict ? [{ bug, simulator: stress.beside, stress }] : [];
}

/** All CPU time of a side, with that of its misses, divided by the bugs that it found. */
function costFigure(metric: string, pairs: readonly Pair[], side: 'simulator' | 'stress'): Figure {
  const secondsOf = (some: readonly Pair[]): number => some.reduce((sum, pair) => sum + pair[side].cpuSeconds, 0);
  const found = pairs.filter((pair) => pair[side].isFound);
  const [total, onMisses] = [secondsOf(pairs), secondsOf(pairs) - secondsOf(found)];
  const byBoth = pairs.filter(({ simulator, stress }) => simulator.isFound && stress.isFound);
  const note = [
    `found ${found.length} of ${pairs.length} in ${total.toFixed(0)} CPU s, of which ${onMisses.toFixed(0)} went to its misses`,
    ...(byBoth.length === 0
      ? []
      : [`${(secondsOf(byBoth) / byBoth.length).toFixed(1)} CPU s for each of the ${byBoth.length} that both found`]),
    commitsOf(pairs.map((pair) => pair[side])),
  ].join('; ');
  return { metric, value: found.length === 0 ? null : Math.round((10 * total) / found.length) / 10, unit: 'CPU s', note };
}

function stressFigures(rows: readonly Row[]): Figure[] {
  const pairs = rows.flatMap(pairOf);
  const bySimulator = pairs.filter(({ simulator }) => simulator.isFound);
  const byStress = pairs.filter(({ stress }) => stress.isFound);
  const missed = byStress.filter(({ simulator }) => !simulator.isFound);
  const open = rows.filter((row) => pairOf(row).length === 0);
  const ifComplete = (value: number): number | null => (open.length === 0 ? value : null);
  const scope = open.length === 0 ? '' : ` among the ${pairs.length} that have run`;
  return [
    costFigure('CPU time for each found bug: the simulator', pairs, 'simulator'),
    costFigure('CPU time for each found bug: the stress test', pairs, 'stress'),
    {
      metric: 'bugs with a stress test of the same CPU time',
      value: pairs.length,
      unit: 'bugs',
      bar: `= ${rows.length}`,
      ...(open.length > 0 && { note: `without: ${namesOf(open)}` }),
    },
    {
      metric: 'found by the stress test alone',
      value: missed.length > 0 ? missed.length : ifComplete(0),
      unit: 'bugs',
      bar: '= 0',
      note: `${namesOf(missed) || 'none'}${scope}`,
    },
    {
      metric: 'found by the simulator, against the stress test',
      value: ifComplete(Math.floor((100 * bySimulator.length) / Math.max(1, byStress.length)) / 100),
      unit: 'times as many',
      bar: '>= 1.5',
      note: `${bySimulator.length} against ${byStress.length}${scope}`,
    },
  ];
}

function describePart(row: Row, part: Part): string {
  const label = part === 'without-check' ? 'without `check`' : part;
  const [reason, summary] = [exemption(row.bug, part), row[part]];
  if (reason !== undefined || summary === undefined) return `${label}: ${reason ?? 'not run'}`;
  const { commit, text, beside } = summary;
  return `${label}, at ${commit}: ${text}${beside === undefined ? '' : `, beside ${beside.cpuSeconds.toFixed(1)} CPU s of the simulator`}`;
}

const bugFigure = (row: Row): Figure => ({
  metric: `${row.bug.name}${row.bug.blind ? ' (blind)' : ''}`,
  value: Number(row.affected?.isFound ?? false),
  unit: 'found',
  note: parts.map((part) => describePart(row, part)).join('; '),
});

export const figuresOf = (rows: readonly Row[]): Figure[] => [
  ...simulatorFigures(rows),
  ...stressFigures(rows.filter(({ bug }) => bug.hasStressTest)),
  ...firstTryFigures,
  fixedFigure(rows.filter(({ bug }) => bug.fixed !== null)),
  ...rows.map(bugFigure),
];
