/** Steps: the statements and calls of a service, as the search sees them. */

export { renewsSession, resultKeyOf } from './paths.ts';
export { type Aim, changesDatabase, hasEffect, type JobRun, peerOf, type ServiceStep, type SourceLine } from './step.ts';
