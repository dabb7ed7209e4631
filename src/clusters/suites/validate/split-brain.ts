/** Split-brain prevention (framework B): one partition after another, with time to recover in between. All must pass. */
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import { NO_EFFECT } from './judge.ts';
import { nextToCut, untestedByCuts } from './leader-cut.ts';
import { type Conclusion, limitsOf, type TestResult, withEvidence, worst } from './result.ts';
import { withoutSingleWriter } from './skip-reasons.ts';
import { type JudgedSplit, judgeSplit, type ScenarioDetail } from './split-verdict.ts';
import { byGroups, realSplits, type Split, standardSplits } from './splits.ts';
import { perform, placementFor, profileOf, quorumOf, scenarioHead, settleMs, type ValidationTarget } from './target.ts';

const SPLIT_MS = 5000;
const RECOVERY_MS = 2000;

/** The workload of a test of partitions. Each node has a client, which sends `ratePerNode` operations a second. */
export function splitWorkload(target: ValidationTarget, ratePerNode: number): Scenario['workload'] {
  const clients = target.nodes.length;
  const load = { clients, operations: 1_000_000, ratePerSecond: ratePerNode * clients };
  return { kind: 'kv', ...load, keys: 4, readShare: 0.25, placement: placementFor(target) };
}

function splitScenario(target: ValidationTarget, split: Split, seed: number): Scenario {
  return {
    ...scenarioHead(target, `split ${split.name}`),
    workload: splitWorkload(target, 20),
    faults: [{ fault: 'partition', ...split.shape, atMs: settleMs(target), forMs: SPLIT_MS }],
    checks: [{ check: 'split-brain' }, { check: 'linearizability' }],
    seed,
    durationMs: settleMs(target) + SPLIT_MS + RECOVERY_MS,
  };
}

/** One partition of the usual length, which is extended until its majority has taken over. */
export async function testSplit(target: ValidationTarget, split: Split, seed: number): Promise<JudgedSplit> {
  const request = { awaitFailover: profileOf(target).failover, withoutLoad: true };
  return judgeSplit(await perform(target, splitScenario(target, split, seed), request), split, target);
}

/** Adds partitions until every node has been cut off. It stops at the first one that does not pass. */
export async function cutRemainingNodes(target: ValidationTarget, judged: JudgedSplit[], seed: number): Promise<void> {
  const { nodes } = target;
  const quorum = quorumOf(target);
  while (judged.every(({ detail }) => detail.verdict === 'PASS')) {
    const cuts = judged.map(({ cut }) => cut);
    const minority = nextToCut(cuts, nodes, (await target.leader?.()) ?? null).slice(0, Math.max(1, nodes.length - quorum));
    if (minority.length === 0) return;
    const split = byGroups([minority, nodes.filter((node) => !minority.includes(node))], quorum);
    judged.push(await testSplit(target, split, seed + judged.length));
  }
}

/** The field `violated` of a test that consists of these partitions. */
export function violatedIn(judged: readonly JudgedSplit[]): Pick<Conclusion, 'violated'> {
  const violated = [...new Set(judged.flatMap((split) => split.violated))];
  return violated.length === 0 ? {} : { violated };
}

/** What a test that consists of these partitions has not tested. */
export function untestedIn(judged: readonly JudgedSplit[], nodes: readonly string[]): string[] {
  const cuts = judged.map(({ cut }) => cut);
  return [...untestedByCuts(cuts, nodes, 'split brain'), ...judged.flatMap(({ untested }) => untested)];
}

/** The splits of a real cluster depend on its leader, which may change with each of them. */
async function splitsNow(target: ValidationTarget, asked?: readonly (readonly (readonly string[])[])[]): Promise<Split[]> {
  const quorum = quorumOf(target);
  if (asked !== undefined) return asked.map((groups) => byGroups(groups, quorum));
  if (target.leader === undefined) return standardSplits(target.nodes, quorum);
  return realSplits(target.nodes, quorum, await target.leader(), profileOf(target).userPartitions === true);
}

/** Cutting off idle followers may change nothing that clients see. One visible effect shows that the partitions work. */
export function detailsOf(judged: readonly JudgedSplit[]): ScenarioDetail[] {
  const works = judged.some(({ effective }) => effective);
  return judged.map(({ detail }) => (works || detail.verdict !== 'PASS' ? detail : { ...detail, verdict: 'UNKNOWN', reason: NO_EFFECT }));
}

/** `asked`: the groups of each partition. The default is the standard splits. */
export async function splitBrainPrevention(
  target: ValidationTarget,
  seed: number,
  progress: (done: number, of: number) => void | Promise<void>,
  asked?: readonly (readonly (readonly string[])[])[],
): Promise<TestResult> {
  const test = { framework: 'B', test: 'split_brain_prevention' } as const;
  const reason = withoutSingleWriter(target);
  const none = { scenariosTested: 0, scenariosPassed: 0, successRate: null, scenarioDetails: [] };
  if (reason !== null) return { ...test, reason, fields: none, verdict: 'SKIP' };
  const judged: JudgedSplit[] = [];
  for (let splits = await splitsNow(target, asked); judged.length < splits.length; splits = await splitsNow(target, asked)) {
    judged.push(await testSplit(target, splits[judged.length] as Split, seed + judged.length));
    await progress(judged.length, splits.length);
  }
  if (asked === undefined) await cutRemainingNodes(target, judged, seed);
  const details = detailsOf(judged);
  const passed = details.filter((detail) => detail.verdict === 'PASS').length;
  const verdict = worst(details.map((detail) => detail.verdict));
  const decisive = details.findIndex((detail) => detail.verdict === verdict);
  return withEvidence(judged[decisive]?.evidence, {
    ...test,
    fields: { scenariosTested: details.length, scenariosPassed: passed, successRate: passed / details.length, scenarioDetails: details },
    ...limitsOf(verdict, untestedIn(judged, target.nodes)),
    ...violatedIn(judged),
    ...(verdict === 'PASS' ? {} : { reason: `split ${details[decisive]?.split}: ${details[decisive]?.reason}` }),
    verdict,
  });
}
