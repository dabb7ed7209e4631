export { ReadIndexes } from './read-index.ts';
export { referenceDigest, replicaDigest } from './reference-state.ts';
export { replicaMutants } from './replica-mutants.ts';
