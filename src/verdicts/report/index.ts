export { effectsInWords, evidenceOf, type FaultBite, NO_TARGET, RUN_OVER, skippedChecks } from './evidence.ts';
export { type CheckedRun, type Excerpt, excerptOf } from './excerpt.ts';
export { type ExplainedActor, type ExplainedStep, type Explanation, explanationLines } from './explanation.ts';
export { faultInWords } from './fault-words.ts';
export type { FindingsPage, PageCommand, PageFinding, PageRemedy, PageStatement, StepRole, StepRoles } from './findings-page.ts';
export { type PageLimits, pageData, type ReportDocument } from './html-data.ts';
export type { LogLine, NodeLog } from './html-logs.ts';
export type {
  BeliefSegment,
  ColumnCoding,
  ColumnName,
  ColumnPart,
  PageMeta,
  ReportAnomaly,
  ReportBeliefs,
  ReportCheck,
  ReportFault,
  ReportMeta,
} from './html-payload.ts';
export type { LabFile, SavedRun } from './lab-file.ts';
export { type DiagramEvent, messageDiagram } from './message-diagram.ts';
export { indentRest, oneLine, plainJson, plainText, withoutControls } from './plain-text.ts';
export { commandEntry, SHOWN_ENTRIES, shortValue } from './recorded-states.ts';
export type {
  MessageChange,
  MessageLook,
  NodeState,
  RecordedFault,
  RecordedMessage,
  RecordedOperation,
  RecordedState,
  RecordedViolation,
  Recording,
  StateEntry,
  TraceDetails,
} from './recording.ts';
export { RecordingBuilder, recordingOf } from './recording-builder.ts';
export {
  deliveredBy,
  electionsOf,
  faultsAt,
  liarsBy,
  lightCone,
  NO_NEWS,
  nameOf,
  serversOf,
  stateAt,
  timerLeft,
} from './recording-queries.ts';
export { type CheckOutcome, countsOf, exitCodeOf, type HistoryCounts, type HistoryReport, overall } from './report.ts';
export { jsonReport, REPORT_VERSION, renderJson } from './report-json.ts';
export { escapeXml, renderJunit, renderJunitSuite } from './report-junit.ts';
export { duration, notTestedLines, plural, renderCheck, renderText } from './report-text.ts';
export { shellWord } from './shell-word.ts';
export { shortExplanationLines } from './short-explanation.ts';
export { cutTo, firstLines, wrap } from './wrap.ts';
