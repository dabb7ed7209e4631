/**
 * The tests of one long network partition (framework A). The groups are always cut from each other, and messages are
 * lost inside each group. Durations are in the target's seconds, which are virtual in a simulation.
 */
import type { Fault, Scenario } from '../../../verdicts/scenario/index.ts';
import { type ConvergenceTime, HEAL_LIMIT_MS, measureConvergence } from './convergence-time.ts';
import { judgeRun, NO_EFFECT } from './judge.ts';
import { possibleLeaders, untestedByCuts } from './leader-cut.ts';
import { answers, partitionWindow } from './partition-evidence.ts';
import { finding, limitsOf, type TestResult, verdictOf, withEvidence, worst } from './result.ts';
import { withoutPartitions, withoutSingleWriter } from './skip-reasons.ts';
import { cutRemainingNodes, detailsOf, splitWorkload, untestedIn, violatedIn } from './split-brain.ts';
import { type JudgedSplit, judgeSplit, type ScenarioDetail } from './split-verdict.ts';
import { byGroups, groupsOfSizes, halves } from './splits.ts';
import {
  convergenceBoundMs,
  perform,
  profileOf,
  quorumOf,
  scenarioHead,
  settleMs,
  type TargetRun,
  type ValidationTarget,
} from './target.ts';

export interface NetworkPartition {
  readonly partitionGroups: readonly (readonly string[])[];
  readonly durationSeconds: number;
  /** The share of messages lost inside the groups; default 0.1. */
  readonly messageLossRate?: number;
}

/** From this share of lost messages on, a majority with a leader need not acknowledge writes. */
const HEAVY_LOSS = 0.3;

/** The faults of one partition that begins at `atMs`. */
export function partitionFaults({ partitionGroups, durationSeconds, messageLossRate = 0.1 }: NetworkPartition, atMs: number): Fault[] {
  const forMs = durationSeconds * 1000;
  const inside = partitionGroups.flatMap((group) => group.flatMap((a) => group.filter((b) => b !== a).map((b) => `${a}->${b}`)));
  const faults: Fault[] = [{ fault: 'partition', shape: 'groups', groups: partitionGroups, atMs, forMs }];
  if (messageLossRate > 0 && inside.length > 0) faults.push({ fault: 'loss', rate: messageLossRate, links: inside, atMs, forMs });
  return faults;
}

/** The groups of a partition that cuts off as many of `first` as it can. Only known quorums can be judged without a majority. */
function groupsAround(target: ValidationTarget, first: readonly string[]): string[][] {
  const nodes = [...new Set([...first, ...target.nodes])];
  const cutOff = Math.max(1, nodes.length - quorumOf(target));
  const groups = profileOf(target).strict ? halves(nodes) : groupsOfSizes(nodes, [cutOff, nodes.length - cutOff]);
  return groups.map((group) => target.nodes.filter((node) => group.includes(node)));
}

async function longSplit(target: ValidationTarget, seed: number, partition: NetworkPartition): Promise<JudgedSplit> {
  const { partitionGroups, durationSeconds, messageLossRate = 0.1 } = partition;
  const scenario: Scenario = {
    ...scenarioHead(target, 'network partition: split brain'),
    workload: splitWorkload(target, 10),
    faults: partitionFaults(partition, settleMs(target)),
    checks: [{ check: 'split-brain' }],
    seed,
    durationMs: settleMs(target) + durationSeconds * 1000 + 2000,
  };
  const split = byGroups(partitionGroups, quorumOf(target));
  return judgeSplit(await perform(target, scenario, { withoutLoad: true }), split, target, messageLossRate >= HEAVY_LOSS);
}

/** Repeats the partition until the leader has been cut off, or every node if the leader is unknown. */
async function splitsAroundLeader(target: ValidationTarget, run: (groups: string[][]) => Promise<JudgedSplit>): Promise<JudgedSplit[]> {
  const judged: JudgedSplit[] = [];
  for (
    let left = target.nodes;
    left.length > 0;
    left = possibleLeaders(
      judged.map(({ cut }) => cut),
      target.nodes,
    )
  ) {
    // A simulation with the same seed elects the same leader again.
    const leader = target.leader === undefined ? judged.at(-1)?.cut.leader : await target.leader();
    const split = await run(groupsAround(target, [...left.filter((node) => node === leader), ...left]));
    judged.push(split);
    if (split.detail.verdict !== 'PASS') break;
  }
  return judged;
}

