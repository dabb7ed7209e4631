/**
 * Finds columns that number their rows without a unique index, such as an invoice number from `max() + 1`. No constraint notices
 * that the winner has given out the same value, so a reapply looks for it. A column counts if a sequence fills it, or if the loser's
 * new values are nearly consecutive and no older row has them.
 */
import type { Session } from '../session.ts';
import { literal, quoted } from '../sql-text.ts';
import { sourceOf, type Table } from '../tables.ts';
import { isForeignKey, type RowChange, type TableShape } from './table-identifiers.ts';
import { isTimeType } from './tokens.ts';

/** The loser's new values begin with `prefix`, and their last numbers lie from `low` to `high`. */
export interface NumberedColumn {
  readonly name: string;
  readonly prefix: string;
  readonly low: string;
  readonly high: string;
}

interface Series {
  prefix: string;
  low: bigint;
  high: bigint;
  /** The greatest common divisor of the differences. */
  step: bigint;
  rows: number;
}

interface Candidate extends NumberedColumn {
  readonly step: bigint;
  readonly rows: number;
  readonly hasSequence: boolean;
}

const LONGEST_VALUE = 100;
const LAST_NUMBER = /(?<!\d)(\d+)\D*$/;

const gcd = (a: bigint, b: bigint): bigint => (b === 0n ? a : gcd(b, a % b));

/** A condition on the row `t`. */
export function isInRangeSql({ columns }: TableShape, { name, prefix, low, high }: NumberedColumn): string {
  const value = `t.${quoted(name)}`;
  const range = `BETWEEN ${BigInt(low)} AND ${BigInt(high)}`;
  if (prefix === '' && /^(smallint|integer|bigint)$/.test(columns.find((column) => column.name === name)?.type ?? ''))
    return `${value} ${range}`;
  const text = `(${value}::text COLLATE "C")`;
  return `CASE WHEN starts_with(${text}, ${literal(prefix)}) AND length(${text}) <= ${4 * LONGEST_VALUE}
    THEN substring(${text} FROM '([0-9]+)[^0-9]*$')::numeric ${range} END`;
}

/** A unique index says within which rows a number is unique, unless the index is partial or includes a time. */
function isGuarded({ unique, columns }: TableShape, name: string, hasSequence: boolean): boolean {
  const isTime = (part: string | null): boolean => columns.some((column) => column.name === part && isTimeType(column.type));
  return unique.some(
    ({ parts, predicate }) =>
      predicate === 'true' &&
      parts.some(({ column }) => column === name) &&
      (parts.length === 1 || (!hasSequence && !parts.some(({ column }) => isTime(column)))),
  );
}

/** Collects the new values of one table. */
export class ColumnSurvey {
  changedRows = 0;
  hasCollision = false;
  readonly #table: TableShape;
  /** By column. A column is removed at its first value without a number. */
  readonly #series = new Map<number, Series | null>();
  readonly #writers = new Set<number>();

  constructor(table: TableShape) {
    this.#table = table;
    for (const [i, { name, type }] of table.columns.entries())
      if (!isTimeType(type) && type !== 'uuid' && !isForeignKey(table, name) && !isGuarded(table, name, this.#hasSequence(name)))
        this.#series.set(i, null);
  }

  #hasSequence(name: string): boolean {
    return this.#table.sequences.some(({ column }) => column === name);
  }

  add({ kind, row, winnerRow, collidesWith }: RowChange, writer: number): void {
    this.changedRows++;
    this.hasCollision ||= collidesWith !== null;
    for (const [column, known] of this.#series) {
      const value = row?.[column] ?? null;
      if (value === null || (kind !== 'inserted' && winnerRow?.[column] !== null)) continue;
      const match = value.length > LONGEST_VALUE ? null : LAST_NUMBER.exec(value);
      if (match === null) {
        this.#series.delete(column);
        continue;
      }
      const number = BigInt(match[1] as string);
      const series = known ?? { prefix: value.slice(0, match.index), low: number, high: number, step: 0n, rows: 0 };
      while (!value.startsWith(series.prefix)) series.prefix = [...series.prefix].slice(0, -1).join('');
      if (series.step !== 1n) series.step = gcd(series.step, number > series.low ? number - series.low : series.low - number);
      if (number < series.low) series.low = number;
      if (number > series.high) series.high = number;
      series.rows++;
      this.#series.set(column, series);
      this.#writers.add(writer);
    }
  }

  /** The columns whose new values look like a numbering. Several rows of one transaction may have the same number. */
  get candidates(): readonly Candidate[] {
    return [...this.#series].flatMap(([column, series]) => {
      if (series === null) return [];
      const { prefix, low, high, rows } = series;
      const name = this.#table.columns[column]?.name ?? '';
      const step = series.step || 1n;
      const span = Number((high - low) / step) + 1;
      const hasSequence = this.#hasSequence(name);
      const isConsecutive = span <= 2 * rows && 2 * span > Math.min(rows, this.#writers.size);
      return hasSequence || isConsecutive ? [{ name, prefix, low: String(low), high: String(high), step, rows, hasSequence }] : [];
    });
  }
}

/** Keeps the candidates that begin a numbering or continue that of the older rows. It scans the loser's table at most once. */
export async function confirmNumbered(loser: Session, table: Table, { candidates }: ColumnSurvey): Promise<readonly NumberedColumn[]> {
  const count = (column: NumberedColumn): string => `count(*) FILTER (WHERE ${isInRangeSql(table, column)})`;
  const conditions = candidates.map((candidate) => {
    const { low, high, step, rows, hasSequence } = candidate;
    if (hasSequence) return 'true';
    const isFresh = `${count(candidate)} <= ${rows}`;
    if (step === 1n && (low === '1' || low !== high)) return isFresh;
    const previous = String(BigInt(low) - step);
    return `${isFresh} AND ${count({ ...candidate, low: previous, high: previous })} > 0`;
  });
  const needsScan = candidates.some(({ hasSequence }) => !hasSequence);
  const [answers] = needsScan ? await loser.rows(`SELECT ${conditions.join(', ')} FROM ${sourceOf(table)} t`) : [];
  return candidates.filter((_, i) => answers?.[i] !== 'f').map(({ name, prefix, low, high }) => ({ name, prefix, low, high }));
}
