/**
 * Eventual-consistency bounds (framework B): 100 concurrent writes to distinct keys, spread over the nodes. Once all are
 * acknowledged, every node must return them within the SLA; only a strictly later time is a violation. If the timing of
 * the target is known, the same writes during a partition must converge after its heal within the derived bound.
 */
import type { Fault, Scenario } from '../../../verdicts/scenario/index.ts';
import { type ConvergenceTime, HEAL_LIMIT_MS, measureConvergence } from './convergence-time.ts';
import { finding, limitsOf, type TestResult, verdictOf, withEvidence } from './result.ts';
import { withoutOperations } from './skip-reasons.ts';
import { halves } from './splits.ts';
import { convergenceBoundMs, profileOf, scenarioHead, type ValidationTarget } from './target.ts';

const MOST_CLIENTS = 100;
const SPLIT_MS = 3000;
/** Reading continues this long after the SLA, so that a violation can be reported with its size. */
const OVERTIME_MS = 10_000;
const BATCHES = { least: 10, most: 50 } as const;

function writes(target: ValidationTarget, seed: number, count: number, faults: readonly Fault[]): Scenario {
  return {
    ...scenarioHead(target, 'eventual-consistency bounds'),
    workload: { kind: 'kv', clients: Math.min(count, MOST_CLIENTS), operations: count, keys: count, keyOrder: 'sequential', readShare: 0 },
    faults,
    checks: [{ check: 'convergence' }],
    seed,
    durationMs: 30_000 + 10 * count,
  };
}

const inconclusive = ({ timeMs, staleMs }: ConvergenceTime, slaMs: number): boolean =>
  timeMs !== null && timeMs > slaMs && staleMs <= slaMs;

const lateAfterHeal = ({ staleMs, timeMs }: ConvergenceTime, boundMs: number): string | null =>
  timeMs !== null && staleMs > boundMs ? `converged ${timeMs} ms after the heal, the delays and timeouts allow ${boundMs} ms` : null;

const isUndecided = ({ doubts }: ConvergenceTime): boolean => doubts.some((doubt) => doubt !== null);

/** So many batches that reading one takes about half of the SLA, if reading all took `timeMs`. */
const batchesFor = (count: number, timeMs: number, slaMs: number): number =>
  Math.min(count, BATCHES.most, Math.max(BATCHES.least, Math.ceil((2 * timeMs) / slaMs)));

/**
 * On a busy machine or a slow connection, reading all values back can take longer than the SLA although no read is stale. The writes are then
 * repeated in batches that are quicker to read. Returns the slowest batch, with the writes of all.
 */
async function inBatches(
  measure: (size: number) => Promise<ConvergenceTime>,
  sizes: readonly number[],
  slaMs: number,
): Promise<ConvergenceTime> {
  const batches: ConvergenceTime[] = [];
  for (const size of sizes) {
    const first = await measure(size);
    const batch = inconclusive(first, slaMs) ? await measure(size) : first;
    batches.push(batch);
    if (batch.timeMs === null || batch.timeMs > slaMs || isUndecided(batch)) break;
  }
  const slowest = batches.reduce((one, other) => (isUndecided(other) || (other.timeMs ?? Infinity) > (one.timeMs ?? 0) ? other : one));
  const untested = slowest.untested.filter((limit) => batches.every((batch) => batch.untested.includes(limit)));
  const sum = (field: 'acknowledged' | 'totalMs'): number => batches.reduce((total, batch) => total + batch[field], 0);
  return { ...slowest, acknowledged: sum('acknowledged'), totalMs: sum('totalMs'), untested };
}

export async function eventualConsistencyBounds(target: ValidationTarget, seed: number, slaMs = 500, count = 100): Promise<TestResult> {
  const test = { framework: 'B', test: 'eventual_consistency_bounds' } as const;
  const none = { writesPerformed: 0, consistencySlaMs: slaMs, actualConvergenceMs: null, slaViolated: null, totalTestTimeMs: 0 };
  const skipped = withoutOperations(target);
  if (skipped !== null) return { ...test, reason: skipped, fields: none, verdict: 'SKIP' };
  const runs: ConvergenceTime[] = [];
  const measure = async (size: number): Promise<ConvergenceTime> => {
    runs.push(await measureConvergence(target, writes(target, seed, size, []), slaMs + OVERTIME_MS));
    return runs.at(-1) as ConvergenceTime;
  };
  const whole = await measure(count);
  const batched = !target.virtualTime && count >= 2 * BATCHES.least && inconclusive(whole, slaMs);
  const batches = batched ? batchesFor(count, whole.timeMs ?? 0, slaMs) : 0;
  const sizes = Array.from({ length: batches }, (_, i) => Math.floor((count + i) / batches));
  const calm = batched ? await inBatches(measure, sizes, slaMs) : whole;
  if (calm.unsupported !== null) return { ...test, reason: calm.unsupported, fields: none, verdict: 'SKIP' };
  const boundMs = convergenceBoundMs(target.timing);
  const cut: Fault = { fault: 'partition', shape: 'groups', groups: halves(target.nodes), atMs: 0, forMs: SPLIT_MS };
  const split =
    profileOf(target).strict && target.nodes.length > 1
      ? await measureConvergence(target, writes(target, seed + 1, count, [cut]), HEAL_LIMIT_MS)
      : null;
  const failed = [calm, ...runs, ...(split === null ? [] : [split])].find(({ failures }) => failures.some((found) => found !== null));
  const late = calm.timeMs !== null && calm.staleMs > slaMs ? `converged after ${calm.timeMs} ms, the SLA is ${slaMs} ms` : null;
  const isMissed = late !== null || calm.failures.some((found) => found?.property === 'convergence' || found?.property === 'durability');
  const few = calm.acknowledged < count && !inconclusive(calm, slaMs) && !isUndecided(calm);
  const judged = verdictOf(calm.run.trace, {
    failures: [
      finding('convergence', late),
      ...(failed?.failures ?? []),
      finding('convergence', split === null ? null : lateAfterHeal(split, boundMs)),
    ],
    doubts: [
      ...calm.doubts,
      few ? `only ${calm.acknowledged} of ${count} writes were acknowledged` : null,
      inconclusive(calm, slaMs)
        ? `reading the values back took ${Math.ceil(calm.timeMs ?? 0)} ms, too long to check an SLA of ${slaMs} ms`
        : null,
      ...(split?.doubts ?? []),
    ],
  });
  const fields = {
    writesPerformed: calm.acknowledged,
    consistencySlaMs: slaMs,
    actualConvergenceMs: calm.timeMs,
    slaViolated: !isMissed && judged.verdict === 'UNKNOWN' ? null : isMissed,
    ...(split === null ? {} : { convergenceAfterHealMs: split.timeMs, boundMs }),
    ...(batched ? { batches } : {}),
    totalTestTimeMs: calm.totalMs,
  };
  const shown = failed ?? (late === null && judged.verdict === 'FAIL' ? (split ?? calm) : calm);
  return withEvidence(shown.evidence, { ...test, fields, ...limitsOf(judged.verdict, calm.untested), ...judged });
}
