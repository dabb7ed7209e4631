/** Reads the requests of one HTTP connection, and their responses. Headers are left out, because they hold credentials. */
import { type Decoder, type Exchange, oneLine } from './exchange.ts';
import { rpcBodyInWords } from './http2/call-words.ts';
import { beginsWithPreface } from './http2/calls.ts';
import { Http2Decoder } from './http2/http2-decoder.ts';

const LONGEST = 160;
const REQUEST = /^([A-Z]+ \S+) HTTP\/1\.[01]\r\n/;
const RESPONSE = /^HTTP\/1\.[01] (\d{3})/;
const IDEMPOTENCY_KEY = /^[\w-]*idempotency[\w-]*: *(.+)/im;
const CONTENT_TYPE = /^content-type: *(.+)/im;
/** What comes later in a message is not shown. */
const KEPT_CHARACTERS = 32_768;

/** The pieces of a chunked body without their lengths. */
function unchunked(body: string): string {
  let text = '';
  for (let rest = body; ; ) {
    const [line = ''] = rest.split('\r\n', 1);
    const length = Number.parseInt(line, 16);
    if (!(length > 0)) return text;
    text += rest.slice(line.length + 2, line.length + 2 + length);
    rest = rest.slice(line.length + 4 + length);
  }
}

/** `PUT /notes/1 {"text":"a"}` or `200 {}`. Null if `text` is not the beginning of a message. */
export function httpInWords(text: string): string | null {
  const [, head = '', body = ''] = /^([\s\S]*?\r\n)\r\n([\s\S]*)$/.exec(text) ?? [];
  const first = (REQUEST.exec(head) ?? RESPONSE.exec(head))?.[1];
  if (first === undefined) return null;
  if (/^content-encoding:/im.test(head)) return first;
  return `${first} ${/^transfer-encoding: *chunked/im.test(head) ? unchunked(body) : body}`;
}

function inWords(text: string): string {
  const [, first = '', body = ''] = /^([A-Z]+ \S+|\d+) ?([\s\S]*)$/.exec(httpInWords(text) ?? '') ?? [];
  const type = CONTENT_TYPE.exec(text.split('\r\n\r\n', 1)[0] as string)?.[1] ?? '';
  const bytes = Buffer.from(body, 'latin1');
  return oneLine(`${Buffer.from(first, 'latin1')} ${(body === '' ? null : rpcBodyInWords(type, bytes)) ?? bytes}`, LONGEST);
}

/** Node.js begins each message with a write of its own, and does not pipeline requests. HTTP/2 is recognised by its preface. */
export class HttpDecoder implements Decoder {
  #exchange: Exchange | null = null;
  #request = '';
  #response = '';
  #http2: Http2Decoder | null = null;

  sent(data: Uint8Array): readonly Exchange[] {
    if (this.#exchange === null && beginsWithPreface(data)) this.#http2 ??= new Http2Decoder();
    if (this.#http2 !== null) return this.#http2.sent(data);
    const text = Buffer.from(data).toString('latin1');
    const begins = REQUEST.test(text);
    if (begins) [this.#exchange, this.#request, this.#response] = [{ text: '', result: null, failed: false, accesses: [] }, '', ''];
    if (this.#exchange === null || this.#exchange.result !== null || this.#request.length > KEPT_CHARACTERS) return [];
    this.#request += text;
    this.#exchange.text = inWords(this.#request);
    this.#exchange.whole = httpInWords(this.#request) ?? '';
    const key = begins ? IDEMPOTENCY_KEY.exec(text.split('\r\n\r\n', 1)[0] as string)?.[1] : undefined;
    if (key !== undefined) this.#exchange.idempotencyKey = key;
    return begins ? [this.#exchange] : [];
  }

  received(data: Uint8Array): readonly Exchange[] {
    if (this.#http2 !== null) return this.#http2.received(data);
    const text = Buffer.from(data).toString('latin1');
    const status = Number(RESPONSE.exec(text)?.[1] ?? 0);
    if (this.#exchange === null || status === 100 || this.#response.length > KEPT_CHARACTERS) return [];
    const isFirst = this.#response === '';
    // After an upgrade the bytes are no longer HTTP.
    if (isFirst ? status === 0 : this.#exchange.result === '101') return [];
    this.#response += text;
    this.#exchange.result = inWords(this.#response);
    this.#exchange.failed ||= status >= 400;
    return isFirst ? [this.#exchange] : [];
  }
}
