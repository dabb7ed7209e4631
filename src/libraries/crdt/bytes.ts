/**
 * The binary form of changes and states, version 1. It stays readable for ever: a new version gets a new number. What comes
 * in is checked completely before anybody merges it.
 */
import { digest, LightconeError, Reader, type Value, Writer } from '../../base/core/index.ts';
import type { CounterChange, Steps } from './counter.ts';
import type { Delta, Entry, Key } from './dot-store.ts';
import { type Dot, dotOf, MAX_CHANGES, MAX_REPLICAS, numberOf, placeOf } from './seen.ts';

/** "LCRD". */
const MAGIC = [0x4c, 0x43, 0x52, 0x44];
const VERSION = 1;
const MAX_BYTES = 64 * 1024 * 1024;
/** Earlier releases wrote it for every lone surrogate, so different names and keys may have become equal. */
const REPLACEMENT_CHARACTER = '\ufffd';

/** A change or the state of a document of Yjs, as Yjs writes it (`lightcone/yjs`). */
export interface DocumentChange {
  readonly type: 'yjs';
  readonly update: Uint8Array;
}

export type Change = CounterChange | DocumentChange | Delta<Value>;

export function changeBytes(change: Change): Uint8Array {
  const w = new Writer();
  for (const byte of MAGIC) w.u8(byte);
  w.u8(VERSION);
  w.text(change.type);
  if ('steps' in change) writeSteps(w, change.steps);
  else if ('update' in change) writeUpdate(w, change.update);
  else writeDelta(w, change);
  return w.take();
}

/** A change of the same type that changes nothing. */
export function emptyChangeLike(change: Change): Change {
  if ('steps' in change) return { ...change, steps: [] };
  // No insertions and no deletions.
  if ('update' in change) return { ...change, update: Uint8Array.of(0, 0) };
  return { type: change.type, seen: { names: [], upTo: [], cloud: [] }, entries: new Map(), whole: false };
}

/** With a digest: Yjs takes altered bytes for another edit, or stumbles over them half-way. */
function writeUpdate(w: Writer, update: Uint8Array): void {
  w.blob(update);
  w.text(digest(update));
}

function readUpdate(r: Reader): Uint8Array {
  // Not `slice`: on a Buffer it returns a view.
  const update = new Uint8Array(r.blob());
  return r.text() === digest(update) ? update : r.fail('an update is damaged');
}

function writeSteps(w: Writer, steps: readonly Steps[]): void {
  w.uint(steps.length);
  for (const { replica, up, down } of steps) {
    w.text(replica);
    w.uint(up);
    w.uint(down);
  }
}

function writeDelta(w: Writer, { seen: { names, upTo, cloud }, entries, whole }: Delta<Value>): void {
  const dot = (of: Dot): void => {
    w.uint(placeOf(of));
    w.uint(numberOf(of));
  };
  w.bool(whole);
  w.uint(names.length);
  names.forEach((name, i) => {
    w.text(name);
    w.uint(upTo[i] ?? 0);
  });
  w.uint(cloud.length);
  cloud.forEach(dot);
  w.uint(entries.size);
  for (const [key, list] of entries) {
    w.value(key);
    w.uint(list.length);
    for (const entry of list) {
      dot(entry.dot);
      w.value(entry.payload);
    }
  }
}

/** `merge` checks the type of the change. Throws LC_CODEC for bytes that no version wrote, and LC_DELTA for a newer version or more than `maxBytes`. */
export function changeFrom<C extends Change>(bytes: Uint8Array, maxBytes = MAX_BYTES): C {
  if (bytes.length > maxBytes)
    throw new LightconeError('LC_DELTA', `a change of ${bytes.length} bytes is longer than ${maxBytes}, the limit`, {
      length: bytes.length,
    });
  const r = new Reader(bytes);
  if (MAGIC.some((byte) => r.u8() !== byte)) r.fail('this is not a change of replicated data');
  const version = r.u8();
  if (version !== VERSION)
    throw new LightconeError('LC_DELTA', `a change of version ${version} cannot be read here, only ${VERSION}: update lightcone`, {
      version,
    });
  const type = r.text();
  const change = readChange(r, type);
  r.done();
  return change as C;
}

function readChange(r: Reader, type: string): Change {
  if (type === 'counter' || type === 'up-counter') return { type, steps: readSteps(r) };
  return type === 'yjs' ? { type, update: readUpdate(r) } : { type, ...readDelta(r) };
}

const readSteps = (r: Reader): Steps[] => Array.from({ length: r.count(3) }, () => ({ replica: r.text(), up: r.uint(), down: r.uint() }));

function readDelta(r: Reader): Omit<Delta<Value>, 'type'> {
  const whole = r.bool();
  const names: string[] = [];
  const upTo: number[] = [];
  for (let left = r.count(2); left > 0; left--) {
    names.push(r.text());
    upTo.push(changeNumber(r, r.uint()));
  }
  const distinct = names.filter((name) => !name.includes(REPLACEMENT_CHARACTER));
  if (names.length > MAX_REPLICAS || new Set(distinct).size < distinct.length) r.fail('replicas are named twice, or too many');
  const cloud = Array.from({ length: r.count(2) }, () => readDot(r, names.length));
  const known = new Set(cloud);
  const entries = new Map<Key, Entry<Value>[]>();
  for (let left = r.count(2); left > 0; left--) {
    const key = readKey(r);
    const earlier = entries.get(key);
    if (earlier !== undefined && !mayRepeat(key)) r.fail('a key comes twice');
    const list = Array.from({ length: r.count(3) }, () => ({ dot: readDot(r, names.length), payload: r.value() }));
    if (list.some(({ dot }) => numberOf(dot) > (upTo[placeOf(dot)] as number) && !known.has(dot)))
      r.fail('an entry is of a change that is not named');
    if (earlier === undefined) entries.set(key, list);
    else for (const entry of list) earlier.push(entry);
  }
  return { seen: { names, upTo, cloud }, entries, whole };
}

/** Earlier releases wrote objects and lists as keys if a program in JavaScript passed them. Such a key becomes its JSON text. */
function readKey(r: Reader): Key {
  const key = r.value();
  if (typeof key !== 'object' || key === null) return key;
  try {
    // The replacer reads from the parent, because a Buffer has been through its `toJSON` by then.
    return JSON.stringify(key, function (this: { readonly [name: string]: unknown }, name: string, part: unknown) {
      const original = this[name];
      return original instanceof Uint8Array ? [...original] : part;
    });
  } catch {
    return r.fail('a key is nested too deeply');
  }
}

const mayRepeat = (key: Key): boolean => typeof key === 'string' && (key.includes(REPLACEMENT_CHARACTER) || /^[[{]/.test(key));

const changeNumber = (r: Reader, number: number): number =>
  number > MAX_CHANGES ? r.fail(`a replica cannot have made ${number} changes`) : number;

function readDot(r: Reader, replicas: number): Dot {
  const place = r.uint();
  const number = changeNumber(r, r.uint());
  return place < replicas && number > 0 ? dotOf(place, number) : r.fail('a change names no replica');
}
