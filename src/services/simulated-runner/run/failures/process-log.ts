/** The end of what a process has printed, for the report of a start or a setup that failed. */
import { stripVTControlCharacters } from 'node:util';
import type { Life } from '../../runtime/process/life.ts';

const MOST_LINES = 30;
const LONGEST_LINE = 500;
const LONGEST_TEXT = 20_000;
/** A logged error is mostly frames of packages, which would push its message out of the report. */
const FOREIGN_FRAME = /^\s+at .*(node_modules\/|node:|<anonymous>\)?$)/;

export const shortenLine = (line: string): string => (line.length > LONGEST_LINE ? `${line.slice(0, LONGEST_LINE)}...` : line);

/** Without colours, empty lines and control characters. */
export const plainLines = (text: string): readonly string[] =>
  stripVTControlCharacters(text.length > 2 * LONGEST_TEXT ? `${text.slice(0, LONGEST_TEXT)}\n...\n${text.slice(-LONGEST_TEXT)}` : text)
    .split(/[\r\n]/)
    .map((line) => line.replace(/\p{Cc}/gu, ' ').trimEnd())
    .filter((line) => line !== '');

export function lastLines(texts: readonly string[]): readonly string[] {
  const lines = texts.flatMap(plainLines).filter((line) => !FOREIGN_FRAME.test(line));
  return lines
    .filter((line, i) => line !== lines[i - 1])
    .slice(-MOST_LINES)
    .map(shortenLine);
}

export const logOf = (life: Life): readonly string[] => lastLines(life.recentPrints);
