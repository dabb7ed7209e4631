/** Experiments and their outcomes as data, and the interface of a runner. */
export { Choices, LONGEST_LIST } from './choices.ts';
export { type Client, type ClientOptions, createClient } from './client/client.ts';
export {
  type Answer,
  asksToTryAgain,
  type Crash,
  callOfMail,
  type Experiment,
  firstIdOf,
  hasHeldDriver,
  hasLead,
  hasMissedAim,
  isWholeRun,
  type LateJobSchedule,
  MOST_CALLS,
  type OperationCall,
  type Outcome,
  type OutsideCall,
  type PeriodicSchedule,
  type RedeliverySchedule,
  type Refusal,
  type Repetition,
  type ReplaySchedule,
  type RetrySchedule,
  refusalsIn,
  refusesLogin,
  resultInWords,
  type Schedule,
  type SerialSchedule,
  type StartSchedule,
  type SwapSchedule,
  type Turn,
} from './experiment.ts';
export { type Mailbox, MailStore } from './mail/mail-store.ts';
export { linksIn, type Mail, parseMail, textOfHtml } from './mail/parse-mail.ts';
export { type Envelope, SmtpSession } from './mail/smtp-session.ts';
export { EMPTY_PATCH, isSamePatch, type Patch, type Section, writeLockPatch } from './patches/patch.ts';
export type { OpenRequest } from './patches/patched-connection.ts';
export { Patcher } from './patches/patcher.ts';
export { runPhases } from './phases.ts';
export { plainValue } from './plain-value.ts';
export {
  keyOfStart,
  LostStart,
  type RecordedOperation,
  type RecordedOperations,
  type ReplayedRequest,
  type StartingState,
  stateBefore,
  type Webhook,
} from './recorded.ts';
export { rehearseOperations } from './rehearsal.ts';
export { describeReplayFailures } from './replay-failures.ts';
export {
  type Ability,
  type Breakdown,
  type ExperimentReply,
  type ExperimentRequest,
  type ExperimentWorker,
  PROGRAM_ABILITIES,
  REAL_TIME_ABILITIES,
  type Runner,
  SKIPPED_TIME_ABILITIES,
  type Timing,
  type Work,
} from './runner.ts';
export { Group } from './schedules.ts';
export { isInPackage, type Position, type SourceFrame, SourcePlaces } from './source-places.ts';
export type { GatedClient, GroupResult, RecordedRequest, Stage } from './stage.ts';
export { LOGIN_ADVICE, Logins } from './state/logins.ts';
export { snapshotState } from './state/state-snapshot.ts';
export { resetState, StubWrites } from './state/test-state.ts';
export { isFailure, type Sender, StepControl, type StepEffect, type StepFailure, signaturesOf } from './step-control.ts';
export { CARRIERS, chooseFrames, selectCallers, type TracedStatement, type TracedStep, withLines } from './step-lines.ts';
export { StoredCode } from './stored-code.ts';
export type { Edit, RequestOptions, Rival, RivalSender, SentField, Variation } from './variation.ts';
export { countWorthwhileWorkers } from './worker-count.ts';
