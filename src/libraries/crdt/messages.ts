/** The messages between replicas. A channel need not decode them, but a broker that represents many replicas does. */
import { copyBytes, LightconeError, Reader, Writer } from '../../base/core/index.ts';

/** For each other replica, by name, the number up to which its changes were received. */
export type Heard = ReadonlyMap<string, number>;

export type ReplicationMessage =
  /** The first message of each side. `ancestors`: the sender's earlier sessions, oldest first, each with the last change that it has. */
  | { readonly kind: 'hello'; readonly name: string; readonly heard: Heard; readonly ancestors?: Heard }
  /**
   * Change `number` of the sender, as bytes. The receiver needs no change between `base` and this one. `atMs` is the time of the
   * change, or 0 if it is unknown, as for a whole state.
   */
  | { readonly kind: 'change'; readonly base: number; readonly number: number; readonly atMs: number; readonly change: Uint8Array };

/** The largest change that a replica accepts from another, in every release. */
export const MAX_CHANGE_BYTES = 64 * 1024 * 1024;

const HELLO = 0;
const CHANGE = 1;
/** Ancestors are written among the cursors, with this prefix. Releases without sessions ignore them there. */
const ANCESTOR = '\0';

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
    const ancestors = [...(message.ancestors ?? [])].map(([session, last]) => [ANCESTOR + session, last] as const);
    writeHeard(w, new Map([...message.heard, ...ancestors]));
  } else {
    w.u8(CHANGE);
    w.uint(message.base);
    w.uint(message.number);
    w.uint(message.atMs);
    w.blob(message.change);
  }
  return w.take();
}

function readHello(r: Reader): ReplicationMessage {
  const name = r.text();
  const [heard, ancestors] = [new Map<string, number>(), new Map<string, number>()];
  for (const [key, number] of readHeard(r)) {
    if (!key.startsWith(ANCESTOR)) heard.set(key, number);
    else if (key !== ANCESTOR) ancestors.set(key.slice(ANCESTOR.length), number);
  }
  return ancestors.size === 0 ? { kind: 'hello', name, heard } : { kind: 'hello', name, heard, ancestors };
}

/** Throws LC_CODEC for bytes that no store wrote, and LC_DELTA for a message of a newer version. */
export function messageFrom(bytes: Uint8Array): ReplicationMessage {
  const r = new Reader(bytes);
  const kind = r.u8();
  if (kind > CHANGE) throw new LightconeError('LC_DELTA', `a message of kind ${kind} cannot be read here: update lightcone`, { kind });
  const message: ReplicationMessage =
    kind === HELLO ? readHello(r) : { kind: 'change', base: r.uint(), number: r.uint(), atMs: r.uint(), change: copyBytes(r.blob()) };
  r.done();
  if (message.kind === 'hello' && message.name === '') r.fail('a store has no name');
  return message;
}
