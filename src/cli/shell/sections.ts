/** A short report of sections with tables, as text for a terminal or as Markdown. */
import { wrapped } from './report.ts';

export interface Table {
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

export interface Section {
  readonly title: string;
  /** It belongs to the section before it, and gets no link in a page's navigation. */
  readonly isDetail?: boolean;
  readonly table?: Table;
  readonly lines?: readonly string[];
}

/** What a page says first. */
export interface ReportVerdict {
  readonly verdict: 'pass' | 'violation' | 'unknown';
  readonly lines: readonly string[];
}

/** What a command found out, for people and for programs. */
export interface Report {
  readonly headline: string;
  readonly verdict?: ReportVerdict;
  readonly sections: readonly Section[];
  readonly json: unknown;
  readonly exit: number;
}

export const isText = ({ rows }: Table, column: number): boolean => column === 0 || rows.some((row) => /^[^\d-]/.test(row[column] ?? ''));

/** The first column is aligned to the left, figures to the right. */
export function tableLines({ head, rows }: Table): string[] {
  const all = [head, ...rows];
  const widths = head.map((_, i) => Math.max(...all.map((row) => (row[i] ?? '').length)));
  const cell = (text: string, i: number): string =>
    isText({ head, rows }, i) ? text.padEnd(widths[i] as number) : text.padStart(widths[i] as number);
  return all.map((row) => `  ${head.map((_, i) => cell(row[i] ?? '', i)).join('  ')}`.trimEnd());
}

export const sectionsAsText = (headline: string, sections: readonly Section[], width: number): string =>
  [
    wrapped(headline, '', width),
    ...sections.map(({ title, table, lines = [] }) =>
      [
        title,
        ...(table === undefined ? [] : tableLines(table)),
        ...lines.map((line) => (line.includes('`redis-cli ') ? `  ${line}` : wrapped(line, '  ', width))),
      ].join('\n'),
    ),
  ].join('\n\n');

export const isNumbered = (line: string): boolean => /^\d+\. /.test(line);

/** Names in a plan are a user's: they must stay text. */
const escaped = (text: string): string => text.replace(/[\\`*_{}[\]<>|#]/g, (sign) => `\\${sign}`).replace(/\s+/g, ' ');

export const sectionsAsMarkdown = (headline: string, sections: readonly Section[]): string => {
  const row = (cells: readonly string[]): string => `| ${cells.map(escaped).join(' | ')} |`;
  const parts = sections.map(({ title, table, lines = [] }) =>
    [
      `## ${escaped(title)}`,
      ...(table === undefined ? [] : [[row(table.head), `|${'---|'.repeat(table.head.length)}`, ...table.rows.map(row)].join('\n')]),
      ...(lines.length === 0 ? [] : [lines.map((line) => `${isNumbered(line) ? '' : '* '}${escaped(line)}`).join('\n')]),
    ].join('\n\n'),
  );
  return [escaped(headline), ...parts].join('\n\n');
};
