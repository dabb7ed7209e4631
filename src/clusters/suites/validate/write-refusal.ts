/** Recognises the usual ways in which a client reports a failed write without throwing. */

/** A redirect has stored nothing either. */
const isHttpFailure = (status: unknown): boolean => typeof status === 'number' && status >= 300;

/** The fields in which HTTP clients and batches wrap the server's answer. */
const WRAPPERS = ['data', 'body', 'result', 'results', 'value'];
const MAX_DEPTH = 4;

type Fields = { readonly [field: string]: unknown };

/** Taking an acknowledgement for a refusal only makes the outcome unknown. The reverse would report a write as lost. */
export const isRefusal = (result: unknown): boolean => result === false || containsFailure(result, 0);

function containsFailure(result: unknown, depth: number): boolean {
  if (typeof result !== 'object' || result === null || depth > MAX_DEPTH) return false;
  // A getter may start to read a body, or throw.
  const parts: readonly unknown[] = Array.isArray(result)
    ? result
    : WRAPPERS.map((field) => Object.getOwnPropertyDescriptor(result, field)?.value);
  return isFailure(result as Fields) || parts.some((part) => containsFailure(part, depth + 1));
}

function isFailure(result: Fields): boolean {
  const { ok, success, succeeded, acknowledged, status, statusCode, pid, exitCode } = result;
  const hasError =
    [result.error, result.err, result.writeConcernError].some((error) => Boolean(error) && typeof error !== 'function') ||
    [result.errors, result.writeErrors, result.writeConcernErrors].some((errors) =>
      Array.isArray(errors) ? errors.length > 0 : errors === true,
    );
  // `spawnSync` calls its exit code `status`.
  const exit = exitCode === undefined && pid !== undefined ? status : exitCode;
  return (
    result instanceof Error ||
    hasError ||
    [ok, success, succeeded, acknowledged].some((flag) => flag === false || flag === 0) ||
    [status, statusCode].some(isHttpFailure) ||
    status === 'rejected' ||
    exit === null ||
    (typeof exit === 'number' && exit !== 0)
  );
}
