/** A chunk is a range of the bytes of a large message. It has the form of a change that moves no cursor, so channels carry it like any other. */
import { Reader, Writer } from '../../base/core/index.ts';
import { messageBytes } from '../crdt/index.ts';

export interface Chunk {
  /** The `base` of the whole message. */
  readonly base: number;
  /** The digest and the length of the whole message. */
  readonly digest: string;
  readonly total: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** The first byte of a message. */
const [HELLO, CHANGE] = [0, 1];
/** "LCCK", where a change has "LCRD". */
const MAGIC = [0x4c, 0x43, 0x43, 0x4b];

export const isGreeting = (message: Uint8Array): boolean => message[0] === HELLO;

/** Reads the head of a change, without copying the rest. */
export function numbersOf(message: Uint8Array): { readonly base: number; readonly number: number } {
  const r = new Reader(message);
  return r.u8() === CHANGE ? { base: r.uint(), number: r.uint() } : { base: 0, number: 0 };
}

/** Messages with at most `maxBytes` of the chunk each. */
export function chunkMessages({ base, digest, total, offset, bytes }: Chunk, maxBytes: number): readonly Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / maxBytes) }, (_, i) => {
    const w = new Writer(maxBytes + 64);
    for (const byte of MAGIC) w.u8(byte);
    w.text(digest);
    w.uint(total);
    w.uint(offset + i * maxBytes);
    w.blob(bytes.subarray(i * maxBytes, (i + 1) * maxBytes));
    return messageBytes({ kind: 'change', base, number: base, atMs: 0, change: w.take() });
  });
}

/** Null for every other message. Throws LC_CODEC. */
export function chunkFrom(message: Uint8Array): Chunk | null {
  const outer = new Reader(message);
  if (outer.u8() !== CHANGE) return null;
  const [base, , , change] = [outer.uint(), outer.uint(), outer.uint(), outer.blob()];
  if (MAGIC.some((byte, i) => change[i] !== byte)) return null;
  const r = new Reader(change.subarray(MAGIC.length));
  const chunk = { base, digest: r.text(), total: r.uint(), offset: r.uint(), bytes: r.blob() };
  r.done();
  if (chunk.offset + chunk.bytes.length > chunk.total) r.fail('a chunk ends beyond its message');
  return chunk;
}

export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}
