/** The "database is locked" that SQLite has reported in an overlap. */

import { connectionOf, upgradedReadOf } from '../../dependencies/index.ts';
import { hasLead } from '../../experiments/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { rulesOf } from '../../stores/index.ts';
import type { Trial } from '../effects/effects.ts';

export interface LockFailure {
  readonly victim: ServiceStep;
  /** The read after which the connection could not wait. */
  readonly read: ServiceStep | undefined;
  readonly reason: 'deferred transaction' | 'open read' | 'busy timeout';
  /** The victim waited or retried, and the hold accounts for at least half of that time. */
  readonly mayBeDueToHold: boolean;
}

export const isLockedOut = ({ peer, errorCode = '' }: ServiceStep): boolean => rulesOf(peer).lockedCodes?.includes(errorCode) === true;

/** A statement that its call has repeated with success does not count. Neither does a timeout during a stall, which is a fault. */
export function lockFailureIn({ experiment, outcome: { steps, answers, hit, heldMs, wasBlocked } }: Trial): LockFailure | undefined {
  if (hasLead(experiment) || !['overlap', 'together'].includes(experiment.schedule.kind)) return undefined;
  // Work after the answer has no call, so its connection identifies it.
  const ownerOf = (step: ServiceStep): string => step.call ?? connectionOf(step);
  const isRepeated = (step: ServiceStep, i: number): boolean =>
    steps.slice(i).some((later) => later.signature === step.signature && ownerOf(later) === ownerOf(step) && later.errorCode === undefined);
  const failed = steps.filter((step, i) => isLockedOut(step) && !isRepeated(step, i));
  const isOfFailedCall = ({ call }: ServiceStep): boolean => answers.some(({ id, ok }) => !ok && String(id) === call);
  // A service may ignore the error of a statement without data, such as `PRAGMA optimize`.
  const withData = failed.filter(({ accesses, kind }) => accesses.length > 0 || kind === 'begin' || kind === 'commit');
  const victim = [...withData, ...failed].find(isOfFailedCall) ?? withData[0];
  if (victim === undefined) return undefined;
  const read = upgradedReadOf(victim, steps);
  const tries = failed.filter((step) => step.signature === victim.signature && ownerOf(step) === ownerOf(victim));
  const endsSoonAfterHold = hit !== null && tries.every(({ atUs }) => (atUs - hit.step.atUs) / 1000 <= 2 * heldMs);
  const reason = read === undefined ? 'busy timeout' : read.isInTransaction ? 'deferred transaction' : 'open read';
  return { victim, read, reason, mayBeDueToHold: reason === 'busy timeout' && (wasBlocked || tries.length > 1) && endsSoonAfterHold };
}
