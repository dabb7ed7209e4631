/** One call of a client, on either transport: it passes requests to a route, and writes responses as fast as the client reads. */

import type { Readable, Writable } from 'node:stream';
import { setImmediate } from '../../../base/node/real-time.ts';
import { MalformedMessage } from '../etcd/index.ts';
import { ErrorStatus, etcdErrors, GrpcCode, type HeaderResponse } from '../messages/index.ts';
import { type SplitMessage, splitLarge } from './large-messages.ts';
import type { Api, Caller, ResponseStream, Route, StreamHandler } from './routes.ts';

type Chunk = Buffer | string;

/** What differs between gRPC and JSON. */
export interface Transport {
  readonly input: Readable;
  readonly output: Writable;
  readonly needsLeader: boolean;
  /** Sends the headers of a response, unless they are sent. */
  begin(): void;
  encode(response: HeaderResponse): Chunk;
  /** An empty chunk only gives other work its turn. */
  encodeLarge(response: SplitMessage): Iterator<Chunk, void>;
  finish(error: ErrorStatus | undefined, last?: Chunk): void;
}

/** Unread bytes above which a client counts as slow. */
const CONGESTED_BYTES = 512 * 1024;

export class Call implements ResponseStream<HeaderResponse>, Caller {
  readonly #api: Api;
  readonly #route: Route;
  readonly #transport: Transport;
  readonly #handler: StreamHandler<object> | undefined;
  /** Responses that wait behind a large one. */
  readonly #queue: Iterator<Chunk, void>[] = [];
  #hasRequest = false;
  #waitsForDrain = false;
  #ended = false;
  #error: ErrorStatus | undefined;

  constructor(api: Api, route: Route, transport: Transport) {
    this.#api = api;
    this.#route = route;
    this.#transport = transport;
    if (transport.needsLeader && !api.hasLeader()) this.end(etcdErrors.noLeader);
    else if (route.open) {
      this.#handler = route.open(this);
      transport.output.once('close', () => {
        this.#ended = true;
        this.#handler?.closed();
      });
    }
  }

  get congested(): boolean {
    return this.#waitsForDrain || this.#queue.length > 0;
  }

  get needsLeader(): boolean {
    return this.#transport.needsLeader;
  }

  get ended(): boolean {
    return this.#ended;
  }

  cancellation(): AbortSignal {
    const controller = new AbortController();
    const { output } = this.#transport;
    if (output.destroyed) controller.abort();
    else output.once('close', () => this.#ended || controller.abort());
    return controller.signal;
  }

  /** `parse` may throw `MalformedMessage`. */
  receive(parse: () => object): void {
    if (this.#ended || (this.#hasRequest && this.#route.unary)) return;
    this.#hasRequest = true;
    try {
      if (this.#route.unary) this.#route.unary(parse(), (answer) => this.#answer(answer), this);
      else this.#handler?.receive(parse());
    } catch (error) {
      this.#fail(error);
    }
  }

  requestsEnded(): void {
    if (this.#ended) return;
    if (this.#handler) this.#handler.requestsEnded();
    else if (!this.#hasRequest) this.end(new ErrorStatus(GrpcCode.INVALID_ARGUMENT, 'the call ended without a complete request'));
  }

  send(response: HeaderResponse): void {
    const chunk = this.#encode(response);
    if (chunk === undefined) return;
    this.#transport.begin();
    this.#write(chunk);
  }

  end(error?: ErrorStatus, last?: Chunk): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#error = error;
    this.#api.count(this.#route, error?.code ?? GrpcCode.OK);
    if (this.#queue.length === 0 && !this.#transport.output.destroyed) this.#transport.finish(error, last);
  }

  #answer(answer: HeaderResponse | ErrorStatus): void {
    if (answer instanceof ErrorStatus) this.end(answer);
    else this.end(undefined, this.#encode(answer));
  }

  #fail(error: unknown): void {
    const isMalformed = error instanceof MalformedMessage;
    const text = `${isMalformed ? 'malformed request' : 'the call failed'}: ${(error as Error).message}`;
    if (!isMalformed) this.#api.log(`${this.#route.method.grpcPath}: ${(error as Error).stack}`);
    this.end(new ErrorStatus(isMalformed ? GrpcCode.INVALID_ARGUMENT : GrpcCode.INTERNAL, text));
  }

  /** Returns the bytes to write now, or queues the response. */
  #encode(response: HeaderResponse): Chunk | undefined {
    if (this.#ended || this.#transport.output.destroyed) return undefined;
    response.header = this.#api.header(response.header?.revision);
    try {
      const large = splitLarge(this.#route.method.response, response);
      if (large === null && this.#queue.length === 0) return this.#transport.encode(response);
      const chunks = large ? this.#transport.encodeLarge(large) : [this.#transport.encode(response)].values();
      if (this.#queue.push(chunks) > 1) return undefined;
      if (this.#handler) this.#transport.input.pause();
      if (!this.#waitsForDrain) setImmediate(() => this.#continue());
    } catch (error) {
      this.#fail(error);
    }
    return undefined;
  }

  #write(chunk: Chunk): void {
    const { input, output } = this.#transport;
    if (output.write(chunk) || this.#waitsForDrain || output.writableLength < CONGESTED_BYTES) return;
    this.#waitsForDrain = true;
    if (this.#handler) input.pause();
    output.once('drain', () => {
      this.#waitsForDrain = false;
      this.#continue();
    });
  }

  /** Writes one chunk of the queue, or reports that the client has caught up. */
  #continue(): void {
    const { input, output } = this.#transport;
    if (output.destroyed || output.writableEnded) return;
    if (this.#queue.length > 0) this.#writeQueued();
    if (this.#queue.length === 0 && this.#ended) this.#transport.finish(this.#error);
    else if (this.#waitsForDrain) return;
    else if (this.#queue.length > 0) setImmediate(() => this.#continue());
    else {
      input.resume();
      this.#handler?.drained();
    }
  }

  #writeQueued(): void {
    try {
      const next = (this.#queue[0] as Iterator<Chunk, void>).next();
      if (next.done) this.#queue.shift();
      else if (next.value.length > 0) {
        this.#transport.begin();
        this.#write(next.value);
      }
    } catch (error) {
      this.#queue.length = 0;
      this.#ended = true;
      this.#error = new ErrorStatus(GrpcCode.INTERNAL, `the response could not be sent: ${(error as Error).message}`);
    }
  }
}
