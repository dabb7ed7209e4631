/** Linear programs for `planner`, solved by HiGHS. Its WebAssembly is loaded on first use, and blocks this thread while it solves. */
import { LightconeError } from '../../../base/core/index.ts';
import type { LinearSolver } from '../index.ts';

/** Closer than the solver's own 1e-7, so that a tenth digit is right. */
const TOLERANCE = 1e-10;
const LONGEST_SECONDS = 60;

/** Loads the solver that `leastLoad` and `leastLatency` need. It blocks the thread while it solves, and throws LC_QUORUMS after 60 s. */
export async function loadLinearSolver(): Promise<LinearSolver> {
  const highs = await import('highs')
    .then(({ default: load }) => load())
    .catch((error: Error) => {
      const advice = 'install it, and keep it out of a bundle (mark it as external)';
      throw new LightconeError('LC_ENVIRONMENT', `the package highs cannot be loaded (${error.message}): ${advice}`, {}, error);
    });
  return ({ rows, columns }) => {
    const entries = columns.flatMap((column) => column.entries);
    const starts = [0];
    for (const column of columns) starts.push((starts.at(-1) ?? 0) + column.entries.length);
    const size = { numCols: columns.length, numRows: rows.length };
    const source = {
      ...size,
      colCost: columns.map(({ cost }) => cost),
      colLower: columns.map(() => 0),
      colUpper: columns.map(() => highs.infinity),
      rowLower: rows.map(({ least }) => least),
      rowUpper: rows.map(({ most }) => most),
      matrix: {
        ...size,
        format: 'csc' as const,
        starts,
        indices: entries.map(({ row }) => row),
        values: entries.map(({ value }) => value),
      },
    };
    return highs.withModel(source, (model) => {
      model.options.set({
        output_flag: false,
        time_limit: LONGEST_SECONDS,
        primal_feasibility_tolerance: TOLERANCE,
        dual_feasibility_tolerance: TOLERANCE,
      });
      model.run();
      const status = model.getModelStatus();
      if (status !== highs.constants.modelStatus.optimal)
        throw new LightconeError(
          'LC_QUORUMS',
          `no best strategy was found within ${LONGEST_SECONDS} s (status ${status} of HiGHS): use fewer nodes`,
          { status },
        );
      const { colValue, rowDual } = model.getSolution();
      return { values: [...colValue], prices: [...rowDual] };
    });
  };
}
