/**
 * One operation of a client: what `write` or `read` made of it, and what the service answered. Clients are written in a
 * line or two and rarely look at the status of a response: this does, so that the text of an error is not taken for a value.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import { LightconeError, throwIfError } from '../../../base/core/index.ts';
import type { ProgramDefinition } from '../../definition/index.ts';
import { type GrpcStatus, grpcStatusInError } from '../../wire/index.ts';
import { usesHttp2 } from '../runtime/network/http2/simulate-http2.ts';
import { current } from '../runtime/process/life.ts';

export interface Operation {
  readonly f: 'read' | 'write';
  readonly key: number | string;
  readonly value: number;
}

export type Answer =
  | { readonly outcome: 'ok'; readonly value?: number | null }
  /** `code`: the status of the last response (`HTTP_503`), or else what was thrown. */
  | { readonly outcome: 'info' | 'fail'; readonly code: string };

export interface Requests {
  /** The statuses of the responses. */
  readonly seen: number[];
  /** If present, it gets each request as it begins. */
  readonly started?: Promise<unknown>[];
  /** Ends requests that nobody waits for any more. */
  readonly signal: AbortSignal | null;
  /** Is told of each request as it begins, with its method and its URL without the query. */
  readonly onRequest?: (line: string, response: Promise<Response>) => void;
  /** Returns the address to which a request goes instead. */
  readonly reroute?: ((address: string) => string) | undefined;
}

/** What `fetch` does for the operation whose code runs. */
const requests = new AsyncLocalStorage<Requests>();
/** Runs `work`, whose calls of `fetch` note their statuses and get the signal. */
export const withRequests = <T>(own: Requests, work: () => T): T => requests.run(own, work);

/** Only an operation has a timeout of its own, and so a signal. */
export const isInOperation = (): boolean => (requests.getStore()?.signal ?? null) !== null;

const NOT_FOUND = 404;
const isOk = (status: number): boolean => status >= 200 && status < 300;

/** Connect also speaks HTTP/1. Its errors there keep the codes that programs and saved runs of earlier releases know. */
export function grpcStatusOfFailure(error: unknown): GrpcStatus | undefined {
  const life = current();
  const isOverHttp1 = (error as Error | undefined)?.name === 'ConnectError' && life !== null && !usesHttp2(life);
  return isOverHttp1 ? undefined : grpcStatusInError(error);
}

/** `fetch` names the cause, such as ECONNREFUSED, one level below. An error of gRPC gives its status: `GRPC_NOT_FOUND`. */
export function codeOf(error: unknown): string {
  const { cause, code } = (error ?? {}) as { readonly cause?: { readonly code?: unknown }; readonly code?: unknown };
  const named = [cause?.code, code].find((one) => typeof one === 'string');
  const status = grpcStatusOfFailure(error);
  return (named as string | undefined) ?? (status === undefined ? String(error) : `GRPC_${status}`);
}

function requestLine(input: string | URL | Request, init: RequestInit | undefined): string {
  const { method = 'GET', url = String(input) } = input as Partial<Request>;
  return `${(init?.method ?? method).toUpperCase()} ${url.split('?', 1)[0]}`;
}

let wrappers = 0;

/** Makes `fetch` note the statuses that operations get, unless it does so already. Call this before the first operation. */
export function noteRequests(): void {
  if (wrappers === 0) wrapFetch();
}

/** The simulator's `fetch` does not call the `fetch` that it replaces, so it needs a new wrapper. Only the latest wrapper takes notes. */
export function wrapFetch(): void {
  const [{ fetch }, number] = [globalThis, ++wrappers];
  globalThis.fetch = (given, init) => {
    const own = requests.getStore();
    if (own === undefined || number !== wrappers) return fetch(given, init);
    const input = own.reroute === undefined || given instanceof Request ? given : own.reroute(String(given));
    const request = fetch(input, own.signal === null ? init : { signal: own.signal, ...init }).then((response) => {
      own.seen.push(response.status);
      return response;
    });
    own.started?.push(request);
    own.onRequest?.(requestLine(input, init), request);
    return request;
  };
}

/**
 * Nothing that the service refused counts as certain: it may have done a part. Throws LC_USAGE where `read` gives what no
 * client can have written.
 */
export async function carriedOut(
  { read, write }: Pick<ProgramDefinition, 'read' | 'write'>,
  { f, key, value }: Operation,
  url: string,
  signal: AbortSignal | null = null,
): Promise<Answer> {
  const seen: number[] = [];
  const own = { seen, signal };
  const refused = (): boolean => seen.length > 0 && !seen.some(isOk);
  const status = (): string => `HTTP_${seen.at(-1)}`;
  if (f === 'write') {
    try {
      const taken = throwIfError(await requests.run(own, () => write(url, String(key), value))) as
        | { readonly ok?: unknown }
        | null
        | undefined;
      if (refused()) return { outcome: 'info', code: status() };
      return taken?.ok === false ? { outcome: 'info', code: 'NOT_OK' } : { outcome: 'ok' };
    } catch (error) {
      return { outcome: 'info', code: refused() ? status() : codeOf(error) };
    }
  }
  let found: unknown;
  let code: string | null = null;
  try {
    found = throwIfError(await requests.run(own, () => read(url, String(key)))) ?? null;
  } catch (error) {
    code = codeOf(error);
  }
  if (refused()) return seen.at(-1) === NOT_FOUND ? { outcome: 'ok', value: null } : { outcome: 'fail', code: status() };
  if (code === 'GRPC_NOT_FOUND') return { outcome: 'ok', value: null };
  if (code !== null) return { outcome: 'fail', code };
  if (found === null || Number.isSafeInteger(found)) return { outcome: 'ok', value: found as number | null };
  const what = typeof found === 'object' ? JSON.stringify(found) : String(found);
  throw new LightconeError('LC_USAGE', `\`read\` gave ${what}, which nobody wrote: give the value, and null where there is none`);
}
