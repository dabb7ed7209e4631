/** The remedies of a finding as text. */
import { firstLines, wrap } from '../../verdicts/report/index.ts';
import type { Remedy } from '../race-search/index.ts';

const ORDER: readonly Remedy['status'][] = ['works', 'pending', 'not-tried', 'fails'];
const FAILED_LINES = 2;

export const sortRemedies = (remedies: readonly Remedy[]): readonly Remedy[] =>
  remedies.toSorted((a, b) => ORDER.indexOf(a.status) - ORDER.indexOf(b.status));

export const wholeAdviceOf = ({ advice, inFramework, followUp }: Remedy): string =>
  [advice, inFramework, followUp].filter(Boolean).join(' ');

/** Returns the advice, then its SQL, unwrapped. Omits SQL that the advice quotes or that a framework setting replaces. */
function adviceLines(remedy: Remedy, width: number, indent: string): readonly string[] {
  const { status, advice, inFramework = '' } = remedy;
  const code = remedy.code.filter((line) => !advice.includes(line) && !(/ISOLATION LEVEL/.test(line) && /isolation/i.test(inFramework)));
  const label = `Remedy (${status === 'works' ? 'tried, works' : 'not tried'})`;
  const lines = wrap(indent, `${label}: ${wholeAdviceOf(remedy)}`, `${indent}  `, width);
  return [...lines, ...code.map((line) => `${indent}    ${line}`)];
}

/** Working remedies come first. A `pending` remedy is shown as not tried. */
export function remedyLines(remedies: readonly Remedy[], width: number, indent = ''): readonly string[] {
  const inner = `${indent}  `;
  const paragraph = (text: string): readonly string[] => (text === '' ? [] : wrap(inner, text, inner, width));
  return sortRemedies(remedies).flatMap((remedy) => {
    const { kind, status, result, query } = remedy;
    const warning = `Not recommended for this race (${kind.replaceAll('-', ' ')}): ${result}`;
    if (status === 'fails') return firstLines(wrap(indent, warning, inner, width), FAILED_LINES, width);
    const duplicates = query === undefined ? [] : [...paragraph('To find the rows that already break it:'), `${inner}  ${query}`];
    return [...adviceLines(remedy, width, indent), ...paragraph(result), ...duplicates];
  });
}

/** The best remedy, for the short report. Empty if the finding has no remedy. */
export function bestRemedyLines(remedies: readonly Remedy[], width: number, indent = ''): readonly string[] {
  const [best] = sortRemedies(remedies);
  if (best === undefined) return [];
  if (best.status !== 'fails') return adviceLines(best, width, indent);
  return wrap(indent, 'No tried remedy works (see --verbose). Change the code so that these steps cannot overlap.', `${indent}  `, width);
}
