/** The values that are compared: JSON whose embedded documents are parsed, and whose order of items does not count. */
import { hash } from 'node:crypto';
import { getOrCreate, parseJson } from '../../../base/core/index.ts';
import type { Json, JsonObject } from '../../database-changes/index.ts';
import { withoutValuesInNames } from '../../wire/index.ts';

export const isObject = (value: Json | undefined): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
export const isList = (value: Json | undefined): value is readonly Json[] => Array.isArray(value);

/** A longer text is compared by its digest. */
const LONGEST_TEXT = 20_000;
const FORM = /^(?:[\w%.[\]-]+=[^&\s]*&)+[\w%.[\]-]+=[^&\s]*$/;
/** The field that holds the entries of an object whose keys are values, such as ids. */
const ENTRIES = '*';

const isValueKey = (key: string): boolean => /^\d+$|\d{4}/.test(key) || (key.length >= 12 && withoutValuesInNames(key) !== key);

/** A binary column is read as `\x` and its bytes in hex. Null for any other text. */
export const bytesOf = (text: string): Buffer | null =>
  /^\\x[\da-f]*$/.test(text) && text.length % 2 === 0 ? Buffer.from(text.slice(2), 'hex') : null;

/** Bytes that are printable UTF-8 become that text, without the zeros that pad a column of fixed length. */
function decodeBinary(cell: string): string {
  const text = bytesOf(cell)
    ?.toString()
    .replace(/(?<=[^\0])\0+$/, '');
  return text === undefined || /(?![\t\n\r])[\p{Cc}\ufffd]/u.test(text) ? cell : text;
}

function parseText(text: string): Json {
  if (text.length <= LONGEST_TEXT && FORM.test(text)) return Object.fromEntries(new URLSearchParams(text));
  return /^\s*[[{]/.test(text) ? (parseJson(text, text) as Json) : text;
}

/** Parses JSON and forms within strings. Keys that are values become values, so that the path of each leaf is the same in all runs. */
export const expand = (given: Json): Json => expandWith([], given);

/** A key that is one of the `ids` is a value too. */
function expandWith(ids: readonly Json[], given: Json): Json {
  const value = typeof given === 'string' ? parseText(decodeBinary(given)) : given;
  if (isList(value)) return value.map((item) => expandWith(ids, item));
  if (typeof value === 'string' && value.length > LONGEST_TEXT) return `${value.length}-characters-${hash('sha1', value)}`;
  if (!isObject(value)) return value;
  const entries = Object.entries(value).map(([key, each]) => ({ key, value: expandWith(ids, each) }));
  const keyed = entries.filter(({ key }) => isValueKey(key) || ids.includes(key));
  const named = entries.filter(({ key }) => !isValueKey(key) && !ids.includes(key)).map(({ key, value: each }) => [key, each]);
  return Object.fromEntries(keyed.length === 0 ? named : [...named, [ENTRIES, keyed]]);
}

/** Like `expand`, but all names of the outermost object stay. */
export function expandFields(row: JsonObject): JsonObject {
  const ids = Object.entries(row).flatMap(([name, value]) => (/(^|_)id$|Id$/.test(name) ? [value] : []));
  return Object.fromEntries(Object.entries(row).map(([name, value]) => [name, expandWith(ids, value)]));
}

export type LeafPrinter = (text: string, path: string) => string;

/** Equal values give equal texts, whatever the order of their fields and items. */
export function printValue(value: Json, path: string, leaf: LeafPrinter): string {
  if (isList(value)) return `[${value.map((item) => printValue(item, path, leaf)).sort()}]`;
  if (isObject(value))
    return `{${Object.entries(value)
      .map(([key, each]) => `${key}:${printValue(each, `${path}.${key}`, leaf)}`)
      .sort()}}`;
  return value === null || typeof value === 'boolean' ? String(value) : JSON.stringify(leaf(String(value), path));
}

/** The strings, numbers and booleans of a value by their paths. The items of a list share its path. */
export function leavesOf(value: Json, path: string, leaves = new Map<string, string[]>()): Map<string, string[]> {
  if (isList(value)) for (const item of value) leavesOf(item, path, leaves);
  else if (isObject(value)) for (const [key, each] of Object.entries(value)) leavesOf(each, `${path}.${key}`, leaves);
  else if (value !== null) {
    getOrCreate(leaves, path, () => []).push(String(value));
  }
  return leaves;
}

export const fieldOf = (path: string): string => path.slice(path.lastIndexOf('.') + 1);

/** Replaces each field, at any depth, by what `change` returns. Undefined removes the field. */
export function mapFields(row: JsonObject, path: string, change: (value: Json, path: string) => Json | undefined): JsonObject {
  const inner = (value: Json, at: string): Json =>
    isList(value) ? value.map((item) => inner(item, at)) : isObject(value) ? mapFields(value, at, change) : value;
  return Object.fromEntries(
    Object.entries(row).flatMap(([key, value]) => {
      const changed = change(value, `${path}.${key}`);
      return changed === undefined ? [] : [[key, inner(changed, `${path}.${key}`)]];
    }),
  );
}

export const isNumber = (text: unknown): boolean => /^-?\d+(\.\d+)?$/.test(String(text));
