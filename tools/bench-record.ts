/** Records of benchmarks: the figures, the machine and the commit. bench/README.md is generated from them. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Figure } from '../bench/measure.ts';
import { root } from './modules.ts';

export interface BenchRecord {
  readonly name: string;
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
  readonly figures: readonly Figure[];
}

const records = join(root, 'bench', 'records');

/** Whether a figure meets its bar; null without one. Throws on a bar that is none. */
export function meets({ value, bar }: Figure): boolean | null {
  if (bar === undefined) return null;
  const match = /^(>=|<=|=) *([0-9][0-9_,]*(?:\.[0-9]+)?)$/.exec(bar);
  if (match === null) throw new Error(`a bar is >=, <= or = and a number, not ${JSON.stringify(bar)}`);
  const limit = Number(match[2]?.replace(/[_,]/g, ''));
  return match[1] === '>=' ? value >= limit : match[1] === '<=' ? value <= limit : value === limit;
}

export const number = (value: number): string =>
  Number.isInteger(value) ? value.toLocaleString('en-US') : value.toLocaleString('en-US', { maximumSignificantDigits: 4 });

const barText = ({ bar }: Figure): string =>
  bar === undefined ? '' : bar.replace(/[0-9][0-9_,.]*/, (digits) => number(Number(digits.replace(/[_,]/g, ''))));

const verdict = (figure: Figure): string => ({ true: 'met', false: 'MISSED', null: '' })[`${meets(figure)}`];

/** Lines for the terminal. */
export function table(figures: readonly Figure[]): string[] {
  const rows = figures.map((figure) => [
    figure.metric,
    number(figure.value),
    figure.unit,
    barText(figure),
    verdict(figure),
    figure.note ?? '',
  ]);
  const width = (i: number): number => Math.max(0, ...rows.map((row) => row[i]?.length ?? 0));
  return rows.map((row) =>
    row
      .map((cell, i) => (i === 1 ? cell.padStart(width(i)) : cell.padEnd(width(i))))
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

export function benchPage(newest: readonly BenchRecord[]): string {
  const lines = [
    '# Benchmarks',
    '',
    '`npm run bench` runs all benchmarks, `npm run bench -- NAME...` the named ones, each in a process of its own. A run writes',
    '`records/NAME.json`, which holds the newest figures, and then this page. Tests do not assert the figures, because machines',
    'differ. A benchmark is a file in this folder that exports `name` and `run()`; `run` returns `Figure`s (`measure.ts`).',
    'The methods of `real-bugs` and `zoo`, and how to run parts of them, are in the repository, in the `README.md` of their folders in `bench`.',
  ];
  for (const { name, date, commit, machine, figures } of newest) {
    lines.push(
      '',
      `## ${name}`,
      '',
      `${date.slice(0, 10)}, commit ${commit}, ${machine.cpu} (${machine.cores} cores), Node.js ${machine.node}`,
      '',
    );
    lines.push('| metric | value | bar | |', '|---|---:|---|---|');
    for (const figure of figures) {
      const note = figure.note === undefined ? '' : `<br>${figure.note}`;
      lines.push(`| ${figure.metric}${note} | ${number(figure.value)} ${figure.unit} | ${barText(figure)} | ${verdict(figure)} |`);
    }
  }
  return `${lines.join('\n')}\n`;
}
