/** The entry point `lightcone/planner/node`. */
export { loadLinearSolver } from '../../production/plan/node/index.ts';
