/** The remedies of a finding as text. */
import { firstLines, wrap } from '../../verdicts/report/index.ts';
import type { Remedy } from '../race-search/index.ts';

const ORDER: readonly Remedy['status'][] = ['works', 'pending', 'not-tried', 'fails'];
const FAILED_LINES = 2;

export const sortRemedies = (remedies: readonly Remedy[]): readonly Remedy[] =>
  remedies.toSorted((a, b) => ORDER.indexOf(a.status) - ORDER.indexOf(b.status));

/** Those that work come first. One that is still `pending` counts as not tried. Code and queries are never wrapped. */
export function remedyLines(remedies: readonly Remedy[], width: number, indent = ''): readonly string[] {
  const inner = `${indent}  `;
  const paragraph = (text: string): readonly string[] => (text === '' ? [] : wrap(inner, text, inner, width));
  const verbatim = (line: string): string => `${inner}  ${line}`;
  return sortRemedies(remedies).flatMap(({ kind, status, advice, code, result, query }) => {
    if (status === 'fails')
      return firstLines(wrap(indent, `Not recommended (${kind.replaceAll('-', ' ')}): ${result}`, inner, width), FAILED_LINES, width);
    return [
      ...wrap(indent, `Remedy (${status === 'works' ? 'tried, works' : 'not tried'}): ${advice}`, inner, width),
      ...code.map(verbatim),
      ...paragraph(result),
      ...(query === undefined ? [] : [...paragraph('To find the rows that already break it:'), verbatim(query)]),
    ];
  });
}

/** The best remedy, for the short report. Empty if every remedy failed. */
export function bestRemedyLines(remedies: readonly Remedy[], width: number, indent = ''): readonly string[] {
  const [best] = sortRemedies(remedies);
  if (best === undefined || best.status === 'fails') return [];
  const { status, advice, inFramework, followUp, code } = best;
  const text = [advice, inFramework, followUp].filter((sentence) => sentence !== undefined).join(' ');
  return [
    ...wrap(indent, `Remedy (${status === 'works' ? 'tried, works' : 'not tried'}): ${text}`, `${indent}  `, width),
    ...(inFramework === undefined ? code.map((line) => `${indent}    ${line}`) : []),
  ];
}
