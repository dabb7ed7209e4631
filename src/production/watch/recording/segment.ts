/**
 * A recording is a folder of segments, each a file of JSON Lines that can be read alone: a header, then for each look its
 * cluster and what differs from the look before. A line that was cut off ends its segment.
 */
import { parseJson } from '../../../base/core/index.ts';
import type { Observation } from '../polling/observation.ts';
import { changed, difference, type Json } from './difference.ts';

/** Why a segment begins. */
export type Reason = 'start' | 'next' | 'failure';

/** Why nothing was recorded before it. */
export const reasons: { readonly [reason in Reason]: string } = {
  start: 'the watch did not run',
  next: 'the watch was held up',
  failure: 'it could not be written to the disk',
};

/** A shorter time without a look is none. */
export const SHORTEST_GAP_MS = 5000;

export interface SegmentHeader {
  readonly recording: 1;
  readonly reason: Reason;
  readonly everyMs: number;
}

interface Line {
  readonly cluster: string;
  readonly change: Json;
}

/** Once it is whole, a segment is compressed and has this behind its name. */
export const COMPRESSED = '.gz';
export const segmentName = (number: number): string => `${String(number).padStart(9, '0')}.jsonl`;
export const segmentNumber = (name: string): number | null => (/^\d{9}\.jsonl(\.gz)?$/.test(name) ? Number(name.slice(0, 9)) : null);

/** Observations as lines, each as the difference from the one before of its cluster. */
export class SegmentWriter {
  readonly #last = new Map<string, Json>();

  line(observation: Observation): string {
    // What JSON cannot hold becomes what it will be when it is read. The graph follows from the views.
    const value = JSON.parse(JSON.stringify({ ...observation, graph: undefined })) as Json;
    const change = difference(this.#last.get(observation.cluster) ?? null, value) ?? {};
    this.#last.set(observation.cluster, value);
    return `${JSON.stringify({ cluster: observation.cluster, change } satisfies Line)}\n`;
  }
}

export interface Segment {
  readonly header: SegmentHeader;
  readonly observations: readonly Observation[];
  /** A whole line could not be read. */
  readonly isDamaged: boolean;
}

/** Null for a file that is no segment. What follows a damaged line is left out. */
export function readSegment(text: string): Segment | null {
  // After the last line's end there is nothing, or a line that was cut off.
  const [first = '', ...lines] = text.split('\n').slice(0, -1);
  const header = parseJson(first) as SegmentHeader | undefined;
  if (header?.recording !== 1) return null;
  const last = new Map<string, Json>();
  const observations: Observation[] = [];
  for (const line of lines) {
    const found = parseJson(line) as Line | undefined;
    if (typeof found?.cluster !== 'string') break;
    const value = changed(last.get(found.cluster) ?? null, found.change);
    last.set(found.cluster, value);
    observations.push(value as unknown as Observation);
  }
  return { header, observations, isDamaged: observations.length < lines.length };
}
