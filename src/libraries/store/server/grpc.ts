/** Serves gRPC calls on the streams of `node:http2`. */
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { decode, encode, encodeFrame, FrameReader } from '../etcd/index.ts';
import { ErrorStatus, GrpcCode, type HeaderResponse, type MessageType } from '../messages/index.ts';
import { Call, type Transport } from './call.ts';
import type { SplitMessage } from './large-messages.ts';
import { type Api, MAX_MESSAGE_BYTES } from './routes.ts';
import type { Uploads } from './uploads.ts';

const RESPONSE_HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
const WITH_TRAILERS = { waitForTrailers: true, sendDate: false };
const OK_TRAILERS = { 'grpc-status': '0' };
const MAX_RESPONSE_BYTES = 2 ** 31 - 1;

const statusHeaders = ({ code, message }: ErrorStatus): Record<string, string> => ({
  'grpc-status': String(code),
  'grpc-message': message.slice(0, 1000).replace(/[^ -$&-~]/gu, (character) => encodeURIComponent(Buffer.from(character).toString())),
});

function refuse(stream: ServerHttp2Stream, error: ErrorStatus): void {
  stream.respond({ ...RESPONSE_HEADERS, ...statusHeaders(error) }, { endStream: true });
}

class GrpcTransport implements Transport {
  readonly input: ServerHttp2Stream;
  readonly output: ServerHttp2Stream;
  readonly needsLeader: boolean;
  readonly #type: MessageType<HeaderResponse>;

  constructor(stream: ServerHttp2Stream, type: MessageType<HeaderResponse>, needsLeader: boolean) {
    this.input = stream;
    this.output = stream;
    this.needsLeader = needsLeader;
    this.#type = type;
  }

  begin(): void {
    if (!this.output.headersSent && !this.output.closed) this.output.respond(RESPONSE_HEADERS, WITH_TRAILERS);
  }

  encode(response: HeaderResponse): Buffer {
    return encodeFrame(this.#type, response);
  }

  /** Protobuf joins the lists of messages that follow each other. The length comes first, so each piece is encoded twice. */
  *encodeLarge({ rest, pieces }: SplitMessage): Generator<Buffer | string, void> {
    const first = encodeFrame(this.#type, rest);
    let length = first.readUInt32BE(1);
    for (const piece of pieces()) {
      length += encode(this.#type, piece).length;
      if (length > MAX_RESPONSE_BYTES) throw new Error('it is larger than 2 GiB; read the range in pages');
      yield '';
    }
    first.writeUInt32BE(length, 1);
    yield first;
    for (const piece of pieces()) yield encode(this.#type, piece);
  }

  finish(error: ErrorStatus | undefined, last?: Buffer | string): void {
    const stream = this.output;
    if (stream.closed) return;
    if (error && !stream.headersSent) refuse(stream, error);
    else {
      this.begin();
      stream.once('wantTrailers', () => stream.sendTrailers(error ? statusHeaders(error) : OK_TRAILERS));
      stream.end(last);
    }
    // What the client still sends is dropped, so that the stream can close.
    if (stream.isPaused()) stream.resume();
  }
}

export function grpcHandler(api: Api, uploads: Uploads): (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void {
  const routes = new Map(api.routes.map((route) => [route.method.grpcPath, route]));
  return (stream, headers) => {
    const path = headers[':path'] ?? '';
    const route = routes.get(path);
    if (route === undefined) {
      refuse(stream, new ErrorStatus(GrpcCode.UNIMPLEMENTED, `unknown method ${path}`));
      return;
    }
    const call = new Call(api, route, new GrpcTransport(stream, route.method.response, headers.hasleader === 'true'));
    const frames = new FrameReader(MAX_MESSAGE_BYTES);
    let wasPartial = false;
    const onMessage = (bytes: Buffer): void => {
      if (wasPartial) uploads.release(call);
      call.receive(() => decode(route.method.request, bytes));
    };
    stream.on('data', (chunk: Buffer) => {
      if (call.ended) return;
      const error = frames.push(chunk, onMessage);
      if (error) call.end(error);
      else if (frames.isPartial) {
        if (!wasPartial) stream.once('close', () => uploads.release(call));
        wasPartial = true;
        uploads.add(call, chunk.length);
      }
    });
    stream.on('end', () => call.requestsEnded());
  };
}
