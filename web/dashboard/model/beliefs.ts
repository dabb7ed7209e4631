/** What servers believed, in the form in which the report draws it. `x` is Unix time in milliseconds. */
import type { PageCluster } from '../../../src/monitor/index.ts';
import type { BeliefSegment, ReportBeliefs } from '../../../src/report/index.ts';

export const beliefRows = ({ cluster, beliefs }: PageCluster): readonly ReportBeliefs[] =>
  beliefs.map(({ node, changes }) => ({
    node,
    subject: cluster,
    segments: changes.map(([atMs, role, epoch]): BeliefSegment => [atMs, role, '', epoch]),
  }));

const MINUTE_MS = 60_000;
const steps = [1 / 6, 1 / 2, 1, 5, 10, 15, 30].map((minutes) => minutes * MINUTE_MS);

export const clockTime = (ms: number, withSeconds = true): string => new Date(ms).toTimeString().slice(0, withSeconds ? 8 : 5);

/** Times of day, at most `most` of them. */
export function clockMarks(from: number, to: number, most: number): { x: number; text: string }[] {
  const step = steps.find((each) => (to - from) / each <= most) ?? Number(steps.at(-1));
  const marks: { x: number; text: string }[] = [];
  for (let x = Math.ceil(from / step) * step; x <= to; x += step) marks.push({ x, text: clockTime(x, step < MINUTE_MS) });
  return marks;
}
