/**
 * Format 1 of a log segment (README.md has the bytes). A segment is filled with zeros before its first use, and a frame is
 * written only when the one before it is durable. So a crash can damage only the last frame, and only by leaving zeros in it.
 * Any other damage is corruption.
 */
import { LightconeError } from '../../base/core/index.ts';
import { crc32 } from './checksum.ts';

const MAGIC = Buffer.from('LCLOG\n');
const FORMAT = 1;
export const SEGMENT_HEADER_BYTES = 32;
/** Also the alignment of frames, so that a header never spans two sectors. */
export const FRAME_HEADER_BYTES = 16;
const SECTOR_BYTES = 512;
/** In a frame's length: the log continues in the next segment. */
const CONTINUES = 0x8000_0000;
/** Ends a frame that has records, so that a complete frame never ends with a zero. */
const END_BYTE = 0xff;

export interface SegmentHeader {
  readonly number: number;
  readonly size: number;
  /** A random number that all segments of one log share. */
  readonly logId: number;
}

export const segmentName = (number: number): string => `${String(number).padStart(10, '0')}.log`;

export const segmentNumber = (name: string): number | null => (/^\d{10}\.log$/.test(name) ? Number.parseInt(name, 10) : null);

export function damagedFile(path: string, offset: number, problem: string): LightconeError {
  return new LightconeError('LC_FILE', `${path} is damaged at offset ${offset}: ${problem}`, { path, offset });
}

export function encodeSegmentHeader({ number, size, logId }: SegmentHeader): Buffer {
  const bytes = Buffer.alloc(SEGMENT_HEADER_BYTES);
  MAGIC.copy(bytes);
  bytes.writeUInt16BE(FORMAT, 6);
  bytes.writeUInt32BE(number, 8);
  bytes.writeUInt32BE(size, 12);
  bytes.writeUInt32BE(logId, 16);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 28)), 28);
  return bytes;
}

function decodeSegmentHeader(path: string, bytes: Buffer): SegmentHeader {
  if (bytes.length < SEGMENT_HEADER_BYTES || !bytes.subarray(0, 6).equals(MAGIC)) throw damagedFile(path, 0, 'it is not a log segment');
  if (bytes.readUInt32BE(28) !== crc32(bytes.subarray(0, 28))) throw damagedFile(path, 0, 'the checksum of its header is wrong');
  const format = bytes.readUInt16BE(6);
  if (format !== FORMAT)
    throw new LightconeError('LC_FILE', `${path} has log format ${format}, and this release reads ${FORMAT}: update lightcone`, { path });
  const size = bytes.readUInt32BE(12);
  if (bytes.length < size) throw damagedFile(path, bytes.length, `it ends there, but should have ${size} bytes`);
  return { number: bytes.readUInt32BE(8), size, logId: bytes.readUInt32BE(16) };
}

export function frameBytes(records: readonly Uint8Array[]): number {
  if (records.length === 0) return FRAME_HEADER_BYTES;
  let length = 0;
  for (const record of records) length += 4 + record.length;
  return FRAME_HEADER_BYTES + bodyBytes(length);
}

/** The records, the end byte, and padding. */
const bodyBytes = (length: number): number => (length === 0 ? 0 : Math.ceil((length + 1) / FRAME_HEADER_BYTES) * FRAME_HEADER_BYTES);

/** The checksum depends on the frame's place, so that neither a stray block nor a record that holds a frame passes as one. */
function headerChecksum(bytes: Buffer, at: number, { logId, number }: SegmentHeader, offset: number): number {
  return crc32(bytes.subarray(at, at + 12), (logId ^ Math.imul(number, 0x9e3779b1) ^ offset) >>> 0);
}

