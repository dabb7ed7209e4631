/** Reads a recording back: what was observed, and what was not seen. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import type { Observation } from '../polling/observation.ts';
import { COMPRESSED, readSegment, reasons, type Segment, SHORTEST_GAP_MS, segmentNumber } from './segment.ts';

/** A time in which nothing was recorded. */
export interface Gap {
  readonly cluster: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly why: string;
}

export interface Recording {
  /** In the order of time. */
  readonly observations: readonly Observation[];
  readonly gaps: readonly Gap[];
}

/** A look may be late by this many intervals. */
const LATE = 5;
const DAMAGED = 'a file of the recording is damaged';

/** Null stands for a segment, or the rest of one, that cannot be read. */
function* segmentsOf(folder: string): Iterable<Segment | null> {
  let names: string[];
  try {
    names = readdirSync(folder).filter((name) => segmentNumber(name) !== null);
  } catch (error) {
    throw new LightconeError('LC_FILE', `${folder} cannot be read: ${(error as NodeJS.ErrnoException).code}`, { folder }, error);
  }
  for (const name of names.sort()) {
    if (names.includes(`${name}${COMPRESSED}`)) continue;
    const segment = readSegment(textOf(join(folder, name)));
    yield segment;
    if (segment?.isDamaged === true) yield null;
  }
}

/** Empty for what cannot be read: the rest may still tell something. A running watch may take it away meanwhile. */
function textOf(path: string): string {
  try {
    const bytes = readFileSync(path);
    return (path.endsWith(COMPRESSED) ? gunzipSync(bytes) : bytes).toString();
  } catch {
    return '';
  }
}

/** Selects a part of a recording. A whole day of many servers needs much memory. */
export interface Extract {
  readonly fromMs?: number;
  readonly toMs?: number;
  readonly cluster?: string;
}

const EXTRACT_FIELDS: OptionFields<Extract> = { fromMs: 'refuse', toMs: 'refuse', cluster: 'refuse' };

/** Throws LC_FILE for a folder that cannot be read. */
export function readRecording(folder: string, extract: Extract = {}): Recording {
  checkFields('readRecording', extract, EXTRACT_FIELDS);
  const { fromMs: beginMs = Number.NEGATIVE_INFINITY, toMs: endMs = Number.POSITIVE_INFINITY, cluster: only } = extract;
  const before = new Map<string, number>();
  const gaps: Gap[] = [];
  const observations: Observation[] = [];
  let shortestMs = SHORTEST_GAP_MS;
  let damaged = new Set<string>();
  /** Only the part within the extract counts. */
  const note = (gap: Gap): void => {
    const [fromMs, toMs, lengthMs] = [Math.max(beginMs, gap.fromMs), Math.min(endMs, gap.toMs), gap.toMs - gap.fromMs];
    if (Number.isFinite(lengthMs) && lengthMs > shortestMs && fromMs < toMs) gaps.push({ ...gap, fromMs, toMs });
  };
  for (const segment of segmentsOf(folder)) {
    if (segment === null) {
      damaged = new Set(before.keys());
      continue;
    }
    const { header, observations: seen } = segment;
    shortestMs = Math.max(SHORTEST_GAP_MS, LATE * header.everyMs);
    const known = new Set<string>();
    for (const observation of seen) {
      const { cluster, atMs } = observation;
      if (only !== undefined && only !== cluster) continue;
      const fromMs = before.get(cluster);
      if (fromMs === undefined) note({ cluster, fromMs: beginMs, toMs: atMs, why: 'the recording begins later' });
      else if (damaged.delete(cluster)) note({ cluster, fromMs, toMs: atMs, why: DAMAGED });
      else note({ cluster, fromMs, toMs: atMs, why: reasons[known.has(cluster) ? 'next' : header.reason] });
      before.set(cluster, atMs);
      known.add(cluster);
      if (atMs >= beginMs && atMs <= endMs) observations.push(observation);
    }
  }
  for (const [cluster, fromMs] of before)
    note({ cluster, fromMs, toMs: endMs, why: damaged.has(cluster) ? DAMAGED : 'the recording ends earlier' });
  return { observations: observations.sort((a, b) => a.atMs - b.atMs), gaps };
}
