/** Serves the same calls as JSON over HTTP, as etcd's gateway does, and the pages for health checks and metrics. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { fromJson, parseJson, toJson } from '../etcd/index.ts';
import { ErrorStatus, etcdErrors, GrpcCode, type HeaderResponse } from '../messages/index.ts';
import { isLoopback } from './addresses.ts';
import { Call, type Transport } from './call.ts';
import { JsonSplitter } from './json-splitter.ts';
import type { SplitMessage } from './large-messages.ts';
import { type Api, MAX_MESSAGE_BYTES, pathOf, queryOf, type Route } from './routes.ts';
import type { Uploads } from './uploads.ts';

/** Base64 takes four bytes for three. */
const MAX_JSON_BYTES = 1.5 * MAX_MESSAGE_BYTES;

const httpStatus: Readonly<Record<number, number>> = {
  [GrpcCode.INVALID_ARGUMENT]: 400,
  [GrpcCode.DEADLINE_EXCEEDED]: 504,
  [GrpcCode.NOT_FOUND]: 404,
  [GrpcCode.PERMISSION_DENIED]: 403,
  [GrpcCode.RESOURCE_EXHAUSTED]: 429,
  [GrpcCode.FAILED_PRECONDITION]: 412,
  [GrpcCode.OUT_OF_RANGE]: 400,
  [GrpcCode.UNIMPLEMENTED]: 501,
  [GrpcCode.UNAVAILABLE]: 503,
};

function respond(response: ServerResponse, status: number, contentType: string, body: string): void {
  response.writeHead(status, { 'content-type': contentType, 'content-length': Buffer.byteLength(body) }).end(body);
}

function refuse(response: ServerResponse, { code, message }: ErrorStatus): void {
  respond(response, httpStatus[code] ?? 500, 'application/json', JSON.stringify({ error: message, code, message }));
}

class JsonTransport implements Transport {
  readonly input: IncomingMessage;
  readonly output: ServerResponse;
  readonly needsLeader: boolean;
  readonly #route: Route;

  constructor(request: IncomingMessage, response: ServerResponse, route: Route) {
    this.input = request;
    this.output = response;
    this.needsLeader = request.headers['grpc-metadata-hasleader'] === 'true';
    this.#route = route;
  }

  begin(): void {
    if (!this.output.headersSent) this.output.writeHead(200, { 'content-type': 'application/json' });
  }

  encode(response: object): string {
    const text = JSON.stringify(toJson(this.#route.method.response, response));
    return this.#route.open ? `{"result":${text}}\n` : text;
  }

  /** Some clients take each HTTP chunk of a stream for one response, so only single responses are sent in pieces. */
  *encodeLarge({ rest, listName, pieces }: SplitMessage): Generator<string, void> {
    const type = this.#route.method.response;
    let text = `${JSON.stringify(toJson(type, rest as HeaderResponse)).slice(0, -1)},"${listName}":[`;
    let separator = '';
    for (const piece of pieces()) {
      text += separator + JSON.stringify(toJson(type, piece)[listName]).slice(1, -1);
      separator = ',';
      yield this.#route.open ? '' : text;
      if (!this.#route.open) text = '';
    }
    yield this.#route.open ? `{"result":${text}]}}\n` : ']}';
  }

  finish(error: ErrorStatus | undefined, last: Buffer | string = ''): void {
    const { output } = this;
    if (!output.headersSent && error) refuse(output, error);
    else if (!output.headersSent) respond(output, 200, 'application/json', last as string);
    else if (!error) output.end(last);
    else {
      const details = { grpc_code: error.code, http_code: httpStatus[error.code] ?? 500, code: error.code, message: error.message };
      output.end(`${JSON.stringify({ error: details })}\n`);
    }
    this.input.resume();
  }
}

function serveCall(api: Api, uploads: Uploads, route: Route, request: IncomingMessage, response: ServerResponse): void {
  const call = new Call(api, route, new JsonTransport(request, response, route));
  const splitter = new JsonSplitter();
  let hasRequest = false;
  let wasPartial = false;
  const receive = (text: string): void => {
    hasRequest = true;
    if (wasPartial) uploads.release(call);
    call.receive(() => fromJson(route.method.request, parseJson(text)));
  };
  request.on('data', (chunk: Buffer) => {
    if (call.ended) return;
    splitter.push(chunk, receive);
    if (splitter.heldBytes > MAX_JSON_BYTES) call.end(etcdErrors.requestTooLarge);
    else if (splitter.heldBytes > 0) {
      if (!wasPartial) response.once('close', () => uploads.release(call));
      wasPartial = true;
      uploads.add(call, chunk.length);
    }
  });
  request.on('end', () => {
    if (splitter.heldBytes > 0) receive('');
    else if (!hasRequest) receive('{}');
    call.requestsEnded();
  });
}

/** Without TLS there is no login, so a page in the user's browser must not get through, also not by a name that it controls. */
function checkCaller({ headers }: IncomingMessage): ErrorStatus | null {
  const host = String(headers.host ?? headers[':authority'] ?? 'localhost').replace(/:\d+$/, '');
  if (headers.origin !== undefined) return new ErrorStatus(GrpcCode.PERMISSION_DENIED, 'requests from web pages are not accepted');
  return isLoopback(host) ? null : new ErrorStatus(GrpcCode.PERMISSION_DENIED, 'without TLS, the Host header must be a loopback address');
}

export function jsonHandler(api: Api, uploads: Uploads, hasTls: boolean): (request: IncomingMessage, response: ServerResponse) => void {
  const routes = new Map(api.routes.flatMap((route) => route.method.jsonPaths.map((path) => [path, route] as const)));
  return (request, response) => {
    const { url = '' } = request;
    const path = pathOf(url).replace(/^\/v3beta\//, '/v3/');
    const refusal = hasTls && request.headers.origin === undefined ? null : checkCaller(request);
    const route = request.method === 'POST' ? routes.get(path) : undefined;
    const page = request.method === 'GET' || request.method === 'HEAD' ? api.pages.get(path) : undefined;
    if (refusal) refuse(response, refusal);
    else if (route) serveCall(api, uploads, route, request, response);
    else if (page)
      void Promise.resolve(page(queryOf(url))).then(
        ({ status, contentType, body }) => response.destroyed || respond(response, status, contentType, body),
      );
    else {
      const code = path.startsWith('/v3/') ? GrpcCode.UNIMPLEMENTED : GrpcCode.NOT_FOUND;
      refuse(response, new ErrorStatus(code, `unknown method ${request.method} ${path.slice(0, 200)}`));
    }
  };
}
