/** The result of the suite for the HTML report. The page shows all verdicts, and the timeline of the run that matters most. */
import type { Verdict } from '../../../verdicts/checkers/index.ts';
import type { CheckOutcome, ReportDocument } from '../../../verdicts/report/index.ts';
import { buildView } from '../../../verdicts/trace/index.ts';
import { ownVersions } from '../html-sources.ts';
import { evidenceFor, type TestResult, type TestVerdict, type ValidationReport, worst } from './result.ts';

const verdicts: { readonly [V in TestVerdict]: Verdict } = { PASS: 'pass', FAIL: 'violation', UNKNOWN: 'unknown', SKIP: 'skip' };

/** Operations can be cited only for the result whose run is shown. */
function outcomeOf(result: TestResult, isShown: boolean, durationMs: number): CheckOutcome {
  const { test, verdict, fields, notTested } = result;
  const reason = result.reason ?? (notTested === undefined ? undefined : `not tested: ${notTested.join('; ')}`);
  const check = isShown ? evidenceFor(result)?.check : undefined;
  const cited = check?.verdict === 'violation' ? check : undefined;
  const own = verdict === 'FAIL' && reason !== cited?.anomalies[0]?.message ? [{ kind: test, message: reason ?? '', operations: [] }] : [];
  const stats = Object.fromEntries(Object.entries(fields).filter((field): field is [string, number] => typeof field[1] === 'number'));
  return {
    check: test,
    durationMs,
    result: {
      verdict: verdicts[verdict],
      anomalies: [...own, ...(cited?.anomalies ?? [])],
      counterexample: cited?.counterexample ?? null,
      stats,
      ...(reason === undefined || verdict === 'FAIL' ? {} : { reason }),
    },
  };
}

/** `durationsMs`: the wall time of each test. */
export function validationDocument(
  { target, results, seed, rerun, engines }: ValidationReport,
  facts: { readonly [name: string]: string },
  durationsMs: readonly number[],
): ReportDocument {
  const verdict = worst(results.map((result) => result.verdict));
  const recorded = results.filter((result) => evidenceFor(result) !== undefined);
  const shown = recorded.findLast((result) => result.verdict === verdict) ?? recorded.at(-1);
  return {
    title: `Validation of ${target}`,
    verdict: verdicts[verdict],
    checks: results.map((result, i) => outcomeOf(result, result === shown, durationsMs[i] ?? 0)),
    view: (shown === undefined ? undefined : evidenceFor(shown)?.trace) ?? buildView([]),
    scenario: null,
    seed,
    rerun,
    versions: { ...ownVersions(), ...engines },
    environment: { target, ...facts, ...(shown === undefined ? {} : { 'timeline of': shown.test }) },
    logs: [],
  };
}
