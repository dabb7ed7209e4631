/** The files of `--html` and `--junit` for the search of a program. */
import type { Conclusion } from '../../checkers/index.ts';
import type { DescribedFinding } from '../../comparison/index.ts';
import { describeReviewItem, forPrinting, outcomeLines, type Redactor, redactValue, type SearchOutcome } from '../../programs/index.ts';
import { type CheckOutcome, type ReportDocument, renderJunitSuite } from '../../report/index.ts';
import { filteredHtmlReport, htmlFindings } from '../../report/node/index.ts';
import { explainedDocument } from '../../runner/index.ts';
import type { Subject } from '../../simulation/index.ts';
import type { ReportedFinding } from './findings-json.ts';
import { HOW_TO_SETTLE } from './simulate-report.ts';

export function findingPage(subject: Subject, reported: Omit<ReportedFinding, 'page'>, isNamed: boolean, redact: Redactor): string | null {
  const { finding, small, run, rerun } = reported;
  if (run === null) return null;
  const htmlReport = (page: ReportDocument): string => filteredHtmlReport(page, (data) => redactValue(data, redact));
  const document = explainedDocument(subject, small, run, rerun);
  if (finding.origin === 'seed') return htmlReport(isNamed ? { ...document, title: `${subject.name}: ${finding.name}` } : document);
  // The run alone may break no invariant: what is wrong is its difference from the serial runs.
  const anomalies = [finding.summary, ...finding.details].map((message) => ({ kind: finding.kind, message, operations: [] }));
  const result = { verdict: 'violation', anomalies, counterexample: null, stats: {} } as const;
  return htmlReport({ ...document, title: `${subject.name}: ${finding.name}`, checks: [{ check: finding.kind, result, durationMs: 0 }] });
}

/** A search of either runner, with its verdict. */
export type JudgedSearch<Found = unknown> = SearchOutcome<Found> & { readonly result: Conclusion };

type WrittenFinding = Pick<ReportedFinding, 'text' | 'page'> & { readonly finding: DescribedFinding };

const describeSearch = (searched: JudgedSearch): readonly string[] => [
  ...(searched.result.reason === undefined ? [] : [searched.result.reason]),
  ...outcomeLines(searched),
];

/** One finding is its own page. Several, or items to review, get a list that contains the pages. */
export function findingsHtml(title: string, searched: JudgedSearch, reported: readonly WrittenFinding[], redact: Redactor): string {
  const entries = reported.map((one) => ({
    name: redact(one.finding.name),
    summary: redact(one.finding.summary),
    text: redact(one.text),
    page: one.page,
  }));
  const { result, review = [] } = searched;
  const ownPage = entries.length === 1 && review.length === 0 ? entries[0]?.page : null;
  if (typeof ownPage === 'string') return ownPage;
  return htmlFindings({
    title,
    verdict: result.verdict.toUpperCase(),
    entries,
    notes: describeSearch(searched).map(redact),
    review: { lines: review.map((item) => redact(describeReviewItem(item))), advice: HOW_TO_SETTLE },
  });
}

function testCase(check: string, result: Pick<CheckOutcome['result'], 'verdict'> & Partial<CheckOutcome['result']>): CheckOutcome {
  return { check, result: { anomalies: [], counterexample: null, stats: {}, ...result }, durationMs: 0 };
}

/** Each finding is a failed test case, and each accepted one and each item to review is skipped. A last case says whether the search was complete. */
export function findingsJunit(
  verb: 'simulate' | 'check',
  file: string,
  searched: JudgedSearch,
  reported: readonly WrittenFinding[],
  seconds: number,
  redact: Redactor,
): string {
  const { result, accepted, left, error, unconfirmed, review = [] } = searched;
  const failed = reported.map(({ finding: { name, kind, summary }, text }) =>
    testCase(name, {
      verdict: 'violation',
      anomalies: [{ kind, message: summary, operations: [] }],
      counterexample: { operations: [], story: text.split('\n') },
    }),
  );
  const skipped = accepted.map(({ name, reason }) => testCase(name, { verdict: 'skip', reason: `accepted: ${reason}` }));
  const toReview = review.map((item) =>
    testCase(item.name, { verdict: 'skip', reason: `To review: ${describeReviewItem(item)}\n${HOW_TO_SETTLE}` }),
  );
  const isOpen = result.verdict === 'unknown' || left.length > 0 || error !== undefined || unconfirmed.length > 0;
  const reason = describeSearch(searched).join('\n');
  const search = { ...testCase('search', { verdict: isOpen ? 'unknown' : 'pass', reason }), durationMs: seconds * 1000 };
  return renderJunitSuite({
    command: `lightcone ${verb}`,
    source: file,
    cases: redactValue([...failed, ...toReview, ...skipped, search], forPrinting(redact)),
  });
}
