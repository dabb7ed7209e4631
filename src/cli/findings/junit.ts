/** The file of `--junit` for the search of a program. */

import { forPrinting, type Redactor, redactValue } from '../../services/definition/index.ts';
import { describeReviewItem, type JudgedSearch, outcomeLines } from '../../services/findings/index.ts';
import type { DescribedFinding } from '../../services/race-search/index.ts';
import { type CheckOutcome, renderJunitSuite } from '../../verdicts/report/index.ts';
import { HOW_TO_SETTLE } from '../simulate/simulate-report.ts';
import type { ReportedFinding } from './json.ts';

type WrittenFinding = Pick<ReportedFinding, 'text'> & { readonly finding: DescribedFinding };

const describeSearch = (searched: JudgedSearch): readonly string[] => [
  ...(searched.result.reason === undefined ? [] : [searched.result.reason]),
  ...outcomeLines(searched),
];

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
  const failed = reported.map(({ finding: { name, kind, summary, harm = summary }, text }) =>
    testCase(name, {
      verdict: 'violation',
      anomalies: [{ kind, message: harm, operations: [] }],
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
