/** Reads the calls of one HTTP/2 connection as exchanges. They end in any order. */
import { type Decoder, type Exchange, oneLine } from '../exchange.ts';
import { bodyInWords, grpcMessageIn, hasFailed, methodAndPathOf, requestLineOf, responseInWords } from './call-words.ts';
import { type CallEvent, CallReader, type Http2Call } from './calls.ts';

const LONGEST = 160;

const callsIn = (events: readonly CallEvent[]): ReadonlySet<Http2Call> => new Set(events.map(({ call }) => call));

export class Http2Decoder implements Decoder {
  readonly #reader = new CallReader();
  readonly #exchanges = new WeakMap<Http2Call, Exchange>();

  sent(data: Uint8Array): readonly Exchange[] {
    const events = this.#reader.sent(data);
    const begun = events.filter(({ kind }) => kind === 'began').map(({ call }) => this.#begin(call));
    for (const call of callsIn(events)) {
      const exchange = this.#exchanges.get(call) as Exchange;
      exchange.body = bodyInWords(call.request).trimEnd();
      exchange.whole = `${requestLineOf(call)} ${exchange.body}`.trimEnd();
      exchange.text = oneLine(exchange.whole, LONGEST);
      if (call.end !== null) this.#noteResponse(call);
    }
    return begun;
  }

  received(data: Uint8Array): readonly Exchange[] {
    const events = this.#reader.received(data);
    for (const call of callsIn(events)) this.#noteResponse(call);
    return events.filter(({ kind }) => kind === 'ended').map(({ call }) => this.#exchanges.get(call) as Exchange);
  }

  #begin(call: Http2Call): Exchange {
    const exchange: Exchange = { text: '', ...methodAndPathOf(call), result: null, failed: false, accesses: [], streamId: call.streamId };
    const [, key] = [...call.request.headers].find(([name]) => name.includes('idempotency')) ?? [];
    if (key !== undefined) exchange.idempotencyKey = key;
    this.#exchanges.set(call, exchange);
    return exchange;
  }

  #noteResponse(call: Http2Call): void {
    const exchange = this.#exchanges.get(call) as Exchange;
    const words = responseInWords(call);
    exchange.result = words === null ? null : oneLine(words, LONGEST);
    exchange.failed = hasFailed(call);
    if (exchange.failed) exchange.error = { message: `${grpcMessageIn(call)} ${bodyInWords(call.response)}`.trim() };
  }
}
