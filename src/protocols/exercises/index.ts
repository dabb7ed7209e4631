export { bankExercise } from './bank.ts';
export type { BankCommand, BankSolution } from './bank-node.ts';
export { bankStages } from './bank-stages.ts';
export { type CartSolution, cartExercise } from './cart.ts';
export { cartStages } from './cart-stages.ts';
export { type ElectionNode, type ElectionSolution, electionExercise } from './election.ts';
export { electionStages } from './election-stages.ts';
export { type Exercise, isExercise, type Stage } from './exercise.ts';
export { gradeStage, type StageFailure } from './grade.ts';
