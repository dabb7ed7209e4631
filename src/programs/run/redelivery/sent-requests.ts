/** Records the HTTP requests that a client process sends to the services. It reads their bytes, so it works with any HTTP client. */
import { LightconeError, type NodeId } from '../../../core/index.ts';
import type { Route } from '../../faults/middlebox.ts';
import { stopRun } from '../../runtime/process/life.ts';
import { beginsRequest, HttpMessage } from './http-message.ts';

export interface SentRequest {
  /** Counts the requests of its operation, from 0. */
  readonly index: number;
  readonly route: Route;
  readonly message: HttpMessage;
  /** Only its head is kept. */
  readonly response: HttpMessage;
}

export interface SentRequestListener {
  /** Its last byte was written. */
  completed?(request: SentRequest): void;
  /** The head of its response has arrived. */
  answered?(request: SentRequest): void;
}

/** The bytes that follow the opening of a WebSocket are no part of it, so it is no message that can be delivered again. */
const isUpgrade = (data: Buffer): boolean => /^upgrade: *websocket/im.test(data.toString('latin1').split('\r\n\r\n', 1)[0] as string);

const NO_HTTP2 =
  'an operation in `atLeastOnce` uses HTTP/2 or gRPC, whose calls cannot be delivered again: take it out of that list, and let it make its call twice';

/** The requests of one operation. */
export class SentRequests {
  readonly all: SentRequest[] = [];
  readonly #isInstance: (node: NodeId) => boolean;
  readonly #listener: SentRequestListener;
  readonly #latest = new Map<Route, SentRequest>();

  constructor(isInstance: (node: NodeId) => boolean, listener: SentRequestListener = {}) {
    this.#isInstance = isInstance;
    this.#listener = listener;
  }

  /** Takes the new bytes of a connection. */
  add(route: Route, direction: 'sent' | 'received', data: Buffer): void {
    if (!this.#isInstance(route.peer)) return;
    if (route.isMultiplexed) return void stopRun(new LightconeError('LC_NOT_SIMULATED', NO_HTTP2));
    const latest = this.#latest.get(route);
    if (direction === 'received') {
      if (latest === undefined || latest.response.status !== null) return;
      latest.response.add(data);
      if (latest.response.status !== null) this.#listener.answered?.(latest);
      return;
    }
    const request = latest === undefined || latest.message.isComplete ? this.#begin(route, data) : latest;
    request?.message.add(data);
    if (request?.message.isComplete === true) this.#listener.completed?.(request);
  }

  #begin(route: Route, data: Buffer): SentRequest | undefined {
    if (!beginsRequest(data) || isUpgrade(data)) return undefined;
    const request = { index: this.all.length, route, message: new HttpMessage(), response: new HttpMessage() };
    this.all.push(request);
    this.#latest.set(route, request);
    return request;
  }
}
