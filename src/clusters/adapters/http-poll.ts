/**
 * An HTTP connection for short requests that are repeated every second, and are safe to repeat. With hundreds of servers, the objects
 * that `node:http` makes for each request cost more than all the rest of an observer. Only plain HTTP/1.1 answers are read here: a server
 * that sends anything else is asked through `HttpExchange` from then on.
 */
import { Broken } from './completion.ts';
import { type Answer, HttpExchange } from './http-exchange.ts';
import type { Patience } from './patience.ts';
import type { Destination } from './tls.ts';
import { type Parsed, Wire } from './wire.ts';

const START = 'HTTP/1.1 ';
const UNUSUAL = 'UNUSUAL_HTTP';

/** Returns null while chunks or the trailer are missing. */
function chunkedBody(bytes: Buffer, from: number): Parsed<string> | null {
  const chunks: Buffer[] = [];
  for (let at = from; ; ) {
    const lineEnd = bytes.indexOf('\r\n', at);
    if (lineEnd < 0) return null;
    const size = Number.parseInt(bytes.toString('latin1', at, lineEnd), 16);
    if (!(size >= 0)) throw new Broken(UNUSUAL, true);
    if (size === 0) {
      const end = bytes.indexOf('\r\n\r\n', lineEnd);
      return end < 0 ? null : { value: Buffer.concat(chunks).toString('utf8'), used: end + 4 };
    }
    at = lineEnd + 2 + size + 2;
    if (at > bytes.length) return null;
    chunks.push(bytes.subarray(lineEnd + 2, at - 2));
  }
}

/** Returns null if the answer is incomplete. Throws Broken. */
export function parseHttpAnswer(bytes: Buffer): Parsed<Answer> | null {
  if (!START.startsWith(bytes.toString('latin1', 0, START.length))) throw new Broken(UNUSUAL, true);
  const from = bytes.indexOf('\r\n\r\n') + 4;
  if (from < 4) return null;
  const head = bytes.toString('latin1', START.length, from);
  const status = Number.parseInt(head, 10);
  if (!(status >= 200) || /\nconnection: *close/i.test(head)) throw new Broken(UNUSUAL, true);
  if (/\ntransfer-encoding: *chunked\r/i.test(head)) {
    const body = chunkedBody(bytes, from);
    return body === null ? null : { value: { status, body: body.value }, used: body.used };
  }
  const used = from + Number(/\ncontent-length: *(\d+)\r/i.exec(head)?.[1]);
  if (Number.isNaN(used)) throw new Broken(UNUSUAL, true);
  return used > bytes.length ? null : { value: { status, body: bytes.toString('utf8', from, used) }, used };
}

export class HttpPoll {
  readonly #address: Destination;
  readonly #patience: Patience;
  #wire: Wire | null = null;
  #fallback: HttpExchange | null = null;

  constructor(address: Destination, patience: Patience) {
    this.#address = address;
    this.#patience = patience;
  }

  /** One request at a time. Rejects only with Broken. */
  async send(method: string, path: string, body = '', more: { readonly [header: string]: string } = {}): Promise<Answer> {
    if (this.#fallback !== null) return await this.#fallback.send(method, path, body, more);
    const { host, port } = this.#address;
    let head = `${method} ${path} HTTP/1.1\r\nhost: ${host.includes(':') ? `[${host}]` : host}:${port}\r\n`;
    for (const name in more) head += `${name}: ${more[name]?.replace(/[\r\n]/g, '')}\r\n`;
    const request = `${head}content-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
    const endMs = performance.now() + this.#patience();
    try {
      if (this.#wire?.isOpen !== true) {
        this.#wire = await Wire.connect(this.#address, this.#patience());
        this.#wire.unref();
      }
      return await this.#wire.ask(request, parseHttpAnswer, Math.max(1, Math.round(endMs - performance.now())));
    } catch (error) {
      if (!(error instanceof Broken && error.code === UNUSUAL)) throw error;
      this.#fallback = new HttpExchange(this.#address, this.#patience);
      return await this.#fallback.send(method, path, body, more);
    }
  }

  close(): void {
    this.#wire?.close();
    this.#fallback?.close();
  }
}
