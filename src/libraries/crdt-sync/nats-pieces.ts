/** A change as messages of NATS, which have a size limit: how it is split, and put together again. */
import { Reader, Writer } from '../../base/core/index.ts';
import type { ReplicationMessage } from '../crdt/index.ts';

/** A change whose next piece does not follow within this time, by the stream's clock, was given up by its writer. */
export const ABANDONED_MS = 600_000;

export interface Piece {
  /** The number of its writer up to which the stream is complete with this piece. */
  readonly number: number;
  readonly index: number;
  readonly count: number;
  readonly atMs: number;
  readonly bytes: Uint8Array;
}

export function pieceBytes({ number, index, count, atMs, bytes }: Piece): Uint8Array {
  const w = new Writer(bytes.length + 48);
  for (const field of [number, index, count, atMs]) w.uint(field);
  w.blob(bytes);
  return w.take();
}

export function pieceFrom(data: Uint8Array): Piece {
  const r = new Reader(data);
  const piece = { number: r.uint(), index: r.uint(), count: r.uint(), atMs: r.uint(), bytes: r.blob() };
  r.done();
  return piece;
}

export function split(
  { base, number, atMs, change }: Extract<ReplicationMessage, { kind: 'change' }>,
  size: number,
): readonly Uint8Array[] {
  const count = Math.max(1, Math.ceil(change.length / size));
  return Array.from({ length: count }, (_, index) =>
    pieceBytes({
      number: index === count - 1 ? number : base,
      index,
      count,
      atMs,
      bytes: change.subarray(index * size, (index + 1) * size),
    }),
  );
}

export interface Assembled {
  readonly change: Uint8Array;
  readonly atMs: number;
  /** The reader's cursor before the first piece. */
  readonly before: number;
}

/** Puts pieces together again. Those of several writers may come by turns. */
export class Assembler {
  readonly #open = new Map<string, { readonly before: number; readonly parts: Uint8Array[]; lastMs: number }>();

  /** The change that is complete with this piece, or null. `before` is the reader's cursor before it, `nowMs` its time in the stream. */
  add(writer: string, { index, count, atMs, bytes }: Piece, before: number, nowMs: number): Assembled | null {
    for (const [other, { lastMs }] of this.#open) if (other !== writer && nowMs - lastMs > ABANDONED_MS) this.#open.delete(other);
    if (index === 0) this.#open.set(writer, { before, parts: [], lastMs: nowMs });
    const open = this.#open.get(writer);
    // The first ones were replaced by a state, which has them.
    if (open?.parts.length !== index) return null;
    open.parts.push(bytes);
    open.lastMs = nowMs;
    if (open.parts.length < count) return null;
    this.#open.delete(writer);
    return { change: Buffer.concat(open.parts), atMs, before: open.before };
  }

  /** The cursor up to which nothing has to be read again. */
  completeUpTo(cursor: number): number {
    return Math.min(cursor, ...[...this.#open.values()].map(({ before }) => before));
  }
}
