/** Calls the application's state machine so that its errors fail one client, and do not stop the replica. */
import {
  copyBytes,
  copyValue,
  decodeValue,
  encodeValue,
  equalValues,
  InvariantViolation,
  LightconeError,
  setField,
  type Value,
} from '../core/index.ts';

type Fields = { [key: string]: Value };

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

/** Like `callMachine`, but a result without an encoding, such as a Date, is returned as it is, in `uncopied`. */
export function callForResult(call: () => Value): MachineResult & { readonly uncopied?: Value } {
  let uncopied: Value | undefined;
  const result = callMachine('result', () => {
    uncopied = call();
    return uncopied;
  });
  return result.problem === null || uncopied === undefined ? result : { ...result, uncopied };
}

/** Deeper levels are copied through the codec, which needs no call stack. */
const MAX_RECURSION = 100;

/**
 * A copy of an operation or snapshot that the machine may keep and change. Its fields are sorted, so that they are in the same order on
 * the replica that took the request as on those that decoded it.
 */
export function machineInput(value: Value, depth = 0): Value {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) return copyBytes(value);
  if (depth > MAX_RECURSION) return decodeValue(encodeValue(value));
  if (Array.isArray(value)) return value.map((item: Value) => machineInput(item, depth + 1));
  if (isFlatAndSorted(value as Fields)) return { ...(value as Fields) };
  const copy: Fields = {};
  for (const key of Object.keys(value).sort()) setField(copy, key, machineInput((value as Fields)[key] as Value, depth + 1));
  return copy;
}

/** Most operations are, and every replica copies each of them. The engine copies such an object in one piece. */
function isFlatAndSorted(fields: Fields): boolean {
  let previous = '';
  for (const key in fields) {
    const field = fields[key];
    if (key < previous || (typeof field === 'object' && field !== null)) return false;
    previous = key;
  }
  return true;
}

/** What a session remembers of a failed operation. It has no message, because messages differ between engines. */
export const machineFailure: Value = Object.freeze({ lightconeError: 'LC_STATE_MACHINE' });

const markOf = (value: Value): Value | undefined => (value as Fields | null)?.lightconeError;

/** What a session remembers of a call. A result that could be taken for `machineFailure` is wrapped. */
export function rememberedAnswer({ value, problem }: MachineResult): Value {
  if (problem !== null) return machineFailure;
  return markOf(value) === undefined ? value : { lightconeError: 'none', result: value };
}

/** A copy of the result in a remembered answer, or undefined if the call failed. */
export function recalledResult(answer: Value): Value | undefined {
  if (equalValues(answer, machineFailure)) return undefined;
  const result = markOf(answer) === 'none' ? ((answer as Fields).result ?? null) : answer;
  return callMachine('result', () => result).value;
}
