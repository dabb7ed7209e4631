/**
 * Judges one partition from its trace. It is a split brain if one epoch has two leaders, or if two sides acknowledge
 * writes to the same key. A node that still believes that it leads, but acknowledges nothing, is not a split brain: it
 * has not heard of its successor yet. Where the sides were asked for their leaders, those answers are judged too.
 */
import { epochInWords } from '../../../verdicts/trace/index.ts';
import { judgeRun } from './judge.ts';
import { type Cut, leaderAt } from './leader-cut.ts';
import { type Claim, claimsWithin, leadershipClaims, leadersPerEpoch } from './leadership.ts';
import { answers, leak, partitionWindow, type Window, writingSides } from './partition-evidence.ts';
import { type Evidence, type Finding, finding, type Property, type TestVerdict, verdictOf } from './result.ts';
import { withoutOperations } from './skip-reasons.ts';
import type { Split } from './splits.ts';
import { type Elections, graceMs, mustAcknowledge, profileOf, type TargetRun, type ValidationTarget } from './target.ts';

/** The result of one partition. */
export interface ScenarioDetail {
  readonly partitionGroups: readonly (readonly string[])[];
  readonly split: string;
  /** The maximum number of leaders in one epoch, or of sides that acknowledged writes to one key. */
  readonly leadersElected: number;
  /** For each side of the split, the nodes that claimed to lead, with the epoch. */
  readonly leadersBySide: readonly (readonly string[])[];
  readonly splitBrainDetected: boolean;
  /** Writes requested during the split that the majority's side acknowledged. */
  readonly majorityAcknowledged: number;
  /** The answers of the side without a majority to writes requested during the split. */
  readonly minorityAnswers: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly safetyPreserved: boolean;
  readonly verdict: TestVerdict;
  readonly reason?: string;
}

export interface JudgedSplit {
  readonly detail: ScenarioDetail;
  readonly violated: readonly Property[];
  readonly untested: readonly string[];
  /** False if nothing shows that the partition had an effect. */
  readonly effective: boolean;
  readonly evidence: Evidence;
  readonly cut: Cut;
}

const FEWEST_WRITES = 5;
const WHOLE_RUN: Window = { fromMs: 0, untilMs: Number.POSITIVE_INFINITY };

/** Describes a majority that made no progress although it should have, or returns null. */
function stalled(target: ValidationTarget, split: Split, claims: readonly Claim[], written: number, lossy: boolean): string | null {
  const { strict, failover } = profileOf(target);
  // Many correct systems stall behind a bridge or a one-way cut, and do not promise otherwise.
  if (split.majority.length === 0 || !failover || (!strict && split.shape.shape !== 'groups')) return null;
  if (!mustAcknowledge(profileOf(target), target.nodes, split.majority) && !strict) return null;
  const led = claims.some(({ node }) => split.majority.includes(node));
  if (strict && !led) return 'the side with a majority elected nobody';
  // Under heavy loss a leader may be unable to commit.
  if (written > 0 || (lossy && led)) return null;
  const advice = strict ? '' : ' before the heal (if the system does not fail over by itself, declare `failover: false`)';
  return `the side with a majority acknowledged no write${advice}`;
}

interface ElectionFindings {
  /** A former leader that may only have missed the news is not counted. */
  readonly leadersElected: number;
  readonly failure: Finding | null;
  readonly doubt: string | null;
}

const leadersOf = ({ leaders }: Elections): string[] => leaders.filter((leader) => leader !== null);

function judgeElections(elections: Elections | undefined, split: Split, target: ValidationTarget): ElectionFindings {
  if (elections === undefined) return { leadersElected: 0, failure: null, doubt: null };
  const { source, isSplit, problem, majorityElected, minorityLeader } = elections;
  const leaders = leadersOf(elections);
  const detected = `Split-brain detected: ${leaders.length} leaders elected (\`${source}\` returned ${leaders.join(' and ')})`;
  if (isSplit) return { leadersElected: leaders.length, failure: finding('split-brain', detected), doubt: null };
  const isLeaderless = split.majority.length > 0 && !majorityElected && profileOf(target).failover;
  const doubt =
    problem ??
    (minorityLeader === null ? null : `a side without a majority elected ${minorityLeader}, as \`${source}\` says`) ??
    (isLeaderless ? `the side with a majority elected nobody: \`${source}\` returned none of ${split.majority.join(', ')}` : null);
  return { leadersElected: Math.min(1, leaders.length), failure: null, doubt };
}

