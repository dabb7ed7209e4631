/** Tells apart and describes the errors that the user's operations and `check` throw. */
import { statusOfCode } from '../../../wire/index.ts';
import { FRAME_FILES } from '../../runtime/frame-files.ts';
import { grpcStatusOfFailure } from '../operation.ts';
import type { FailedAssertion } from '../violations.ts';

export const isAssertion = (error: unknown): boolean =>
  error instanceof Error && (/Assertion/.test(error.name) || 'matcherResult' in error);

/** A misspelt variable, or an SQL error of class 42 (syntax, unknown table), says nothing about the service. */
export const isMistake = (error: unknown): boolean =>
  error instanceof ReferenceError || (error instanceof Error && 'severity' in error && /^42/.test(String(Reflect.get(error, 'code'))));

/** An error of the language, as when code reads a row that is not there. A failed `fetch` is a TypeError too, but has a cause. */
export const isLanguageError = (error: unknown): boolean =>
  error instanceof ReferenceError || (error instanceof TypeError && error.cause === undefined);

/** A client of HTTP or gRPC got no answer, or a status from 500 on. */
export function isRequestError(error: unknown): boolean {
  const { code, cause } = Object(error) as { code?: unknown; cause?: { code?: unknown } };
  const isLost = /^(ECONN|EPIPE|ETIMEDOUT|UND_ERR|ERR_HTTP2)/.test(String(cause?.code ?? code));
  return isLost || statusesInError(error).some((status) => status >= 500);
}

/** The status in an error of an HTTP client other than `fetch`, or the one that an error of gRPC stands for. */
export function statusesInError(error: unknown): readonly number[] {
  const { response } = Object(error) as { response?: { status?: number; statusCode?: number } };
  return [response?.status ?? response?.statusCode ?? statusOfCode(`GRPC_${grpcStatusOfFailure(error)}`) ?? []].flat();
}

const OWN_FRAME = new RegExp(`^ +at .*${FRAME_FILES.callers.source}`, 'm');

/** The error's text, and the place in the user's code that threw it. */
export function locateError(error: unknown): FailedAssertion {
  if (!(error instanceof Error)) return { error: String(error), text: String(error) };
  const [above = ''] = (error.stack ?? '').split(OWN_FRAME, 1);
  const frames = above
    .split('\n')
    .filter((line) => /^ +at /.test(line) && !/node_modules|node:/.test(line) && !FRAME_FILES.clients.test(line));
  const [, file, line] = /([^/\\(]+\.[cm]?[jt]sx?)(?:\?[^:]*)?:(\d+):\d+\)?$/m.exec(frames.join('\n')) ?? [];
  const text = (isAssertion(error) || error.name === 'Error' ? error.message : String(error)).trim();
  return file === undefined ? { error: text, text } : { error: text, sourceLine: `${file}:${line}`, text: `${text} (${file}:${line})` };
}

export const describeError = (error: unknown): string => locateError(error).text;
