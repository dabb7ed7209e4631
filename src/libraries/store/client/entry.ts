/** Keys and values as users give and get them, and as byte strings on the wire. */
import { LightconeError } from '../../../base/core/index.ts';
import type { ByteString, KeyValue } from '../messages/index.ts';
import { misuse } from './options.ts';

/** A key or a value. A string is stored as UTF-8. */
export type Bytes = string | Uint8Array;

/** A key with its value. */
export interface Entry {
  /** Decoded as UTF-8. For binary data use `keyBytes` and `valueBytes`. */
  readonly key: string;
  readonly value: string;
  readonly keyBytes: Uint8Array;
  readonly valueBytes: Uint8Array;
  readonly createRevision: number;
  /** The revision of the last write. */
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
  /** The id of its lease in hexadecimal, as `etcdctl` shows it. */
  readonly lease: string | undefined;
}

export interface KeyRange {
  readonly key: ByteString;
  readonly range_end?: ByteString;
}

export function toWire(data: Bytes, what: string): ByteString {
  if (data instanceof Uint8Array) return Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1');
  if (typeof data !== 'string') throw new LightconeError('LC_VALUE', `${what} must be a string or a Uint8Array, not ${typeof data}`);
  if (/\p{Surrogate}/u.test(data)) throw new LightconeError('LC_VALUE', `${what} has half a surrogate pair, which UTF-8 cannot store`);
  return Buffer.from(data, 'utf8').toString('latin1');
}

export const toBytes = (wire: ByteString = ''): Buffer => Buffer.from(wire, 'latin1');
export const toText = (wire: ByteString = ''): string => toBytes(wire).toString('utf8');
export const quoted = (wire: ByteString = ''): string => JSON.stringify(toText(wire));

export function keyOf(key: Bytes): ByteString {
  const wire = toWire(key, 'the key');
  if (wire === '') throw misuse('the key is empty');
  return wire;
}

/** The keys that begin with `prefix`. An end of one zero byte means "to the last key". */
export function prefixRange(prefix: ByteString): KeyRange {
  let length = prefix.length;
  while (length > 0 && prefix.charCodeAt(length - 1) === 0xff) length--;
  const end = length === 0 ? '\0' : prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
  return { key: prefix === '' ? '\0' : prefix, range_end: end };
}

export const rangeOf = (key: Bytes, isPrefix = false): KeyRange =>
  isPrefix ? prefixRange(toWire(key, 'the prefix')) : { key: keyOf(key) };

export function entryOf(kv: KeyValue): Entry {
  const [keyBytes, valueBytes] = [toBytes(kv.key), toBytes(kv.value)];
  const entry = {
    key: keyBytes.toString('utf8'),
    value: valueBytes.toString('utf8'),
    createRevision: kv.create_revision ?? 0,
    modRevision: kv.mod_revision ?? 0,
    version: kv.version ?? 0,
    lease: kv.lease ? kv.lease.toString(16) : undefined,
  };
  // Not enumerable, so that an entry prints and serialises as text.
  return Object.defineProperties(entry, { keyBytes: { value: keyBytes }, valueBytes: { value: valueBytes } }) as Entry;
}
