/** Makes the data that many more calls would leave, from the changes of one call: copies the inserted rows, and advances the counters. */

import { groupBy, isObject } from '../../base/core/index.ts';
import { withoutValues } from '../wire/index.ts';
import type { Change, Contents, Json, JsonObject } from './contents.ts';
import { stepValue } from './step-value.ts';

/** Columns are in lower case. */
export interface ExtrapolatedTable extends Pick<Change, 'store' | 'table'> {
  /** They select the rows that count, so copies keep their values if the unique keys allow it. */
  readonly kept: readonly string[];
  /** Each copy gets other values in these, and in one column of each unique key. */
  readonly varied: readonly string[];
}

export interface Extrapolation {
  /** The number of calls for which the made data stands. */
  readonly times: number;
  readonly tables: readonly ExtrapolatedTable[];
  /** The call's own changes are taken back, so that a caller who is admitted only once can come again. */
  readonly undoesCall: boolean;
}

/** Beyond the ids of most test data, and within a `smallint`. */
const NUMBER_OFFSET = 20_000;
/** A larger number is probably a time. */
const LARGEST_COUNTER = 1e9;
const ID = /(^|_)(id|ID)$|[a-z]I[dD]$/;
const NO_COUNTER = /^(ttlMs|__v)$|version$/i;

/** A key of Redis may hold an id that differs from run to run. */
const placeOf = ({ store, table }: Pick<Change, 'store' | 'table'>): string =>
  `${store} ${store === 'redis' ? withoutValues(table) : table}`;
const numberIn = (value: Json | undefined): number =>
  typeof value === 'number' || (typeof value === 'string' && /^-?\d+(\.\d+)?$/.test(value)) ? Number(value) : Number.NaN;
const mapFields = (row: JsonObject, map: (value: Json, field: string) => Json): JsonObject =>
  Object.fromEntries(Object.entries(row).map(([field, value]) => [field, map(value, field)]));

/** The n-th other value of the same format, from 1. */
function vary(value: Json, n: number): Json {
  if (typeof value === 'number') return value + NUMBER_OFFSET + n;
  if (isObject(value))
    return mapFields(value as JsonObject, (part, field) => (ID.test(field) || /member|user|mail|name/i.test(field) ? vary(part, n) : part));
  if (typeof value !== 'string') return value;
  const other = stepValue(value, NUMBER_OFFSET + n, -n);
  // A longer text may not fit its column.
  return value.includes('@') || !Number.isNaN(numberIn(value)) ? other : other.slice(-Math.max(4, value.length));
}

/** `after`, with each number and each growing list moved on by `times` further steps. */
export function moveOn(before: Json | undefined, after: Json, times: number, undoesCall = false): Json {
  const step = numberIn(after) - numberIn(before);
  if (Math.abs(step) > 0 && Math.abs(numberIn(after)) < LARGEST_COUNTER) {
    const moved = Number((numberIn(undoesCall ? before : after) + times * step).toFixed(6));
    return typeof after === 'string' ? String(moved) : moved;
  }
  const base = undoesCall ? (before ?? null) : after;
  if (Array.isArray(before) && Array.isArray(after)) {
    if (after.length === before.length) return after.map((part, i) => moveOn(before[i], part, times, undoesCall));
    const old = new Set(before.map((part) => JSON.stringify(part)));
    const added = after.find((part) => !old.has(JSON.stringify(part))) ?? after.at(-1);
    return [...(base as Json[]), ...Array.from({ length: after.length > before.length ? times : 0 }, (_, i) => vary(added, i + 1))];
  }
  if (!isObject(before) || !isObject(after)) return base;
  return mapFields(base as JsonObject, (part, field) =>
    ID.test(field) || NO_COUNTER.test(field)
      ? part
      : moveOn((before as JsonObject)[field], (after as JsonObject)[field] ?? null, times, undoesCall),
  );
}

function columnsToVary(row: JsonObject, keys: readonly (readonly string[])[], { kept, varied }: ExtrapolatedTable): ReadonlySet<string> {
  const columns = new Set(Object.keys(row).filter((column) => varied.includes(column.toLowerCase())));
  for (const key of keys) {
    const variable = key.filter((column) => vary(row[column] ?? null, 1) !== (row[column] ?? null));
    const free = variable.filter((column) => !kept.includes(column.toLowerCase()));
    const chosen = free.find((column) => ID.test(column)) ?? free.at(-1) ?? (key.length === 1 ? variable[0] : undefined);
    if (chosen !== undefined && !variable.some((column) => columns.has(column))) columns.add(chosen);
  }
  return columns;
}

/** Without a primary key, an update shows as a removed row and an added row. */
function joinUpdate(ofTable: readonly Change[]): readonly Change[] {
  const [added, removed] = [ofTable.find(({ before }) => before === null), ofTable.find(({ after }) => after === null)];
  return ofTable.length === 2 && removed && added?.keyColumns.length === 0 ? [{ ...added, before: removed.before }] : ofTable;
}

/** False: a database has refused a row, or cannot be written. */
export async function extrapolate(
  contents: Pick<Contents, 'editorOf'>,
  ofCall: readonly Change[],
  { times, tables, undoesCall }: Extrapolation,
): Promise<boolean> {
  const changes = [...groupBy(ofCall, ({ store, table }) => `${store} ${table}`).values()].flatMap(joinUpdate);
  // A deleted row comes back last, because a new row may have its unique key.
  changes.sort((a, b) => Number(a.after === null) - Number(b.after === null));
  const tableOf = (change: Change) => tables.find((table) => placeOf(table) === placeOf(change));
  const inserts = changes.filter((change) => change.before === null && change.store !== 'redis' && tableOf(change) !== undefined);
  for (const change of changes.filter((each) => undoesCall || tableOf(each) !== undefined)) {
    const [{ before, after }, table, editor] = [change, tableOf(change), contents.editorOf?.(change)];
    if (editor === undefined) return false;
    let rows = [undoesCall ? before : after].filter((row) => row !== null);
    // A set or list of Redis begins to exist with its first member.
    const start = before ?? (change.store === 'redis' && Array.isArray(after?.value) ? { ...after, value: [] } : null);
    if (table && after && start) rows = [moveOn(start, after, times, undoesCall) as JsonObject];
    if (table && after && inserts.includes(change)) {
      const columns = columnsToVary(after, await editor.uniqueKeys(), table);
      // The rows of one call have neighbouring ids, so each row gets its own range.
      const first = 1 + inserts.indexOf(change) * times;
      for (let n = first; n < first + times; n++)
        rows.push(mapFields(after, (value, column) => (columns.has(column) ? vary(value, n) : value)));
    }
    if (!(await editor.replace(rows))) return false;
  }
  return changes.some((change) => tableOf(change) !== undefined);
}
