/** How the operations of a run ended. */
import { groupBy } from '../../../base/core/index.ts';
import type { RunResult } from '../../../simulator/index.ts';
import { NONE, OK } from '../../../verdicts/trace/index.ts';
import { isServerFailure } from '../run/operations/probe.ts';

/** `code` is null for a success. */
export const endingsOf = ({ history: { f, functions, status, code, codes } }: RunResult) =>
  Array.from(f, (index, row) => ({
    operation: functions[index] as string,
    code: status[row] === OK ? null : (codes?.[code?.[row] ?? NONE] ?? 'no answer'),
  }));

/** The operations whose calls ended with such codes, in the order of their first calls. */
export const operationsWhere = (run: RunResult, holds: (codes: readonly (string | null)[]) => boolean): readonly string[] =>
  [...groupBy(endingsOf(run), ({ operation }) => operation)].flatMap(([name, calls]) =>
    holds(calls.map(({ code }) => code)) ? [name] : [],
  );

/** The operations of which a call got a server error. */
export const failingOperations = (run: RunResult): readonly string[] => operationsWhere(run, (codes) => codes.some(isServerFailure));
