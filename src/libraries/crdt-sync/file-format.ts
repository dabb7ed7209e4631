/**
 * The bytes of a replica's file: a header, then records, each with its length and a digest. In version 2 the header says how far
 * the file was written and synced. A bad record before that point is damage. After it, it is an append that a crash interrupted,
 * and that was never acknowledged. Version 1 has no such length, and ends with an empty record if it was closed.
 */
import { digest } from '../../base/core/index.ts';

const MAGIC = Buffer.from('LCRF');
const VERSION = 2;
const DIGEST = 16;
const FRAME = 4 + DIGEST;
const LENGTH = 6;
const HEADER_1 = MAGIC.length + 1;
/** It fits into one sector, which a disk writes as a whole. */
export const HEADER = HEADER_1 + 2 * LENGTH + DIGEST;

/** `synced`: the length of the file at its last sync. `lastAppend`: where the last append began, or `synced` if the file was closed. */
export function header(synced: number, lastAppend: number): Buffer {
  const bytes = Buffer.alloc(HEADER);
  MAGIC.copy(bytes);
  bytes[MAGIC.length] = VERSION;
  bytes.writeUIntBE(synced, HEADER_1, LENGTH);
  bytes.writeUIntBE(lastAppend, HEADER_1 + LENGTH, LENGTH);
  bytes.write(digest(bytes, HEADER - DIGEST), HEADER - DIGEST, 'latin1');
  return bytes;
}

export function frame(record: Uint8Array): Buffer {
  const head = Buffer.alloc(FRAME);
  head.writeUInt32BE(record.length);
  head.write(digest(record), 4, 'latin1');
  return Buffer.concat([head, record]);
}

export interface FileContent {
  /** The intact records from the start. */
  readonly records: readonly Uint8Array[];
  /** `whole`: appends may follow. `outdated`: nothing acknowledged is missing, but the file must be rewritten first. */
  readonly status: 'whole' | 'outdated' | 'torn' | 'damaged';
  /** What is wrong with a file that is `damaged`, or `torn`: cut inside its last append. */
  readonly problem?: string;
}

/** The record at this offset, if it has this length and its digest is right. */
function recordAt(bytes: Buffer, at: number, length: number): Uint8Array | null {
  if (at + FRAME + length > bytes.length) return null;
  const record = new Uint8Array(bytes.buffer, bytes.byteOffset + at + FRAME, length);
  return digest(record) === bytes.toString('latin1', at + 4, at + FRAME) ? record : null;
}

function readFrames(bytes: Buffer, start: number): { readonly records: Uint8Array[]; readonly end: number } {
  const records: Uint8Array[] = [];
  let end = start;
  while (end + FRAME <= bytes.length) {
    const record = recordAt(bytes, end, bytes.readUInt32BE(end));
    if (record === null) break;
    records.push(record);
    end += FRAME + record.length;
  }
  return { records, end };
}

export function parseFile(bytes: Buffer): FileContent {
  const damaged = (problem: string, records: readonly Uint8Array[] = []): FileContent => ({ records, status: 'damaged', problem });
  if (bytes.length === 0) return damaged('it is empty');
  if (!MAGIC.equals(bytes.subarray(0, MAGIC.length))) return damaged('it does not begin with LCRF');
  if (bytes[MAGIC.length] === 1) return parseVersion1(bytes);
  if (bytes.length < HEADER) return damaged(`it ends after ${bytes.length} bytes`);
  if (bytes[MAGIC.length] !== VERSION) return damaged(`it has version ${bytes[MAGIC.length]}`);
  const { records, end } = readFrames(bytes, HEADER);
  const [synced, lastAppend] = [bytes.readUIntBE(HEADER_1, LENGTH), bytes.readUIntBE(HEADER_1 + LENGTH, LENGTH)];
  if (!header(synced, lastAppend).equals(bytes.subarray(0, HEADER))) return damaged('its header has a wrong checksum', records);
  if (end >= synced) return { records, status: end === bytes.length ? 'whole' : 'outdated' };
  if (bytes.length >= synced) return damaged(`the record at byte ${end} has a wrong checksum`, records);
  const problem = `it has ${bytes.length} of ${synced} bytes`;
  // A backup tool that copies a file in use can produce this, too.
  return end >= lastAppend ? { records, status: 'torn', problem } : damaged(problem, records);
}

function parseVersion1(bytes: Buffer): FileContent {
  const { records: frames, end } = readFrames(bytes, HEADER_1);
  const records = frames.filter(({ length }) => length > 0);
  if (records.length > 0 && end === bytes.length) return { records, status: 'outdated' };
  if (records.length > 0 && isTorn(bytes, end)) return { records, status: 'torn', problem: `it ends inside the record at byte ${end}` };
  return { records, status: 'damaged', problem: `the record at byte ${end} is incomplete or has a wrong checksum` };
}

/** Whether the bad record of a version 1 file looks like an interrupted append. */
function isTorn(bytes: Buffer, at: number): boolean {
  if (at + FRAME > bytes.length) return true;
  // After a power loss, the blocks that were not written read as zeros.
  if (bytes.subarray(-FRAME).every((byte) => byte === 0)) return true;
  const length = bytes.readUInt32BE(at);
  if (at + FRAME + length <= bytes.length || bytes.subarray(-FRAME).equals(frame(new Uint8Array()))) return false;
  // The digest does not cover the length, so a flipped bit there also points beyond the end.
  return Array.from({ length: 32 }, (_, bit) => (length ^ (1 << bit)) >>> 0).every((other) => recordAt(bytes, at, other) === null);
}
