/** Verifies a snapshot in Redis' format (rdb.c). It ends with a marker and a CRC-64, which is zero with `rdbchecksum no`. */
import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs';

const HEADER_BYTES = 9;
const CHECKSUM_BYTES = 8;
const END = 0xff;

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

/** What is wrong with the file, or null. `progress` may throw. `isComplete`: the replication protocol has shown that nothing is missing. */
export async function defectOfRdb(path: string, progress: () => void, isComplete = false): Promise<string | null> {
  const fd = openSync(path, 'r');
  try {
    const end = fstatSync(fd).size - CHECKSUM_BYTES;
    const [head, tail] = [Buffer.alloc(HEADER_BYTES), Buffer.alloc(1 + CHECKSUM_BYTES)];
    readSync(fd, head, 0, head.length, 0);
    if (!/^(REDIS\d{4}|VALKEY\d{3})$/.test(head.toString('latin1'))) return 'it is no RDB file';
    if (end > HEADER_BYTES) readSync(fd, tail, 0, tail.length, end - 1);
    if (tail[0] !== END) return 'its end is missing';
    const [stored, computed] = [tail.subarray(1), Buffer.alloc(CHECKSUM_BYTES)];
    if (stored.every((byte) => byte === 0))
      return isComplete ? null : 'it has no checksum; verify it with redis-check-rdb, and add --have-copy';
    for await (const piece of createReadStream(path, { end: end - 1, highWaterMark: 1 << 20 })) {
      updateCrc64(computed, piece as Buffer);
      progress();
    }
    return computed.equals(stored) ? null : 'its checksum is wrong';
  } finally {
    closeSync(fd);
  }
}
