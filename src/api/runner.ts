/** The entry point `lightcone/runner`. */

export {
  type Attachment,
  /** @deprecated Internal. */
  attachableFaults,
  Campaign,
  type CampaignOptions,
  type CampaignPlan,
  type CampaignProgress,
  type CampaignReport,
  type CampaignRun,
  CampaignState,
  type CarryOut,
  type CheckHistoryOptions,
  type CheckProgress,
  Clients,
  type ClientsOptions,
  type ClusterUnderTest,
  /** @deprecated Internal. */
  callersOf,
  /** @deprecated Internal. */
  campaignExit,
  /** @deprecated Internal. */
  campaignId,
  campaignJson,
  campaignMarkdown,
  campaignReport,
  campaignText,
  /** @deprecated Internal. */
  checkFits,
  checkHistory,
  /** @deprecated Internal. */
  checksFor,
  /** @deprecated Internal. */
  commandOfTest,
  /** @deprecated Internal. */
  dropData,
  type FailureSize,
  type FaultHappening,
  /** @deprecated Internal. */
  failsOften,
  failureDocument,
  /** @deprecated Internal. */
  figuresOf,
  historyDocument,
  type JudgedRun,
  type JudgeOptions,
  /** @deprecated Internal. */
  joinResults,
  judgeRun,
  /** @deprecated Internal. */
  keepFrom,
  type Launcher,
  /** @deprecated Internal. */
  lockCampaign,
  type Machinery,
  /** @deprecated Internal. */
  makeRegressions,
  makeSmall,
  /** @deprecated Internal. */
  moduleHash,
  type Nemesis,
  namespaceNemesis,
  /** @deprecated Internal. */
  ownVersions,
  /** @deprecated Internal. */
  placeInScenarioFile,
  type QueueAddress,
  QueueLauncher,
  type QueueLauncherOptions,
  type QueueWorkerOptions,
  /** @deprecated Internal. */
  queueAddress,
  Recorder,
  type Regression,
  type RegressionOptions,
  type RunCounts,
  type RunDirectory,
  type RunFacts,
  type RunOrder,
  type RunOutcome,
  type RunVerdict,
  readReplayFile,
  readReport,
  readScenario,
  readScenarioFile,
  /** @deprecated Internal. */
  refuseOther,
  /** @deprecated Internal. */
  runName,
  runOnSystem,
  type ScheduleContext,
  type SearchOptions,
  type ShrinkOptions,
  type ShrinkProgress,
  type ShrinkTry,
  type ShrunkSchedule,
  type SmallFailure,
  type Spread,
  type Stage,
  type SystemReport,
  type SystemRun,
  type SystemRunOptions,
  /** @deprecated Internal. */
  sameModule,
  scenarioDocument,
  /** @deprecated Internal. */
  scenarioOfRun,
  scenarioYaml,
  search,
  shrinkSchedule,
  simulatorTarget,
  spread,
  /** @deprecated Internal. */
  survivable,
  systemReportHtml,
  systemReportJson,
  systemReportText,
  /** @deprecated Internal. */
  systemToken,
  type TestResult,
  type TestVerdict,
  type TrialLimits,
  type ValidateOptions,
  type ValidationReport,
  type ValidationTarget,
  validate,
  /** @deprecated Internal. */
  validationExit,
  validationJson,
  type WorkerSystem,
  workAtQueue,
  /** @deprecated Internal. */
  worstTestVerdict,
} from '../clusters/suites/index.ts';
export type { JudgedScenario } from '../simulator/index.ts';
export { type FailureStory, failureStory, runScenario, type SimulatedScenario, type StoryOptions } from '../simulator/index.ts';
export { judgeScenario, smallerScenario } from '../simulator/node/index.ts';
export { type BudgetLimits, defaultLimits, parseBudget, startBudget } from '../verdicts/checkers/index.ts';
export type {
  BeliefSegment,
  /** @deprecated Internal. */
  ColumnCoding,
  /** @deprecated Internal. */
  ColumnName,
  /** @deprecated Internal. */
  ColumnPart,
  FaultBite,
  LogLine,
  NodeLog,
  ReportAnomaly,
  ReportBeliefs,
  ReportCheck,
  ReportDocument,
  ReportFault,
  ReportMeta,
} from '../verdicts/report/index.ts';
export {
  type CheckOutcome,
  /** @deprecated Internal. */
  countsOf,
  type DiagramEvent,
  /** @deprecated Internal. */
  escapeXml,
  exitCodeOf,
  /** @deprecated Internal. */
  faultInWords,
  type HistoryCounts,
  type HistoryReport,
  jsonReport,
  messageDiagram,
  overall,
  REPORT_VERSION,
  renderJson,
  renderJunit,
  renderText,
} from '../verdicts/report/index.ts';
export { htmlReport } from '../verdicts/report/node/index.ts';
export { type SimulatedPlacement, simulatedPlans, simulatePlacement } from './built-in-protocols/index.ts';
export type { ClusterMethods } from './validator/index.ts';
