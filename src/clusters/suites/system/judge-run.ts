/**
 * Judges a run on a real system by the checks that the scenario names, or else by those that match the system's promise
 * for the workload. It also reports the evidence that the run was a test.
 */

import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import { decided, promisedChecks, runChecks, validateSpec } from '../../../simulator/index.ts';
import {
  BUDGET_LIMIT_FIELDS,
  type BudgetLimits,
  conclude,
  countOperations,
  defaultLimits,
  startBudget,
} from '../../../verdicts/checkers/index.ts';
import { overall, skippedChecks } from '../../../verdicts/report/index.ts';
import type { CheckSpec, Scenario } from '../../../verdicts/scenario/index.ts';
import type { WorkloadKind } from '../../../verdicts/workloads/index.ts';
import type { System } from '../../adapters/index.ts';
import { bitesOf, evidence } from './evidence.ts';
import { runCounts } from './run-counts.ts';
import type { SystemRun, WithCrashes } from './run-on-system.ts';
import type { SystemReport } from './system-report.ts';

export interface JudgeOptions {
  readonly rerun: string;
  readonly limits?: BudgetLimits;
  readonly nowMs?: () => number;
  readonly stopped?: () => boolean;
}

const JUDGE_FIELDS: OptionFields<JudgeOptions> = {
  rerun: 'refuse',
  limits: { otherNames: ['budget'], fields: BUDGET_LIMIT_FIELDS },
  nowMs: 'warn',
  stopped: 'refuse',
};

/** Throws LC_SCENARIO. Call it before the run too. */
export function checksFor(scenario: Scenario, kind: WorkloadKind, system: System): readonly CheckSpec[] {
  scenario.checks.forEach((spec, i) => {
    validateSpec(spec, `checks[${i}]`);
  });
  const named = scenario.checks.filter(({ check }) => check !== 'invariants');
  if (named.length > 0) return named;
  return promisedChecks(kind, system.capabilities.workloads[kind.name] ?? '');
}

export function judgeRun(run: SystemRun, scenario: Scenario, system: System, options: JudgeOptions): SystemReport & WithCrashes {
  checkFields('judgeRun', options, JUDGE_FIELDS);
  const { trace, facts, kind } = run;
  const nowMs = options.nowMs ?? (() => performance.now());
  const limits = options.limits ?? defaultLimits;
  const asked = checksFor(scenario, kind, system);
  const budget = () => startBudget(limits, nowMs, options.stopped);
  const checks = runChecks(asked, scenario.checks.length > 0, trace, (spec) => decided(spec, trace, budget(), kind.specification), nowMs);
  const bites = bitesOf(scenario, facts, trace);
  const { gaps, limits: skipped } = skippedChecks(
    checks,
    scenario.checks.some(({ check }) => check !== 'invariants'),
  );
  const beganMs = nowMs();
  const tested = evidence(scenario, facts, trace, bites, gaps);
  checks.push({ check: 'evidence', result: tested, durationMs: nowMs() - beganMs });
  const counts = runCounts(trace, kind.name, checks);
  const verdict = overall(checks.map(({ result }) => result.verdict));
  return {
    source: `${system.name}: ${scenario.name}`,
    format: 'lightcone',
    model: kind.model,
    view: trace,
    bytes: facts.traceBytes,
    readMs: 0,
    verdict,
    interrupted: facts.interrupted,
    checks,
    notTested: conclude(verdict, { operations: countOperations(trace.history), limits: skipped }).notTested,
    rerun: options.rerun,
    system: system.name,
    promise: system.capabilities.workloads[kind.name] ?? '',
    scenario,
    facts: { ...facts, crashes: facts.crashes ?? [] },
    bites,
    counts,
  };
}
