/** The experiments that interrupt one operation after each of its writes. */
import { type Interruption, type ServiceStep, SQLITE, type Work } from '../../experiments/index.ts';
import type { Profile } from '../survey/survey.ts';
import { type CaseContext, isEarlyOccurrence, needsOf, probesFor } from './context.ts';

const isWriting = ({ writes, kind, isEmpty }: ServiceStep): boolean =>
  writes.length > 0 || (['script', 'lock', 'job', 'commit'].includes(kind) && !isEmpty);

function fits(step: ServiceStep, interruption: Interruption): boolean {
  const isWrite = isWriting(step);
  // The database takes an open transaction back.
  if (interruption === 'kill') return isWrite && !step.isInTransaction;
  if (step.peer === SQLITE) return false;
  // A stall ends leases, and makes clients of other services try again.
  return interruption === 'reset'
    ? isWrite
    : (step.isBackground && !step.isInTransaction && step.kind !== 'commit') || (isWrite && step.kind === 'call');
}

/** Lag delays all writes at once, and matters only if a replica is asked after one of them. */
function stepsToInterrupt(steps: readonly ServiceStep[], interruption: Interruption): readonly ServiceStep[] {
  if (interruption !== 'lag') return steps.filter((step) => fits(step, interruption));
  const isReadBack = (write: ServiceStep, i: number): boolean =>
    steps.slice(i + 1).some((step) => step.isOnReplica && step.peer === write.peer);
  return steps.filter((step, i) => isWriting(step) && isReadBack(step, i)).slice(0, 1);
}

export function* retryCases(context: CaseContext, profile: Profile, interruptions: readonly Interruption[]): Work<void> {
  const { survey, outcomes } = context;
  const call = survey.callOf({ operation: profile.operation, variant: 0 }, 1);
  const solo = survey.experimentOf(needsOf(profile), [call], probesFor(context, [profile]));
  const steps = survey.pathOf(profile.operation, yield* outcomes.of(solo)).filter(isEarlyOccurrence);
  for (const fault of interruptions)
    for (const { signature, occurrence } of stepsToInterrupt(steps, fault)) {
      const schedule = {
        kind: 'retry',
        aim: { signature, occurrence },
        fault,
        waitMs: Math.max(survey.timing.retryMs, call.settleMs),
      } as const;
      yield* context.attempt({ ...solo, schedule });
    }
}
