/**
 * Notices two results of a user's function that would otherwise count as a success: a promise where the result is needed at once,
 * and an Error that is returned and not thrown.
 */
import { LightconeError } from './errors.ts';

/** Returns `result`. `what` names the function that returned it. @throws LC_USAGE if it is a promise */
export function synchronous<T>(result: T, what: string): T {
  if (typeof result !== 'object' || result === null) return result;
  const { then } = result as { readonly then?: unknown };
  if (typeof then !== 'function') return result;
  // A later rejection must not end the process with another message.
  then.call(result, undefined, () => undefined);
  throw new LightconeError('LC_USAGE', `${what} must not be async or return a promise: nothing waits for it`, { promise: true });
}

/** True for the error of `synchronous`. It is a mistake in a definition, and no violation. */
export const isRefusedPromise = (error: unknown): boolean => error instanceof LightconeError && error.data.promise === true;

/** Also true for an Error of another realm, such as one that Node.js raises in a test under Jest. */
export const isError = (value: unknown): value is Error =>
  typeof value === 'object' && (value instanceof Error || Object.prototype.toString.call(value) === '[object Error]');

/** Returns `result`, or throws it if it is an Error. */
export function throwIfError<T>(result: T): T {
  if (isError(result)) throw result;
  return result;
}
