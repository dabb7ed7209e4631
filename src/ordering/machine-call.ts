/** Calls the application's state machine so that its errors fail one client, and do not stop the replica. */
import { decodeValue, encodeValue, InvariantViolation, LightconeError, type Value } from '../core/index.ts';
import { copyValue } from '../core/internal.ts';

export type MachineResult = { readonly value: Value; readonly problem: null } | { readonly value: null; readonly problem: string };

/**
 * Returns a copy of what `call` returns, or one sentence if it throws or its result cannot be encoded. `what` names the result.
 * @throws InvariantViolation, which is a bug of the replica and not of an operation
 */
export function callMachine(what: string, call: () => Value): MachineResult {
  try {
    return { value: copyStored(call() ?? null, what), problem: null };
  } catch (error) {
    if (error instanceof InvariantViolation) throw error;
    const message = error instanceof Error ? String(error.message) : typeof error === 'string' ? error : 'no message';
    const problem = error instanceof LightconeError ? message : `the state machine threw: ${message}`;
    return { value: null, problem: problem.replace(/\p{Surrogate}/gu, '\ufffd') };
  }
}

/** Like `copyValue`, but allows NaN and deep nesting. A state may compute them, or have them from an earlier release. */
function copyStored(value: Value, what: string): Value {
  try {
    return copyValue(value, what);
  } catch (refusal) {
    try {
      return decodeValue(encodeValue(value));
    } catch {
      throw refusal;
    }
  }
}

/**
 * A copy of an operation or snapshot that the machine may keep and change. It is decoded, so that its fields are in the same order on
 * the replica that took the request as on those that received it.
 */
export const machineInput = (value: Value): Value =>
  typeof value === 'object' && value !== null ? decodeValue(encodeValue(value)) : value;

/** What a session remembers of a failed operation. It has no message, because messages differ between engines. */
export const machineFailure: Value = Object.freeze({ lightconeError: 'LC_STATE_MACHINE' });
