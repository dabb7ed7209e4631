/**
 * The two Byzantine tests on a running cluster. One disagreement or invalid decision fails them. A pass needs progress, and an
 * attempt in which the honest nodes agreed although each liar demonstrably lied. Too little progress is UNKNOWN, because the
 * cluster's timing is unknown.
 */
import { Random } from '../../../base/core/index.ts';
import { type Conclusion, finding, limitsOf, type TestResult, verdictOf } from './result.ts';
import { withoutCuts } from './skip-reasons.ts';
import { halves } from './splits.ts';
import type { ConsensusAttempt, LyingCluster, ValidationTarget } from './target.ts';

type Judged = Conclusion & Pick<TestResult, 'notTested'>;

const succeeded = ({ violation, problem }: ConsensusAttempt): boolean => violation === null && problem === null;

const hasLies = ({ liars, provenLiars }: ConsensusAttempt): boolean => provenLiars.length === liars.length;

const NO_LIES =
  'no lie was shown: `attemptConsensus` must return `received`, in which each liar told two honest nodes different things on one topic';

/** `doubt`: why the attempts do not show progress, or null. */
function judge(attempts: readonly ConsensusAttempt[], doubt: string | null, untested: readonly string[]): Judged {
  const bad = attempts.find(({ violation }) => violation !== null);
  const lacksLies = attempts.some(hasLies) ? 'the honest nodes decided only in attempts without a proven lie' : NO_LIES;
  const conclusion = verdictOf(null, {
    failures: [finding('byzantine-tolerance', bad === undefined ? null : `with ${bad.liars.join(', ')} set to lie, ${bad.violation}`)],
    doubts: [
      attempts.find(({ isMalformed }) => isMalformed)?.problem ??
        doubt ??
        (attempts.some((attempt) => succeeded(attempt) && hasLies(attempt)) ? null : lacksLies) ??
        (attempts.some(({ decidedProposal }) => decidedProposal) ? null : 'no attempt decided its proposal, only other `validValues`'),
    ],
  });
  const unproven = [...new Set(attempts.flatMap(({ liars }) => liars))].filter(
    (liar) => !attempts.some(({ provenLiars }) => provenLiars.includes(liar)),
  );
  const limits = [
    ...untested,
    ...(unproven.length > 0 ? [`lies of ${unproven.join(', ')}: the honest nodes received no conflicting statements from them`] : []),
    ...(attempts.some(({ hadAlternatives }) => hadAlternatives) ? [] : ['competing proposals: no attempt had `validValues`']),
  ];
  return { ...limitsOf(conclusion.verdict, limits), ...conclusion };
}

/** Framework A: one attempt before a partition, one that begins during it, and two after it. All but the second must succeed. */
export async function attemptAroundPartition(
  target: ValidationTarget,
  cluster: LyingCluster,
  liars: readonly string[],
): Promise<Judged & { readonly attemptsWithLies: number }> {
  const unpartitioned = withoutCuts(target);
  const attempts = await cluster.attempt(liars, [null, ...(unpartitioned === null ? [halves(target.nodes)] : []), null, null]);
  if (typeof attempts === 'string') return { verdict: 'UNKNOWN', reason: attempts, attemptsWithLies: 0 };
  const stuck = attempts.find(({ problem, partition }) => problem !== null && (partition === undefined || partition === 'failed'));
  const hadNoEffect = attempts.some(({ partition }) => partition === 'no-effect');
  const gap = unpartitioned ?? (hadNoEffect ? 'all honest nodes decided before the heal, so the partition may have had no effect' : null);
  const judged = judge(attempts, stuck?.problem ?? null, gap === null ? [] : [`lies during a partition: ${gap}`]);
  return { ...judged, attemptsWithLies: attempts.filter(hasLies).length };
}

/** Framework B: the liars change with each attempt. They go round the nodes in random order, so that a leader lies too. */
export async function attemptWithRotatingLiars(
  target: ValidationTarget,
  cluster: LyingCluster,
  plan: { readonly liars: number; readonly attempts: number; readonly threshold: number; readonly seed: number },
): Promise<Judged & Pick<TestResult, 'fields'>> {
  const order = new Random(plan.seed, 'liars').shuffle([...target.nodes]);
  const attempts: ConsensusAttempt[] = [];
  let failure: string | null = null;
  while (attempts.length < plan.attempts && failure === null) {
    const liars = Array.from({ length: plan.liars }, (_, i) => order[(attempts.length * plan.liars + i) % order.length] as string);
    const made = await cluster.attempt(liars, [null]);
    if (typeof made === 'string') failure = made;
    else attempts.push(...made);
  }
  const successes = attempts.filter(succeeded).length;
  const successRate = attempts.length === 0 ? null : successes / attempts.length;
  const stuck = attempts.find(({ problem }) => problem !== null);
  const slow = `${successes} of ${attempts.length} attempts reached consensus; with ${stuck?.liars.join(', ')} set to lie, ${stuck?.problem}`;
  const spared = target.nodes.filter((node) => !attempts.some(({ liars }) => liars.includes(node)));
  const untested = spared.length > 0 ? [`lies of ${spared.join(', ')}: they were not among the liars of this seed`] : [];
  return {
    fields: {
      consensusAttempts: attempts.length,
      successfulConsensus: successes,
      successRate,
      attemptsWithLies: attempts.filter(hasLies).length,
    },
    ...judge(attempts, failure ?? ((successRate ?? 0) >= plan.threshold ? null : slow), untested),
  };
}
