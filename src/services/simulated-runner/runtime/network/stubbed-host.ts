/** A third-party API as a node of the simulation. The user's function answers its requests, and a fault can lose an answer. */
import { createServer, type IncomingMessage, ServerResponse } from 'node:http';
import http2, { type Http2ServerRequest, type Http2ServerResponse } from 'node:http2';
import type { Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { LightconeError, parseJson } from '../../../../base/core/index.ts';
import type { CheckedHost } from '../../../definition/index.ts';
import type { HostRequest } from '../../../wire/index.ts';
import { type Life, stopRun } from '../process/life.ts';
import { divertHttp2 } from './http2/accept-http2.ts';

/** A lost answer is a reset, at once or after a silence that outlasts most timeouts. */
const SILENCES_US = [0, 0, 8_000_000];

export const parseBody = (text: string): unknown => parseJson(text, text);

type Incoming = IncomingMessage | Http2ServerRequest;
type Outgoing = ServerResponse | Http2ServerResponse;

const HTTP1_HEADER = /^(connection|keep-alive|proxy-connection|transfer-encoding|upgrade)$/;
const GRPC_TYPE = /^application\/grpc($|[+;])/;
const GRPC_TRAILER = /^grpc-(status|message|status-details-bin)$/;

/** The stub sees the same headers over either protocol. */
function headersOf({ headers }: Incoming): { [name: string]: string } {
  const named = Object.entries(headers).map(([name, value]) => [name === ':authority' ? 'host' : name, String(value)] as const);
  return Object.fromEntries(named.filter(([name]) => !name.startsWith(':')));
}

/** A `Response` has no trailers, so a stub of a gRPC service gives its status as a header. The default is OK. */
function setHttp2Headers(outgoing: Http2ServerResponse, headers: Headers): void {
  const isGrpc = GRPC_TYPE.test(headers.get('content-type') ?? '');
  if (isGrpc) outgoing.addTrailers({ 'grpc-status': '0' });
  for (const [name, value] of headers) {
    if (isGrpc && GRPC_TRAILER.test(name)) outgoing.addTrailers({ [name]: value });
    else if (!HTTP1_HEADER.test(name)) outgoing.appendHeader(name, value);
  }
}

interface RawGrpcCall {
  readonly body: Buffer;
  readonly answer: Buffer;
  /** Its `grpc-status`. */
  readonly code: number;
}

const grpcCalls = new WeakMap<HostRequest, RawGrpcCall>();

/** What the text in a request's record has lost. Undefined unless it is a call of gRPC. */
export const rawGrpcCallOf = (request: HostRequest): RawGrpcCall | undefined => grpcCalls.get(request);

export class StubbedHost {
  readonly requests: HostRequest[] = [];
  /** True once the stub has been called, even if it has not answered yet. */
  wasCalled = false;
  readonly #host: CheckedHost;
  readonly #state: unknown;
  /** For each answer that is yet to be lost, whom to tell. */
  readonly #losses: (() => void)[] = [];

  constructor(host: CheckedHost, state: unknown) {
    this.#host = host;
    this.#state = state;
  }

  loseNextAnswer(onLost = (): void => undefined): void {
    this.#losses.push(onLost);
  }

  start(life: Life): void {
    const failed = (error: unknown): void => {
      stopRun(new LightconeError('LC_USAGE', `the stub of ${this.#host.key} failed: ${String(error)}`, { host: this.#host.key }, error));
    };
    const serve = (incoming: Incoming, outgoing: Outgoing, socket: Socket): void => {
      // A request whose sender was killed halfway never reaches the stub.
      buffer(incoming).then(
        (body) => this.#answer(life, { incoming, outgoing, socket }, body).catch(failed),
        () => undefined,
      );
    };
    const server = createServer({ keepAliveTimeout: 0 }, (incoming, outgoing) => serve(incoming, outgoing, incoming.socket));
    divertHttp2(server, (socket) =>
      http2.createServer((incoming, outgoing) => serve(incoming, outgoing, socket)).emit('connection', socket),
    );
    server.listen(this.#host.port);
  }

  async #answer(life: Life, exchange: { incoming: Incoming; outgoing: Outgoing; socket: Socket }, body: Buffer): Promise<void> {
    const { incoming, outgoing, socket } = exchange;
    // Over HTTP/2, the body of a request that is cut off ends without an error.
    if ('stream' in incoming && incoming.stream.closed) return;
    const { method = 'GET', url: path = '/' } = incoming;
    const headers = headersOf(incoming);
    const hasBody = body.length > 0 && method !== 'GET' && method !== 'HEAD';
    const request = new Request(this.#host.origin + path, { method, headers, body: hasBody ? new Uint8Array(body) : null });
    this.wasCalled = true;
    const response = await this.#host.stub(request, { state: this.#state, random: life.random });
    if (typeof response?.arrayBuffer !== 'function') throw new TypeError(`it must return a Response, not ${JSON.stringify(response)}`);
    const answer = Buffer.from(await response.arrayBuffer());
    const lost = this.#losses.length > 0;
    const { status } = response;
    const record = { method, path, headers, body: parseBody(String(body)), status, answer: parseBody(String(answer)), lost };
    this.requests.push(record);
    if (GRPC_TYPE.test(headers['content-type'] ?? ''))
      grpcCalls.set(record, { body, answer, code: Number(response.headers.get('grpc-status')) });
    if (lost) {
      this.#losses.shift()?.();
      life.print(`the answer to ${method} ${path} is lost: ${status} ${answer}`);
      life.schedule(life.random.pick(SILENCES_US), () => socket.resetAndDestroy());
    } else {
      outgoing.statusCode = status;
      if (outgoing instanceof ServerResponse) outgoing.setHeaders(response.headers);
      else setHttp2Headers(outgoing, response.headers);
      outgoing.end(answer);
    }
  }
}
