/**
 * Linearizability (framework B): many processes read and write a few keys concurrently, during partitions, kills and
 * loss, so that some outcomes are unknown (`info`). The whole history is checked, including failed operations.
 */
import type { Fault, Scenario } from '../../../verdicts/scenario/index.ts';
import { type History, INFO, OK } from '../../../verdicts/trace/index.ts';
import { judgeRun, NO_EFFECT } from './judge.ts';
import { untestedByCuts } from './leader-cut.ts';
import { isRead } from './partition-evidence.ts';
import { limitsOf, type TestResult, verdictOf, withEvidence } from './result.ts';
import { withoutLinearizability, withoutPartitions } from './skip-reasons.ts';
import { mustAcknowledge, perform, profileOf, scenarioHead, type ValidationTarget } from './target.ts';

export interface LinearizabilitySize {
  /** 50 to 100,000. */
  readonly operations: number;
  /** 5 to 64. */
  readonly processes: number;
}

/**
 * Faults every few seconds for the whole duration of the workload: a partition around the leader, a kill of the leader or
 * a follower, loss. Where a simulated protocol may have no leader, they hit one node after another.
 */
function faultsFor(target: ValidationTarget, durationMs: number): Fault[] {
  const { strict, faults: kinds, userPartitions, fixedCutMs = 2000 } = profileOf(target);
  const faults: Fault[] = [];
  for (let turn = 0, atMs = 1000; atMs < durationMs; turn++, atMs += 9000) {
    const node = strict || !target.virtualTime ? 'leader' : (target.nodes[turn % target.nodes.length] as string);
    if (target.nodes.length > 1) faults.push({ fault: 'partition', shape: 'isolate', node, atMs, forMs: fixedCutMs });
    faults.push({
      fault: 'kill',
      node: node === 'leader' && turn % 2 === 1 && target.nodes.length > 1 ? 'follower' : node,
      atMs: atMs + 3000,
      forMs: 1000,
    });
    // The user's function drops messages only as part of a partition.
    if (userPartitions !== true) faults.push({ fault: 'loss', rate: 0.1, atMs: atMs + 6000, forMs: 1500 });
  }
  return faults.filter(({ fault }) => kinds.includes(fault));
}

function scenarioOf(target: ValidationTarget, seed: number, { operations, processes }: LinearizabilitySize): Scenario {
  const ratePerSecond = Math.max(20, Math.ceil(operations / (target.virtualTime ? 60 : 20)));
  return {
    ...scenarioHead(target, 'linearizability'),
    workload: { kind: 'kv', clients: processes, operations, ratePerSecond, keys: 10, readShare: 0.5, timeoutMs: 300 },
    faults: faultsFor(target, Math.max(target.virtualTime ? 0 : 2000, (operations / ratePerSecond) * 1000)),
    checks: [{ check: 'linearizability' }],
    seed,
    // Clients that wait through faults fall behind the rate: leave them time to catch up.
    durationMs: Math.ceil((operations / ratePerSecond) * 3000) + 20_000,
  };
}

function countsOf(history: History) {
  const counts = { reads: 0, writes: 0, unknown: 0, lastMs: 0 };
  for (let row = 0; row < history.count; row++) {
    if (history.status[row] === OK) counts[isRead(history, row) ? 'reads' : 'writes']++;
    if (history.status[row] === INFO) counts.unknown++;
    const endMs = (history.completeNs[row] as number) / 1e6;
    if (endMs > counts.lastMs) counts.lastMs = endMs;
  }
  return counts;
}

const noFailover = (cutOff: readonly string[]): string =>
  `the majority acknowledged no write while ${cutOff.join(', ')} was cut off, so stale reads after a failover were not tested ` +
  '(if the system does not fail over by itself, declare `failover: false`)';

/** The verdict and the figures of one run. */
export async function linearizabilityViolations(target: ValidationTarget, seed: number, size: LinearizabilitySize): Promise<TestResult> {
  const test = { framework: 'B', test: 'linearizability_violations' } as const;
  const reason = withoutLinearizability(target);
  const none = { concurrentOperations: 0, linearizabilityViolations: null, violationDetails: [], testDurationMs: 0 };
  if (reason !== null) return { ...test, reason, fields: none, verdict: 'SKIP' };
  const unpartitioned = withoutPartitions(target);
  const profile = profileOf(target);
  const request = { awaitFailover: profile.failover, cutLeader: unpartitioned === null };
  const run = await perform(target, scenarioOf(target, seed, size), request);
  const { trace, cuts = [] } = run;
  const majorityOf = (minority: readonly string[]): string[] => target.nodes.filter((node) => !minority.includes(node));
  const stalled = cuts.find(
    (cut) => profile.failover && !cut.majorityWrote && mustAcknowledge(profile, target.nodes, majorityOf(cut.minority)),
  );
  const { unknown, lastMs, ...all } = countsOf(trace.history);
  const { reads, writes } = run.load ?? all;
  const { check, evidence, failures, doubts, untested: limits } = judgeRun(target, run);
  const few = (reads + writes) * 2 < size.operations || Math.min(reads, writes) * 10 < size.operations;
  const isPartitioned = trace.faults.some(({ fault }) => fault === 'partition');
  const gaps = [
    ...(few ? [run.undecided] : doubts),
    stalled === undefined ? null : noFailover(stalled.minority),
    few ? `only ${reads} reads and ${writes} writes of ${size.operations} operations were acknowledged` : null,
  ];
  const isIdle = isPartitioned && run.effective === false && gaps.every((gap) => gap === null);
  const judged = verdictOf(trace, { failures, doubts: isIdle ? [NO_EFFECT] : gaps });
  const anomalies = check?.anomalies ?? [];
  const fields = {
    concurrentOperations: trace.history.count,
    processes: size.processes,
    operationsAcknowledged: all.reads + all.writes,
    operationsUnknown: unknown,
    faultsInjected: [...new Set(trace.faults.map(({ fault }) => fault))],
    linearizabilityViolations: anomalies.length,
    violationDetails: anomalies.slice(0, 5).map((anomaly) => anomaly.message),
    counterexample: check?.counterexample?.story ?? null,
    testDurationMs: lastMs,
  };
  const untested = isPartitioned
    ? untestedByCuts(cuts, target.nodes, 'stale reads')
    : [`stale reads during a partition: ${unpartitioned ?? 'the operations ended before the first one'}`];
  return withEvidence(evidence, { ...test, fields, ...limitsOf(judged.verdict, [...untested, ...limits]), ...judged });
}
