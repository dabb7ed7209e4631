/**
 * Recognises a numbering that starts again for each shop, customer or year. Within its scope, a new number occurs once, and follows a
 * number that another transaction wrote. A few new rows are tested, with one scan of the loser's table.
 */
import type { Row, Session } from '../session.ts';
import { quoted } from '../sql-text.ts';
import { sourceOf, type Table } from '../tables.ts';
import { isTimeType, serialOf } from './tokens.ts';

/** Rows share a scope if this column's text begins with the same `length` characters. With 0, all rows do. */
export interface Scope {
  readonly name: string;
  readonly length: number;
}

export const SCOPE_LENGTH = 100;
/** A year, a month and a day. */
export const PERIOD_LENGTHS = [4, 7, 10];
/** Values that are this common are quantities or states. */
const MOST_ROWS = 10_000;

export const scopeSql = (value: string, length: number): string => `left(concat(${value}) COLLATE "C", ${Number(length)})`;

/** With and without leading zeros, because 100 may follow 099 or 99. */
function predecessorsOf(value: string | null): readonly string[] {
  const serial = serialOf(value);
  if (value === null || serial === null) return [];
  const { prefix, digits, number } = serial;
  const previous = String(number - 1n);
  return [previous, previous.padStart(digits.length, '0')].map((text) => prefix + text + value.slice(prefix.length + digits.length));
}

/** Returns every scope within which the column numbers the samples. */
export async function findScopes(loser: Session, table: Table, name: string, samples: readonly Row[]): Promise<readonly Scope[]> {
  const column = table.columns.findIndex((other) => other.name === name);
  const texts = table.columns.map((other) => scopeSql(`t.${quoted(other.name)}`, SCOPE_LENGTH));
  const rows = await loser.rows(
    `SELECT ${texts.join(', ')}, t.xmin FROM ${sourceOf(table)} t WHERE ${texts[column]} = ANY($1::text[]) LIMIT ${MOST_ROWS}`,
    [samples.flatMap((sample) => [sample[column], ...predecessorsOf(sample[column] ?? null)])],
  );
  if (rows.length === MOST_ROWS) return [];
  const isNumbering = (scope: number, length: number): boolean => {
    const scopeOf = (row: Row): string => (row[scope] ?? '').slice(0, length);
    let successors = 0;
    for (const sample of samples) {
      const predecessors = predecessorsOf(sample[column] ?? null);
      const peers = rows.filter((row) => scopeOf(row) === scopeOf(sample));
      const equal = peers.filter((row) => row[column] === sample[column]);
      const previous = peers.filter((row) => predecessors.includes(row[column] ?? ''));
      if (equal.length !== 1) return false;
      if (previous.length === 1 && previous[0]?.at(-1) !== equal[0]?.at(-1)) successors++;
    }
    return successors > 0 && 2 * successors >= samples.filter((sample) => serialOf(sample[column] ?? null)?.number !== 1n).length;
  };
  if (isNumbering(column, 0)) return [{ name, length: 0 }];
  return table.columns.flatMap((other, i) => {
    const length = (isTimeType(other.type) ? PERIOD_LENGTHS : [SCOPE_LENGTH]).find((candidate) => isNumbering(i, candidate));
    return length === undefined ? [] : [{ name: other.name, length }];
  });
}
