/** Output functions that several commands share: figures as text, and annotations and summaries for GitHub. */
import { appendSummary, isOnGitHub, printAnnotation } from './github.ts';
import type { Io } from './verb.ts';

/** Writes `leadersElected` as `leaders elected`. A unit at the end of the name goes after the value. */
function named(name: string, value: string): string {
  const words = name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  const [, body = words, unit] = /^(.*) (ms|seconds)$/.exec(words) ?? [];
  return unit === undefined ? `${words} ${value}` : `${body} ${value} ${unit === 'seconds' ? 's' : unit}`;
}

/** Rounds a number to a useful precision. */
export const figure = (value: number): string =>
  (Number.isInteger(value) || Math.abs(value) >= 1000 ? Math.round(value) : Number(value.toPrecision(4))).toLocaleString('en-US', {
    maximumSignificantDigits: 15,
  });

export const counted = (count: number, what: string): string => `${figure(count)} ${what}${count === 1 ? '' : 's'}`;

/** Describes the simple fields of a result. Lists and tables appear only with `--json`. */
export function fieldsInWords(fields: { readonly [name: string]: unknown }): string {
  const parts: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value === 'number') parts.push(named(name, figure(value)));
    else if (typeof value === 'boolean') parts.push(named(name, value ? 'yes' : 'no'));
    else if (typeof value === 'string') parts.push(named(name, value));
  }
  return parts.join(', ');
}

/** Annotates the change if GitHub's CI runs the command. */
export function annotate(io: Io, title: string, message: string): void {
  if (isOnGitHub(io)) printAnnotation(io, { level: 'error', title, message });
}

/** Adds Markdown to the job's page on GitHub. */
export function summarise(io: Io, markdown: string): void {
  const path = io.environment.GITHUB_STEP_SUMMARY;
  if (path) appendSummary(io, { path, markdown });
}

/** Quotes a text in Markdown, including any backticks in it. */
export const verbatim = (text: string): string => `\`\`\`\`text\n${text}\n\`\`\`\``;

/** Wraps a text between words. The lines after a number, as in `1. `, begin below its text. */
export function wrapped(text: string, indent: string, width: number): string {
  const [number = ''] = /^\d+\. /.exec(text) ?? [];
  const below = indent + ' '.repeat(number.length);
  const lines: string[] = [];
  let line = indent + number;
  for (const word of text.slice(number.length).split(' ')) {
    if (line.length > below.length && line.length + word.length + 1 > width) {
      lines.push(line);
      line = below;
    }
    line += line.length > below.length ? ` ${word}` : word;
  }
  return [...lines, line].join('\n');
}

/** A text whose long lines are wrapped, each below itself. Lines with a command stay whole, so that they can be copied. */
export const fitted = (text: string, width: number): string =>
  text
    .split('\n')
    .map((line) => {
      if (line.length <= width || line.includes('npx ')) return line;
      const indent = /^ */.exec(line)?.[0] ?? '';
      return indent + wrapped(line.trimStart(), `${indent}  `, width).trimStart();
    })
    .join('\n');

/** The width that a text next to its name needs. Below it, the text goes on a line of its own. */
const LEAST_TEXT = 40;
const BELOW = 6;

/** Rows of a name and a text. A text that does not fit next to its name wraps in its own column, or starts below the name. */
export function inColumns(rows: readonly (readonly [name: string, text: string])[], width: number): string {
  const indent = Math.max(0, ...rows.map(([name]) => name.length)) + 4;
  const fits = rows.every(([, text]) => indent + text.length <= width);
  const isBeside = fits || width - indent >= LEAST_TEXT;
  return rows
    .map(([name, text]) => {
      const start = `  ${name}`;
      if (text === '') return start;
      const shown = wrapped(text, ' '.repeat(isBeside ? indent : BELOW), width);
      return isBeside ? start.padEnd(indent) + shown.slice(indent) : `${start}\n${shown}`;
    })
    .join('\n');
}
