/** The entry point `lightcone/vitest`. */
export { type CheckSystemOptions, checkSystem } from '../clusters/suites/vitest.ts';
