/**
 * Byzantine tolerance, in both frameworks. With f Byzantine nodes of several behaviours, the honest nodes must agree,
 * answer clients in one order, and make progress. Any disagreement fails the test, whatever the success rate: the 0.8
 * measures liveness. With more Byzantine nodes than n nodes can outvote, the test searches for a violation and reports
 * it. A protocol that promises to survive only crashes is skipped, not passed. `live-byzantine.ts` tests running clusters.
 */
import { Random } from '../../../base/core/index.ts';
import type { Fault, Scenario } from '../../../verdicts/scenario/index.ts';
import { OK, type TraceView } from '../../../verdicts/trace/index.ts';
import { convergence } from './convergence.ts';
import { judgeRun } from './judge.ts';
import { attemptAroundPartition, attemptWithRotatingLiars } from './live-byzantine.ts';
import { type Conclusion, finding, type Property, type TestResult, verdictOf, withEvidence } from './result.ts';
import { withoutPartitions } from './skip-reasons.ts';
import { halves } from './splits.ts';
import { type LyingCluster, profileOf, scenarioHead, type TargetRun, type ValidationTarget } from './target.ts';

/**
 * The nodes needed to outvote f Byzantine nodes under partial synchrony. Quorums of n - f overlap in more than f nodes
 * (PBFT, section 3).
 */
export const requiredNodes = (liars: number): number => 3 * liars + 1;

const ATTEMPTS = 10;
/** The maximum number of runs in search of a violation, if there are too many Byzantine nodes. */
const HUNTED = 60;
const THRESHOLD = 0.8;
const OPERATIONS = 60;
const RUN_MS = 5000;
/** For protocols whose timing is unknown. */
const SLOW_RUN_MS = 30_000;

/** The behaviours of the Byzantine nodes, one for each attempt in turn. */
const ways = [
  'equivocate',
  'silent',
  'twins(ms=700)',
  'mutate+replay',
  'withhold',
  'forge+equivocate',
  'half-proof+delay',
  'split-send',
  'amnesia+duplicate',
  'twins',
] as const;

/** One run with Byzantine nodes, and its result. */
interface Attempt {
  readonly seed: number;
  readonly liars: readonly string[];
  readonly behaviour: string;
  /** The violation, or null. */
  readonly violation: string | null;
  readonly violated: readonly Property[];
  /** True if the honest nodes made progress and reached the same position. */
  readonly live: boolean;
  /** Why nothing could be checked in this run, or null. */
  readonly undecided: string | null;
  readonly trace: TraceView;
}

function scenarioOf(
  target: ValidationTarget,
  seed: number,
  liars: readonly string[],
  behaviour: string,
  others: readonly Fault[],
): Scenario {
  return {
    ...scenarioHead(target, `${liars.join(', ')} lie: ${behaviour}`),
    workload: { kind: 'kv', clients: 4, operations: OPERATIONS, ratePerSecond: 50, keys: 4, readShare: 0.25 },
    faults: [...liars.map((node): Fault => ({ fault: 'adversary', node, behaviour, atMs: 0 })), ...others],
    checks: [{ check: 'linearizability' }],
    seed,
    durationMs: profileOf(target).strict ? RUN_MS : SLOW_RUN_MS,
  };
}

async function attempt(
  target: ValidationTarget,
  seed: number,
  liars: readonly string[],
  behaviour: string,
  others: readonly Fault[] = [],
): Promise<Attempt> {
  const scenario = scenarioOf(target, seed, liars, behaviour, others);
  const judge = target.judge as NonNullable<ValidationTarget['judge']>;
  const run: TargetRun = (await target.perform?.(scenario, {})) ?? { ...(await judge(scenario)), undecided: null };
  const { trace, load, undecided } = run;
  // An honest node that liars keep behind has made no progress, but has done nothing wrong.
  const isBehind = run.convergence !== undefined && run.convergence.convergedMs === null;
  const failures = judgeRun(target, run).failures.filter((found) => found !== null);
  const wrong = failures.filter(({ property }) => property !== 'convergence' || run.convergence?.cause === 'diverged');
  const honest = target.nodes.filter((node) => !liars.includes(node));
  const { acknowledged, convergedMs } = run.convergence ?? convergence(trace, honest);
  const { count, status } = trace.history;
  const answered = load === undefined ? status.subarray(0, count).filter((one) => one === OK).length : load.reads + load.writes;
  const live = profileOf(target).strict
    ? acknowledged > 0 && convergedMs !== null && answered * 2 > OPERATIONS
    : answered * 2 > (load === undefined ? count : OPERATIONS) && !isBehind;
  const violated = wrong.map(({ property }) => property).filter((property) => property !== 'invariants');
  return { seed, liars, behaviour, violation: wrong[0]?.reason ?? null, violated, live, undecided, trace };
}

