/**
 * Verifies a snapshot in Redis' format (rdb.c). It ends with a marker and a CRC-64 of all that precedes it. With `rdbchecksum no` that
 * is zero, and the entries are followed to the end instead, as far as their types are known here.
 */
import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs';

const HEADER_BYTES = 9;
const CHECKSUM_BYTES = 8;
const END = 0xff;
const WINDOW_BYTES = 1 << 16;

/** The Jones polynomial, reflected. Each entry is split into halves, because BigInt is too slow for a loop over bytes. */
const [LOW, HIGH] = [new Int32Array(256), new Int32Array(256)];
for (let byte = 0; byte < 256; byte++) {
  let value = BigInt(byte);
  for (let bit = 0; bit < 8; bit++) value = (value >> 1n) ^ ((value & 1n) * 0x95ac9329ac4bc9b5n);
  [LOW[byte], HIGH[byte]] = [Number(value & 0xffffffffn), Number(value >> 32n)];
}

/** Continues `checksum`, which is eight bytes in the file's order, and zero at first. */
export function updateCrc64(checksum: Buffer, bytes: Buffer): void {
  let [low, high] = [checksum.readInt32LE(0), checksum.readInt32LE(4)];
  for (let i = 0; i < bytes.length; i++) {
    const index = (low ^ (bytes[i] as number)) & 0xff;
    low = ((low >>> 8) | (high << 24)) ^ (LOW[index] as number);
    high = (high >>> 8) ^ (HIGH[index] as number);
  }
  checksum.writeInt32LE(low, 0);
  checksum.writeInt32LE(high, 4);
}

class Malformed extends Error {}

class Reader {
  at = HEADER_BYTES;
  readonly #fd: number;
  readonly #end: number;
  readonly #window = Buffer.alloc(WINDOW_BYTES);
  #windowAt = -WINDOW_BYTES;

  constructor(fd: number, end: number) {
    this.#fd = fd;
    this.#end = end;
  }

  byte(): number {
    if (this.at >= this.#end) throw new Malformed();
    if (this.at >= this.#windowAt + WINDOW_BYTES) {
      this.#windowAt = this.at;
      readSync(this.#fd, this.#window, 0, WINDOW_BYTES, this.at);
    }
    return this.#window[this.at++ - this.#windowAt] as number;
  }

  length(first = this.byte()): number {
    if (first < 0x80) return first < 0x40 ? first : (first - 0x40) * 256 + this.byte();
    if (first > 0x81) throw new Malformed();
    let value = 0;
    for (let left = first === 0x80 ? 4 : 8; left > 0; left--) value = value * 256 + this.byte();
    return value;
  }

  /** A string is plain, an integer of 1, 2 or 4 bytes, or compressed. */
  #stringBytes(): number {
    const first = this.byte();
    if (first >= 0xc0 && first <= 0xc2) return 2 ** (first - 0xc0);
    if (first !== 0xc3) return this.length(first);
    const compressed = this.length();
    this.length();
    return compressed;
  }

  skip(layout: Layout): void {
    for (const part of layout)
      if (part === 'length') this.length();
      else if (typeof part === 'object') for (let left = this.length(); left > 0; left--) this.skip(part);
      else {
        const bytes = part === 'string' ? this.#stringBytes() : part;
        this.at += bytes;
      }
  }
}

/** A number is that many bytes. A nested list is a count, followed by that many repetitions. */
type Layout = readonly ('string' | 'length' | number | Layout)[];

const lengths = (count: number): Layout => Array.from({ length: count }, () => 'length');
const stream = (version: number): Layout => [
  'string',
  ['string', 'string'],
  ...lengths(version === 1 ? 3 : 8),
  ['string', ...lengths(version === 1 ? 2 : 3), [24, 'length'], ['string', version === 3 ? 16 : 8, [16]]],
];

/** What follows each type byte, in the versions that Redis and Valkey share. */
const LAYOUTS = new Map<number, Layout>([
  ...[0, 9, 10, 11, 12, 13, 16, 17, 20, 0xfa].map((type) => [type, ['string', 'string']] as const),
  ...[1, 2, 14].map((type) => [type, ['string', ['string']]] as const),
  [4, ['string', ['string', 'string']]],
  [5, ['string', ['string', 8]]],
  [15, stream(1)],
  [18, ['string', ['length', 'string']]],
  [19, stream(2)],
  [21, stream(3)],
  [0xf5, ['string']],
  [0xf8, ['length']],
  [0xf9, [1]],
  [0xfb, lengths(2)],
  [0xfc, [8]],
  [0xfd, [4]],
  [0xfe, ['length']],
]);

function entriesReachEnd(fd: number, end: number): boolean {
  const reader = new Reader(fd, end);
  try {
    for (let type = reader.byte(); type !== END; type = reader.byte()) {
      const layout = LAYOUTS.get(type);
      if (layout === undefined) return true;
      reader.skip(layout);
    }
    return reader.at === end;
  } catch (error) {
    if (error instanceof Malformed) return false;
    throw error;
  }
}

/** What is wrong with the file, or null. `progress` may throw. */
export async function defectOfRdb(path: string, progress: () => void): Promise<string | null> {
  const fd = openSync(path, 'r');
  try {
    const end = fstatSync(fd).size - CHECKSUM_BYTES;
    const [head, tail] = [Buffer.alloc(HEADER_BYTES), Buffer.alloc(1 + CHECKSUM_BYTES)];
    readSync(fd, head, 0, head.length, 0);
    if (!/^(REDIS\d{4}|VALKEY\d{3})$/.test(head.toString('latin1'))) return 'it is no RDB file';
    if (end > HEADER_BYTES) readSync(fd, tail, 0, tail.length, end - 1);
    if (tail[0] !== END) return 'its end is missing';
    const [stored, computed] = [tail.subarray(1), Buffer.alloc(CHECKSUM_BYTES)];
    if (stored.every((byte) => byte === 0)) return entriesReachEnd(fd, end) ? null : 'its entries do not lead to its end';
    for await (const piece of createReadStream(path, { end: end - 1, highWaterMark: 1 << 20 })) {
      updateCrc64(computed, piece as Buffer);
      progress();
    }
    return computed.equals(stored) ? null : 'its checksum is wrong';
  } finally {
    closeSync(fd);
  }
}
