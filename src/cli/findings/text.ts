/** The findings of a program in the terminal. */

import { outcomeLines, placesOfCause, remedyLines, reviewCount, type SearchOutcome } from '../../services/findings/index.ts';
import { acceptLine, type DescribedFinding, headlineOf } from '../../services/race-search/index.ts';
import type { Finding } from '../../services/simulated-runner/index.ts';
import type { Subject } from '../../simulator/index.ts';
import { counted, wrapped } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';
import { showEngines, showNotTested, showReview } from '../simulate/simulate-report.ts';
import type { Layout } from './finding-layout.ts';
import type { PrintedFindings } from './printed-findings.ts';

const INDENT = '  ';
const HOW_TO_CHECK_A_FIX = "To check a fix, run its finding's command. --write-test FILE makes it a test.";

const foundBy = ({ origin, failure }: Finding): string => (origin === 'seed' ? `seed ${failure.seed}` : 'serial comparison');

/** One line, as soon as the finding is seen. */
export const showNotice = (io: Io, finding: Finding): void => io.out(`found ${finding.name} (${foundBy(finding)})`);

export const showAcceptLine = (io: Io, { name }: DescribedFinding): void => io.out(`If this is intended: ${acceptLine(name)}`);

export function showRerun(io: Io, { origin, failure }: Finding, rerun: string): void {
  io.out(origin === 'seed' ? `Seed ${failure.seed}; again: ${rerun}` : `Again: ${rerun}`);
}

export function showOutcome(io: Io, outcome: SearchOutcome<unknown>, indent: string): void {
  for (const line of outcomeLines(outcome)) io.out(wrapped(line, indent, io.width));
}

export interface Summary<Found> {
  readonly outcome: SearchOutcome<Found>;
  readonly printed: PrintedFindings;
  readonly layout: Layout;
  rerunOf(finding: Found): string;
  /** What was searched, such as `50 seeds`. */
  readonly searched: string;
  readonly notTested: readonly string[];
  readonly engines: Subject['engines'];
}

/** The short list that ends the output, with what has changed since each finding was printed. */
export function showSummary<Found extends DescribedFinding>(io: Io, summary: Summary<Found>): void {
  const { outcome, printed, layout, rerunOf, searched, notTested, engines } = summary;
  const numberOf = (finding: Found): number => printed.numberOf(finding, outcome.findings);
  io.out(`VIOLATION  ${counted(outcome.findings.length, 'finding')} in ${searched}${reviewCount(outcome.review)}`);
  for (const finding of outcome.findings.toSorted((a, b) => numberOf(a) - numberOf(b))) {
    const number = `${INDENT}${numberOf(finding)}. `;
    const indent = ' '.repeat(number.length);
    io.out(number + finding.name);
    io.out(wrapped(headlineOf(finding), indent, io.width));
    const places = placesOfCause(finding);
    if (places.length > 0) io.out(wrapped(`at ${places.join(' and ')}`, indent, io.width));
    for (const line of printed.changesOf(finding, rerunOf(finding))) io.out(indent + line);
    for (const line of remedyLines(printed.unprintedRemedies(finding, layout), io.width, indent)) io.out(line);
  }
  for (const line of printed.withdrawnFrom(outcome)) io.out(wrapped(line, INDENT, io.width));
  io.out(wrapped(HOW_TO_CHECK_A_FIX, INDENT, io.width));
  showOutcome(io, outcome, INDENT);
  showEngines(io, engines, INDENT);
  showNotTested(io, notTested, INDENT);
  showReview(io, outcome.review);
}