/** Without writes, nothing tells a former leader that still works from one that has only missed the news. */
function judgeElectionsAlone(run: TargetRun, elections: Elections, split: Split, target: ValidationTarget): JudgedSplit {
  const { leadersElected, failure, doubt } = judgeElections(elections, split, target);
  const leaders = leadersOf(elections);
  const ambiguous =
    `\`${elections.source}\` returned ${leaders.join(' and ')}, but a former leader may only have missed the news: ` +
    'return null for a leader that can no longer act, or add `performWrite` and `performRead`';
  const doubts = [run.undecided ?? doubt ?? (leaders.length > 1 ? ambiguous : null)];
  const { violated = [], ...conclusion } = verdictOf(null, { failures: [failure], doubts });
  const detail: ScenarioDetail = {
    partitionGroups: split.groups,
    split: split.name,
    leadersElected,
    leadersBySide: split.groups.map((group) => leaders.filter((leader) => group.includes(leader))),
    splitBrainDetected: failure !== null,
    majorityAcknowledged: 0,
    minorityAnswers: { ok: 0, fail: 0, info: 0 },
    safetyPreserved: failure === null,
    ...conclusion,
  };
  return {
    detail,
    violated,
    untested: [`writes during a partition: ${withoutOperations(target)}`],
    effective: elections.effective,
    evidence: { trace: run.trace },
    cut: { leader: elections.formerLeader, minority: split.minority, majorityWrote: elections.majorityElected },
  };
}

export function judgeSplit(run: TargetRun, split: Split, target: ValidationTarget, lossy = false): JudgedSplit {
  const { trace, elections } = run;
  if (elections !== undefined && withoutOperations(target) !== null) return judgeElectionsAlone(run, elections, split, target);
  const elected = judgeElections(elections, split, target);
  const { strict } = profileOf(target);
  const cut = partitionWindow(trace);
  const { fromMs, untilMs } = cut ?? { fromMs: 0, untilMs: 0 };
  const window = { fromMs: fromMs + graceMs(target), untilMs };
  const claims = leadershipClaims(trace);
  const during = claimsWithin(claims, fromMs, untilMs);
  const separate = !strict && split.shape.shape === 'groups';
  const leaked = separate ? leak(trace, split.groups, window) : null;
  const writers = separate ? writingSides(trace, split.groups, window) : 0;
  const observed = Math.max(leadersPerEpoch(claims), leaked === null ? writers : Math.min(1, writers));
  // If values crossed the partition, the groups were not separate, and their answers show no split brain.
  const leadersElected = Math.max(observed, leaked === null ? elected.leadersElected : 0);
  const majorityAcknowledged = answers(trace, split.majority, window).ok;
  const minorityAnswers = answers(trace, split.minority, window);
  // A node that only hears a majority may pass on what it agreed on, to a client that asks everybody.
  const hears = target.tolerates === 'lies' && split.shape.shape === 'one-way';
  const { failures, doubts: general, evidence, untested } = judgeRun(target, run);
  const both = writers > 1 && leaked === null ? ` (${writers} sides acknowledged writes to the same key)` : '';
  const minorityWrote = strict && minorityAnswers.ok > 0 && !hears;
  const unsafe = [
    finding('split-brain', observed > 1 ? `Split-brain detected: ${observed} leaders elected${both}` : null),
    leaked === null && observed <= 1 ? elected.failure : null,
    finding('split-brain', minorityWrote ? `the side without a majority acknowledged ${minorityAnswers.ok} writes` : null),
    ...failures,
  ];
  const stall = cut === null ? null : stalled(target, split, during, majorityAcknowledged, lossy);
  const written = answers(trace, target.nodes, WHOLE_RUN).ok;
  const doubts = [
    cut === null ? 'the partition did not take place' : (leaked ?? stall ?? elected.doubt),
    written < FEWEST_WRITES ? `only ${written} writes were acknowledged` : null,
    ...(written > 0 ? general : []),
  ];
  const { violated = [], ...conclusion } = verdictOf(trace, {
    failures: [...unsafe, finding('progress', strict ? stall : null)],
    doubts: run.undecided === null ? doubts : [run.undecided],
  });
  const inWords = ({ node, epoch }: Claim): string => (epoch === null ? node : `${node} in ${epochInWords(trace.header, epoch)}`);
  const detail: ScenarioDetail = {
    partitionGroups: split.groups,
    split: split.name,
    leadersElected,
    leadersBySide: split.groups.map((group, i) => {
      const claimed = during.filter(({ node }) => group.includes(node)).map(inWords);
      return claimed.length > 0 ? claimed : (elections?.leaders.slice(i, i + 1).filter((leader) => leader !== null) ?? []);
    }),
    splitBrainDetected: leadersElected > 1,
    majorityAcknowledged,
    minorityAnswers,
    safetyPreserved: unsafe.every((reason) => reason === null),
    ...conclusion,
  };
  const leader = run.cuts?.[0]?.leader ?? leaderAt(trace, fromMs) ?? elections?.formerLeader ?? null;
  // Where quorums are known, any write that the minority acknowledges fails the test, with or without a failover.
  const majorityWrote = strict || majorityAcknowledged > 0;
  return {
    detail,
    violated,
    untested,
    effective: run.effective !== false,
    evidence,
    cut: { leader, minority: split.minority, majorityWrote },
  };
}
