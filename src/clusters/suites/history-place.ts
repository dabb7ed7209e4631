/**
 * Checkers refuse an operation that their model does not have. They know rows, not files. This module adds the file and
 * the line of the first such operation to the error.
 */
import { LightconeError } from '../../base/core/index.ts';
import { offendingRow } from '../../verdicts/checkers/index.ts';
import type { History } from '../../verdicts/trace/index.ts';

export function withPlace<T>(history: History, source: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof LightconeError) || error.code === 'LC_USAGE') throw error;
    const row = offendingRow(error.data, history);
    const line = row === null ? 0 : (history.line?.[row] ?? 0);
    const where = line > 0 ? `${source}:${line}` : source;
    throw new LightconeError(error.code, `${where}: ${error.message}`, { ...error.data, source, line }, error);
  }
}
