export { nodeFiles, syncDirectory, TEMPORARY, writeAtomically } from './write-atomically.ts';
export { syncDirectorySync, writeAtomicallySync } from './write-atomically-sync.ts';
