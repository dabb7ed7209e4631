/**
 * Deterministic binary codec: one value has exactly one encoding, on every engine. Unsigned varints (LEB128 up to
 * 2^53-1), zig-zag for signed, IEEE doubles big-endian, UTF-8 strings, objects with sorted keys.
 * The reader takes bytes from the network: every length is checked before anything is allocated.
 */
import {
  CYCLE,
  copyBytes,
  describeUnsupported,
  ILL_FORMED_KEY,
  ILL_FORMED_TEXT,
  isBytes,
  isRecord,
  isWellFormed,
  valueError,
} from './copy-value.ts';
import { LightconeError } from './errors.ts';
import { setField, type Value } from './value.ts';

// Present on every engine; declared here because pure modules compile without a platform's types.
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
declare const TextDecoder: new (label: string, options: { fatal: boolean; ignoreBOM: boolean }) => { decode(bytes: Uint8Array): string };
const utf8Encoder = new TextEncoder();
// `ignoreBOM` keeps a leading byte order mark in the text.
const utf8Decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const TWO_28 = 268435456;
/** More than the recursive writer of earlier releases could reach, so everything that it wrote is read. */
const MAX_DEPTH = 20_000;

/** Append-only byte buffer that grows; `reset` reuses the memory. */
export class Writer {
  bytes: Uint8Array;
  length = 0;
  #view: DataView;

  constructor(capacity = 256) {
    this.bytes = new Uint8Array(capacity);
    this.#view = new DataView(this.bytes.buffer);
  }

  reset(): void {
    this.length = 0;
  }

  /** A copy of what was written. */
  take(): Uint8Array {
    return this.bytes.slice(0, this.length);
  }

  reserve(extra: number): void {
    const needed = this.length + extra;
    if (needed <= this.bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, this.bytes.length * 2));
    grown.set(this.bytes.subarray(0, this.length));
    this.bytes = grown;
    this.#view = new DataView(grown.buffer);
  }

  u8(value: number): void {
    if (typeof value === 'number' ? (value & 255) !== value : typeof value !== 'boolean') refuseNumber(value, 'an integer from 0 to 255');
    if (this.length === this.bytes.length) this.reserve(1);
    this.bytes[this.length++] = value;
  }

  bool(value: boolean): void {
    this.u8(value ? 1 : 0);
  }

  /** An integer in [0, 2^53). @throws LC_VALUE for any other number */
  uint(value: number): void {
    if (typeof value === 'number' && (value & 127) === value) return this.u8(value);
    if (!Number.isSafeInteger(value) || value < 0) refuseNumber(value, 'an integer from 0 to 2^53-1');
    this.reserve(8);
    let rest = value;
    while (rest >= TWO_28) {
      this.bytes[this.length++] = (rest % 128) + 128;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 128) {
      this.bytes[this.length++] = (rest & 127) | 128;
      rest >>>= 7;
    }
    this.bytes[this.length++] = rest;
  }

  /** A safe integer of either sign. @throws LC_VALUE for any other number */
  int(value: number): void {
    if (!Number.isSafeInteger(value)) refuseNumber(value, 'a safe integer');
    this.u8(value < 0 ? 1 : 0);
    this.uint(Math.abs(value));
  }

  f64(value: number): void {
    if (typeof value !== 'number') refuseNumber(value, 'a number');
    this.reserve(8);
    this.#view.setFloat64(this.length, value === 0 ? 0 : value);
    this.length += 8;
  }

  raw(bytes: Uint8Array): void {
    this.reserve(bytes.length);
    this.bytes.set(bytes, this.length);
    this.length += bytes.length;
  }

  blob(bytes: Uint8Array): void {
    if (!isBytes(bytes)) throw valueError('bytes', [], `is of type ${typeof bytes}: use a Uint8Array`);
    this.uint(bytes.length);
    this.raw(bytes);
  }

  /** @throws LC_VALUE, with nothing written, if the text has a lone surrogate */
  text(value: string): void {
    if (typeof value !== 'string') throw valueError('text', [], `is of type ${typeof value}: use a string`);
    if (!writeText(this, value)) throw valueError('text', [], ILL_FORMED_TEXT);
  }

  /**
   * Accepts what `copyValue` accepts, and also NaN and deeper nesting, which data of earlier releases may contain.
   * @throws LC_VALUE, with nothing written, if the value would not be read back equal
   */
  value(value: Value): void {
    writeValue(this, value, MAX_DEPTH);
  }
}