/**
 * By default the leader is cut off for 30 s at 50 % loss, and then the other nodes for a shorter time. Only one side may
 * have a working leader, and the majority must have one.
 */
export async function networkPartitionSplitBrain(
  target: ValidationTarget,
  seed: number,
  asked: Partial<NetworkPartition> = { messageLossRate: 0.5 },
): Promise<TestResult> {
  const test = { framework: 'A', test: 'network_partition_split_brain' } as const;
  const skipped = withoutSingleWriter(target);
  const none = { leadersElected: null, splitBrainPrevented: null, partitionGroups: asked.partitionGroups ?? halves(target.nodes) };
  if (skipped !== null) return { ...test, reason: skipped, fields: none, verdict: 'SKIP' };
  const run = (partitionGroups: NetworkPartition['partitionGroups']) =>
    longSplit(target, seed, { durationSeconds: 30, ...asked, partitionGroups });
  const judged = asked.partitionGroups === undefined ? await splitsAroundLeader(target, run) : [await run(asked.partitionGroups)];
  const long = judged.length;
  if (asked.partitionGroups === undefined) await cutRemainingNodes(target, judged, seed);
  const details = detailsOf(judged);
  const verdict = worst(details.map((detail) => detail.verdict));
  const decisive = verdict === 'PASS' ? long - 1 : details.findLastIndex((detail) => detail.verdict === verdict);
  const { leadersElected, safetyPreserved, partitionGroups, reason } = details[decisive] as ScenarioDetail;
  return withEvidence(judged[decisive]?.evidence, {
    ...test,
    fields: { leadersElected, splitBrainPrevented: verdict === 'UNKNOWN' ? null : safetyPreserved, partitionGroups },
    ...limitsOf(verdict, untestedIn(judged, target.nodes)),
    ...violatedIn(judged),
    ...(reason === undefined ? {} : { reason }),
    verdict,
  });
}

function updatesScenario(
  target: ValidationTarget,
  seed: number,
  updateRate: number,
  durationSeconds: number,
  first: readonly string[],
): Scenario {
  const healMs = settleMs(target) + durationSeconds * 1000;
  const operations = Math.ceil((healMs / 1000) * updateRate);
  const clients = Math.min(64, Math.max(target.nodes.length, Math.ceil(updateRate / 10)));
  // The larger side is a quorum, so that updates are acknowledged during the partition.
  const cutOff = Math.max(1, target.nodes.length - quorumOf(target));
  const nodes = [...new Set([...first, ...target.nodes])];
  const partitionGroups = groupsOfSizes(nodes, [cutOff, nodes.length - cutOff]);
  return {
    ...scenarioHead(target, 'network partition: convergence'),
    workload: { kind: 'kv', clients, operations, ratePerSecond: updateRate, keys: operations, readShare: 0, keyOrder: 'sequential' },
    faults: partitionFaults({ partitionGroups, durationSeconds }, settleMs(target)),
    checks: [{ check: 'convergence' }],
    seed,
    durationMs: healMs + HEAL_LIMIT_MS,
  };
}

function updatesDuringPartition(target: ValidationTarget, { run: { trace }, acknowledged }: ConvergenceTime): number {
  const { ok, fail, info } = answers(trace, target.nodes, partitionWindow(trace) ?? { fromMs: 0, untilMs: 0 });
  // In a simulation, the server of an answer may be unknown.
  return ok + fail + info === 0 && target.virtualTime ? acknowledged : ok;
}

const isDecided = ({ failures, doubts }: ConvergenceTime): boolean => [...failures, ...doubts].some((found) => found !== null);

