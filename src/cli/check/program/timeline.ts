/** The statements and outside calls in the run of a finding, as lines of text. */
import type { TimelineStep } from '../../../processes/index.ts';

const STEPS_IN_TERMINAL = 14;
/** What other requests do while an answer is held follows the hit, so most of the lines go there. */
const STEPS_BEFORE_HIT = 4;
const SHORTEST_STATEMENT = 48;

function shorten(text: string, width: number): string {
  return text.length <= width ? text : `${text.slice(0, width - 3)}...`;
}

/** With a finite `width`, only the steps around the hit are shown, and long statements are cut. */
export function timelineLines(timeline: readonly TimelineStep[], width: number): readonly string[] {
  if (timeline.length === 0) return [];
  const most = Number.isFinite(width) ? STEPS_IN_TERMINAL : timeline.length;
  const hit = timeline.findIndex(({ isHit }) => isHit);
  const start = Math.max(0, Math.min(hit - STEPS_BEFORE_HIT, timeline.length - most));
  const shown = timeline.slice(start, start + most);
  const later = timeline.length - start - shown.length;
  const actorOf = ({ operation }: TimelineStep): string => operation ?? '(background)';
  const [instanceWidth, actorWidth] = [shown.map(({ instance }) => instance), shown.map(actorOf)].map((column) =>
    column.reduce((widest, cell) => Math.max(widest, cell.length), 0),
  ) as [number, number];
  const lines = shown.map((step) => {
    const before = `  ${step.isHit ? '>' : ' '} ${step.instance.padEnd(instanceWidth)}  ${actorOf(step).padEnd(actorWidth)}  `;
    const after = step.source === null ? '' : `  (${step.source})`;
    return before + shorten(step.text, Math.max(SHORTEST_STATEMENT, width - before.length - after.length)) + after;
  });
  const leftOut = (count: number, when: string): readonly string[] =>
    count === 0 ? [] : [`    (${count} ${when}, which --json and --html list)`];
  return [
    hit < 0 ? 'Timeline:' : 'Timeline (at >, the answer was held or lost, or the process was killed):',
    ...leftOut(start, 'earlier'),
    ...lines,
    ...leftOut(later, 'later'),
  ];
}
