/** Records the HTTP requests that a client process sends to the services. It reads their bytes, so it works with any HTTP client. */
import { getOrCreate, LightconeError, type NodeId } from '../../../../base/core/index.ts';
import { type HttpMessage, HttpReader } from '../../../wire/index.ts';
import type { Route } from '../../faults/middlebox.ts';
import { stopRun } from '../../runtime/process/life.ts';

export interface SentRequest {
  /** Counts the requests of its operation, from 0. */
  readonly index: number;
  readonly route: Route;
  readonly message: HttpMessage;
  readonly response: HttpMessage;
}

export interface SentRequestListener {
  /** Its last byte was written. */
  completed?(request: SentRequest): void;
  /** The head of its response has arrived. */
  answered?(request: SentRequest): void;
}

/** The bytes that follow the opening of a WebSocket are no part of it, so it is no message that can be delivered again. */
const isUpgrade = ({ headers }: HttpMessage): boolean => /^websocket/i.test(headers.get('upgrade') ?? '');

const NO_HTTP2 =
  'an operation in `atLeastOnce` uses HTTP/2 or gRPC, whose calls cannot be delivered again: take it out of that list, and let it make its call twice';

/** The requests of one operation. */
export class SentRequests {
  readonly all: SentRequest[] = [];
  readonly #isInstance: (node: NodeId) => boolean;
  readonly #listener: SentRequestListener;
  readonly #readers = new Map<Route, HttpReader>();

  constructor(isInstance: (node: NodeId) => boolean, listener: SentRequestListener = {}) {
    this.#isInstance = isInstance;
    this.#listener = listener;
  }

  /** Takes the new bytes of a connection. */
  add(route: Route, direction: 'sent' | 'received', data: Buffer, followsGap = false): void {
    if (!this.#isInstance(route.peer)) return;
    if (route.isMultiplexed) return void stopRun(new LightconeError('LC_NOT_SIMULATED', NO_HTTP2));
    const reader = getOrCreate(this.#readers, route, () => new HttpReader());
    if (followsGap) reader.skipResponses();
    for (const { request: message, response, isFirst } of reader[direction](data)) {
      if (direction === 'sent' && isFirst && !isUpgrade(message)) this.all.push({ index: this.all.length, route, message, response });
      const request = this.all.findLast((each) => each.message === message);
      if (request === undefined) continue;
      if (direction === 'sent' && message.isComplete) this.#listener.completed?.(request);
      if (direction === 'received' && isFirst) this.#listener.answered?.(request);
    }
  }
}
