/** What the simulator does with the result of a method of `Invariants`, which should return nothing. */
import { synchronous, throwIfError } from '../../core/index.ts';

/** Throws a returned Error, and LC_USAGE for a promise. `what` names the method. */
export function checkInvariantResult(result: unknown, what: string): void {
  if (result !== undefined) throwIfError(synchronous(result, what));
}
