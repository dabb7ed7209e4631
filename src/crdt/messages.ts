/** The messages between replicas. A channel need not decode them, but a broker that represents many replicas does. */
import { LightconeError, Reader, Writer } from '../core/index.ts';

/** For each other replica, by name, the number up to which its changes were received. */
export type Heard = ReadonlyMap<string, number>;

export type ReplicationMessage =
  /** The first message of each side. */
  | { readonly kind: 'hello'; readonly name: string; readonly heard: Heard }
  /**
   * Change `number` of the sender, as bytes. The receiver needs no change between `base` and this one. `atMs` is the time of the
   * change, or 0 if it is unknown, as for a whole state.
   */
  | { readonly kind: 'change'; readonly base: number; readonly number: number; readonly atMs: number; readonly change: Uint8Array };

const HELLO = 0;
const CHANGE = 1;

export function writeHeard(w: Writer, heard: Heard): void {
  w.uint(heard.size);
  for (const [name, number] of heard) {
    w.text(name);
    w.uint(number);
  }
}

export const readHeard = (r: Reader): Heard => new Map(Array.from({ length: r.count(2) }, () => [r.text(), r.uint()] as const));

export function messageBytes(message: ReplicationMessage): Uint8Array {
  const w = new Writer();
  if (message.kind === 'hello') {
    w.u8(HELLO);
    w.text(message.name);
    writeHeard(w, message.heard);
  } else {
    w.u8(CHANGE);
    w.uint(message.base);
    w.uint(message.number);
    w.uint(message.atMs);
    w.blob(message.change);
  }
  return w.take();
}

/** Throws LC_CODEC for bytes that no store wrote, and LC_DELTA for a message of a newer version. */
export function messageFrom(bytes: Uint8Array): ReplicationMessage {
  const r = new Reader(bytes);
  const kind = r.u8();
  if (kind > CHANGE) throw new LightconeError('LC_DELTA', `a message of kind ${kind} cannot be read here: update lightcone`, { kind });
  const message: ReplicationMessage =
    kind === HELLO
      ? { kind: 'hello', name: r.text(), heard: readHeard(r) }
      : { kind: 'change', base: r.uint(), number: r.uint(), atMs: r.uint(), change: r.blob().slice() };
  r.done();
  if (message.kind === 'hello' && message.name === '') r.fail('a store has no name');
  return message;
}
