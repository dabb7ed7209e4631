import { expect, it } from 'vitest';
import { TimeEstimate } from './time-estimate.ts';

function linesAt(reports: readonly (readonly [seconds: number, share: number])[], limitMs = Number.POSITIVE_INFINITY): string[] {
  const estimate = new TimeEstimate(limitMs);
  return reports.map(([seconds, share]) => estimate.addTo('work', share, seconds * 1000));
}

it('the estimate waits until the pace is known, and leaves out the time before the first report', () => {
  expect(
    linesAt([
      [100, 0],
      [101, 0.05],
      [130, 0.2],
      [180, 0.8],
      [200, 1],
    ]),
  ).toEqual(['work', 'work', 'about 2 min left: work', 'about 20 s left: work', 'work']);
});

it('the seeds do not inherit the pace of the comparison', () => {
  expect(
    linesAt([
      [0, 0],
      [600, 1],
      [601, 0],
      [611, 0.5],
    ]).at(-1),
  ).toBe('about 10 s left: work');
});

it('the estimate names a time limit that comes first', () => {
  expect(
    linesAt(
      [
        [0, 0],
        [120, 0.1],
      ],
      600_000,
    ).at(-1),
  ).toBe('about 18 min left (time limit in 8 min): work');
});
