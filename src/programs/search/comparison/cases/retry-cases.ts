/** The experiments that interrupt one operation after each of its writes. */
import type { ProgramFault } from '../../../faults/kinds.ts';
import type { RetrySchedule, Step } from '../../../run/experiments/experiment.ts';
import { SQLITE } from '../../../run/experiments/step-reader.ts';
import type { Work } from '../runner.ts';
import { type CaseContext, isEarlyOccurrence, needsOf, probesFor } from './context.ts';
import type { Profile } from './survey.ts';

type Interruption = RetrySchedule['fault'];

/** The kinds of fault that ask for each interruption. */
const FAULTS: { readonly [interruption in Interruption]: readonly ProgramFault[] } = {
  lag: ['replica-lag'],
  kill: ['kill', 'power-loss', 'restart'],
  reset: ['reset', 'loss', 'terminate', 'half-open'],
  stall: ['delay', 'pause', 'partition'],
};
const FIRST_WAIT_MS = 1000;

export const interruptionsOf = (faults: readonly ProgramFault[]): readonly Interruption[] =>
  (Object.keys(FAULTS) as Interruption[]).filter((interruption) => FAULTS[interruption].some((kind) => faults.includes(kind)));

const isWriting = ({ writes, kind, isEmpty }: Step): boolean =>
  writes.length > 0 || (['script', 'lock', 'job', 'commit'].includes(kind) && !isEmpty);

function fits(step: Step, interruption: Interruption): boolean {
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
function stepsToInterrupt(steps: readonly Step[], interruption: Interruption): readonly Step[] {
  if (interruption !== 'lag') return steps.filter((step) => fits(step, interruption));
  const isReadBack = (write: Step, i: number): boolean => steps.slice(i + 1).some((step) => step.isOnReplica && step.peer === write.peer);
  return steps.filter((step, i) => isWriting(step) && isReadBack(step, i)).slice(0, 1);
}

export function* retryCases(context: CaseContext, profile: Profile, interruptions: readonly Interruption[]): Work<void> {
  const { survey, outcomes } = context;
  const call = survey.callOf({ operation: profile.operation, variant: 0 }, 1);
  const solo = survey.experimentOf(needsOf(profile), [call], probesFor(context, [profile]));
  const steps = survey.stepsOf(yield* outcomes.of(solo)).filter(isEarlyOccurrence);
  for (const fault of interruptions)
    for (const { signature, occurrence } of stepsToInterrupt(steps, fault)) {
      const schedule = { kind: 'retry', aim: { signature, occurrence }, fault, waitMs: Math.max(FIRST_WAIT_MS, call.settleMs) } as const;
      if ((yield* context.attempt({ ...solo, schedule })) === null) return;
    }
}
