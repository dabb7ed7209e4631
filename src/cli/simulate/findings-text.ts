/** The findings of a program in the terminal. */
import type { DescribedFinding } from '../../comparison/index.ts';
import { acceptLine, type ExplainedFinding, type Finding, outcomeLines, reviewCount, type SearchOutcome } from '../../programs/index.ts';
import { explanationLines } from '../../report/index.ts';
import type { Subject } from '../../simulation/index.ts';
import { counted, wrapped } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';
import type { PrintedFindings } from './printed-findings.ts';
import { showEngines, showNotTested, showReview, shrunkInWords, tellSmall } from './simulate-report.ts';

const INDENT = '  ';

const foundBy = ({ origin, failure }: Finding): string => (origin === 'seed' ? `seed ${failure.seed}` : 'serial comparison');

/** One line, as soon as the finding is seen. */
export const showNotice = (io: Io, finding: Finding): void => io.out(`found ${finding.name} (${foundBy(finding)})`);

export const showAcceptLine = (io: Io, { name }: DescribedFinding): void => io.out(`If this is intended: ${acceptLine(name)}`);

/** The name, the summary and the details. `position` is for example `1`, or in a file `1 of 3`. */
export function showHeading(io: Io, finding: DescribedFinding, position: string): void {
  io.out(`FINDING ${position}  ${finding.name}`);
  io.out(wrapped(finding.summary, INDENT, io.width));
  for (const line of finding.details) io.out(`${INDENT}${line}`.trimEnd());
}

/** The explanation. A finding of a seed also has the story of its shrunk run. */
export function showRun(io: Io, subject: Subject, { finding, small, seconds, cutShort, run }: ExplainedFinding): void {
  const isOfSeed = finding.origin === 'seed';
  if (isOfSeed && (run !== null || small.attempts > 0)) io.out(`\n${wrapped(shrunkInWords(small, seconds), '', io.width)}`);
  if (cutShort !== null) io.out(wrapped(cutShort, '', io.width));
  if (run === null) return;
  if (isOfSeed) tellSmall(io, subject, small, run);
  else io.out(['', ...(run.explanation === null ? [] : [...explanationLines(run.explanation, io.width), ''])].join('\n'));
}

export function showRerun(io: Io, { origin, failure }: Finding, rerun: string): void {
  io.out(origin === 'seed' ? `Seed ${failure.seed}; again: ${rerun}` : `Again: ${rerun}`);
}

export function showOutcome(io: Io, outcome: SearchOutcome<unknown>, indent: string): void {
  for (const line of outcomeLines(outcome)) io.out(wrapped(line, indent, io.width));
}

export interface Summary<Found> {
  readonly outcome: SearchOutcome<Found>;
  readonly printed: PrintedFindings;
  rerunOf(finding: Found): string;
  /** What was searched, such as `50 seeds`. */
  readonly searched: string;
  readonly notTested: readonly string[];
  readonly engines: Subject['engines'];
}

/** The short list that ends the output, with what has changed since each finding was printed. */
export function showSummary<Found extends DescribedFinding>(io: Io, summary: Summary<Found>): void {
  const { outcome, printed, rerunOf, searched, notTested, engines } = summary;
  const numberOf = (finding: Found): number => printed.numberOf(finding, outcome.findings);
  io.out(`VIOLATION  ${counted(outcome.findings.length, 'finding')} in ${searched}${reviewCount(outcome.review)}`);
  for (const finding of outcome.findings.toSorted((a, b) => numberOf(a) - numberOf(b))) {
    const number = `${INDENT}${numberOf(finding)}. `;
    const indent = ' '.repeat(number.length);
    io.out(number + finding.name);
    io.out(wrapped(finding.summary, indent, io.width));
    for (const line of printed.changesOf(finding, rerunOf(finding))) io.out(indent + line);
  }
  for (const line of printed.withdrawnFrom(outcome)) io.out(wrapped(line, INDENT, io.width));
  showOutcome(io, outcome, INDENT);
  showEngines(io, engines, INDENT);
  showNotTested(io, notTested, INDENT);
  showReview(io, outcome.review);
}
