/**
 * Reads a message of Protocol Buffers without its schema, as `protoc --decode_raw` does. Fields are known only by their numbers, and
 * types are guessed: bytes that are printable are text, and others a nested message if they can be read as one.
 */
import { isUtf8 } from 'node:buffer';
import { getOrCreate } from '../../../base/core/index.ts';

export type ProtobufValue = number | string | ProtobufMessage | readonly ProtobufValue[];
export interface ProtobufMessage {
  readonly [field: number]: ProtobufValue;
}

const WireType = { VARINT: 0, FIXED_64: 1, BYTES: 2, FIXED_32: 5 } as const;
const LONGEST_VARINT = 10;
const MOST_DEPTH = 8;

class Cursor {
  readonly #bytes: Buffer;
  #offset = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get isDone(): boolean {
    return this.#offset === this.#bytes.length;
  }

  readVarint(): bigint | null {
    let value = 0n;
    for (let i = 0; i < LONGEST_VARINT && !this.isDone; i++) {
      const byte = this.#bytes.readUInt8(this.#offset++);
      value |= BigInt(byte & 0x7f) << BigInt(7 * i);
      if (byte < 0x80) return BigInt.asIntN(64, value);
    }
    return null;
  }

  readBytes(length: number): Buffer | null {
    if (length < 0 || this.#offset + length > this.#bytes.length) return null;
    this.#offset += length;
    return this.#bytes.subarray(this.#offset - length, this.#offset);
  }
}

const fromInteger = (value: bigint): number | string => (Number.isSafeInteger(Number(value)) ? Number(value) : String(value));

/** The bits of an integer give a float that is absurdly small or large. */
const floatOrInteger = (float: number, integer: bigint): number | string =>
  Math.abs(float) > 1e-12 && Math.abs(float) < 1e18 ? float : fromInteger(integer);

function guessBytes(bytes: Buffer, depth: number): ProtobufValue {
  const text = isUtf8(bytes) ? bytes.toString() : null;
  if (text !== null && !/\p{Cc}/u.test(text)) return text;
  const nested = depth < MOST_DEPTH ? decodeProtobuf(bytes, depth + 1) : null;
  return nested ?? (text !== null && !/[^\P{Cc}\s]/u.test(text) ? text : `0x${bytes.toString('hex')}`);
}

function readValue(cursor: Cursor, wireType: number, depth: number): ProtobufValue | null {
  if (wireType === WireType.FIXED_32) {
    const bytes = cursor.readBytes(4);
    return bytes && floatOrInteger(Number(bytes.readFloatLE().toPrecision(7)), BigInt(bytes.readInt32LE()));
  }
  if (wireType === WireType.FIXED_64) {
    const bytes = cursor.readBytes(8);
    return bytes && floatOrInteger(bytes.readDoubleLE(), bytes.readBigInt64LE());
  }
  const integer = wireType === WireType.VARINT || wireType === WireType.BYTES ? cursor.readVarint() : null;
  if (integer === null) return null;
  if (wireType === WireType.VARINT) return fromInteger(integer);
  const bytes = cursor.readBytes(Number(integer));
  return bytes && guessBytes(bytes, depth);
}

/** A field that comes several times gives an array. Returns null if the bytes are no whole message. */
export function decodeProtobuf(bytes: Buffer, depth = 0): ProtobufMessage | null {
  const cursor = new Cursor(bytes);
  const fields = new Map<number, ProtobufValue[]>();
  while (!cursor.isDone) {
    const tag = Number(cursor.readVarint() ?? 0);
    const value = tag >= 8 && tag < 2 ** 32 ? readValue(cursor, tag & 7, depth) : null;
    if (value === null) return null;
    getOrCreate(fields, tag >>> 3, () => []).push(value);
  }
  return Object.fromEntries([...fields].map(([field, values]) => [field, values.length === 1 ? (values[0] as ProtobufValue) : values]));
}

/** For example `{1: "ada", 2: [3, 4]}`. */
export function protobufInWords(value: ProtobufValue): string {
  if (typeof value !== 'object') return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(protobufInWords).join(', ')}]`;
  const fields = Object.entries(value).map(([field, each]) => `${field}: ${protobufInWords(each)}`);
  return `{${fields.join(', ')}}`;
}
