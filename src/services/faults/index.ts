/** The faults of the race search. Each defines its target steps, its injection, its reference runs and its report text. */
export type {
  Attempts,
  CallFault,
  FaultCause,
  FaultDiagnosis,
  FaultFailure,
  FaultPlaceKind,
  FaultWords,
  OperationProfile,
  Oracle,
  OverlapFault,
  ReplayDifference,
  ReplayScope,
  Replays,
  Trial,
} from './fault.ts';
export { faultFindingKinds } from './fault.ts';
export { isWriting } from './interruption.ts';
export { queueingWithoutCommit } from './interruption-causes.ts';
export { splitAtLateJob } from './late-job.ts';
export { noRequestToRepeat } from './redelivery/cases.ts';
export { referenceOf } from './replay.ts';
export {
  CALL_FAULTS,
  FAULTS,
  faultOf,
  faultsAskedBy,
  interruptedJobOf,
  isKindOfRepetition,
  isKindOfReplay,
  needsOfExperiment,
  OVERLAP_FAULTS,
  overlapFaultOf,
  repeatsWebhooks,
} from './table.ts';
export { isFenced } from './takeover.ts';
