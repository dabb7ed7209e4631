export type { LogSettings } from './log-settings.ts';
export { ReadIndexes } from './read-index.ts';
export { referenceDigest, replicaConfig, replicaDigest } from './reference-state.ts';
export { replicaMutants } from './replica-mutants.ts';
