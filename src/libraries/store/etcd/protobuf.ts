/** Reads and writes the messages of a field table as protobuf. */
import protobuf from 'protobufjs/minimal.js';
import type { Field, MessageType } from '../messages/index.ts';

type Fields = Record<string, unknown>;

const VARINT = 0;
const DELIMITED = 2;
/** etcd allows 128 nested transactions, and each takes two levels. */
const MAX_DEPTH = 300;
const TWO_TO_32 = 2 ** 32;
const MAX_SPARE_BYTES = 1024 * 1024;

/** Bytes or JSON that are not a message of the expected type. */
export class MalformedMessage extends Error {}

export const toSafeInteger = (value: number): number => Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value));

const isDelimited = ({ kind }: Field): boolean => kind === 'bytes' || kind === 'text' || kind === 'message';

function readVarint(reader: protobuf.Reader, field: Field): unknown {
  if (field.kind === 'enum') return reader.int32();
  if (field.kind === 'bool') return reader.bool();
  const { low, high } = reader.int64();
  if (field.kind === 'int') return high === 0 ? low >>> 0 : toSafeInteger(high * TWO_TO_32 + (low >>> 0));
  return (BigInt(field.kind === 'id' ? high : high >>> 0) << 32n) | BigInt(low >>> 0);
}

function assign(message: Fields, field: Field, value: unknown): void {
  if (!field.repeated) message[field.name] = value;
  else if (message[field.name] === undefined) message[field.name] = [value];
  else (message[field.name] as unknown[]).push(value);
}

function readDelimited(reader: protobuf.Reader, message: Fields, field: Field, depth: number): void {
  const end = reader.uint32() + reader.pos;
  const outerEnd = reader.len;
  if (end > outerEnd) throw new Error(`field ${field.name} is longer than its message`);
  reader.len = end;
  if (field.kind === 'message') assign(message, field, readMessage(reader, field.type(), depth + 1));
  else if (isDelimited(field))
    assign(message, field, (reader.buf as Buffer).toString(field.kind === 'text' ? 'utf8' : 'latin1', reader.pos, end));
  else while (reader.pos < end) assign(message, field, readVarint(reader, field));
  reader.pos = end;
  reader.len = outerEnd;
}

function readMessage(reader: protobuf.Reader, type: MessageType<object>, depth: number): Fields {
  if (depth > MAX_DEPTH) throw new Error(`more than ${MAX_DEPTH} nested messages`);
  const message: Fields = {};
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const field = type.byNumber[tag >>> 3];
    const wireType = tag & 7;
    if (field === undefined) reader.skipType(wireType, 0, tag >>> 3);
    else if (wireType === DELIMITED && (isDelimited(field) || field.repeated)) readDelimited(reader, message, field, depth);
    else if (wireType === VARINT && !isDelimited(field)) assign(message, field, readVarint(reader, field));
    else throw new Error(`field ${field.name} has wire type ${wireType}`);
  }
  if (reader.pos > reader.len) throw new Error('the last field is longer than its message');
  return message;
}

/** Unknown fields are skipped. The result shares no memory with `bytes`. Throws `MalformedMessage`. */
export function decode<T extends object>(type: MessageType<T>, bytes: Uint8Array): T {
  const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  try {
    return readMessage(new protobuf.Reader(buffer), type, 0) as T;
  } catch (error) {
    throw new MalformedMessage((error as Error).message);
  }
}

/** ASCII has the same bytes in UTF-8, which the writer takes without a temporary buffer. */
function writeBytes(writer: protobuf.Writer, bytes: string): void {
  if (Buffer.byteLength(bytes) === bytes.length) writer.string(bytes);
  else writer.bytes(Buffer.from(bytes, 'latin1'));
}

function writeField(writer: protobuf.Writer, field: Field, value: unknown): void {
  writer.uint32((field.number << 3) | (isDelimited(field) ? DELIMITED : VARINT));
  if (field.kind === 'bytes') writeBytes(writer, value as string);
  else if (field.kind === 'text') writer.string(value as string);
  else if (field.kind === 'message') writeMessage(writer.fork(), field.type(), value as Fields).ldelim();
  else if (typeof value === 'bigint')
    writer.uint64({ low: Number(BigInt.asUintN(32, value)), high: Number(BigInt.asUintN(32, value >> 32n)), unsigned: true });
  else if (typeof value === 'boolean') writer.bool(value);
  else if (value === (value as number) >>> 0) writer.uint32(value as number);
  else writer.int64(value as number);
}

function writeMessage(writer: protobuf.Writer, type: MessageType<object>, message: Fields): protobuf.Writer {
  for (const field of type.fields) {
    const value = message[field.name];
    if (!value) continue;
    if (field.repeated) for (const item of value as unknown[]) writeField(writer, field, item);
    else writeField(writer, field, value);
  }
  return writer;
}

/** Reused, because a new writer doubles its buffer many times and leaves the smaller buffers as garbage. */
let spareWriter: protobuf.Writer | null = null;

export function encode<T extends object>(type: MessageType<T>, message: T): Buffer {
  const writer = spareWriter ?? protobuf.Writer.create();
  // A writer that throws is left inside a message and must not be used again.
  spareWriter = null;
  const isKept = writeMessage(writer, type, message as Fields).len <= MAX_SPARE_BYTES;
  const bytes = writer.finish(!isKept) as Buffer;
  if (isKept) spareWriter = writer.reset();
  return bytes;
}

/** The message behind gRPC's prefix: a byte for compression, and the length. */
export function encodeFrame<T extends object>(type: MessageType<T>, message: T): Buffer {
  const frame = writeMessage(protobuf.Writer.create().bool(false).fixed32(0), type, message as Fields).finish(true) as Buffer;
  frame.writeUInt32BE(frame.length - 5, 1);
  return frame;
}
