/** Reads the verdict and the violations back from the `report.json` of a run. */
import { LightconeError, parseJson } from '../../base/core/index.ts';
import type { Verdict } from '../../verdicts/checkers/index.ts';
import type { CheckOutcome } from '../../verdicts/report/index.ts';

const verdicts: readonly Verdict[] = ['pass', 'violation', 'unknown', 'skip'];

/** @throws LC_FILE if the report is damaged */
export function savedChecks(json: string, path: string): { readonly verdict: Verdict; readonly checks: readonly CheckOutcome[] } {
  const damaged = (): never => {
    throw new LightconeError('LC_FILE', `${path} is damaged: open the trace.jsonl beside it instead`, { path });
  };
  const field = (value: unknown, name: string): unknown => (value instanceof Object ? Reflect.get(value, name) : damaged());
  const text = (value: unknown): string => (typeof value === 'string' ? value : damaged());
  const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : damaged());
  const verdictOf = (value: unknown): Verdict => verdicts.find((verdict) => verdict === field(value, 'verdict')) ?? damaged();
  const rowsOf = (value: unknown): number[] =>
    list(field(value, 'operations'))
      .map((operation) => field(operation, 'row'))
      .map((row) => (Number.isSafeInteger(row) ? (row as number) : damaged()));
  const report = parseJson(json) ?? damaged();
  const checks = list(field(report, 'checks')).map((check): CheckOutcome => {
    const example = field(check, 'counterexample');
    const anomalies = list(field(check, 'anomalies')).map((anomaly) => ({
      kind: text(field(anomaly, 'kind')),
      message: text(field(anomaly, 'message')),
      operations: rowsOf(anomaly),
    }));
    const counterexample = example === null ? null : { operations: rowsOf(example), story: list(field(example, 'story')).map(text) };
    return {
      check: text(field(check, 'check')),
      durationMs: 0,
      result: { verdict: verdictOf(check), anomalies, counterexample, stats: {} },
    };
  });
  return { verdict: verdictOf(report), checks };
}
