/** The file of `--junit` for the search of a program. */
import { forPrinting, redactValue } from '../../services/definition/index.ts';
import { describeReviewItem, type JudgedSearch, outcomeLines } from '../../services/findings/index.ts';
import { type CheckOutcome, renderJunitSuite } from '../../verdicts/report/index.ts';
import type { Io } from '../shell/verb.ts';
import { wholeLayout } from './finding-layout.ts';
import type { Report } from './report.ts';
import { findingText, HOW_TO_SETTLE } from './text.ts';

const describeSearch = (searched: JudgedSearch): readonly string[] => [
  ...(searched.result.reason === undefined ? [] : [searched.result.reason]),
  ...outcomeLines(searched),
];

function testCase(check: string, result: Pick<CheckOutcome['result'], 'verdict'> & Partial<CheckOutcome['result']>): CheckOutcome {
  return { check, result: { anomalies: [], counterexample: null, stats: {}, ...result }, durationMs: 0 };
}

/** Each finding is a failed test case, and each accepted one and each item to review is skipped. A last case says whether the search was complete. */
export function findingsJunit(report: Report, io: Io): string {
  const { verb, file, judged, findings, seconds, redact } = report;
  const { result, accepted, left, error, unconfirmed, review = [] } = judged;
  const failed = findings.map((reported, index) => {
    const { name, kind, summary, harm = summary } = reported.finding;
    const text = findingText(io, report, reported, `${index + 1} of ${findings.length}`, wholeLayout(io));
    return testCase(name, {
      verdict: 'violation',
      anomalies: [{ kind, message: harm, operations: [] }],
      counterexample: { operations: [], story: text.split('\n') },
    });
  });
  const skipped = accepted.map(({ name, reason }) => testCase(name, { verdict: 'skip', reason: `accepted: ${reason}` }));
  const toReview = review.map((item) =>
    testCase(item.name, { verdict: 'skip', reason: `To review: ${describeReviewItem(item)}\n${HOW_TO_SETTLE}` }),
  );
  const isOpen = result.verdict === 'unknown' || left.length > 0 || error !== undefined || unconfirmed.length > 0;
  const reason = describeSearch(judged).join('\n');
  const search = { ...testCase('search', { verdict: isOpen ? 'unknown' : 'pass', reason }), durationMs: seconds * 1000 };
  return renderJunitSuite({
    command: `lightcone ${verb}`,
    source: file,
    cases: redactValue([...failed, ...toReview, ...skipped, search], forPrinting(redact)),
  });
}