function refuseNumber(value: unknown, expected: string): never {
  throw valueError('number', [], `is ${typeof value === 'number' ? value : `of type ${typeof value}`}: use ${expected}`);
}

const TAG = { null: 0, false: 1, true: 2, uint: 3, negative: 4, f64: 5, text: 6, bytes: 7, list: 8, object: 9 } as const;

/** A list or object that is being written. */
interface WriteFrame {
  readonly parent: WriteFrame | null;
  readonly container: object;
  /** The sorted keys of an object; null for a list. */
  readonly keys: readonly string[] | null;
  readonly count: number;
  /** The number of children that were started. */
  next: number;
}

/** Uses its own stack, so it can write whatever the reader returns. */
function writeValue(w: Writer, root: unknown, maxDepth: number): void {
  const start = w.length;
  let frame = null as WriteFrame | null;
  let depth = 0;
  let value = root;
  for (;;) {
    if (!writeScalar(w, value)) {
      const opened = writeHeader(w, value, frame);
      if (opened === null) refuse(w, start, frame, typeof value === 'string' ? ILL_FORMED_TEXT : describeUnsupported(value));
      if (++depth > maxDepth) refuse(w, start, frame, `is nested deeper than ${maxDepth} levels: flatten it`);
      // Looking for a cycle takes as long as the path is, so it is done at powers of two.
      if (depth >= 64 && (depth & (depth - 1)) === 0 && isOpen(frame, opened.container)) refuse(w, start, frame, CYCLE);
      frame = opened;
    }
    for (; frame !== null && frame.next === frame.count; depth--) frame = frame.parent;
    if (frame === null) return;
    const index = frame.next++;
    if (frame.keys === null) value = (frame.container as readonly unknown[])[index];
    else {
      const key = frame.keys[index] as string;
      if (!writeText(w, key)) refuse(w, start, frame, ILL_FORMED_KEY);
      value = (frame.container as { readonly [key: string]: unknown })[key];
    }
  }
}

/** False for a list, an object, and anything that has no encoding. */
function writeScalar(w: Writer, value: unknown): boolean {
  if (typeof value === 'string') {
    w.u8(TAG.text);
    return writeText(w, value);
  }
  if (typeof value === 'number') {
    const integer = Number.isSafeInteger(value);
    w.u8(integer ? (value < 0 ? TAG.negative : TAG.uint) : TAG.f64);
    if (integer) w.uint(Math.abs(value));
    else w.f64(value);
  } else if (value === null) w.u8(TAG.null);
  else if (typeof value === 'boolean') w.u8(value ? TAG.true : TAG.false);
  else if (typeof value === 'object' && isBytes(value)) {
    w.u8(TAG.bytes);
    w.blob(value);
  } else return false;
  return true;
}

/** Starts a list or an object. Null if the value is neither. */
function writeHeader(w: Writer, value: unknown, parent: WriteFrame | null): WriteFrame | null {
  if (Array.isArray(value)) {
    w.u8(TAG.list);
    w.uint(value.length);
    return { parent, container: value, keys: null, count: value.length, next: 0 };
  }
  if (typeof value !== 'object' || value === null || !isRecord(value)) return null;
  const keys = definedKeys(value as { readonly [key: string]: unknown });
  if (!ascending(keys)) keys.sort();
  w.u8(TAG.object);
  w.uint(keys.length);
  return { parent, container: value, keys, count: keys.length, next: 0 };
}

function definedKeys(object: { readonly [key: string]: unknown }): string[] {
  const keys = Object.keys(object);
  // for-in reads fields faster than a loop over the keys.
  for (const key in object) if (object[key] === undefined) return keys.filter((name) => object[name] !== undefined);
  return keys;
}

function isOpen(frame: WriteFrame | null, container: object): boolean {
  for (let open = frame; open !== null; open = open.parent) if (open.container === container) return true;
  return false;
}

/** Takes back what was written since `start`, and throws with the path of the current child of `frame`. */
function refuse(w: Writer, start: number, frame: WriteFrame | null, problem: string): never {
  w.length = start;
  const path: (string | number)[] = [];
  for (let open = frame; open !== null; open = open.parent) path.push(open.keys?.[open.next - 1] ?? open.next - 1);
  throw valueError('value', path.reverse(), problem);
}

