/** One gRPC call on an HTTP/2 stream. Its responses are pulled, so a slow reader slows the server down and buffers little. */
import { type ClientHttp2Stream, constants, type IncomingHttpHeaders } from 'node:http2';
import { unescape as percentDecode } from 'node:querystring';
import { decode, encodeFrame, FrameReader } from '../etcd/index.ts';
import { ErrorStatus, GrpcCode, type Method } from '../messages/index.ts';
import { AttemptFailed, broken, type Failure, failureOfSocket, failureOfStatus } from './failure.ts';

const MAX_RESPONSE_BYTES = 2 ** 31 - 1;

export class Call<Request extends object, Response extends object> {
  readonly #stream: ClientHttp2Stream;
  readonly #method: Method<Request, Response>;
  readonly #frames = new FrameReader(MAX_RESPONSE_BYTES);
  readonly #received: Buffer[] = [];
  #status: ErrorStatus | null = null;
  /** Set when the call is over. */
  #outcome: Failure | 'ok' | null = null;
  #wake: (() => void) | null = null;

  /** `onActivity` is called whenever the server sends something. */
  constructor(stream: ClientHttp2Stream, method: Method<Request, Response>, onActivity: () => void) {
    this.#stream = stream;
    this.#method = method;
    const onHeaders = (headers: IncomingHttpHeaders): void => {
      onActivity();
      const { 'grpc-status': code, 'grpc-message': message = '', ':status': http = 200 } = headers;
      if (code !== undefined) this.#status = new ErrorStatus(Number(code), percentDecode(String(message)));
      else if (Number(http) !== 200) this.cancel(broken(`HTTP status ${http} instead of a gRPC answer`));
    };
    stream.on('response', onHeaders).on('trailers', onHeaders);
    stream.on('data', (chunk: Buffer) => {
      onActivity();
      const error = this.#frames.push(chunk, (bytes) => this.#received.push(bytes));
      if (error !== null) this.cancel(broken('the answer is not gRPC'));
      if (this.#received.length === 0) return;
      if (this.#wake === null && this.#outcome === null) stream.pause();
      this.#notify();
    });
    stream.on('end', () => stream.end());
    stream.on('error', (error) => this.#finish(error)).on('close', () => this.#finish(null));
  }

  send(request: Request, isLast: boolean): void {
    if (!this.#stream.writable) return;
    const frame = encodeFrame(this.#method.request, request);
    if (isLast) this.#stream.end(frame);
    else this.#stream.write(frame);
  }

  /** The next response, or null after the last. Throws `AttemptFailed`. */
  async next(): Promise<Response | null> {
    while (this.#received.length === 0 && this.#outcome === null) {
      this.#stream.resume();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    const bytes = this.#received.shift();
    if (bytes === undefined && this.#outcome === 'ok') return null;
    if (bytes === undefined) throw new AttemptFailed(this.#outcome as Failure);
    try {
      return decode(this.#method.response, bytes);
    } catch {
      this.cancel();
      throw new AttemptFailed(broken('the answer is malformed'));
    }
  }

  /** The only response. It waits for the end of the stream, because servers limit how many streams a client may reset. */
  async single(): Promise<Response> {
    const response = await this.next();
    if (response === null) throw new AttemptFailed(broken('the call ended without an answer'));
    await this.next().catch(() => null);
    this.cancel();
    return response;
  }

  /** Sends requests on a stream, and ends it only when each is answered: `etcd grpc-proxy` drops what is unanswered by then. */
  async exchange(requests: readonly Request[]): Promise<Response[]> {
    if (this.#stream.writable) this.#stream.write(Buffer.concat(requests.map((request) => encodeFrame(this.#method.request, request))));
    const responses: Response[] = [];
    while (responses.length < requests.length) {
      const response = await this.next();
      if (response === null) throw new AttemptFailed(broken('the call ended without an answer'));
      responses.push(response);
    }
    this.#stream.end();
    await this.next().catch(() => null);
    this.cancel();
    return responses;
  }

  onClose(listener: () => void): void {
    this.#stream.once('close', listener);
  }

  cancel(failure: Failure = broken('cancelled')): void {
    this.#outcome ??= failure;
    if (!this.#stream.closed && !this.#stream.destroyed) this.#stream.close(constants.NGHTTP2_CANCEL);
    // A paused stream would never be released.
    this.#stream.resume();
    this.#notify();
  }

  #finish(error: Error | null): void {
    if (this.#status !== null) this.#outcome ??= this.#status.code === GrpcCode.OK ? 'ok' : failureOfStatus(this.#status);
    // RFC 9113, 8.7: a refused stream was not processed.
    else if (this.#stream.rstCode === constants.NGHTTP2_REFUSED_STREAM) this.#outcome ??= broken('the stream was refused', false);
    else this.#outcome ??= error === null ? broken('the connection was closed') : failureOfSocket(error);
    this.#notify();
  }

  #notify(): void {
    this.#wake?.();
    this.#wake = null;
  }
}
