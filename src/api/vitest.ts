/** The entry point `lightcone/vitest`. */
export { type CheckSystemOptions, checkSystem } from '../runner/vitest.ts';
