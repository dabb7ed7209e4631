/** CRC-32 as in zlib. Node.js has it from 20.15 and 22.2 on; older releases use a table. */
import zlib from 'node:zlib';

let table: Uint32Array | null = null;

function tableEntry(byte: number): number {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? 0xedb88320 ^ (value >>> 1) : value >>> 1;
  return value;
}

export function portableCrc32(bytes: Uint8Array, seed: number): number {
  table ??= Uint32Array.from({ length: 256 }, (_, byte) => tableEntry(byte));
  let crc = ~seed;
  for (let i = 0; i < bytes.length; i++) crc = (table[(crc ^ (bytes[i] as number)) & 255] as number) ^ (crc >>> 8);
  return ~crc >>> 0;
}

const fastest = (zlib.crc32 as typeof portableCrc32 | undefined) ?? portableCrc32;

/** Continues the checksum `seed`. zlib may return 0 for an empty buffer, whatever the seed. */
export const crc32 = (bytes: Uint8Array, seed = 0): number => (bytes.length === 0 ? seed : fastest(bytes, seed));
