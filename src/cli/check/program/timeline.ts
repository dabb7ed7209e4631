/** The statements and outside calls in the run of a finding, as lines of text. */
import { isKindOfReplay } from '../../../services/faults/index.ts';
import type { RealFinding, TimelineStep } from '../../../services/real-runner/index.ts';
import { cutTo } from '../../../verdicts/report/index.ts';

const STEPS_IN_TERMINAL = 14;
const SHORTEST_STATEMENT = 48;

/** The places of the hit and of the most relevant steps. Among equals, those nearest to the hit are taken. */
function placesToShow(timeline: readonly TimelineStep[], most: number): readonly number[] {
  const hit = timeline.findIndex(({ isHit }) => isHit);
  const rankOf = (i: number): number =>
    i === hit || timeline[i]?.role !== undefined ? Number.MAX_SAFE_INTEGER : (timeline[i] as TimelineStep).relevance;
  const ranked = [...timeline.keys()].sort((a, b) => rankOf(b) - rankOf(a) || Math.abs(a - hit) - Math.abs(b - hit));
  return ranked.slice(0, most).sort((a, b) => a - b);
}

function linesWith(timeline: readonly TimelineStep[], event: string, width: number, count: number): readonly string[] {
  const places = placesToShow(timeline, count);
  const shown = places.map((place) => timeline[place] as TimelineStep);
  const actorOf = ({ operation }: TimelineStep): string => operation ?? '(background)';
  const [instanceWidth, actorWidth] = [shown.map(({ instance }) => instance), shown.map(actorOf)].map((column) =>
    column.reduce((widest, cell) => Math.max(widest, cell.length), 0),
  ) as [number, number];
  const lines = shown.flatMap((step, i) => {
    const before = `  ${step.isHit ? '>' : ' '} ${step.instance.padEnd(instanceWidth)}  ${actorOf(step).padEnd(actorWidth)}  `;
    const after = step.source === null ? '' : `  (${step.source})`;
    const line = before + cutTo(step.text, Math.max(SHORTEST_STATEMENT, width - before.length - after.length)) + after;
    return (places[i] as number) - (places[i - 1] ?? -1) > 1 ? ['    ...', line] : line;
  });
  const leftOut = timeline.length - shown.length;
  return [
    shown.some(({ isHit }) => isHit) ? `Timeline (at >, ${event}):` : 'Timeline:',
    ...lines,
    ...(leftOut === 0 ? [] : [`    (${leftOut} more)`]),
  ];
}

/** If `most` lines are a limit, only the most relevant steps are shown, and long statements are cut. */
export function timelineLines({ timeline, fault, kind }: RealFinding, width: number, most: number): readonly string[] {
  const event = fault === undefined ? 'the request waits for the other request' : 'the fault happens';
  if (timeline.length === 0) return [];
  if (!Number.isFinite(most)) return linesWith(timeline, event, Number.POSITIVE_INFINITY, timeline.length);
  // A short excerpt cannot explain a replay of the whole recording.
  if (isKindOfReplay(kind)) return [];
  for (let count = STEPS_IN_TERMINAL; count > 0; count--) {
    const lines = linesWith(timeline, event, width, count);
    if (lines.length <= most) return lines;
  }
  return [];
}
