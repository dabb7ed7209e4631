/** Reads the requests of one HTTP connection, and their responses. Headers are left out, because they hold credentials. */
import { type Decoder, type Exchange, oneLine } from './exchange.ts';
import { asUtf8, type HttpMessage, HttpReader } from './http-reader.ts';
import { rpcBodyInWords } from './http2/call-words.ts';
import { beginsWithPreface } from './http2/calls.ts';
import { Http2Decoder } from './http2/http2-decoder.ts';

const LONGEST = 160;
const KEPT_BYTES = 1_000_000;
/** What comes later in a body does not change its line. */
const SHOWN_BYTES = 32_768;

/** `PUT /notes/1 {"text":"a"}` or `200 {}`. */
function inWords({ line, headers, body }: HttpMessage): string {
  const bytes = Buffer.from(body, 'latin1');
  return oneLine(`${asUtf8(line)} ${(body === '' ? null : rpcBodyInWords(headers.get('content-type') ?? '', bytes)) ?? bytes}`, LONGEST);
}

/** An exchange ends with the head of its response, and the body is added later. HTTP/2 is recognised by its preface. */
export class HttpDecoder implements Decoder {
  readonly #reader = new HttpReader(KEPT_BYTES);
  readonly #exchanges = new WeakMap<HttpMessage, Exchange>();
  /** Undefined until the client has sent something. */
  #http2: Http2Decoder | null | undefined;

  sent(data: Uint8Array): readonly Exchange[] {
    if (this.#http2 === undefined) this.#http2 = beginsWithPreface(data) ? new Http2Decoder() : null;
    if (this.#http2 !== null) return this.#http2.sent(data);
    return this.#reader.sent(data).flatMap(({ request, isFirst }) => {
      const [command = '', path = ''] = request.line.split(' ');
      const exchange = this.#exchanges.get(request) ?? { text: '', command, path, result: null, failed: false, accesses: [] };
      this.#exchanges.set(request, exchange);
      if (request.body.length <= SHOWN_BYTES + data.length) exchange.text = inWords(request);
      [exchange.whole, exchange.body] = [`${request.line} ${request.body}`, request.body];
      for (const [name, value] of request.headers) if (name.includes('idempotency') && value !== '') exchange.idempotencyKey ??= value;
      return isFirst ? exchange : [];
    });
  }

  received(data: Uint8Array): readonly Exchange[] {
    if (this.#http2 != null) return this.#http2.received(data);
    return this.#reader.received(data).flatMap(({ request, response, isFirst }) => {
      const exchange = this.#exchanges.get(request) as Exchange;
      if (response.body.length <= SHOWN_BYTES + data.length) exchange.result = inWords(response);
      exchange.failed = (response.status ?? 0) >= 400;
      if (exchange.failed) exchange.error = { message: response.body };
      return isFirst ? exchange : [];
    });
  }
}