/** False, with nothing written, if the text has a lone surrogate. */
function writeText(w: Writer, text: string): boolean {
  const { length } = text;
  if (length < 128) {
    w.reserve(length + 1);
    const { bytes, length: start } = w;
    let i = 0;
    for (; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) break;
      bytes[start + 1 + i] = code;
    }
    if (i === length) {
      bytes[start] = length;
      w.length = start + 1 + length;
      return true;
    }
  }
  const encoded = utf8Encoder.encode(text);
  if (encoded.length !== length && !isWellFormed(text)) return false;
  w.blob(encoded);
  return true;
}

/** Most objects are made with their keys in order, and looking is cheaper than sorting. */
function ascending(keys: readonly string[]): boolean {
  for (let i = 1; i < keys.length; i++) if ((keys[i - 1] as string) > (keys[i] as string)) return false;
  return true;
}

/** Texts read lately, by a hash of their bytes. A cache: what is read never depends on it. */
const recentTexts: string[] = new Array<string>(256).fill('');

function isAt(text: string, bytes: Uint8Array, at: number, length: number): boolean {
  if (text.length !== length) return false;
  for (let i = 0; i < length; i++) if (text.charCodeAt(i) !== bytes[at + i]) return false;
  return true;
}

/** Reads the output of a Writer. Throws LC_CODEC on any other input. */
export class Reader {
  readonly bytes: Uint8Array;
  at: number;
  readonly end: number;

  constructor(bytes: Uint8Array, at = 0, end = bytes.length) {
    this.bytes = bytes;
    this.at = at;
    this.end = end;
  }

  fail(why: string): never {
    throw new LightconeError('LC_CODEC', `${why} at byte ${this.at} of ${this.end}`, { at: this.at });
  }

  u8(): number {
    if (this.at >= this.end) this.fail('the bytes end early');
    return this.bytes[this.at++] as number;
  }

  bool(): boolean {
    const byte = this.u8();
    if (byte > 1) this.fail(`${byte} is not a boolean`);
    return byte === 1;
  }

  uint(): number {
    let byte = this.u8();
    if (byte < 128) return byte;
    let value = byte & 127;
    let scale = 128;
    do {
      byte = this.u8();
      value += (byte & 127) * scale;
      scale *= 128;
      if (value > Number.MAX_SAFE_INTEGER) this.fail('an integer exceeds 2^53-1');
    } while (byte >= 128 && scale < 2 ** 56);
    if (byte >= 128 || byte === 0) this.fail('an integer is not in its shortest form');
    return value;
  }

  int(): number {
    const negative = this.bool();
    const value = this.uint();
    if (!negative) return value;
    return -(value || this.fail('minus zero'));
  }

  f64(): number {
    if (this.end - this.at < 8) this.fail('the bytes end early');
    const value = new DataView(this.bytes.buffer, this.bytes.byteOffset + this.at, 8).getFloat64(0);
    this.at += 8;
    return value;
  }

  /** A view, not a copy. It is valid as long as the underlying bytes are. */
  blob(): Uint8Array {
    const length = this.count(1);
    const view = this.bytes.subarray(this.at, this.at + length);
    this.at += length;
    return view;
  }

  text(): string {
    const length = this.count(1);
    const { bytes, at } = this;
    this.at = at + length;
    if (length >= 32) return this.#utf8(bytes.subarray(at, at + length));
    let hash = length;
    for (let i = at; i < at + length; i++) {
      const code = bytes[i] as number;
      if (code > 127) return this.#utf8(bytes.subarray(at, at + length));
      hash = (Math.imul(hash, 31) + code) | 0;
    }
    // The same few keys come again and again: a text that was just made is made no second time.
    const slot = hash & (recentTexts.length - 1);
    const recent = recentTexts[slot] as string;
    if (isAt(recent, bytes, at, length)) return recent;
    let text = '';
    for (let i = at; i < at + length; i++) text += String.fromCharCode(bytes[i] as number);
    recentTexts[slot] = text;
    return text;
  }

