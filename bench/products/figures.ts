/** The figures of one mode. An unlabelled finding counts against both bars. */
import type { Figure } from '../measure.ts';
import type { Score, TimedJudgement } from './score.ts';
import type { Mode } from './settings.ts';

const TIMED: Record<Mode, string> = { aimed: 'all searches', whole: 'until the last known race or the end', quick: 'until the end' };

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

const withVerdict = (judgements: readonly TimedJudgement[], verdict: string): TimedJudgement[] =>
  judgements.filter(({ label }) => (label?.verdict ?? 'unlabelled') === verdict);

function timeOf(mode: Mode, { product, results, failures, judgements, known, missed }: Score): Figure {
  const real = withVerdict(judgements, 'real').filter(({ label }) => !label?.isLater);
  const wallSeconds = sum(results.map((result) => result.wallSeconds));
  const endsAtLastFinding = mode === 'whole' && missed.length === 0 && real.length > 0;
  const value = endsAtLastFinding ? Math.max(...real.map(({ seconds }) => seconds)) : wallSeconds;
  const notes = [
    `${known.length - missed.length} of ${known.length} found`,
    `${results.filter(({ report }) => report.left.length === 0).length} of ${results.length + failures} searches complete`,
    `${sum(results.map(({ cpuSeconds }) => cpuSeconds)).toFixed(0)} CPU s`,
    ...(mode !== 'aimed' ? real.map(({ finding, seconds }) => `${finding.name} ${seconds.toFixed(0)} s`) : []),
  ];
  return {
    metric: `${mode}: ${product.name}, ${TIMED[mode]}`,
    value: failures > 0 ? null : value,
    unit: 's',
    note: notes.join('; '),
  };
}

function waitingOf(mode: Mode, { product, results: [result] }: Score): Figure {
  const { samples = 0, idleSamples = 0 } = result?.waiting ?? {};
  const { experiments = 0, remedy_experiments: trials = 0 } = result?.report.comparison ?? {};
  return {
    metric: `${mode}: ${product.name}, pure waiting`,
    value: samples === 0 ? null : idleSamples / samples,
    unit: 'times the wall time',
    bar: mode === 'whole' ? '<= 0.1' : '<= 0.2',
    note: `${idleSamples} of ${samples} samples; ${experiments} experiments, and ${trials} for remedies`,
  };
}

export function figuresOf(mode: Mode, build: string, scores: readonly Score[]): Figure[] {
  const all = scores.flatMap(({ judgements }) => judgements);
  const real = withVerdict(all, 'real');
  const unlabelled = withVerdict(all, 'unlabelled').length;
  const known = scores.flatMap((score) => score.known).length;
  const options = new Set(scores.flatMap(({ results }) => results.map((result) => result.options.join(' '))));
  const hasAllReports = scores.every(({ failures }) => failures === 0);
  const share = (metric: string, part: number, whole: number, bar?: string): Figure => {
    const value = hasAllReports && whole > 0 ? (100 * part) / whole : null;
    const note = `${part} of ${whole}${hasAllReports ? '' : '; a search has no report'}`;
    const figure = { metric: `${mode}: ${metric}`, value, unit: '% of findings', note } as const;
    return bar === undefined ? figure : { ...figure, bar };
  };
  return [
    {
      metric: `${mode}: known races that are found`,
      value: known - scores.flatMap(({ missed }) => missed).length,
      unit: 'bugs',
      note: `of ${known} in ${scores.length} products, model-labelled; build ${build}; ${[...options].join(' or ')}`,
    },
    share('real findings with the right cause', real.filter((each) => each.hasRightCause).length, real.length + unlabelled, '>= 90'),
    share('real findings named after the right table', real.filter((each) => each.hasRightName).length, real.length + unlabelled),
    share('false or unlabelled findings', withVerdict(all, 'false').length + unlabelled, all.length, '<= 10'),
    share('unlabelled findings', unlabelled, all.length),
    share('harmless findings', withVerdict(all, 'harmless').length, all.length),
    ...scores.map((score) => timeOf(mode, score)),
    ...(mode === 'aimed' ? [] : scores.map((score) => waitingOf(mode, score))),
  ];
}
