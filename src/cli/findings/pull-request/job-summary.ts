/** A search as Markdown for the page of a GitHub job. All text of a service is in code spans or blocks, where nothing is markup or a link. */
import { counted } from '../../shell/report.ts';
import { type Alert, type SearchReport, truncate } from './search-report.ts';

/** With these limits a summary stays below GitHub's 1 MiB, also at three bytes for each character. */
const MOST_FINDINGS = 30;
const MOST_BLOCK_CHARACTERS = 8000;
const MOST_SPAN_CHARACTERS = 300;

/** More backticks than the text has in a row. */
const delimiterFor = (text: string, least: number): string =>
  '`'.repeat(Math.max(least, ...(text.match(/`+/g) ?? []).map((run) => run.length + 1)));

/** GitHub's parser does not count long delimiters exactly. */
const breakLongRuns = (text: string): string => text.replace(/`{20}(?=`)/g, '$& ');

export function fenced(text: string): string {
  const shown = truncate(breakLongRuns(text), MOST_BLOCK_CHARACTERS);
  const fence = delimiterFor(shown, 3);
  return `${fence}text\n${shown}\n${fence}`;
}

function span(text: string): string {
  const shown = truncate(breakLongRuns(text), MOST_SPAN_CHARACTERS);
  const delimiter = delimiterFor(shown, 1);
  return `${delimiter} ${shown} ${delimiter}`;
}

const describeFinding = ({ name, headline, place, related, lines }: Alert, index: number): readonly string[] => [
  `### ${index + 1}. ${span(headline)}`,
  `Finding ${span(name)} at ${span(`${place.file}:${place.line}`)}`,
  fenced([...lines, '', ...[place, ...related].map(({ file, line, text }) => `${file}:${line}  ${text}`)].join('\n')),
];

const section = (heading: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [`### ${heading}`, fenced(lines.join('\n'))];

export function renderJobSummary({ title, verdict, gaps, findings, review, notes }: SearchReport): string {
  const toReview = review.map(({ name, headline, lines }) => [`${name}: ${headline}`, ...lines].join('\n  '));
  const further = findings.slice(MOST_FINDINGS).map(({ name }) => name);
  return [
    `## ${verdict.toUpperCase()}: ${counted(findings.length, 'finding')} of ${span(title)}`,
    ...section('Why there is no verdict', verdict === 'unknown' ? gaps : []),
    ...findings.slice(0, MOST_FINDINGS).flatMap(describeFinding),
    ...section(`${further.length} more in the log`, further),
    ...section('To review', toReview),
    ...section('The search', notes),
  ].join('\n\n');
}
