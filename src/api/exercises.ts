/** The entry point `lightcone/exercises`. */
export {
  type BankCommand,
  type BankSolution,
  bankExercise,
  type CartSolution,
  cartExercise,
  type ElectionNode,
  type ElectionSolution,
  electionExercise,
} from '../protocols/exercises/index.ts';
