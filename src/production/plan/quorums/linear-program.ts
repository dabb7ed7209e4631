/** A linear program and who solves it. The solver is handed in, so that this module needs none. */

/** Minimise the sum of `cost` x for x >= 0, with every row within its bounds. */
export interface LinearProgram {
  readonly rows: readonly { readonly least: number; readonly most: number }[];
  readonly columns: readonly { readonly cost: number; readonly entries: readonly { readonly row: number; readonly value: number }[] }[];
}

export interface LinearSolution {
  /** x, by column. */
  readonly values: readonly number[];
  /** The dual value of each row: the increase of the minimum if the row's active bound grows by one. */
  readonly prices: readonly number[];
}

export type LinearSolver = (program: LinearProgram) => LinearSolution;