const capitalised = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** The reason why the test cannot run on this target, or null. */
function skipReason(target: ValidationTarget, liars: number): string | null {
  const required = requiredNodes(liars);
  const few = `Need ${required} nodes for ${liars} Byzantine failures, have ${target.nodes.length}`;
  const { lacks } = profileOf(target);
  if (lacks?.liars !== undefined) return lacks.liars;
  if (target.lying !== undefined) return target.nodes.length < required ? few : null;
  if (target.tolerates === 'crashes')
    return target.nodes.length < required ? few : `${capitalised(target.scenarioTarget)} tolerates crashes, not lies: needs a BFT protocol`;
  if (target.judge === undefined) return 'the target cannot be made to lie';
  return liars >= target.nodes.length ? few : null;
}

/** Liars that an earlier test could not restore would be taken for honest nodes. */
function otherLiars({ unrestored }: LyingCluster, liars: readonly string[]): string | null {
  const others = [...unrestored].filter((node) => !liars.includes(node));
  return others.length === 0 ? null : `an earlier test left ${others.join(', ')} lying: add a \`restoreNormalBehavior\` method`;
}

/** With signatures and synchrony, a protocol may tolerate more than a third. */
const tolerated = (target: ValidationTarget, liars: number): boolean =>
  liars <= (profileOf(target).liars ?? 0) || target.nodes.length >= requiredNodes(liars);

/** Too little progress fails a target whose timing is known, and leaves any other undecided. */
function judged(target: ValidationTarget, attempts: readonly Attempt[], stuck: string | null): Conclusion {
  const bad = attempts.find(({ violation }) => violation !== null);
  const { trace } = attempts.find(({ live }) => live) ?? (attempts[0] as Attempt);
  return verdictOf(trace, {
    failures: [
      ...(bad === undefined ? [] : violatedBy(bad).map((property) => finding(property, told(bad)))),
      finding('byzantine-tolerance', profileOf(target).strict ? stuck : null),
    ],
    doubts: [stuck, ...attempts.map(({ undecided }) => undecided)],
  });
}

const violatedBy = ({ violated }: Attempt): Property[] => ['byzantine-tolerance', ...violated];

const told = ({ liars, behaviour, violation, seed }: Attempt): string =>
  `${liars.join(', ')} lied (${behaviour}, seed ${seed}): ${violation}`;

/**
 * Searches for a violation with more Byzantine nodes than the others can outvote. They collude and tell each half of the
 * honest nodes something different.
 */
async function hunt(target: ValidationTarget, liars: number, seed: number): Promise<{ found: Attempt | null; runs: number }> {
  for (let run = 0; run < HUNTED; run++) {
    const random = new Random(seed + run, 'hunt');
    const shuffled = random.shuffle([...target.nodes]);
    const lying = shuffled.slice(0, liars).sort();
    const honest = shuffled.slice(liars);
    const side = honest.slice(0, Math.ceil(honest.length / 2)).sort();
    const behaviour = random.pick([
      `twins(to=${side.join('|')})+collude`,
      `equivocate(to=${side.join('|')})+collude`,
      'twins(ms=1000)+collude',
    ]);
    const found = await attempt(target, seed + run, lying, behaviour);
    if (found.violation !== null) return { found, runs: run + 1 };
  }
  return { found: null, runs: HUNTED };
}

async function beyond(target: ValidationTarget, liars: number, seed: number): Promise<Conclusion & { runs: number }> {
  const need = `Need ${requiredNodes(liars)} nodes for ${liars} Byzantine failures, have ${target.nodes.length}`;
  const { found, runs } = await hunt(target, liars, seed);
  if (found === null) return { verdict: 'UNKNOWN', reason: `${need}; ${runs} runs showed no violation`, runs };
  return { verdict: 'FAIL', violated: violatedBy(found), reason: `${need}; found violation: ${told(found)}`, runs };
}

const achieved = ({ verdict }: Conclusion): boolean | null => (verdict === 'UNKNOWN' ? null : verdict === 'PASS');

