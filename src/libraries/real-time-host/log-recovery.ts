/** Reads the segments of a log, checks that they form one unbroken chain, and repairs a torn tail. A damaged log is not changed. */
import { join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { TEMPORARY } from '../../base/node/write-atomically.ts';
import { type Files, readWholeFile } from './files.ts';
import {
  damagedFile,
  FRAME_HEADER_BYTES,
  readSegment,
  SEGMENT_HEADER_BYTES,
  type SegmentContent,
  type SegmentHeader,
  segmentName,
  segmentNumber,
} from './log-segment.ts';

export interface RecordPlace {
  readonly segment: number;
  readonly path: string;
  readonly offset: number;
}

export interface RecoveredLog {
  /** Oldest first. The last one is being written. */
  readonly segments: SegmentHeader[];
  /** An empty segment that follows them. */
  readonly spare: SegmentHeader | null;
  readonly end: number;
  readonly oldest: number;
  readonly repairedBytes: number;
}

/** Holds `SEGMENT OFFSET`: where the records ended when the log was last closed. Zeros alone look like the end of the log. */
export const END_FILE = 'end';

async function checkEnd(files: Files, dir: string, last: SegmentContent | null): Promise<void> {
  const [segment = 0, offset = 0] = (await readWholeFile(files, join(dir, END_FILE))).toString().split(' ').map(Number);
  if (last === null || last.header.number < segment) throw missingSegment(dir, segment);
  if (last.header.number === segment && last.end < offset)
    throw damagedFile(join(dir, segmentName(segment)), last.end, `its records end there, but reached ${offset} when it was closed`);
}

function missingSegment(dir: string, number: number): LightconeError {
  const path = join(dir, segmentName(number));
  return new LightconeError('LC_FILE', `${path} is missing from the log`, { path, offset: 0 });
}

/** Erases a torn frame, and makes durable what a killed process left in the page cache. */
async function repairTail(files: Files, path: string, { end, tornEnd }: Pick<SegmentContent, 'end' | 'tornEnd'>): Promise<void> {
  const file = await files.open(path, 'update');
  try {
    if (tornEnd > end) {
      // The header goes first: whatever a second crash leaves behind a zero header is a torn frame again.
      await file.write(Buffer.alloc(FRAME_HEADER_BYTES), end);
      await file.sync();
      await file.write(Buffer.alloc(tornEnd - end), end);
    }
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Null if there is no segment. */
export async function recoverLog(
  files: Files,
  dir: string,
  onRecord: (record: Buffer, place: RecordPlace) => void,
): Promise<RecoveredLog | null> {
  const names = await files.list(dir);
  const numbers = names.flatMap((name) => segmentNumber(name) ?? []).sort((a, b) => a - b);
  const segments: SegmentHeader[] = [];
  let last: SegmentContent | null = null;
  let spare: SegmentHeader | null = null;
  let oldest = 1;
  for (const number of numbers) {
    const path = join(dir, segmentName(number));
    const previous: SegmentHeader | undefined = spare ?? last?.header;
    if (previous !== undefined && number !== previous.number + 1) throw missingSegment(dir, previous.number + 1);
    const content = readSegment(path, await readWholeFile(files, path));
    const { header } = content;
    if (header.number !== number) throw damagedFile(path, 8, `it holds segment ${header.number}`);
    if (previous !== undefined && header.logId !== previous.logId)
      throw damagedFile(path, 16, 'it and the segment before it belong to different logs');
    if (last !== null && !last.continues) {
      if (spare !== null || content.tornEnd > SEGMENT_HEADER_BYTES)
        throw damagedFile(join(dir, segmentName(last.header.number)), last.end, 'its records end there, but later segments have more');
      spare = header;
      continue;
    }
    for (const { bytes, offset } of content.records) onRecord(bytes, { segment: number, path, offset });
    segments.push(header);
    oldest = Math.max(oldest, content.oldest);
    last = content;
  }
  if (last?.continues) throw missingSegment(dir, last.header.number + 1);
  if (last !== null && oldest < (numbers[0] as number)) throw missingSegment(dir, (numbers[0] as number) - 1);
  if (names.includes(END_FILE)) await checkEnd(files, dir, last);
  for (const name of names) if (name.endsWith(TEMPORARY)) await files.remove(join(dir, name));
  if (last === null) return null;
  // The frame that leads into an empty segment may be in the page cache only.
  if (segments.length > 1 && last.end === SEGMENT_HEADER_BYTES)
    await repairTail(files, join(dir, segmentName(last.header.number - 1)), { end: 0, tornEnd: 0 });
  await repairTail(files, join(dir, segmentName(last.header.number)), last);
  await files.syncDirectory(dir);
  return { segments, spare, end: last.end, oldest, repairedBytes: last.tornEnd - last.end };
}