/** `oldest`: the oldest segment that the log needs. `continues`: this frame ends its segment. It is built in `scratch` if it fits. */
export function encodeFrame(
  scratch: Buffer,
  segment: SegmentHeader,
  offset: number,
  records: readonly Uint8Array[],
  oldest: number,
  continues: boolean,
): Buffer {
  const size = frameBytes(records);
  const frame = size <= scratch.length ? scratch.subarray(0, size) : Buffer.allocUnsafe(size);
  let at = FRAME_HEADER_BYTES;
  for (const record of records) {
    frame.writeUInt32BE(record.length, at);
    frame.set(record, at + 4);
    at += 4 + record.length;
  }
  frame.fill(END_BYTE, at);
  frame.writeUInt32BE(at - FRAME_HEADER_BYTES + (continues ? CONTINUES : 0), 0);
  frame.writeUInt32BE(crc32(frame.subarray(FRAME_HEADER_BYTES)), 4);
  frame.writeUInt32BE(oldest, 8);
  frame.writeUInt32BE(headerChecksum(frame, 0, segment, offset), 12);
  return frame;
}

export interface SegmentContent {
  readonly header: SegmentHeader;
  readonly records: readonly { readonly bytes: Buffer; readonly offset: number }[];
  /** Where the intact frames end. */
  readonly end: number;
  /** Where the remains of a torn frame end. `end` if there are none. */
  readonly tornEnd: number;
  readonly continues: boolean;
  /** The oldest segment that the log needed when the last frame was written. 0: there is no frame. */
  readonly oldest: number;
}

const ZEROS = Buffer.alloc(4096);

/** The position after the last byte in [from, to) that is not zero, or `from`. */
function endOfData(bytes: Buffer, from: number, to: number): number {
  let end = to;
  while (end - from >= ZEROS.length && ZEROS.compare(bytes, end - ZEROS.length, end) === 0) end -= ZEROS.length;
  while (end > from && bytes[end - 1] === 0) end--;
  return end;
}

function isFrameHeader(bytes: Buffer, at: number, header: SegmentHeader): boolean {
  if (at + FRAME_HEADER_BYTES > header.size) return false;
  const oldest = bytes.readUInt32BE(at + 8);
  return oldest >= 1 && oldest <= header.number && bytes.readUInt32BE(at + 12) === headerChecksum(bytes, at, header, at);
}

const lengthAt = (bytes: Buffer, at: number): number => bytes.readUInt32BE(at) % CONTINUES;

/** Whether a crash during its write explains the bad frame at `at`. */
function isTorn(bytes: Buffer, at: number, dataEnd: number, header: SegmentHeader): boolean {
  for (let later = at + FRAME_HEADER_BYTES; later < dataEnd; later += FRAME_HEADER_BYTES)
    if (isFrameHeader(bytes, later, header)) return false;
  const body = at + FRAME_HEADER_BYTES;
  if (!isFrameHeader(bytes, at, header)) return dataEnd <= body || endOfData(bytes, at, body) === at;
  const end = body + bodyBytes(lengthAt(bytes, at));
  if (end > header.size) return false;
  if (dataEnd < end) return true;
  for (let sector = Math.ceil(body / SECTOR_BYTES) * SECTOR_BYTES; sector < end; sector += SECTOR_BYTES)
    if (endOfData(bytes, sector, Math.min(sector + SECTOR_BYTES, end)) === sector) return true;
  return false;
}

/** @throws LC_FILE for any damage but a torn last frame */
export function readSegment(path: string, bytes: Buffer): SegmentContent {
  const header = decodeSegmentHeader(path, bytes);
  const records: { bytes: Buffer; offset: number }[] = [];
  let at = SEGMENT_HEADER_BYTES;
  let continues = false;
  let oldest = 0;
  while (!continues && isFrameHeader(bytes, at, header)) {
    const body = at + FRAME_HEADER_BYTES;
    const length = lengthAt(bytes, at);
    const end = body + bodyBytes(length);
    if (end > header.size || crc32(bytes.subarray(body, end)) !== bytes.readUInt32BE(at + 4)) break;
    for (let offset = body; offset < body + length; offset += 4 + bytes.readUInt32BE(offset))
      records.push({ bytes: bytes.subarray(offset + 4, offset + 4 + bytes.readUInt32BE(offset)), offset });
    continues = bytes.readUInt32BE(at) >= CONTINUES;
    oldest = bytes.readUInt32BE(at + 8);
    at = end;
  }
  const tornEnd = continues ? at : endOfData(bytes, at, header.size);
  if (tornEnd > at && !isTorn(bytes, at, tornEnd, header)) throw damagedFile(path, at, 'records that were durable have a wrong checksum');
  return { header, records, end: at, tornEnd, continues, oldest };
}
