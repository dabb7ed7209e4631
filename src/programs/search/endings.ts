/** How the operations of a run ended. */
import type { RunResult } from '../../simulation/index.ts';
import { NONE, OK } from '../../trace/index.ts';

export interface OperationEnding {
  readonly operation: string;
  /** Null for a success. */
  readonly code: string | null;
}

export const endingsOf = ({ history: { f, functions, status, code, codes } }: RunResult): readonly OperationEnding[] =>
  Array.from(f, (index, row) => ({
    operation: functions[index] as string,
    code: status[row] === OK ? null : (codes?.[code?.[row] ?? NONE] ?? 'no answer'),
  }));
