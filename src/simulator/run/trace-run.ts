/** Runs a plan and keeps its detailed trace and its violation, in the form that pages take. */
import type { CheckedRun, CheckOutcome, TraceDetails } from '../../verdicts/report/index.ts';
import { buildView, type TraceRecord } from '../../verdicts/trace/index.ts';
import { descriptions } from '../definition/descriptions.ts';
import type { Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';
import { printedBy, Recorder } from './recorder.ts';
import { type JudgedRun, type RunOptions, simulate } from './simulate.ts';

export interface TracedRun extends Required<Omit<CheckedRun, 'explanation'>> {
  readonly result: JudgedRun;
}

/** `checks` has the violation of the run, or is empty. */
export function traceRun(subject: Subject, plan: Plan, options: Omit<RunOptions, 'observer'> = {}): TracedRun {
  const records: (TraceRecord & TraceDetails)[] = [];
  const observer = new Recorder(subject, plan, (record) => records.push(record), { descriptions });
  return tracedRunOf(records, simulate(subject, plan, { ...options, observer }));
}

/** The same for a run that was recorded already. */
export function tracedRunOf(records: readonly (TraceRecord & TraceDetails)[], result: JudgedRun): TracedRun {
  const checks = (result.violation === null ? [] : [result.violation]).map(({ invariant, message }): CheckOutcome => {
    const { operations = [] } = records.find((record) => record['x-violation']?.invariant === invariant)?.['x-violation'] ?? {};
    const anomalies = [{ kind: invariant, message, operations }];
    return { check: invariant, result: { verdict: 'violation', anomalies, counterexample: null, stats: {} }, durationMs: 0 };
  });
  const view = buildView(
    records.filter((record) => (record.type === 'belief' ? !record.kind.startsWith('x-') : printedBy(record) === undefined)),
  );
  return {
    result,
    checks,
    view,
    detailedTrace(write) {
      for (const record of records) write(record);
    },
  };
}
