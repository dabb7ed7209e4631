/** The JSON form of a message, as etcd's gateway has it: bytes in base64, 64-bit integers as strings, enums by name. */
import type { Field, MessageType } from '../messages/index.ts';
import { MalformedMessage, toSafeInteger } from './protobuf.ts';

type Fields = Record<string, unknown>;

const MAX_DEPTH = 300;
/** Starts the string that stands for a JSON number with too many digits. It is not base64, so bytes cannot be given that way. */
const LONG_INTEGER = '\0';

function valueToJson(field: Field, value: unknown): unknown {
  if (field.kind === 'message') return toJson(field.type(), value as object);
  if (field.kind === 'bytes') return Buffer.from(value as string, 'latin1').toString('base64');
  if (field.kind === 'enum') return field.names[value as number] ?? value;
  // The hash is the API's only 32-bit integer.
  return field.kind === 'bool' || field.name === 'hash' ? value : String(value);
}

export function toJson<T extends object>(type: MessageType<T>, message: T): Fields {
  const json: Fields = {};
  for (const field of type.fields) {
    const value = (message as Fields)[field.name];
    if (!value) continue;
    if (!field.repeated) json[field.name] = valueToJson(field, value);
    else if ((value as unknown[]).length > 0) json[field.name] = (value as unknown[]).map((item) => valueToJson(field, item));
  }
  return json;
}

function refuse(field: Field, expected: string): never {
  throw new MalformedMessage(`field ${field.name} must be ${expected}`);
}

function integerFromJson(field: Field, given: unknown): number | bigint {
  const value = typeof given === 'string' && given.startsWith(LONG_INTEGER) ? given.slice(1) : given;
  const isInteger = typeof value === 'string' ? /^-?\d{1,20}$/.test(value) : Number.isSafeInteger(value);
  if (!isInteger) refuse(field, 'an integer');
  const integer = BigInt(value as string | number);
  if (integer !== (field.kind === 'unsignedId' ? BigInt.asUintN(64, integer) : BigInt.asIntN(64, integer))) refuse(field, 'within 64 bits');
  return field.kind === 'int' ? toSafeInteger(Number(integer)) : integer;
}

function bytesFromJson(field: Field, value: unknown): string {
  if (typeof value !== 'string') refuse(field, 'a string in base64');
  const bytes = Buffer.from(value, 'base64');
  // Node.js skips what is not base64, and would store other bytes than the client meant.
  const digits = value.replace(/[\r\n]/g, '').replace(/={1,2}$/, '');
  if (/[^\w+/-]/.test(digits) || digits.length % 4 === 1) refuse(field, 'a string in base64');
  return bytes.toString('latin1');
}

function valueFromJson(field: Field, value: unknown, depth: number): unknown {
  switch (field.kind) {
    case 'message':
      return messageFromJson(field.type(), value, depth + 1);
    case 'bytes':
      return bytesFromJson(field, value);
    case 'text':
      return typeof value === 'string' ? value : refuse(field, 'a string');
    case 'bool':
      return typeof value === 'boolean' ? value : refuse(field, 'true or false');
    case 'enum':
      if (typeof value === 'number' && value === (value | 0)) return value;
      return field.names.includes(value as string) ? field.names.indexOf(value as string) : refuse(field, field.names.join(' or '));
    default:
      return integerFromJson(field, value);
  }
}

function messageFromJson(type: MessageType<object>, json: unknown, depth: number): Fields {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new MalformedMessage('a message must be a JSON object');
  if (depth > MAX_DEPTH) throw new MalformedMessage(`more than ${MAX_DEPTH} nested messages`);
  const message: Fields = {};
  for (const field of type.fields) {
    const value = (json as Fields)[field.name] ?? (json as Fields)[field.jsonName];
    if (value === undefined || value === null) continue;
    if (!field.repeated) message[field.name] = valueFromJson(field, value, depth);
    else message[field.name] = Array.isArray(value) ? value.map((item) => valueFromJson(field, item, depth)) : refuse(field, 'a list');
  }
  return message;
}

/** Parses JSON for `fromJson`, and keeps all digits of 64-bit integers, which `JSON.parse` rounds. Throws `MalformedMessage`. */
export function parseJson(text: string): unknown {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    throw new MalformedMessage('the body is not valid JSON');
  }
  if (!/[:,[]\s*-?\d{16}/.test(text)) return json;
  // The text is valid, so each match is a whole string or a whole number.
  const quote = (token: string): string => (/^-?\d{16,}$/.test(token) ? JSON.stringify(LONG_INTEGER + token) : token);
  return JSON.parse(text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, quote));
}

/** Unknown fields are ignored. Throws `MalformedMessage`. */
export function fromJson<T extends object>(type: MessageType<T>, json: unknown): T {
  return messageFromJson(type, json, 0) as T;
}
