/** Records of benchmarks: the figures, the machine and the commit, and the verdict on each bar. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ComparedTiming } from '../bench/against/ratios.ts';
import { COUNTED_UNITS, type Figure, RATIO_UNITS } from '../bench/measure.ts';
import { root } from './modules.ts';

export interface Origin {
  /** ISO 8601, UTC. */
  readonly date: string;
  /** The commit, with `+` behind it when the tree had changes of its own. */
  readonly commit: string;
  readonly machine: {
    readonly cpu: string;
    readonly cores: number;
    readonly memoryGiB: number;
    readonly platform: string;
    readonly node: string;
  };
}

export interface BenchRecord extends Origin {
  readonly name: string;
  readonly figures: readonly Figure[];
  /** With the baseline release. It has an origin of its own, because `--only-timings` keeps the figures. */
  readonly comparison?: Origin & { readonly timings: readonly ComparedTiming[] };
}

/** A figure or a timing as text. */
export interface Row {
  readonly metric: string;
  readonly value: string;
  /** The other commit's value of a timing. */
  readonly reference: string;
  readonly ratio: string;
  readonly bar: string;
  readonly verdict: 'met' | 'MISSED' | 'not measured' | '';
  readonly note: string;
}

const records = join(root, 'bench', 'records');
const UNITS_WITH_BAR: readonly string[] = [...COUNTED_UNITS, ...RATIO_UNITS];

const number = (value: number): string =>
  Number.isInteger(value) ? value.toLocaleString('en-US') : value.toLocaleString('en-US', { maximumSignificantDigits: 4 });

const quantity = (value: number | null, unit: string): string => (value === null ? '' : `${number(value)} ${unit}`);

function judge(value: number | null, bar: string | undefined): Pick<Row, 'bar' | 'verdict'> {
  if (bar === undefined) return { bar: '', verdict: '' };
  const [, relation, digits] = /^(>=|<=|=) *([0-9][0-9_,]*(?:\.[0-9]+)?)$/.exec(bar) ?? [];
  if (digits === undefined) throw new Error(`a bar is >=, <= or = and a number, not ${JSON.stringify(bar)}`);
  const limit = Number(digits.replace(/[_,]/g, ''));
  const text = `${relation} ${number(limit)}`;
  if (value === null) return { bar: text, verdict: 'not measured' };
  const isMet = relation === '>=' ? value >= limit : relation === '<=' ? value <= limit : value === limit;
  return { bar: text, verdict: isMet ? 'met' : 'MISSED' };
}

/** Throws on a malformed bar, and on a bar in a unit that may depend on the machine's speed. */
export function rowOfFigure({ metric, value, unit, bar, note = '' }: Figure): Row {
  if (bar !== undefined && !UNITS_WITH_BAR.includes(unit) && !unit.startsWith('times '))
    throw new Error(
      `"${metric}" has a bar in "${unit}": make a time a ratio or a Timing, or add a unit that counts to COUNTED_UNITS in bench/measure.ts`,
    );
  return { metric, value: quantity(value, unit), reference: '', ratio: '', ...judge(value, bar), note };
}

/** A difference below the resolution is judged as the ratio 1, which is not the ratio of the two values. */
function ratioText({ value, reference, ratio }: ComparedTiming): string {
  if (ratio === undefined) return '';
  return ratio === 1 && value !== reference ? 'within noise' : `${ratio.toFixed(3)}x`;
}

export function rowOfTiming(timing: ComparedTiming): Row {
  const { metric, value, unit, reference, ratio, bar, note = '' } = timing;
  return {
    metric,
    value: quantity(value, unit),
    reference: reference === undefined ? '' : number(reference),
    ratio: ratioText(timing),
    ...judge(ratio ?? null, bar),
    note,
  };
}

/** Lines for the terminal. */
export function table(rows: readonly Row[]): string[] {
  const columns = ['metric', 'value', 'reference', 'ratio', 'bar', 'verdict', 'note'] as const;
  const labelled = rows.map((row) => ({ ...row, reference: row.reference && `against ${row.reference}` }));
  const widths = columns
    .map((column) => ({ column, width: Math.max(0, ...labelled.map((row) => row[column].length)) }))
    .filter(({ width }) => width > 0);
  return labelled.map((row) =>
    widths
      .map(({ column, width }) => row[column].padEnd(width))
      .join('  ')
      .trimEnd(),
  );
}

/** The file of a benchmark's newest record; a new run overwrites it. */
export const recordFile = (name: string): string => join(records, `${name}.json`);

/** The newest record of each benchmark, by name. */
export function newestRecords(): BenchRecord[] {
  const files = existsSync(records) ? readdirSync(records).filter((file) => file.endsWith('.json')) : [];
  return files.sort().map((file) => JSON.parse(readFileSync(join(records, file), 'utf8')) as BenchRecord);
}
