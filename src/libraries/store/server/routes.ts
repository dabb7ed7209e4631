/** How the services offer calls to the two transports, gRPC and JSON. */
import type { ErrorStatus, HeaderResponse, Method, ResponseHeader } from '../messages/index.ts';

/** As in etcd. Above the first limit a request gets etcd's error; above the second it is not even read. */
export const MAX_REQUEST_BYTES = 1.5 * 1024 * 1024;
export const MAX_MESSAGE_BYTES = 2 * 1024 * 1024;

export type Done<Response> = (answer: Response | ErrorStatus) => void;

/** The server's side of a call with many responses. */
export interface ResponseStream<Response> {
  /** True while the client has not read enough of what was sent. No requests arrive during that time. */
  readonly congested: boolean;
  /** The client wants the call to fail while there is no leader. */
  readonly needsLeader: boolean;
  send(response: Response): void;
  end(error?: ErrorStatus): void;
}

export interface StreamHandler<Request> {
  receive(request: Request): void;
  /** The client will send no more requests. */
  requestsEnded(): void;
  /** The stream is no longer congested. */
  drained(): void;
  /** The call is over, for whatever reason. */
  closed(): void;
}

/** The client of a call with one response. */
export interface Caller {
  readonly needsLeader: boolean;
  /** A signal that aborts if the client goes away before the answer. */
  cancellation(): AbortSignal;
}

export interface Route {
  readonly method: Method<object, HeaderResponse>;
  readonly unary?: (request: object, done: Done<HeaderResponse>, caller: Caller) => void;
  readonly open?: (responses: ResponseStream<HeaderResponse>) => StreamHandler<object>;
}

export const unary = <Request extends object, Response extends HeaderResponse>(
  method: Method<Request, Response>,
  handle: (request: Request, done: Done<Response>, caller: Caller) => void,
): Route => ({ method, unary: handle as NonNullable<Route['unary']> });

export const streaming = <Request extends object, Response extends HeaderResponse>(
  method: Method<Request, Response>,
  open: (responses: ResponseStream<Response>) => StreamHandler<Request>,
): Route => ({ method, open: open as NonNullable<Route['open']> });

export interface Page {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export type PageSource = (query: URLSearchParams) => Page | Promise<Page>;

export const pathOf = (url: string): string => url.replace(/\?.*/s, '');
export const queryOf = (url: string): URLSearchParams => new URLSearchParams(url.slice(pathOf(url).length));

/** Everything that the transports need of a server. */
export interface Api {
  readonly routes: readonly Route[];
  /** What GET requests can fetch, by path. */
  readonly pages: ReadonlyMap<string, PageSource>;
  hasLeader(): boolean;
  /** The header of a response, with the current revision unless one is given. */
  header(revision: number | undefined): ResponseHeader;
  /** Counts a finished call. */
  count(route: Route, code: number): void;
  log(line: string): void;
}
