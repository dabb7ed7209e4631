export { joinResults } from '../../simulator/index.ts';
export { Campaign, type CampaignOptions, type CampaignProgress, type Launcher } from './campaign/campaign.ts';
export { lockCampaign } from './campaign/campaign-lock.ts';
export {
  type CampaignReport,
  campaignExit,
  campaignJson,
  campaignMarkdown,
  campaignReport,
  campaignText,
} from './campaign/campaign-report.ts';
export { type CampaignRun, CampaignState, type ShrinkTry } from './campaign/campaign-state.ts';
export { figuresOf, type Spread, spread } from './campaign/figures.ts';
export { keepFrom, runName } from './campaign/kept-files.ts';
export { type CampaignPlan, campaignId, refuseOther, scenarioOfRun, survivable } from './campaign/plan.ts';
export { makeRegressions, type Regression, type RegressionOptions, type ShrinkProgress } from './campaign/regressions.ts';
export { failsOften, type TrialLimits } from './campaign/repeated-trial.ts';
export { type JudgedRun, type RunOutcome, type RunVerdict, readReport } from './campaign/run-outcome.ts';
export { type ShrinkOptions, type ShrunkSchedule, shrinkSchedule } from './campaign/shrink-schedule.ts';
export { callersOf, commandOfTest } from './command-of-test.ts';
export { type CheckHistoryOptions, type CheckProgress, checkHistory, readHistory } from './history.ts';
export { explainedDocument, failureDocument, historyDocument, ownVersions, scenarioDocument, withExplanation } from './html-sources.ts';
export { type QueueAddress, queueAddress } from './queue/queue-address.ts';
export { QueueLauncher, type QueueLauncherOptions } from './queue/queue-launcher.ts';
export { campaignWork, type QueueWorkerOptions, type WorkerSystem, workAtQueue } from './queue/queue-worker.ts';
export { moduleHash, type RunOrder, sameModule, systemToken } from './queue/run-order.ts';
export { QueuedSearch } from './queue/searches/queued-search.ts';
export type { TaskAnswer } from './queue/searches/search-messages.ts';
export { type DescribedSearch, type ProgramSlot, searchWork, type TaskEnd } from './queue/searches/search-worker.ts';
export { runWorker } from './queue/worker-loop.ts';
export { placeInScenarioFile, readReplayFile, readScenario, readScenarioFile, scenarioYaml } from './scenario-file.ts';
export { type FailureSize, makeSmall, type SearchOptions, type SmallFailure, search } from './search.ts';
export { simulatorTarget } from './simulator-target.ts';
export { type Attachment, attachableFaults } from './system/attachment.ts';
export { Clients, type ClientsOptions } from './system/clients.ts';
export { checkFits } from './system/fitness.ts';
export { checksFor, type JudgeOptions, judgeRun } from './system/judge-run.ts';
export type { CarryOut, FaultHappening, Machinery, Nemesis, ScheduleContext } from './system/machinery.ts';
export { namespaceNemesis } from './system/namespace-nemesis.ts';
export { Recorder } from './system/recorder.ts';
export type { RunCounts } from './system/run-counts.ts';
export { dropData, type RunDirectory } from './system/run-directory.ts';
export { type RunFacts, runOnSystem, type Stage, type SystemRun, type SystemRunOptions } from './system/run-on-system.ts';
export { type SystemReport, systemReportJson, systemReportText } from './system/system-report.ts';
export { systemReportHtml } from './system/system-report-html.ts';
export {
  byzantineFaultTolerance,
  type ClusterUnderTest,
  type ConsensusAnswer,
  clusterTarget,
  eventualConsistencyBounds,
  groupsOfSizes,
  hiddenAddress,
  hiddenAddresses,
  hideSecrets,
  linearizabilityViolations,
  networkPartitionByzantine,
  networkPartitionConvergence,
  networkPartitionSplitBrain,
  type OpenTarget,
  type PartialCluster,
  type Property,
  type Role,
  type ScenarioDetail,
  type Subclass,
  simulatedTarget,
  splitBrainPrevention,
  systemTarget,
  type TestResult,
  type TestVerdict,
  type UserFunction,
  type ValidateOptions,
  type ValidationReport,
  type ValidationTarget,
  validate,
  validationDocument,
  validationExit,
  validationJson,
  worst as worstTestVerdict,
} from './validate/index.ts';
