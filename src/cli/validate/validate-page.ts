/** The HTML report of the suite in the words of the terminal. JSON and JUnit keep the stable names of the tests. */
import type { TestResult } from '../../clusters/suites/index.ts';
import type { CheckOutcome, ReportDocument } from '../../verdicts/report/index.ts';
import { says, summaryInWords, titleOf } from './validate-words.ts';

function titled(outcome: CheckOutcome, result: TestResult): CheckOutcome {
  const limits = (result.notTested ?? []).map((limit) => `not tested: ${limit}`);
  const reason = [result.reason, result.verdict === 'SKIP' ? '' : says(result), ...limits].filter(Boolean).join('; ');
  const anomalies = outcome.result.anomalies.map((anomaly) => ({ ...anomaly, kind: titleOf(anomaly.kind) }));
  return { ...outcome, check: titleOf(outcome.check), result: { ...outcome.result, anomalies, reason } };
}

/** `document` has one check for each of `results`. */
export function validationPage(document: ReportDocument, name: string, results: readonly TestResult[]): ReportDocument {
  const shown = document.environment['timeline of'];
  return {
    ...document,
    summary: summaryInWords(name, results),
    checks: document.checks.map((outcome, i) => titled(outcome, results[i] as TestResult)),
    environment: { ...document.environment, ...(shown === undefined ? {} : { 'timeline of': titleOf(shown) }) },
  };
}
