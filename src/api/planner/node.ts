/** The entry point `lightcone/planner/node`. */
export { loadLinearSolver } from '../../planner/node/index.ts';
