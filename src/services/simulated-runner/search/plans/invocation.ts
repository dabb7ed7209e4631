/** The call of an operation, as the history of a run has it. */
import type { PlannedOperation } from '../../../../simulator/index.ts';

/** In a trace, the argument of a function named `cas` has to be a pair. */
export const invocationOf = (operation: string, round: number): NonNullable<PlannedOperation['op']> => ({
  f: operation,
  value: operation === 'cas' ? [null, { round }] : { round },
});