/** The named nodes, or this many of the last nodes, are Byzantine while a partition starts and heals. */
export async function networkPartitionByzantine(target: ValidationTarget, who: number | readonly string[], seed = 1): Promise<TestResult> {
  const lying = typeof who === 'number' ? target.nodes.slice(-who) : who;
  const liars = typeof who === 'number' ? who : who.length;
  const about = { byzantineNodes: lying, requiredNodes: requiredNodes(liars), actualNodes: target.nodes.length };
  const test = { framework: 'A', test: 'network_partition_byzantine' } as const;
  const reason = skipReason(target, liars) ?? (target.lying === undefined ? withoutPartitions(target) : otherLiars(target.lying, lying));
  if (reason !== null) return { ...test, reason, fields: { consensusAchieved: null, ...about }, verdict: 'SKIP' };
  if (target.lying !== undefined) {
    const { attemptsWithLies, ...found } = await attemptAroundPartition(target, target.lying, lying);
    return { ...test, ...found, fields: { consensusAchieved: achieved(found), ...about, attemptsWithLies } };
  }
  if (!tolerated(target, liars)) {
    const { runs, ...found } = await beyond(target, liars, seed);
    return { ...test, ...found, fields: { consensusAchieved: found.verdict === 'FAIL' ? false : null, ...about, runs } };
  }
  const split: Fault = { fault: 'partition', shape: 'groups', groups: halves(target.nodes), atMs: 500, forMs: 1500 };
  const attempts: Attempt[] = [];
  for (const [i, way] of ways.slice(0, 4).entries())
    attempts.push(await attempt(target, seed + i, lying, liars > 1 ? `${way}+collude` : way, [split]));
  const bad = attempts.find(({ violation }) => violation !== null);
  const stuck = attempts.find(({ live }) => !live);
  const why = stuck === undefined ? null : `no progress after the heal with ${stuck.liars.join(', ')} lying (${stuck.behaviour})`;
  const found = judged(target, attempts, why);
  const fields = { consensusAchieved: achieved(found), ...about, behaviours: attempts.map(({ behaviour }) => behaviour) };
  return withEvidence(bad ?? stuck ?? attempts[0], { ...test, fields, ...found });
}

/** Framework B: f random Byzantine nodes, ten attempts. */
export async function byzantineFaultTolerance(target: ValidationTarget, liars: number, seed = 1): Promise<TestResult> {
  const about = { byzantineNodes: liars, totalNodes: target.nodes.length, requiredHonest: 2 * liars + 1 };
  const test = { framework: 'B', test: 'byzantine_fault_tolerance' } as const;
  const none = { consensusAttempts: 0, successfulConsensus: 0, successRate: null, safetyThreshold: THRESHOLD };
  const reason = skipReason(target, liars);
  if (reason !== null) return { ...test, reason, fields: { ...about, ...none }, verdict: 'SKIP' };
  if (target.lying !== undefined) {
    const found = await attemptWithRotatingLiars(target, target.lying, { liars, attempts: ATTEMPTS, threshold: THRESHOLD, seed });
    return { ...test, ...found, fields: { ...about, ...none, ...found.fields } };
  }
  if (!tolerated(target, liars)) {
    const { runs, ...found } = await beyond(target, liars, seed + HUNTED);
    return { ...test, ...found, fields: { ...about, ...none, consensusAttempts: runs } };
  }
  const attempts: Attempt[] = [];
  for (let i = 0; i < ATTEMPTS; i++) {
    const lying = new Random(seed + i, 'liars')
      .shuffle([...target.nodes])
      .slice(0, liars)
      .sort();
    const way = ways[i % ways.length] as string;
    attempts.push(await attempt(target, seed + i, lying, liars > 1 ? `${way}+collude` : way));
  }
  const bad = attempts.find(({ violation }) => violation !== null);
  const live = attempts.filter((each) => each.live).length;
  const stuck = attempts.find((each) => !each.live);
  const successRate = live / ATTEMPTS;
  const slow = `${live} of ${ATTEMPTS} attempts went on; not with ${stuck?.liars.join(', ')} lying (${stuck?.behaviour})`;
  return withEvidence(bad ?? stuck ?? attempts[0], {
    ...test,
    fields: {
      ...about,
      consensusAttempts: ATTEMPTS,
      successfulConsensus: attempts.filter((each) => each.live && each.violation === null).length,
      successRate,
      safetyThreshold: THRESHOLD,
      behaviours: attempts.map(({ behaviour }) => behaviour),
    },
    ...judged(target, attempts, successRate >= THRESHOLD ? null : slow),
  });
}
