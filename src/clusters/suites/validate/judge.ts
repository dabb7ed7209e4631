/**
 * What every test asks of a run, whatever else it looks for. The general checkers judge the whole history by the target's
 * promise, the read-back must have found every acknowledged write on every node, and the run must have been a test at all.
 */
import { type CheckResult, checkLinearizability, convergence, defaultBudget, sessions } from '../../../verdicts/checkers/index.ts';
import type { TraceView } from '../../../verdicts/trace/index.ts';
import type { Convergence } from './convergence.ts';
import { isRead } from './partition-evidence.ts';
import { type Evidence, type Finding, type Findings, finding } from './result.ts';
import { profileOf, type TargetRun, type ValidationTarget } from './target.ts';

export const NO_EFFECT = 'the partition had no visible effect: every node answered as it did before';

/** Under these promises, a client that stays at one node must never see a key go back. */
const withSessions: readonly (string | null)[] = ['sequential', 'causal', 'sessions'];

export interface Judgement extends Findings {
  /** The check of linearizability, if the target promises it. */
  readonly check: CheckResult | undefined;
  readonly evidence: Evidence;
  /** What the run says nothing about. */
  readonly untested: readonly string[];
}

function untestedBy(target: ValidationTarget, run: TargetRun): string[] {
  const refusing = run.convergence?.unread ?? [];
  const { consistency, leaderReads } = profileOf(target);
  const isChecked = consistency === null || consistency === 'linearizable' || consistency === 'eventual';
  const checked = withSessions.includes(consistency) ? 'only the session guarantees of single keys are checked' : 'no check exists for it';
  return [
    ...(isChecked ? [] : [`${consistency} consistency as a whole: ${checked}`]),
    ...(leaderReads === true ? ['the copies of followers while they follow: only the leader serves reads'] : []),
    ...(leaderReads !== true && refusing.length > 0 ? [`the copies of ${refusing.join(', ')}, which refused to read the values back`] : []),
    ...(run.overwrites === 0 ? ['the replication of overwritten values: no second write of a key was acknowledged'] : []),
  ];
}

/** The checker may name only the client of a read. On real servers, the node that answered is where the user has to look. */
export function anomalyInWords(target: ValidationTarget, { history }: TraceView, { anomalies: [anomaly] }: CheckResult): string {
  let words = anomaly?.message ?? 'see the history';
  for (const row of target.virtualTime ? [] : (anomaly?.operations ?? [])) {
    const node = history.nodes[history.node[row] as number];
    if (node !== undefined && isRead(history, row)) words = words.replace(` p${history.process[row]} read `, () => ` ${node} read `);
  }
  return words;
}

interface Violation {
  readonly finding: Finding;
  readonly evidence: Evidence;
}

/** A running cluster promises linearizability by default, perhaps unknown to its user. */
function wrongAnswer(target: ValidationTarget, run: TargetRun, linearizability: CheckResult | undefined): Violation | null {
  const { consistency, userPartitions } = profileOf(target);
  const trace = withSessions.includes(consistency) ? run.traceOf?.('single-writer') : run.trace;
  const check = trace !== undefined && withSessions.includes(consistency) ? sessions.check(trace, defaultBudget) : linearizability;
  if (trace === undefined || check?.verdict !== 'violation') return null;
  const advice = userPartitions === true ? ' (if the cluster promises less, declare its `consistency`)' : '';
  const broken = check === linearizability ? 'not linearizable' : `the session guarantee ${check.anomalies[0]?.kind} is violated`;
  const reason = `${broken}: ${anomalyInWords(target, trace, check)}${advice}`;
  return { finding: { property: 'consistency', reason }, evidence: { trace, check } };
}

/** `when` begins the reason. */
function notConverged(run: TargetRun, { missing, cause, convergedMs, lastNode }: Convergence, when: string): Violation | null {
  if (convergedMs !== null || (missing === undefined && lastNode === null)) return null;
  const trace = run.traceOf?.('all') ?? run.trace;
  const check = cause === undefined ? undefined : convergence.check({ ...trace, beliefs: [] }, defaultBudget);
  const example = cause === 'diverged' && check?.verdict === 'violation' ? `: ${check.anomalies[0]?.message}` : '';
  const reason = `${when}${missing ?? `${lastNode} never had all writes`}${example}`;
  const evidence = check?.verdict === 'violation' ? { trace, check } : { trace };
  return { finding: { property: cause === 'lost' ? 'durability' : 'convergence', reason }, evidence };
}

/** A node that is down looks like one that rightly refuses, so the user has to say which nodes serve no reads. */
function unreadInWords(target: ValidationTarget, { undecided, unread }: Convergence): string | null {
  const { userPartitions, leaderReads } = profileOf(target);
  if (undecided === null || unread === undefined || userPartitions !== true || leaderReads === true) return undecided;
  return `${undecided} (if only the leader serves reads, declare \`reads: 'leader'\`; list members without data in \`witnesses\`)`;
}

/** `timed`: the words that begin the reason if a read-back that the test times does not converge. */
export function judgeRun(target: ValidationTarget, run: TargetRun, timed?: string): Judgement {
  const { consistency, userPartitions } = profileOf(target);
  const { trace, violation } = run;
  // Scenarios of writes alone, as targets without a read-back run them, have no answers to check.
  const hasAnswers = timed === undefined || run.traceOf !== undefined;
  const check =
    consistency === 'linearizable' && hasAnswers ? checkLinearizability(trace, { model: 'kv', budget: defaultBudget }) : undefined;
  const answer = wrongAnswer(target, run, check);
  // An untimed read-back does not wait for a node whose answer is a violation already, so it says nothing about convergence.
  const hasWaited = violation === null && (timed !== undefined || answer === null);
  const rounds = [
    [run.convergence, timed ?? 'after the writes had stopped, '],
    [run.overwriteConvergence, 'after overwrites and conflicting writes, '],
  ] as const;
  const judged = rounds.flatMap(([found, when]) => (found === undefined || !hasWaited ? [] : [{ found, when }]));
  const [missing = null] = judged.flatMap(({ found, when }) => (found.undecided === null && notConverged(run, found, when)) || []);
  const [unread = null] = judged.flatMap(({ found }) => unreadInWords(target, found) ?? []);
  const isUnchecked = check?.verdict === 'unknown' && (run.convergence?.acknowledged ?? 1) > 0;
  return {
    check,
    untested: untestedBy(target, run),
    evidence: (answer ?? missing)?.evidence ?? (check === undefined ? { trace } : { trace, check }),
    failures: [
      finding(userPartitions === true ? 'consistency' : 'invariants', violation),
      missing?.finding ?? null,
      answer?.finding ?? null,
    ],
    doubts: [run.undecided ?? unread ?? (isUnchecked ? `linearizability was not decided: ${check.reason}` : null)],
  };
}
