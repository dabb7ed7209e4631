export { type RenderedWorkflow, renderWorkflow } from './api/workflow/render-workflow.ts';
export { withoutSecrets } from './api/workflow/without-secrets.ts';
export { type Backend, readBackend, readNodeBackend } from './backends/backend.ts';
export { type CiSetup, type CiStep, findCiSetup } from './ci-setup.ts';
export { findUnreadable } from './files.ts';
export { type Project, readProject } from './project.ts';
export { describeProductionEngine } from './real/production-engine.ts';
export { realProgramOf, type TranslatedProgram } from './real/real-program.ts';
export { findOwnSqliteFiles, isSqliteFile } from './real/sqlite-files.ts';
export { type CopiedService, copyService } from './running/copy-service.ts';
export { findProjectPorts } from './running/project-servers.ts';
export { type RunningService, readRunningService } from './running/running-service.ts';
export type { TypedCommand } from './running/typed-command.ts';
export { envPathsOf } from './settings/env-choices.ts';
export { findSourceVariables } from './settings/source-variables.ts';
export type { Start } from './start-script.ts';
export { readApiKnowledge } from './trial/api-knowledge.ts';
export { type BackendDraft, backendFieldsOf, firstBackendDraft } from './trial/backend-draft.ts';
export { type AttemptListener, findBackendStart, lacksBuild, lacksDependencies, withPrintedError } from './trial/backend-repairs.ts';
export { repairDefinition } from './trial/definition-repairs.ts';
export {
  type BaseDraft,
  DEFINITION,
  type Draft,
  definitionUrl,
  describeStep,
  type Fields,
  fieldsOf,
  firstDraft,
  startFieldsOf,
  stepsOf,
} from './trial/draft.ts';
export { type ApiKnowledge, type Exploration, explore, type Failure, sharesData } from './trial/exploration.ts';
export { findStart } from './trial/find-start.ts';
export { countReplayed, type HarReplay } from './trial/har-trial.ts';
export { pageFailureOf } from './trial/observations.ts';
export { type GeneratedCode, type Rehearsal, rehearse } from './trial/rehearsal.ts';
export { createRealRunner, createSimulatedRunner, type TrialRunner, unreplacedSettingsOf } from './trial/runners.ts';
export { findRecordableStart } from './trial/start-trial.ts';
