/** Treats an Error that a function of the user returns as one that it throws. Unnoticed, it would count as a success. */

/** Also true for an Error of another realm, such as one that Node.js raises in a test under Jest. */
export const isError = (value: unknown): value is Error =>
  typeof value === 'object' && (value instanceof Error || Object.prototype.toString.call(value) === '[object Error]');

/** Returns `result`, or throws it if it is an Error. */
export function throwIfError<T>(result: T): T {
  if (isError(result)) throw result;
  return result;
}
