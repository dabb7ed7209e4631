/** The verdict of a search on real processes. */
import { describeStop, FindingList, type JudgedSearch, worstFirst } from '../../../services/findings/index.ts';
import type { RealFinding, RealProgram, RealResult } from '../../../services/real-runner/index.ts';
import { conclude } from '../../../verdicts/checkers/index.ts';

export interface Circumstances {
  readonly keepGoing: boolean;
  /** The value of `--only`. If it is set, only that finding ends the search. */
  readonly only?: string | undefined;
  /** What the definition or the options ask for, and real processes cannot do. */
  readonly notTested: readonly string[];
  /** As in the result of a comparison. */
  readonly generalLimits?: readonly string[];
  /** The options leave out a part of the definition, so an entry of `accept` may still be needed although it matched nothing. */
  readonly isNarrowed: boolean;
  readonly isInterrupted: boolean;
  /** The message of an error that ended the search after a finding. */
  readonly error?: string | undefined;
}

/** `comparison` is undefined if the search was interrupted before it had a result. */
export function judgeResult(
  program: Pick<RealProgram, 'name' | 'accept'>,
  comparison: RealResult | undefined,
  { keepGoing, only, notTested, generalLimits = [], isNarrowed, isInterrupted, error }: Circumstances,
): JudgedSearch<RealFinding> {
  const list = new FindingList<RealFinding>({ program });
  const all = comparison?.findings ?? [];
  for (const finding of all) if (!finding.isUnconfirmed) list.add(finding);
  const waiting = all.filter(({ isUnconfirmed, name, aliases }) => isUnconfirmed && !list.noteIfAccepted(name, aliases)).sort(worstFirst);
  for (const item of comparison?.review ?? []) list.addToReview(item);
  const notReached = comparison?.left ?? ['all operations'];
  const hasEnded = only === undefined ? !keepGoing && !list.isEmpty : list.sorted.some(({ isOtherRace }) => !isOtherRace) && !keepGoing;
  const left = hasEnded ? [] : notReached;
  const gaps = [
    ...(isInterrupted && left.length > 0 ? ['interrupted'] : []),
    ...(waiting.length > 1 ? [`${waiting.length} findings were seen`] : waiting.map(({ name }) => `${name} was found`)).map(
      (text) => `${text}, but not confirmed`,
    ),
    ...(comparison?.gaps ?? []),
    ...describeStop({ left }),
  ];
  const general = [...(comparison?.generalLimits ?? []), ...generalLimits].join(', ');
  const limits = [...(comparison?.notTested ?? []), ...notTested, ...(general === '' ? [] : [`in general, ${general}`])];
  const isWhole = notReached.length === 0 && !isNarrowed && comparison?.leftOut === undefined;
  return {
    findings: list.sorted,
    review: list.review,
    unconfirmed: waiting.map((finding) => ({ finding, reason: `seen ${finding.repeats.seen} times, but not yet on new processes` })),
    accepted: list.accepted,
    acceptedNotSeen: isWhole && gaps.length === 0 && error === undefined ? list.acceptedNotSeen : [],
    // The comparison does not know the gaps that only real processes have.
    comparison: comparison !== undefined && gaps.length > 0 ? { ...comparison, gone: undefined } : comparison,
    left,
    error,
    result: conclude(list.isEmpty ? 'pass' : 'violation', { gaps, limits }),
  };
}
