/** Measured round trips as people have them: a table with a row and a column for each region, or a line for each pair. */
import { LightconeError } from '../../base/core/index.ts';
import { show } from '../../verdicts/scenario/index.ts';
import type { RoundTrip } from './plan.ts';

/** Two measurements of one pair, one from each side, may differ by this factor: they were not made at the same time. */
const ALIKE = 1.25;

export const areAlike = (lowMs: number, highMs: number): boolean => highMs <= lowMs * ALIKE + 1;

const NUMBER = /^-?[\d.,]+(\s*ms)?$/i;
/** Instead of a measurement within a region. */
const NOT_MEASURED = /^(-|[0.,]+(\s*ms)?)?$/i;

interface Cell {
  readonly text: string;
  /** `file:line`. */
  readonly place: string;
}

/** Throws LC_PLAN: a number that is none, a row that is missing, or two measurements that contradict each other. */
export function parseRoundTrips(text: string, source: string): RoundTrip[] {
  const lines = text.replace(/^\uFEFF/, '').split(/\r\n?|\n/);
  const first = lines.find((line) => line.trim() !== '') ?? '';
  const separator = ['\t', ';', ','].find((sign) => first.includes(sign));
  if (separator === undefined) throw refused(`${source}: there are no columns`, source);
  const rows = lines.flatMap((line, i) => {
    const cells = line.split(separator).map((cell): Cell => ({ text: unquoted(cell), place: `${source}:${i + 1}` }));
    return cells.every((cell) => cell.text === '') ? [] : [cells];
  });
  const numberOf = (cell: Cell): number => toMs(cell, separator);
  const [head = [], ...body] = rows;
  const names = head.slice(1).map((cell) => cell.text);
  const known = body.filter((row) => names.includes(row[0]?.text ?? '')).length;
  const isMatrix = known > 0 && (known === body.length || !names.some((name) => NUMBER.test(name)));
  return isMatrix ? fromMatrix(names, body, numberOf, source) : fromPairs(rows, numberOf);
}

const refused = (message: string, source: string): LightconeError => new LightconeError('LC_PLAN', message, { source });
const unquoted = (cell: string): string =>
  cell
    .trim()
    .replace(/^"(.*)"$/, '$1')
    .trim();

/** `81,5` is a number where commas do not separate columns. */
function toMs({ text, place }: Cell, separator: string): number {
  const plain = text.replace(/\s*ms$/i, '');
  const value = Number(separator === ',' ? plain : plain.replace(',', '.'));
  if (plain !== '' && Number.isFinite(value) && value > 0) return value;
  throw refused(`${place}: a round trip must be a number of milliseconds above 0, not ${show(text)}`, place);
}

/** `10,5` in a table with commas between its columns looks like two. */
const DECIMAL_COMMAS = 'where numbers have decimal commas, put semicolons between the columns';

function checkColumns(names: readonly string[], rows: readonly (readonly Cell[])[], source: string): void {
  const twice = names.find((name, i) => name !== '' && names.indexOf(name) !== i);
  if (twice !== undefined) throw refused(`${source}: ${show(twice)} has two columns`, source);
  for (const [name, ...cells] of rows) {
    if (name === undefined) continue;
    if (!names.includes(name.text))
      throw refused(`${name.place}: ${show(name.text)} has a row, but no column: there are ${names.join(', ')}`, source);
    if (cells.slice(names.length).some((cell) => cell.text !== ''))
      throw refused(`${name.place}: there are more numbers than regions in the first line: ${DECIMAL_COMMAS}`, source);
  }
}

function fromMatrix(
  names: readonly string[],
  rows: readonly (readonly Cell[])[],
  numberOf: (cell: Cell) => number,
  source: string,
): RoundTrip[] {
  checkColumns(names, rows, source);
  const measured = new Map<string, { readonly ms: number; readonly place: string }>();
  for (const [name, ...cells] of rows) {
    cells.forEach((cell, i) => {
      const isMissing = names[i] === name?.text ? NOT_MEASURED.test(cell.text) : cell.text === '' || cell.text === '-';
      if (i < names.length && !isMissing) measured.set(`${name?.text}\n${names[i]}`, { ms: numberOf(cell), place: cell.place });
    });
  }
  return names.flatMap((a, i) =>
    names.slice(i).flatMap((b) => {
      const [there, back] = [measured.get(`${a}\n${b}`), measured.get(`${b}\n${a}`)];
      const one = there ?? back;
      if (one === undefined) {
        if (a === b) return [];
        throw refused(`${source}: there is no round trip between ${a} and ${b}`, source);
      }
      const [low, high] = [Math.min(one.ms, back?.ms ?? one.ms), Math.max(one.ms, back?.ms ?? one.ms)];
      if (!areAlike(low, high))
        throw refused(
          `${one.place}: ${a} to ${b} takes ${there?.ms} ms, but ${b} to ${a} ${back?.ms} ms: a round trip is the same from both ends`,
          source,
        );
      return [{ between: [a, b] as const, ms: (low + high) / 2 }];
    }),
  );
}

/** `frankfurt,virginia,88,95`: two regions, median and, if it was measured, p99. A first line without numbers is a heading. */
function fromPairs(rows: readonly (readonly Cell[])[], numberOf: (cell: Cell) => number): RoundTrip[] {
  const isHeading = rows[0]?.slice(2).every((cell) => !/^[\d.,]/.test(cell.text)) === true;
  return rows.slice(isHeading ? 1 : 0).map((row) => {
    const [a, b, ms, p99] = row;
    if (a === undefined || b === undefined || ms === undefined)
      throw refused(`${a?.place}: a line needs two regions and the milliseconds between them`, a?.place ?? '');
    const median = numberOf(ms);
    if (p99 === undefined || p99.text === '') return { between: [a.text, b.text], ms: median };
    const p99Ms = numberOf(p99);
    if (p99Ms < median)
      throw refused(`${a.place}: the p99, ${p99Ms} ms, is less than the median, ${median} ms: ${DECIMAL_COMMAS}`, a.place);
    return { between: [a.text, b.text], ms: median, p99Ms };
  });
}