/** Cuts a real cluster's leader off. If no other node takes over in time, or none is expected to, cuts followers off instead. */
async function measureAroundLeader(
  target: ValidationTarget,
  measure: (cutOff: readonly string[]) => Promise<ConvergenceTime>,
  tooFew: (run: ConvergenceTime) => boolean,
): Promise<ConvergenceTime> {
  const { failover, witnesses = [] } = profileOf(target);
  const leader = (await target.leader?.()) ?? null;
  if (leader === null) return measure([]);
  if (failover) {
    const found = await measure([leader]);
    if (isDecided(found) || !tooFew(found)) return found;
  }
  const current = (await target.leader?.()) ?? leader;
  return measure([...witnesses, ...target.nodes.filter((node) => node !== current)]);
}

/** Cuts off every node in turn. Unlike in the timed partition, the clients go on writing through each heal. */
function cutEveryRole(target: ValidationTarget, timed: Scenario): Promise<TargetRun> {
  const scenario = { ...timed, seed: timed.seed + 1, faults: [], durationMs: 0 };
  return perform(target, scenario, { cutLeader: true, withoutLoad: true, awaitFailover: profileOf(target).failover });
}

/**
 * By default 10 updates a second during a 15 s partition. Every node must return all acknowledged updates within 60 s of
 * the heal. A target whose timing is known must also keep the derived bound. Short partitions of every node follow.
 */
export async function networkPartitionConvergence(
  target: ValidationTarget,
  seed: number,
  updateRate = 10,
  durationSeconds = 15,
): Promise<TestResult> {
  const test = { framework: 'A', test: 'network_partition_convergence' } as const;
  const none = { convergenceAchieved: null, convergenceTimeSeconds: null, totalTestTime: 0, updateRate };
  const skipped = withoutPartitions(target);
  if (skipped !== null) return { ...test, reason: skipped, fields: none, verdict: 'SKIP' };
  const boundMs = profileOf(target).strict ? convergenceBoundMs(target.timing) : HEAL_LIMIT_MS;
  const planned = Math.ceil(updateRate * durationSeconds);
  const tooFew = (run: ConvergenceTime): boolean => updatesDuringPartition(target, run) < Math.max(1, Math.min(10, planned / 4));
  const scenario = (cutOff: readonly string[]): Scenario => updatesScenario(target, seed, updateRate, durationSeconds, cutOff);
  const found = await measureAroundLeader(target, (cutOff) => measureConvergence(target, scenario(cutOff), HEAL_LIMIT_MS), tooFew);
  if (found.unsupported !== null) return { ...test, reason: found.unsupported, fields: none, verdict: 'SKIP' };
  const { run, timeMs, acknowledged } = found;
  const late = timeMs !== null && found.staleMs > boundMs;
  const roles = run.cuts === undefined || late || isDecided(found) ? null : await cutEveryRole(target, scenario([]));
  const ofRoles = roles === null ? null : judgeRun(target, roles);
  const few = `only ${updatesDuringPartition(target, found)} of ${planned} updates were acknowledged during the partition`;
  const doubts = [...found.doubts, tooFew(found) ? few : null, ...(ofRoles?.doubts ?? [])];
  const judged = verdictOf(run.trace, {
    failures: [
      ...found.failures,
      finding('convergence', late ? `converged after ${timeMs} ms, the delays and timeouts allow ${boundMs} ms` : null),
      ...(ofRoles?.failures ?? []),
    ],
    doubts: [doubts.find((doubt) => doubt !== null) ?? (run.effective === false && roles?.effective !== true ? NO_EFFECT : null)],
  });
  const untested = [...untestedByCuts(roles?.cuts ?? [], target.nodes, 'convergence'), ...found.untested, ...(ofRoles?.untested ?? [])];
  const hasDiverged = judged.violated?.some((property) => property === 'convergence' || property === 'durability') === true && !late;
  const fields = {
    convergenceAchieved: judged.verdict === 'UNKNOWN' ? null : timeMs !== null && !hasDiverged,
    convergenceTimeSeconds: timeMs === null ? null : timeMs / 1000,
    totalTestTime: found.totalMs / 1000,
    updateRate,
    updatesAcknowledged: acknowledged,
    boundSeconds: boundMs / 1000,
  };
  const { evidence } = ofRoles?.failures.some((failure) => failure !== null) === true ? ofRoles : found;
  return withEvidence(evidence, { ...test, fields, ...limitsOf(judged.verdict, untested), ...judged });
}
