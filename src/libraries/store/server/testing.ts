/** A bare client of etcd's API for tests: no retries, and errors come back as values. */
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
  type SecureClientSessionOptions,
} from 'node:http2';
import { decode, encodeFrame, FrameReader, fromJson, toJson } from '../etcd/index.ts';
import { ErrorStatus, GrpcCode, type Method } from '../messages/index.ts';

export class RawStream<Request extends object, Response extends object> {
  readonly stream: ClientHttp2Stream;
  readonly responses: Response[] = [];
  /** Null for the status OK. */
  readonly ended: Promise<ErrorStatus | null>;
  readonly #method: Method<Request, Response>;

  constructor(session: ClientHttp2Session, method: Method<Request, Response>, headers: Record<string, string> = {}) {
    this.#method = method;
    const path = method.grpcPath;
    this.stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...headers });
    const frames = new FrameReader(2 ** 31);
    this.stream.on('data', (chunk: Buffer) => frames.push(chunk, (bytes) => this.responses.push(decode(method.response, bytes))));
    this.ended = new Promise((resolve) => {
      let status: ErrorStatus | null = new ErrorStatus(GrpcCode.UNAVAILABLE, 'the connection was lost');
      const read = ({ 'grpc-status': code, 'grpc-message': text }: IncomingHttpHeaders): void => {
        if (code !== undefined) status = code === '0' ? null : new ErrorStatus(Number(code), decodeURIComponent(String(text)));
      };
      const end = (): void => resolve(status);
      this.stream.on('response', read).on('trailers', read).on('error', end).on('end', end).on('close', end);
    });
  }

  send(request: Request): this {
    this.stream.write(encodeFrame(this.#method.request, request));
    return this;
  }
}

export class RawClient {
  readonly #url: string;
  readonly #options: SecureClientSessionOptions;
  #session: ClientHttp2Session | undefined;

  constructor(url: string, options: SecureClientSessionOptions = {}) {
    this.#url = url;
    this.#options = options;
  }

  open<Request extends object, Response extends object>(
    method: Method<Request, Response>,
    headers?: Record<string, string>,
  ): RawStream<Request, Response> {
    if (!this.#session || this.#session.closed || this.#session.destroyed)
      this.#session = connect(this.#url, { maxSessionMemory: 1000, ...this.#options }).on('error', () => {});
    return new RawStream(this.#session, method, headers);
  }

  async try<Request extends object, Response extends object>(
    method: Method<Request, Response>,
    request: Request,
  ): Promise<Response | ErrorStatus> {
    const call = this.open(method);
    call.stream.end(encodeFrame(method.request, request));
    return (await call.ended) ?? (call.responses[0] as Response);
  }

  /** Throws for an error. */
  async call<Request extends object, Response extends object>(method: Method<Request, Response>, request: Request): Promise<Response> {
    const answer = await this.try(method, request);
    if (answer instanceof ErrorStatus) throw new Error(`${method.grpcPath}: ${answer.message}`);
    return answer;
  }

  async tryJson<Request extends object, Response extends object>(
    method: Method<Request, Response>,
    request: Request,
  ): Promise<Response | ErrorStatus> {
    const response = await fetch(this.#url + method.jsonPaths.at(-1), {
      method: 'POST',
      body: JSON.stringify(toJson(method.request, request)),
    });
    const json = (await response.json()) as { code: number; message: string };
    return response.ok ? fromJson(method.response, json) : new ErrorStatus(json.code, json.message);
  }

  close(): void {
    this.#session?.destroy();
  }
}

export { findFreePorts } from './addresses.ts';
export { heapOptions } from './heap-options.ts';
export type { Listener } from './listener.ts';
export { runMember } from './member-service.ts';
export type { Api } from './routes.ts';
export { StoreServer } from './store-server.ts';
