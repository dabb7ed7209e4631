export { type Client, type ClientOptions, createClient, type Mail, type Mailbox } from '../experiments/index.ts';
export { acceptedReason, acceptLine, type ReviewItem } from '../race-search/index.ts';
export type { HostRequest } from '../wire/index.ts';
export { type DatabaseAddresses, databaseVariables } from '../definition/databases/addresses.ts';
export { databaseNames, diagnoseEngine, type EngineDiagnosis, enginesOfPlan } from './databases/databases.ts';
export { type ReplicaCoverage, replicaLines } from './databases/replicas/coverage.ts';
export {
  type CheckedProgram,
  defineProgram,
  hasOwnOperations,
  isProgram,
  type NodeAddress,
  type ProgramDefinition,
  type ServiceDefinition,
} from '../definition/definition.ts';
export { refuseDefinition } from '../definition/deployment.ts';
export { expandVariables, readEnvFiles, type Variables } from '../definition/env-file.ts';
export { givenVariablesOf } from '../definition/given-variables.ts';
export { loadedVariables, variablesOfFile } from '../definition/loaded-variables.ts';
export {
  type CheckContext,
  type CheckedOperations,
  checkedOperations,
  type OperationContext,
  type OperationResult,
  type OperationsDefinition,
  type PrepareContext,
} from '../definition/operations.ts';
export {
  type CheckedRecording,
  MOST_OPERATIONS,
  recordingFileOf,
} from '../definition/recording.ts';
export {
  createRedactor,
  envFilesAround,
  envFilesOf,
  foldersUpFrom,
  redactorOf,
} from '../definition/secrets/env-secrets.ts';
export { PlaceholderValues } from '../definition/secrets/placeholder-values.ts';
export { type PublicNames, publicNamesOf } from '../definition/secrets/public-names.ts';
export { forPrinting, type Redactor, redactError, redactorOfSecrets, redactValue } from '../definition/secrets/redactor.ts';
export { isSecretVariable, secretsOfVariable } from '../definition/secrets/secret-values.ts';
export { envFileOptionsOf, packageFolderOf, preloadedFilesOf, type StartCommand } from '../definition/start-fields.ts';
export { type ExplainedRun, explainRun } from './explanation/explain-run.ts';
export { effectLines, type FaultCoverage } from './faults/fault-coverage.ts';
export { allProgramFaults, defaultFaults, type ProgramFault, programFaults } from './faults/kinds.ts';
export { runSqlFiles } from './real/real-databases.ts';
export { programSystem } from './real/real-nodes.ts';
export { setupLinesOf } from './run/backends.ts';
export { variablesOfEnv } from './run/environment.ts';
export { type ReleaseOptions, releaseOfSavedRun } from './run/releases/previous-release.ts';
export { describeRelease, type PreviousRelease } from './run/releases/release.ts';
export { inTurn, type SimulatedProgram, simulatedProgram } from './run/simulation.ts';
export { drawProgramPlan } from './run/subject.ts';
export type { ServerSetting } from './runtime/advice.ts';
export { CachedResult, isCacheOn, startReadLog } from './runtime/cache/results.ts';
export { DATA_FOLDER } from './runtime/disk/disk.ts';
export { FRAME_FILES } from './runtime/frame-files.ts';
export { isTypeScriptLoader } from './runtime/modules/module-hooks.ts';
export { parseAddress } from './runtime/network/routes.ts';
export type { HostStub } from './runtime/network/stubbed-host.ts';
export { namesFile, parseNodeOptions, splitNodeOptions } from '../definition/node-options.ts';
export { hasStayedInUtc } from './runtime/time/time-zone.ts';
export { type CheckProgramOptions, checkProgram } from './search/check-program.ts';
export {
  checkOnly,
  checkOperationCount,
  compareAgain,
  interruptionsOf,
  isComparisonPlan,
  serveExperiments,
} from './search/comparison/compare.ts';
export type { AskThread, ExperimentThreads, ThreadReply } from './search/comparison/parallel.ts';
export type { RunnerSettings } from './search/comparison/simulated-runner.ts';
export { listProject, stampsOf } from './search/distributed/project-files.ts';
export { searchOnWorkers } from './search/distributed/search-on-workers.ts';
export { TaskRunner } from './search/distributed/task-runner.ts';
export type { Finding } from './search/finding.ts';
export { causeLines, placesOfCause } from './search/findings/cause-lines.ts';
export {
  type ExplainedFinding,
  explainFinding,
  explainFindings,
  redactRun,
  unexplainedFinding,
} from './search/findings/explain-findings.ts';
export { causeKeyOf, FindingList } from './search/findings/finding-list.ts';
export type { JudgedProgram, SearchOutcome } from './search/findings/outcome.ts';
export { describeComparison, describeReviewItem, howToSettle, outcomeLines, reviewCount } from './search/findings/outcome-lines.ts';
export { remedyLines, sortRemedies } from './search/findings/remedy-lines.ts';
export { checkSavedServers } from './search/saved-servers.ts';
export { PROGRAM_SEEDS, searchProgram, searchWith } from './search/search.ts';
export { ownOperationsOf, type SearchedProgram, searchedProgram } from './search/searched-program.ts';
export { tooFewSeeds } from './search/seeds/coverage-goal.ts';
export { planOfSavedSeed } from './search/seeds/saved-seed.ts';
export { applicableFaults, type RunOptions, type RunSeeds, type SeedsResult, seedsInThisThread } from './search/seeds/seeds.ts';
export { adoptPreparation, type SharedPreparation, sharePreparation } from './search/seeds/shared-preparation.ts';
export { parseShard, seedsOfShard } from './search/shards.ts';
export { shrinkLimitMs, smallFailure } from './search/shrinking.ts';
export { type SimulateProgramOptions, type Simulation, simulateProgram } from './search/simulate-program.ts';
export { type Preparation as TrialPreparation, stubAnswerOf, tryOperations, tryProgram } from './search/trial/try-program.ts';
