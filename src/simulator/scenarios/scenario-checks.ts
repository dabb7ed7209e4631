/**
 * Runs a scenario on the simulator and judges it by the checks that it names, with their thresholds, or else by all
 * checks that fit. The protocol's own invariants are always judged, because the run stops at their first violation.
 */

import { checkFields } from '../../base/core/index.ts';
import { BUDGET_LIMIT_FIELDS, type BudgetLimits, type CheckResult, startBudget, type Verdict } from '../../verdicts/checkers/index.ts';
import { type CheckOutcome, evidenceOf, overall, skippedChecks } from '../../verdicts/report/index.ts';
import type { CheckSpec, Scenario } from '../../verdicts/scenario/index.ts';
import type { TraceView } from '../../verdicts/trace/index.ts';
import { workloads } from '../../verdicts/workloads/index.ts';
import type { Subject } from '../definition/subject.ts';
import { validateSpec } from '../judging/check-spec.ts';
import { decided, promisedChecks, runChecks } from '../judging/workload-checks.ts';
import type { RunResult } from '../run/simulate.ts';
import { checkFit, withoutImpossible } from './scenario-fit.ts';
import { runScenario, type ScenarioRun, type SimulatedScenario } from './simulated-scenario.ts';

export interface JudgedScenario extends SimulatedScenario {
  readonly checks: readonly CheckOutcome[];
  readonly verdict: Verdict;
  /** Optional faults that the simulator does not support. */
  readonly leftOut: readonly string[];
  /** What the verdict says nothing about. */
  readonly notTested?: readonly string[];
}

/** The invariants that failed during the run. The checkers judge the history. */
function invariants({ violation, steps }: RunResult): CheckResult {
  const broken = violation !== null && violation.invariant !== 'linearizability' ? violation : null;
  return {
    verdict: broken === null ? 'pass' : 'violation',
    anomalies: broken === null ? [] : [{ kind: broken.invariant, message: `${broken.message} (step ${broken.step})`, operations: [] }],
    counterexample: null,
    stats: { steps },
  };
}

/** A run ends at the first broken invariant, before nodes can agree. */
const endedEarly: CheckResult = {
  verdict: 'unknown',
  anomalies: [],
  counterexample: null,
  stats: {},
  reason: 'the run ended at the violation',
};

/** The time that replicas get to converge after the last update and heal. */
const QUIET_US = 30_000_000;

/** What the agreed order of a replicated state machine gives to all workloads. */
const PROMISE = 'strict-serializable';

/**
 * Replicated data promises that replicas come together, not that they act as one. Split brain is checked only if the trace
 * has leaders. A check without evidence must not pass. A protocol without a model does not promise linearizability.
 */
function fitting({ beliefs }: TraceView, kind: string | undefined, { model }: Subject): readonly CheckSpec[] {
  if (beliefs.some(({ kind }) => kind === 'x-changes')) return [{ check: 'strong-eventual-consistency' }, { check: 'convergence' }];
  const generated = kind === undefined ? undefined : workloads[kind];
  if (generated !== undefined) return promisedChecks(generated, PROMISE);
  return model === null ? [] : [{ check: 'linearizability' }];
}

/** The guarantees that the protocol's definition states beyond its model. */
function ownPromises({ promises }: Subject, { trace, plan }: SimulatedScenario): CheckOutcome[] {
  if (promises === undefined) return [];
  const anomalies = Object.entries(promises).flatMap(([kind, judge]) => {
    const broken = judge(trace, plan.settings);
    return broken === null ? [] : [{ kind, message: `${kind}: ${broken}`, operations: [] }];
  });
  const verdict = anomalies.length > 0 ? 'violation' : 'pass';
  return [{ check: 'promises', result: { verdict, anomalies, counterexample: null, stats: {} }, durationMs: 0 }];
}

/** Throws LC_SCENARIO before the run starts. */
export function judgeScenario(whole: Scenario, subject: Subject, limits: BudgetLimits, nowMs: () => number): JudgedScenario & ScenarioRun {
  checkFields('judgeScenario', limits, BUDGET_LIMIT_FIELDS);
  whole.checks.forEach((spec, i) => {
    validateSpec(spec, `checks[${i}]`);
  });
  const { scenario, leftOut } = withoutImpossible(whole);
  checkFit(scenario, subject);
  const named = scenario.checks.filter(({ check }) => check !== 'invariants');
  const simulated = runScenario(scenario, subject);
  const { trace, result, plan } = simulated;
  const decide = (spec: CheckSpec): CheckResult => {
    if (spec.check === 'convergence' && result.violation !== null) return endedEarly;
    const found = decided(spec, trace, startBudget(limits, nowMs), undefined);
    // A scenario may end while clients write or a fault is in force. If only the replicas' last states differ, the same run
    // is repeated with a quiet period at its end. That run has no final reads, so it cannot excuse those.
    if (!found.stats.disputes || found.anomalies.some(({ operations }) => operations.length > 0)) return found;
    return decided(spec, runScenario(scenario, { healed: () => QUIET_US, ...subject }).trace, startBudget(limits, nowMs), undefined);
  };
  const wanted = named.length > 0 ? named : fitting(trace, plan.workload.kind, subject);
  const ofTrace = runChecks(wanted, named.length > 0, trace, decide, nowMs);
  const skipped = skippedChecks(ofTrace, named.length > 0);
  const { liars, gaps = [] } = result.evidence;
  const checks: CheckOutcome[] = [
    { check: 'invariants', result: invariants(result), durationMs: 0 },
    ...ofTrace,
    ...(named.length > 0 ? [] : ownPromises(subject, simulated)),
    { check: 'evidence', result: evidenceOf(trace, simulated.bites, { liars, gaps: [...gaps, ...skipped.gaps] }), durationMs: 0 },
  ];
  const notTested = [...result.notTested, ...skipped.limits];
  return { ...simulated, leftOut, notTested, checks, verdict: overall(checks.map(({ result }) => result.verdict)) };
}
