/**
 * Finds columns that number their rows without a unique index, such as an invoice number from `max() + 1`. No constraint notices
 * that the winner has given out the same value, so a reapply looks for it. A column counts if a sequence fills it, or if the loser's
 * new values are nearly consecutive and no older row has them, in the whole table or within a scope, unless they prove to be amounts.
 * A scope that no column shows is recognised by the counts of the numbers.
 */
import type { Row, Session } from '../session.ts';
import { literal, quoted } from '../sql-text.ts';
import { sourceOf, type Table } from '../tables.ts';
import { areAmounts, FEWEST_AMOUNTS } from './amounts.ts';
import { hasHiddenScopes, type NewNumbers } from './hidden-scopes.ts';
import { findScopes, SCOPE_LENGTH, type Scope } from './scopes.ts';
import { isForeignKey, type RowChange, type TableShape } from './table-identifiers.ts';
import { isTimeType, LONGEST_SERIAL, serialOf } from './tokens.ts';

/** The loser's new values begin with `prefix`, and their last numbers lie from `low` to `high`. */
export interface NumberedColumn {
  readonly name: string;
  readonly prefix: string;
  readonly low: string;
  readonly high: string;
  /** Equal values collide only if their rows share one of these. Absent: they always do. */
  readonly scopes?: readonly Scope[];
}

interface Series {
  prefix: string;
  low: bigint;
  high: bigint;
  /** The greatest common divisor of the differences. */
  step: bigint;
  rows: number;
  sum: bigint;
  /** The rows with the highest numbers, which the fewest other scopes have reached. */
  samples: { readonly number: bigint; readonly row: Row }[];
}

interface Candidate extends NumberedColumn {
  readonly step: bigint;
  readonly rows: number;
  readonly hasSequence: boolean;
}

const SAMPLES = 8;

const gcd = (a: bigint, b: bigint): bigint => (b === 0n ? a : gcd(b, a % b));

/** The last number of the column in the row `t`, or null if its value has another prefix. */
function numberSql({ columns }: TableShape, { name, prefix }: NumberedColumn): string {
  const value = `t.${quoted(name)}`;
  if (prefix === '' && /^(smallint|integer|bigint)$/.test(columns.find((column) => column.name === name)?.type ?? '')) return value;
  const text = `(${value}::text COLLATE "C")`;
  return `CASE WHEN starts_with(${text}, ${literal(prefix)}) AND length(${text}) <= ${4 * LONGEST_SERIAL}
    THEN substring(${text} FROM '([0-9]+)[^0-9]*$')::numeric END`;
}

/** A condition on the row `t`. */
export const isInRangeSql = (table: TableShape, column: NumberedColumn): string =>
  `${numberSql(table, column)} BETWEEN ${BigInt(column.low)} AND ${BigInt(column.high)}`;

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
  readonly #table: TableShape;
  /** By column. Null: no new value has a number. */
  readonly #series = new Map<number, Series | null>();
  /** The transactions and the count of the rows that have a number in any column. */
  readonly #writers = new Set<number>();
  #numberedRows = 0;

  constructor(table: TableShape) {
    this.#table = table;
    for (const [i, { name, type }] of table.columns.entries())
      if (!isTimeType(type) && type !== 'uuid' && !isForeignKey(table, name) && !isGuarded(table, name, this.#hasSequence(name)))
        this.#series.set(i, null);
  }

  #hasSequence(name: string): boolean {
    return this.#table.sequences.some(({ column }) => column === name);
  }

  add({ kind, row, winnerRow }: RowChange, writer: number): void {
    this.changedRows++;
    let hasNumber = false;
    for (const [column, known] of this.#series) {
      const value = row?.[column] ?? null;
      const serial = serialOf(value);
      if (row === null || value === null || serial === null) continue;
      if (kind !== 'inserted' && (winnerRow === null || serialOf(winnerRow[column] ?? null) !== null)) continue;
      const { prefix, number } = serial;
      const series: Series = known ?? { prefix, low: number, high: number, step: 0n, rows: 0, sum: 0n, samples: [] };
      if (number > (series.samples[SAMPLES - 1]?.number ?? 0n)) {
        const sample = { number, row: row.map((text) => text?.slice(0, SCOPE_LENGTH) ?? null) };
        series.samples = [...series.samples, sample].sort((a, b) => Number(b.number - a.number)).slice(0, SAMPLES);
      }
      while (!value.startsWith(series.prefix)) series.prefix = [...series.prefix].slice(0, -1).join('');
      if (series.step !== 1n) series.step = gcd(series.step, number > series.low ? number - series.low : series.low - number);
      if (number < series.low) series.low = number;
      if (number > series.high) series.high = number;
      series.rows++;
      series.sum += number;
      this.#series.set(column, series);
      hasNumber = true;
    }
    if (!hasNumber) return;
    this.#writers.add(writer);
    this.#numberedRows++;
  }

  /** At least this many transactions have written a number into the column. */
  fewestWritersOf(name: string): number {
    const rows = this.#series.get(this.#table.columns.findIndex((column) => column.name === name))?.rows ?? 0;
    return this.#writers.size - (this.#numberedRows - rows);
  }

  /** Every column whose new values have numbers, with some of its new rows. */
  *sampled(): Generator<readonly [NumberedColumn, readonly Row[], NewNumbers]> {
    for (const [index, series] of this.#series) {
      if (series === null) continue;
      const { prefix, low, high, rows, sum, samples } = series;
      const column = { name: this.#table.columns[index]?.name ?? '', prefix, low: String(low), high: String(high) };
      yield [column, samples.map(({ row }) => row), { sql: numberSql(this.#table, column), high, rows, sum }];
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
async function confirmCandidates(loser: Session, table: Table, { candidates }: ColumnSurvey): Promise<readonly NumberedColumn[]> {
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

/** `hasOnlyInserts`: the loser's WAL shows that it has neither updated nor deleted a row of the table since the fork. */
export async function confirmNumbered(
  loser: Session,
  table: Table,
  survey: ColumnSurvey,
  hasOnlyInserts: boolean,
): Promise<readonly NumberedColumn[]> {
  const confirmed = await confirmCandidates(loser, table, survey);
  // A numbering may continue that of another partition, which the table's own rows do not show.
  const showsHistory = hasOnlyInserts && table.root === table.oid && survey.changedRows >= FEWEST_AMOUNTS;
  const numbered: NumberedColumn[] = [];
  for (const [column, samples, added] of survey.sampled()) {
    const { name, low, high } = column;
    const isConfirmed = confirmed.some((other) => other.name === name);
    const mayBeAmounts = showsHistory && !table.sequences.some((sequence) => sequence.column === name);
    const scopes = isConfirmed && !mayBeAmounts ? [] : await findScopes(loser, table, name, samples);
    if (!isConfirmed && scopes.length === 0) {
      if (await hasHiddenScopes(loser, table, added)) numbered.push(column);
      continue;
    }
    const isInRange = `(${isInRangeSql(table, column)} OR t.${quoted(name)} BETWEEN -${high} AND -${low})`;
    const suspect = { name, isInRange, scopes, fewestWriters: survey.fewestWritersOf(name) };
    if (mayBeAmounts && (await areAmounts(loser, table, suspect))) continue;
    numbered.push(isConfirmed ? column : { ...column, scopes });
  }
  return numbered;
}
