/**
 * Reads HTTP/1 (RFC 9112) from bytes that may come in pieces of any size. Bytes that are not HTTP end the reading of their direction.
 * The parser is `http-parser-js`. Node's own llhttp calls async hooks, so a simulated process would notice that it is being read.
 */
import { HTTPParser } from 'http-parser-js';

/** The request to the simulated mail server. It states no length: its body is the rest of its write, and its response has none. */
export const SEND_MAIL = 'SEND mail';

/** `headers` has names and values in turn. */
type Head = Readonly<{ versionMajor?: number; method?: string; url?: string; statusCode?: number; headers: readonly string[] }>;

/** The parser's declarations leave out its state: the head so far, and its position in the current piece. */
type Parser = InstanceType<typeof HTTPParser> & { readonly info: Head; readonly offset: number; isChunked: boolean };

HTTPParser.encoding = 'latin1';

/** The results of `onHeadersComplete`. */
const [READ_BODY, SKIP_BODY, STOP] = [0, 1, 2];

/** RFC 9112, section 6.3. */
function hasBody({ line }: HttpMessage, status: number): boolean {
  if (status < 200 || status === 204 || status === 304) return false;
  return !(line.startsWith('HEAD ') || line === SEND_MAIL || (line.startsWith('CONNECT ') && status < 300));
}

/** Its texts have one character for each byte. */
export class HttpMessage {
  /** `PUT /notes/1` or `200`. Empty until the first line of a request, or the head of a response, has arrived. */
  line = '';
  /** Null for a request, and until the head of the final response has arrived. */
  status: number | null = null;
  /** The last value of each header, by its name in lower case. */
  readonly headers = new Map<string, string>();
  /** Without the framing of chunks. Empty if it is compressed. */
  body = '';
  /** As it was sent, without interim responses such as 100 Continue. */
  raw = '';
  /** A response that does not state its length ends only with its connection, and is never complete. */
  isComplete = false;
  readonly #request: HttpMessage | null;
  readonly #keptBytes: number;
  readonly #parser: Parser;
  #isInvalid = false;

  /** With a request, it reads the response to that. Of `body` and `raw`, only the first `keptBytes` are kept. */
  constructor(request: HttpMessage | null = null, keptBytes = Number.POSITIVE_INFINITY) {
    this.#request = request;
    this.#keptBytes = keptBytes;
    this.#parser = new HTTPParser(request === null ? 'REQUEST' : 'RESPONSE') as Parser;
    // With callbacks under these names, the parser accepts any method, and gives it as text.
    this.#parser.onHeadersComplete = () => (this.isComplete ? STOP : this.#readHead());
    this.#parser.onBody = (piece, _, length) => {
      if (length !== piece.length) throw new RangeError(`${length} is not the length of a body`);
      if (!this.headers.has('content-encoding')) this.body = this.#append(this.body, piece);
    };
  }

  /** Returns the bytes that follow the end of the message. */
  add(data: Uint8Array): Uint8Array {
    const piece = Buffer.from(data.buffer, data.byteOffset, data.length);
    const parser = this.#parser;
    let [start, end] = [0, this.isComplete ? 0 : piece.length];
    parser.onMessageComplete = () => {
      if (this.isComplete) return;
      this.isComplete = this.#request === null || this.status !== null;
      if (this.isComplete) end = parser.offset;
      else [start, this.raw] = [parser.offset, ''];
    };
    try {
      this.#isInvalid ||= !this.isComplete && parser.execute(piece) instanceof Error;
    } catch {
      this.#isInvalid = true;
    }
    this.line ||= requestLineOf(parser.info);
    if (this.line === SEND_MAIL) [this.body, end] = [this.#append(this.body, piece.subarray(end)), piece.length];
    this.raw = this.#append(this.raw, piece.subarray(start, end));
    return piece.subarray(end);
  }

  #append(text: string, piece: Buffer): string {
    return text + piece.toString('latin1', 0, Math.min(piece.length, this.#keptBytes - text.length));
  }

  #readHead(): number {
    const { info } = this.#parser;
    const { statusCode: status = null, headers } = info;
    if (info.versionMajor !== 1) throw new RangeError(`HTTP/${info.versionMajor} is not HTTP/1`);
    this.line = status === null ? requestLineOf(info) : String(status);
    if (status !== null && status < 200 && status !== 101) return SKIP_BODY;
    this.status = status;
    for (let at = 0; at < headers.length; at += 2) this.headers.set(String(headers[at]).toLowerCase(), String(headers[at + 1]));
    // The parser overlooks chunks after another coding, and in a request that offers an upgrade.
    this.#parser.isChunked = /chunked$/i.test(this.headers.get('transfer-encoding') ?? '');
    return this.#request === null || hasBody(this.#request, status ?? 0) ? READ_BODY : SKIP_BODY;
  }
}

const requestLineOf = ({ versionMajor, method, url }: Head): string => (versionMajor === 1 && url !== undefined ? `${method} ${url}` : '');

/** Reads one piece that stands alone. */
export function readHttpMessage(data: Uint8Array, kind: 'request' | 'response'): HttpMessage {
  const message = new HttpMessage(kind === 'request' ? null : new HttpMessage());
  message.add(data);
  return message;
}

export const asUtf8 = (text: string): string => Buffer.from(text, 'latin1').toString();

interface HttpPair {
  readonly request: HttpMessage;
  readonly response: HttpMessage;
}

/** `isFirst`: the piece has brought the `line` of the request, or the `status` of the response. A message is not reported before that. */
export type HttpProgress = HttpPair & { readonly isFirst: boolean };

/** Reads one connection, and reports the messages to which a piece adds bytes. It follows HTTP into a tunnel of CONNECT. */
export class HttpReader {
  readonly #keptBytes: number | undefined;
  #latest: HttpPair | null = null;
  /** The requests whose responses are not complete. With pipelining there are several. */
  #waiting: HttpPair[] = [];
  #isUpgraded = false;

  constructor(keptBytes?: number) {
    this.#keptBytes = keptBytes;
  }

  sent(data: Uint8Array): readonly HttpProgress[] {
    const progress: HttpProgress[] = [];
    for (let rest = data; rest.length > 0 && !this.#isUpgraded; ) {
      if (this.#latest === null || this.#latest.request.isComplete) {
        const request = new HttpMessage(null, this.#keptBytes);
        this.#latest = { request, response: new HttpMessage(request, this.#keptBytes) };
      }
      const isFirst = this.#latest.request.line === '';
      rest = this.#latest.request.add(rest);
      if (this.#latest.request.line === '') break;
      if (isFirst) this.#waiting.push(this.#latest);
      progress.push({ ...this.#latest, isFirst });
    }
    return progress;
  }

  /** Bytes for which no request waits are ignored. */
  received(data: Uint8Array): readonly HttpProgress[] {
    const progress: HttpProgress[] = [];
    for (let rest = data; rest.length > 0 && this.#waiting[0] !== undefined && !this.#isUpgraded; ) {
      const { request, response } = this.#waiting[0];
      const isFirst = response.status === null;
      rest = response.add(rest);
      if (response.status !== null) progress.push({ request, response, isFirst });
      if (response.isComplete) this.#waiting.shift();
      this.#isUpgraded = response.status === 101;
    }
    return progress;
  }

  /** For a caller that misses bytes of the server: the reading of responses goes on with that to the next request. */
  skipResponses(): void {
    this.#waiting = [];
  }
}
