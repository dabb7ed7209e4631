/**
 * Shows a service at another port than its own. The service still sees its own port in each request. Its links and redirects get the
 * other port, because they would lead the browser to the developer's real server.
 */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request, type Server } from 'node:http';
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { createBrotliDecompress, createUnzip } from 'node:zlib';
import { LOOPBACK } from '../fence/machine.ts';
import { withoutHopHeaders } from '../network/http-messages.ts';
import { declineUpgrade, tunnel } from './forward.ts';

type Swap = (text: string) => string;

const TEXT_TYPE = /^text\/|json|javascript|xml($|;)|urlencoded|multipart\/form-data/;
/** The two slashes of a URL and its host, or a name of loopback, and a colon. Each may be escaped for JSON, HTML or a query. */
const BEFORE_PORT = /((?:(?:\\*\/|%(?:25)*2F|\\u002F|&#x2F;){2}(?:[\w.-]{1,253}|\[::1\])|localhost|127\.0\.0\.1)(?::|%(?:25)*3A|&#x3A;))/
  .source;
const LONGEST_MATCH = 300;

export function createPortSwap(from: number, to: number): Swap {
  const pattern = new RegExp(`${BEFORE_PORT}${from}(?!\\d)`, 'gi');
  return (text) => text.replace(pattern, (_, before: string) => before + to);
}

/** Buffers a chunk's tail, because a URL may span chunks. A server-sent event ends with a line break, so it is never buffered. */
export async function* swapInStream(pieces: AsyncIterable<Buffer>, swap: Swap): AsyncGenerator<Buffer> {
  let held = '';
  for await (const piece of pieces) {
    const text = held + piece.toString('latin1');
    // The last digits may be only the beginning of a port.
    const digits = /\d*$/.exec(text.slice(-6))?.[0] ?? '';
    const swapped = swap(text.slice(0, text.length - digits.length)) + digits;
    const end = Math.max(swapped.lastIndexOf('\n') + 1, swapped.length - LONGEST_MATCH);
    held = swapped.slice(end);
    if (end > 0) yield Buffer.from(swapped.slice(0, end), 'latin1');
  }
  if (held !== '') yield Buffer.from(swap(held), 'latin1');
}

function swapInMessage(
  message: IncomingMessage,
  swap: Swap,
): { readonly headers: IncomingHttpHeaders; readonly body: AsyncIterable<Buffer> } {
  const swapHeader = (name: string, value: string): string => (name === 'host' ? swap(`//${value}`).slice(2) : swap(value));
  const entries = Object.entries(withoutHopHeaders(message.headers)).map(([name, value = '']) => [
    name,
    Array.isArray(value) ? value.map(swap) : swapHeader(name, value),
  ]);
  const headers: IncomingHttpHeaders = Object.fromEntries(entries);
  const { 'content-length': _length, 'content-encoding': encoding = '', ...others } = headers;
  if (!TEXT_TYPE.test(headers['content-type'] ?? '') || !/^(|gzip|deflate|br)$/.test(encoding)) return { headers, body: message };
  const plain =
    encoding === '' ? message : pipeline(message, encoding === 'br' ? createBrotliDecompress() : createUnzip(), () => undefined);
  return { headers: others, body: swapInStream(plain, swap) };
}

/** The server is handed the connections to `shown`, and passes their requests on to the recorder, which listens at `inner`. */
export function createMovedPort(own: number, shown: number, inner: number): Server {
  const [inward, outward] = [createPortSwap(shown, own), createPortSwap(own, shown)];
  const server = createServer({ requestTimeout: 0, keepAliveTimeout: 0, maxHeaderSize: 1 << 20 }, (incoming, outgoing) => {
    const { headers, body } = swapInMessage(incoming, inward);
    const framed = { ...headers, ...(headers['content-length'] === undefined && { 'transfer-encoding': 'chunked' }) };
    const options = { host: LOOPBACK, port: inner, method: incoming.method, path: inward(incoming.url ?? '/'), headers: framed };
    const passed = request({ ...options, agent: false, maxHeaderSize: 1 << 20 }, (answer) => {
      const swapped = swapInMessage(answer, outward);
      outgoing.writeHead(answer.statusCode ?? 502, swapped.headers).flushHeaders();
      pipeline(swapped.body, outgoing, () => answer.destroy());
    });
    pipeline(
      body,
      passed.on('error', () => outgoing.destroy()),
      () => undefined,
    );
  });
  const connectInner = async (): Promise<Socket> => {
    const socket = connect(inner, LOOPBACK);
    await once(socket, 'connect');
    return socket;
  };
  return server.on('upgrade', (incoming: IncomingMessage, socket, head) => {
    if (incoming.headers.upgrade === 'h2c') return declineUpgrade(server, incoming, socket, head);
    incoming.rawHeaders = incoming.rawHeaders.map(inward);
    void tunnel({ connect: connectInner }, incoming, socket, head);
  });
}