  #utf8(blob: Uint8Array): string {
    try {
      return utf8Decoder.decode(blob);
    } catch {
      return this.fail('invalid UTF-8');
    }
  }

  /** A count of items that each need at least `itemBytes`: refused when the bytes cannot hold them. */
  count(itemBytes: number): number {
    const count = this.uint();
    if (count * itemBytes > this.end - this.at) this.fail(`${count} items cannot fit`);
    return count;
  }

  value(): Value {
    return readValue(this);
  }

  /** Throws unless everything was read. */
  done(): void {
    if (this.at !== this.end) this.fail(`${this.end - this.at} bytes too many`);
  }
}

const REPLACEMENT_CHARACTER = '\ufffd';

/** A list or object that is being read. */
interface ReadFrame {
  readonly parent: ReadFrame | null;
  readonly container: Value[] | { [key: string]: Value };
  left: number;
  previousKey: string | null;
  unordered: boolean;
}

/** Uses its own stack, so no input can overflow the call stack. */
function readValue(r: Reader): Value {
  let root: Value = null;
  let frame = null as ReadFrame | null;
  let depth = 0;
  do {
    const key = frame === null || Array.isArray(frame.container) ? null : readKey(r, frame);
    const tag = r.u8();
    const value = tag === TAG.list ? [] : tag === TAG.object ? {} : readScalar(r, tag);
    if (frame === null) root = value;
    else {
      if (key === null) (frame.container as Value[]).push(value);
      else setField(frame.container as { [key: string]: Value }, key, value);
      frame.left--;
    }
    if (tag === TAG.list || tag === TAG.object) {
      if (++depth > MAX_DEPTH) r.fail(`nested deeper than ${MAX_DEPTH}`);
      const left = r.count(tag === TAG.list ? 1 : 2);
      frame = { parent: frame, container: value as ReadFrame['container'], left, previousKey: null, unordered: false };
    }
    for (; frame !== null && frame.left === 0; depth--) frame = frame.parent;
  } while (frame !== null);
  return root;
}

/**
 * Keys ascend, with one exception: earlier releases sorted keys and then wrote their lone surrogates as U+FFFD, so the key
 * after such a key may be smaller or the same. A repeated key gets a suffix, which keeps both fields.
 */
function readKey(r: Reader, frame: ReadFrame): string {
  let key = r.text();
  if (frame.previousKey !== null && key <= frame.previousKey) {
    if (!frame.previousKey.includes(REPLACEMENT_CHARACTER)) r.fail('keys out of order');
    frame.unordered = true;
  }
  frame.previousKey = key;
  while (frame.unordered && Object.hasOwn(frame.container, key)) key += `${REPLACEMENT_CHARACTER}${frame.left}`;
  return key;
}

function readScalar(r: Reader, tag: number): Value {
  switch (tag) {
    case TAG.null:
      return null;
    case TAG.false:
      return false;
    case TAG.true:
      return true;
    case TAG.uint:
      return r.uint();
    case TAG.negative:
      return -(r.uint() || r.fail('minus zero'));
    case TAG.f64: {
      const number = r.f64();
      return Number.isSafeInteger(number) ? r.fail(`${number} is not encoded as a double`) : number;
    }
    case TAG.text:
      return r.text();
    case TAG.bytes:
      return copyBytes(r.blob());
  }
  return r.fail(`${tag} is not a value tag`);
}

/** One writer for all: allocating one for each small value costs more than writing it. */
let scratch: Writer | null = null;
const MOST_KEPT = 65_536;

/** Passes the canonical bytes of `value` to `use`. The bytes are valid only until `use` returns. */
export function withEncoded<T>(value: Value, use: (bytes: Uint8Array) => T, maxDepth = MAX_DEPTH): T {
  const w = scratch ?? new Writer(1024);
  scratch = null;
  w.reset();
  writeValue(w, value, maxDepth);
  const result = use(w.bytes.subarray(0, w.length));
  if (w.bytes.length <= MOST_KEPT) scratch = w;
  return result;
}

const copied = (bytes: Uint8Array): Uint8Array => bytes.slice();

/** The canonical bytes of one value. */
export const encodeValue = (value: Value): Uint8Array => withEncoded(value, copied);

export function decodeValue(bytes: Uint8Array): Value {
  const r = new Reader(bytes);
  const value = r.value();
  r.done();
  return value;
}
