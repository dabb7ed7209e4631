/** Finds the places of the texts of messages in a space-time diagram. */
import type { RecordedMessage } from '../../src/verdicts/report/index.ts';
import { shortened } from './drawing.ts';
import type { Layout } from './space-time-layout.ts';

export const HEIGHT = 15;
const CHARACTER_PX = 6.1;
/** A text is shortened to these lengths in turn, until it finds a place. */
const LENGTHS = [60, 34, 16];

type Ray = Pick<RecordedMessage, 'from' | 'to' | 'sentUs' | 'dueUs'>;

export interface Box {
  readonly from: number;
  readonly to: number;
  readonly middle: number;
  readonly text: string;
  readonly ray: Ray;
  /** The time of its step. Undefined if it is no step. */
  readonly stepUs: number | undefined;
}

/** Texts are read from left to right, so the steps that go to one node have to stand in the order of their times. */
function isOutOfOrder(a: Box, b: Box): boolean {
  if (a.stepUs === undefined || b.stepUs === undefined || a.ray.to !== b.ray.to) return false;
  return (a.stepUs - b.stepUs) * (a.from - b.from) < 0;
}

const overlaps = (a: Box, b: Box): boolean => Math.abs(a.middle - b.middle) < HEIGHT && a.from < b.to && b.from < a.to;

/** A place beside the ray that no lane and no other text takes. */
export function placeOf(
  message: Ray,
  whole: string,
  { x, y, left, width, lanes }: Pick<Layout, 'x' | 'y' | 'left' | 'width' | 'lanes'>,
  taken: readonly Box[],
  stepUs?: number,
): Box | null {
  const [fromY, toY] = [y(message.from), y(message.to)];
  const top = Math.min(fromY, toY);
  const rows = Array.from({ length: Math.floor(Math.abs(toY - fromY) / 4) }, (_, i) => top + 4 * i);
  // The labels of operations stand above the last lane.
  const free = rows.filter((row) => lanes.every((_, i) => Math.abs(y(i + 1) - row) > 9) && (lanes.at(-1) !== 'clients' || y(0) - row > 34));
  for (const text of LENGTHS.map((length) => shortened(whole, length)))
    for (const middle of free.sort((a, b) => Math.abs(a - toY) - Math.abs(b - toY))) {
      const rayX = x(message.sentUs + ((message.dueUs - message.sentUs) * (middle - fromY)) / (toY - fromY));
      const size = text.length * CHARACTER_PX + 6;
      // At an edge of the diagram, the text of a step may lie across its ray.
      const across = stepUs === undefined ? [] : [Math.max(left, Math.min(rayX + 3, width - size))];
      const box = [rayX + 3, rayX - 3 - size, ...across]
        .map((from) => ({ from, to: from + size, middle, text, ray: message, stepUs }))
        .find((own) => own.from >= left && own.to <= width && !taken.some((other) => overlaps(own, other) || isOutOfOrder(own, other)));
      if (box !== undefined) return box;
    }
  return null;
}
