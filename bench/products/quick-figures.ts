/** The bars of `--quick`. A search without a report counts against them. */
import type { Figure } from '../measure.ts';
import type { Score } from './score.ts';

function endedWithin(scores: readonly Score[], minutes: number, bar: string): Figure {
  const ended = scores.filter(({ results }) =>
    results.some(({ report, wallSeconds }) => report.left.length === 0 && wallSeconds <= 60 * minutes),
  );
  return {
    metric: `quick: searches that end within ${minutes} minutes`,
    value: (100 * ended.length) / scores.length,
    unit: '% of runs',
    bar,
    note: `${ended.length} of ${scores.length}`,
  };
}

export function quickFigures(scores: readonly Score[]): Figure[] {
  const known = scores.flatMap((score) => score.known).length;
  const found = known - scores.flatMap(({ missed }) => missed).length;
  return [
    {
      metric: 'quick: share of the known races',
      value: (100 * found) / known,
      unit: '% of bugs',
      bar: '>= 100',
      note: `${found} of ${known}`,
    },
    endedWithin(scores, 10, '>= 100'),
    endedWithin(scores, 3, '>= 75'),
  ];
}
