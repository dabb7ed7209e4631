/** The files of `--html` and `--junit` for the search of a program. */
import { type JudgedProgram, outcomeLines, type Redactor, redactValue } from '../../programs/index.ts';
import { type CheckOutcome, type ReportDocument, renderJunitSuite } from '../../report/index.ts';
import { filteredHtmlReport, htmlFindings } from '../../report/node/index.ts';
import { explainedDocument } from '../../runner/index.ts';
import type { Subject } from '../../simulation/index.ts';
import type { ReportedFinding } from './findings-json.ts';

function pageOf(subject: Subject, reported: ReportedFinding, isNamed: boolean, redact: Redactor): string | null {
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

/** One finding is its own page. Several get a list that contains their pages. */
export function findingsHtml(subject: Subject, searched: JudgedProgram, reported: readonly ReportedFinding[], redact: Redactor): string {
  const entries = reported.map((one) => ({
    name: redact(one.finding.name),
    summary: redact(one.finding.summary),
    text: redact(one.text),
    page: pageOf(subject, one, reported.length > 1, redact),
  }));
  return (
    (entries.length === 1 ? entries[0]?.page : null) ??
    htmlFindings({ title: subject.name, entries, notes: outcomeLines(searched).map(redact) })
  );
}

function testCase(check: string, result: Pick<CheckOutcome['result'], 'verdict'> & Partial<CheckOutcome['result']>): CheckOutcome {
  return { check, result: { anomalies: [], counterexample: null, stats: {}, ...result }, durationMs: 0 };
}

/** Each finding is a failed test case, and each accepted one is skipped. A last case says whether the search was complete. */
export function findingsJunit(
  file: string,
  searched: JudgedProgram,
  reported: readonly ReportedFinding[],
  seconds: number,
  redact: Redactor,
): string {
  const { result, accepted, left, error, unconfirmed } = searched;
  const failed = reported.map(({ finding: { name, kind, summary }, text }) =>
    testCase(name, {
      verdict: 'violation',
      anomalies: [{ kind, message: summary, operations: [] }],
      counterexample: { operations: [], story: text.split('\n') },
    }),
  );
  const skipped = accepted.map(({ name, reason }) => testCase(name, { verdict: 'skip', reason: `accepted: ${reason}` }));
  const isOpen = result.verdict === 'unknown' || left.length > 0 || error !== undefined || unconfirmed.length > 0;
  const reason = [...(result.reason === undefined ? [] : [result.reason]), ...outcomeLines(searched)].join('\n');
  const search = { ...testCase('search', { verdict: isOpen ? 'unknown' : 'pass', reason }), durationMs: seconds * 1000 };
  return renderJunitSuite({ command: 'lightcone simulate', source: file, cases: redactValue([...failed, ...skipped, search], redact) });
}
