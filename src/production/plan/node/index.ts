export { loadLinearSolver } from './linear-solver.ts';
export { planFrom } from './plan-from.ts';
