export { type RenderedWorkflow, renderWorkflow } from './api/workflow/render-workflow.ts';
export { type Project, readProject } from './project.ts';
export { findSourceVariables } from './settings/source-variables.ts';
export type { Start } from './start-script.ts';
export { readApiKnowledge } from './trial/api-knowledge.ts';
export { DEFINITION, type Draft, describeStep, type Fields, fieldsOf, firstDraft, startFieldsOf, stepsOf } from './trial/draft.ts';
export { type ApiKnowledge, type Exploration, explore } from './trial/exploration.ts';
export { findStart } from './trial/find-start.ts';
export { type GeneratedCode, type Rehearsal, rehearse } from './trial/rehearsal.ts';
