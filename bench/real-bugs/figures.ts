/** The bars of the benchmark, and a line for each bug. A part that did not run, or ran with too few seeds, never meets a bar. */
import type { Figure } from '../measure.ts';
import type { Bug } from './catalog.ts';
import { isFound, type Part, parts, rightFinding } from './outcome.ts';
import type { Result } from './saved.ts';
import { SEEDS } from './settings.ts';

export type Row = { readonly bug: Bug } & { readonly [part in Part]?: Result | undefined };

/** With less, a stress test could not start its processes more than once or twice. */
const LEAST_STRESS_CPU_SECONDS = 10;
const MESSAGE_CHARACTERS = 160;

export const ONLY_CHECK = 'not found (only `check` can see it)';

export const stressBudget = (affected: Result): number => Math.max(LEAST_STRESS_CPU_SECONDS, affected.cpuSeconds);

/** On one line, without the folders of this machine, and as plain text in a Markdown table. */
function quote(message: string): string {
  const line = message.replace(/(?:file:\/\/)?(?<![\w:/])(?:\/[\w.@+-]+){2,}\//g, '').replace(/[\s|`]+/g, ' ');
  return `\`${line.trim().slice(0, MESSAGE_CHARACTERS)}\``;
}

export function describeResult(bug: Bug, part: Part, result: Result | undefined): string {
  if (part === 'fixed' && bug.fixed === null) return 'no release';
  if (part === 'stress' && !bug.hasStressTest) return 'not compared';
  if (part === 'without-check' && bug.withoutCheck === null) return ONLY_CHECK;
  if (result === undefined) return 'not run';
  const { verdict, message, count, cpuSeconds, findings = [] } = result;
  const effort = `${count} ${part === 'stress' ? 'operation' : 'seed'}${count === 1 ? '' : 's'}, ${cpuSeconds.toFixed(1)} CPU s`;
  const right = rightFinding(bug, result);
  if (right !== undefined) return `found (${effort}): ${quote(right.name)}`;
  // They may be flaws that nobody has reported to the package, so they are only counted.
  if (findings.length > 0) return `other findings (${effort}): ${findings.length}`;
  if (verdict === 'unknown') return `unknown (${effort}): ${quote(message)}`;
  if (part === 'fixed') return verdict === 'pass' ? `passes (${effort})` : `FAILS (${effort}): ${quote(message)}`;
  if (verdict === 'pass') return `not found (${effort})`;
  return part !== 'without-check' && isFound(bug, result) ? `found (${effort})` : `another violation (${effort}): ${quote(message)}`;
}

const namesOf = (rows: readonly Row[]): string => rows.map(({ bug }) => bug.name).join(', ');
const listing = (title: string, rows: readonly Row[]): string[] => (rows.length === 0 ? [] : [`${title}: ${namesOf(rows)}`]);
const noteOf = (...pieces: string[]): { note?: string } => (pieces.length === 0 ? {} : { note: pieces.join('; ') });

/** The stress test has come to a verdict, with at least the CPU time of the simulator's result. */
const isCompared = ({ bug, affected, stress }: Row): boolean =>
  affected !== undefined &&
  stress !== undefined &&
  (isFound(bug, stress) || (stress.verdict !== 'unknown' && stress.limit >= stressBudget(affected)));

function simulatorFigures(rows: readonly Row[]): Figure[] {
  const found = rows.filter(({ bug, affected }) => isFound(bug, affected));
  const blind = rows.filter(({ bug }) => bug.blind);
  const replicated = rows.filter(({ bug }) => bug.needsReplicas);
  const fixable = rows.filter(({ bug }) => bug.fixed !== null);
  const passing = fixable.filter(({ fixed }) => fixed?.verdict === 'pass' && fixed.count >= SEEDS.fixed);
  const failing = fixable.filter(({ fixed }) => fixed?.verdict === 'violation');
  const commits = new Set(rows.flatMap((row) => parts.flatMap((part) => row[part]?.commit ?? [])));
  return [
    { metric: 'public bugs', value: rows.length, unit: 'bugs', bar: '>= 20', ...noteOf(...[...commits].map((id) => `measured at ${id}`)) },
    { metric: 'of these, collected blind', value: blind.length, unit: 'bugs', bar: '>= 12' },
    {
      metric: `found within ${SEEDS.affected} seeds, for the right reason`,
      value: Math.floor((1000 * found.length) / rows.length) / 10,
      unit: '%',
      bar: '>= 90',
      note: `${found.length} of ${rows.length}; ${found.filter(({ bug }) => bug.blind).length} of the ${blind.length} blind ones`,
    },
    {
      metric: 'of these, bugs of replicas and failovers',
      value: found.filter(({ bug }) => bug.needsReplicas).length,
      unit: 'bugs',
      bar: '>= 5',
      note: `of ${replicated.length}; not compared with the stress test, which has no replicas`,
    },
    {
      metric: `fixed versions that pass ${SEEDS.fixed} seeds`,
      value: passing.length,
      unit: 'versions',
      bar: `= ${fixable.length}`,
      note: `${failing.length} fail; ${fixable.length - passing.length - failing.length} are unknown or did not run all seeds`,
    },
  ];
}

function withoutCheckFigure(rows: readonly Row[]): Figure {
  const found = rows.filter((row) => rightFinding(row.bug, row['without-check']) !== undefined);
  return {
    metric: 'found without `check`, for the right reason',
    value: Math.floor((1000 * found.length) / rows.length) / 10,
    unit: '%',
    bar: '>= 50',
    note: `${found.length} of ${rows.length}`,
  };
}

function stressFigures(rows: readonly Row[]): Figure[] {
  const compared = rows.filter(isCompared);
  const coverage = {
    metric: 'bugs with a stress test of the same CPU time',
    value: compared.length,
    unit: 'bugs',
    bar: `= ${rows.length}`,
  };
  if (compared.length < rows.length) return [coverage];
  const bySimulator = rows.filter(({ bug, affected }) => isFound(bug, affected));
  const byStress = rows.filter(({ bug, stress }) => isFound(bug, stress));
  const missed = byStress.filter((row) => !bySimulator.includes(row));
  return [
    coverage,
    { metric: 'found by the stress test alone', value: missed.length, unit: 'bugs', bar: '= 0', ...noteOf(...listing('missed', missed)) },
    {
      metric: 'found by the simulator, against the stress test',
      value: Math.floor((100 * bySimulator.length) / Math.max(1, byStress.length)) / 100,
      unit: 'times as many',
      bar: '>= 1.5',
      note: `${bySimulator.length} against ${byStress.length}`,
    },
  ];
}

function bugFigure(row: Row): Figure {
  const { bug, affected } = row;
  const results = parts.map((part) => `${part === 'without-check' ? 'without `check`' : part}: ${describeResult(bug, part, row[part])}`);
  return {
    metric: `${bug.name}${bug.blind ? ' (blind)' : ''}`,
    value: Number(isFound(bug, affected)),
    unit: 'found',
    ...noteOf(...results),
  };
}

export const figuresOf = (rows: readonly Row[]): Figure[] => [
  ...simulatorFigures(rows),
  withoutCheckFigure(rows),
  ...stressFigures(rows.filter(({ bug }) => bug.hasStressTest)),
  ...rows.map(bugFigure),
];
