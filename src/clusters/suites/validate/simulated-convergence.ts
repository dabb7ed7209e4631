/**
 * Measures convergence of a simulated protocol that has no keys and values to read back. The states of its replicas are
 * compared in the way that the protocol defines.
 */
import { Beliefs, type Plan, type Subject } from '../../../simulator/index.ts';
import { convergence as convergenceChecker, defaultBudget } from '../../../verdicts/checkers/index.ts';
import { type Convergence, convergence } from './convergence.ts';
import { runPlan, type SimulatedRun } from './simulated-run.ts';

/** The time for writes without a rate. */
const START_MS = 2000;

export interface MeasuredRun extends SimulatedRun {
  readonly convergence: Convergence;
}

const healMsOf = ({ faults }: Plan): number => Math.max(0, ...faults.map(({ atMs, forMs = 0 }) => atMs + forMs));

/** Uses the protocol's `differs`, which the simulator polls after the last operation, or else the digests that its nodes report. */
export function comparedRun(subject: Subject, plan: Plan, nodes: readonly string[], limitMs: number): MeasuredRun {
  const polled = subject.differs !== undefined;
  const workMs = Math.max(START_MS, healMsOf(plan));
  const ending = polled ? { durationMs: workMs, liveness: { commits: 1, boundMs: limitMs, freeze: 'nobody' } as const } : {};
  const run = runPlan(subject, { ...plan, ...ending }, nodes);
  const { trace, result } = run;
  const { history } = trace;
  const { lastAckMs } = convergence(trace, nodes);
  const known = { acknowledged: Math.min(result.acknowledged, history.count), lastAckMs, lastNode: null };
  const failed = (missing: string): Convergence => ({
    ...known,
    convergedMs: null,
    staleMs: result.timeUs / 1000,
    missing,
    undecided: null,
  });
  const reached = (atMs: number): Convergence => ({ ...known, convergedMs: atMs, staleMs: atMs, undecided: result.stalled });
  if (result.violation?.invariant === 'convergence')
    return { ...run, result: { ...result, violation: null }, convergence: failed(result.violation.message) };
  if (subject.mustConverge?.(new Beliefs(plan.nodes), 1) === false)
    return { ...run, convergence: { ...reached(0), unsupported: `${subject.name} does not promise that every node gets every update` } };
  if (polled) return { ...run, convergence: reached(result.timeUs / 1000) };
  // Only replicated data types have digests that stop changing with the last update. Those of a blockchain change with every block.
  const replicated = trace.beliefs.some(({ kind }) => kind === 'x-changes');
  const digests = trace.beliefs.filter(({ kind }) => replicated && kind === 'digest');
  const { verdict, anomalies, stats } = convergenceChecker.check({ ...trace, beliefs: digests }, defaultBudget);
  if (digests.length === 0 || verdict === 'skip')
    return { ...run, convergence: { ...reached(0), unsupported: `${subject.name} has no replicated values to read back or compare` } };
  if (verdict === 'violation') return { ...run, convergence: failed(anomalies[0]?.message ?? 'the replicas differ') };
  const convergedMs = Math.max(lastAckMs, healMsOf(plan)) + (stats.convergenceMs ?? 0);
  return { ...run, convergence: { ...reached(convergedMs), undecided: verdict === 'pass' ? null : 'the replicas could not be compared' } };
}
