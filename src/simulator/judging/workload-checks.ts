/**
 * The checks of a workload, for real and simulated systems alike: those that the scenario names, or else those that match
 * what the system promises for the workload.
 */
import {
  type Budget,
  type CheckResult,
  checkers,
  checkLinearizability,
  durability,
  isolationLevels,
  type Model,
  modelCheckers,
} from '../../verdicts/checkers/index.ts';
import type { CheckOutcome } from '../../verdicts/report/index.ts';
import type { CheckSpec } from '../../verdicts/scenario/index.ts';
import type { TraceView } from '../../verdicts/trace/index.ts';
import type { WorkloadKind } from '../../verdicts/workloads/index.ts';
import { checkTrace } from './check-spec.ts';

/** For each weaker promise, the checks that it does not have to pass. */
const tooStrong: { readonly [promise: string]: readonly string[] } = {
  sequential: ['linearizability', 'monotonic'],
  causal: ['linearizability', 'monotonic'],
  sessions: ['linearizability', 'monotonic'],
  'read-committed': ['linearizability', 'monotonic', 'read-atomic'],
  eventual: ['linearizability', 'monotonic', 'sessions', 'read-atomic'],
  durable: ['linearizability', 'monotonic', 'sessions', 'read-atomic'],
};

/** The checks to use if no other check is left. */
const insteadOf: { readonly [promise: string]: readonly string[] } = { eventual: ['convergence'], durable: ['convergence'] };
const DURABILITY = 'durability';
const survives = new Set(['set-full', 'counter']);
/** Linearizability implies this check. It runs only if linearizability is violated or undecided. */
const WEAKER = 'sessions';

export function promisedChecks(kind: WorkloadKind, promise: string): readonly CheckSpec[] {
  const checks = kind.checks.length > 0 ? kind.checks : (modelCheckers[kind.model] ?? [checkers.linearizability]).map(({ name }) => name);
  const fitting = checks.filter((check) => !(tooStrong[promise] ?? []).includes(check));
  const chosen = fitting.length > 0 ? fitting : (insteadOf[promise] ?? checks);
  // Sets and counters are read at the end through every node: that shows what was lost, whatever else is promised.
  const wanted = survives.has(kind.model) ? [DURABILITY, ...chosen] : chosen;
  // An isolation level is a promise that the checker of isolation takes as it stands.
  const level = isolationLevels.some((known) => known === promise) ? { level: promise } : {};
  return wanted.map((check): CheckSpec => ({ check, ...(check === 'isolation' ? level : {}) }));
}

/** `named`: the scenario names these checks, so exactly they run. */
export function runChecks(
  specs: readonly CheckSpec[],
  named: boolean,
  trace: TraceView,
  decide: (spec: CheckSpec) => CheckResult,
  nowMs: () => number,
): CheckOutcome[] {
  const checks: CheckOutcome[] = [];
  const add = (spec: CheckSpec): void => {
    const beganMs = nowMs();
    const result = decide(spec);
    checks.push({ check: spec.check, result, durationMs: nowMs() - beganMs });
  };
  for (const spec of specs) {
    const strongest = checks[0];
    if (!named && spec.check === WEAKER && strongest?.check === 'linearizability' && strongest.result.verdict === 'pass') continue;
    add(spec);
  }
  const leads = trace.beliefs.some(({ kind }) => kind === 'role' || kind === 'leader');
  if (!named && leads && checks.some(({ check }) => check === 'linearizability')) add({ check: 'split-brain' });
  return checks;
}

/** Runs one check on the trace of a workload. */
export function decided(spec: CheckSpec, trace: TraceView, budget: Budget, specification: WorkloadKind['specification']): CheckResult {
  if (specification !== undefined && spec.check === 'linearizability' && spec.model === undefined)
    return checkLinearizability(trace, { model: specification as Model, budget });
  if (spec.check === DURABILITY) return durability(trace, spec.everywhere === true);
  if (Object.hasOwn(checkers, spec.check)) return checkTrace(spec, trace, budget);
  return { verdict: 'skip', anomalies: [], counterexample: null, reason: `this version has no checker ${spec.check}`, stats: {} };
}
