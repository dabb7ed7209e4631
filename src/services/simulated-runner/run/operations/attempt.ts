/** Runs one of the user's operations, and decides whether it was acknowledged. */

import { isError, LightconeError } from '../../../../base/core/index.ts';
import type { OperationResult } from '../../../definition/index.ts';
import { statusOfCode } from '../../../wire/index.ts';
import { parseBody } from '../../runtime/network/stubbed-host.ts';
import { stopRun } from '../../runtime/process/life.ts';
import { codeOf, type Requests, withRequests } from '../operation.ts';
import { describeError, isMistake } from './user-errors.ts';

export type Ending = Pick<OperationResult, 'value' | 'error'>;
/** A response of `fetch`, or of another HTTP client. */
type AnyResponse = Partial<Response> & { readonly statusCode?: number };

/** Statuses below 400 are successes, including a redirect that the operation did not follow. */
const errorOfStatus = (status = 0): string | null => (status >= 400 ? `HTTP_${status}` : null);

/** The methods of @grpc/grpc-js return the call, and give its answer to a callback or as a stream. */
const isGrpcCall = (result: unknown): boolean => typeof (result as { readonly getPeer?: unknown } | null)?.getPeer === 'function';

/** `onError` gets what the operation threw, or an Error that it returned. */
export async function attemptOperation(
  name: string,
  requests: Requests & Required<Pick<Requests, 'started'>>,
  work: () => unknown,
  onError?: (error: unknown) => void,
): Promise<Ending> {
  const { seen, started } = requests;
  const failureOf = (error: unknown): string => {
    if (isMistake(error)) stopRun(new LightconeError('LC_USAGE', `the operation ${name} has a mistake: ${describeError(error)}`));
    const code = errorOfStatus(seen.at(-1)) ?? codeOf(error);
    const status = code.startsWith('GRPC_') ? statusOfCode(code) : null;
    if (status !== null) seen.push(status);
    onError?.(error);
    return code;
  };
  try {
    const result = (await withRequests(requests, work)) as AnyResponse | null | undefined;
    if (isGrpcCall(result))
      throw stopRun(new LightconeError('LC_USAGE', `the operation ${name} returns a gRPC call that has not ended: await its answer`));
    if (isError(result)) return { value: result, error: failureOf(result) };
    if (typeof result?.text === 'function' && result.status !== undefined)
      return { value: result.bodyUsed ? undefined : parseBody(await result.text()), error: errorOfStatus(result.status) };
    // The operation may not have awaited its request, or may have caught its failure.
    const last = (await Promise.allSettled(started)).at(-1);
    if (last?.status === 'rejected') return { value: result, error: codeOf(last.reason) };
    const status = result?.headers === undefined ? undefined : (result.statusCode ?? result.status);
    return { value: result, error: errorOfStatus(status ?? seen.at(-1)) };
  } catch (error) {
    return { value: undefined, error: failureOf(error) };
  }
}
