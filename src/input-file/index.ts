export { findJsonError, findMergeConflict, lineAt } from './damage.ts';
export { fileError, MEGABYTE, readInputFile } from './input-file.ts';
