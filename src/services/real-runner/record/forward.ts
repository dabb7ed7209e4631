/** Passes the requests of a browser to an instance as streams, so that events, downloads and WebSockets work. */
import { type IncomingMessage, request, type Server, type ServerResponse } from 'node:http';
import { type Duplex, pipeline, type Readable } from 'node:stream';
import { listHeaders, MOST_BODY_BYTES, type ResponseMessage, responseOf } from '../../recording/index.ts';
import { type HttpTarget, withoutHopHeaders } from '../network/http-messages.ts';
import type { ProviderLinks } from './provider-links.ts';

/** A larger answer passes, and just enough of it is kept to show that it is too large. */
const LARGEST_KEPT = MOST_BODY_BYTES.response;
/** The answers that may lead a browser to a login. */
const PAGE_OR_DATA = /html|json|text\/(plain|x-)/;

/** Without these headers an answer is never compressed, and never left to the browser's cache. */
export function recordedHeadersOf({ headers, method }: IncomingMessage): IncomingMessage['headers'] {
  const dropped = ['accept-encoding', ...(method === 'GET' ? ['if-none-match', 'if-modified-since'] : [])];
  return Object.fromEntries(Object.entries(withoutHopHeaders(headers)).filter(([name]) => !dropped.includes(name)));
}

export function refuse(outgoing: ServerResponse, status: number, text: string): void {
  if (outgoing.headersSent) outgoing.destroy();
  else outgoing.writeHead(status, { 'content-type': 'text/plain' }).end(`Lightcone: ${text}\n`);
}

/** The answer is read to its end even if the browser has left the page, because the request has happened. */
async function relay(answer: Readable, outgoing: ServerResponse, links: ProviderLinks | null): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    if (size <= LARGEST_KEPT) chunks.push(chunk);
    size += chunk.length;
    if (!outgoing.destroyed) outgoing.write(links?.rewriteChunk(chunk) ?? chunk);
    else if (size > LARGEST_KEPT) break;
  }
  outgoing.end(links?.rewriteChunk(null));
  return Buffer.concat(chunks);
}

/** Resolves with null if no whole answer comes, and at once for a stream of events that lasts as long as its page. */
export async function forward(
  target: HttpTarget,
  incoming: IncomingMessage,
  body: Buffer,
  outgoing: ServerResponse,
  links: ProviderLinks,
): Promise<ResponseMessage | null> {
  const { method, url: path } = incoming;
  const headers = { ...recordedHeadersOf(incoming), connection: 'close', ...(body.length > 0 && { 'content-length': body.length }) };
  try {
    const socket = await target.connect();
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { method, path, headers, createConnection: () => socket, insecureHTTPParser: true, maxHeaderSize: 1 << 20 };
      request(options, resolve).on('error', reject).end(body);
    });
    const isText = method !== 'HEAD' && PAGE_OR_DATA.test(answer.headers['content-type'] ?? '') && !answer.headers['content-encoding'];
    const passed = Object.entries(withoutHopHeaders(answer.headers))
      .filter(([name]) => !isText || name !== 'content-length')
      .map(([name, value]) => [name, typeof value === 'string' ? links.rewrite(value) : value]);
    outgoing.writeHead(answer.statusCode ?? 502, Object.fromEntries(passed)).flushHeaders();
    if (method !== 'GET' || !answer.headers['content-type']?.includes('event-stream'))
      return responseOf(answer, await relay(answer, outgoing, isText ? links : null));
    pipeline(answer, outgoing, () => undefined);
  } catch (error) {
    refuse(outgoing, 502, `the service has not answered (${(error as Error).message})`);
  }
  return null;
}

/** Java and curl offer to go on in HTTP/2. The server reads the request again, without that offer. */
export function declineUpgrade(server: Server, { method, url, headers }: IncomingMessage, client: Duplex, head: Buffer): void {
  const lines = listHeaders(headers).flatMap(([name, value]) =>
    /^(upgrade|connection|http2-settings)$/.test(name) ? [] : `${name}: ${value}\r\n`,
  );
  client.unshift(Buffer.concat([Buffer.from(`${method} ${url} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1'), head]));
  server.emit('connection', client);
}

/** For a request that asks for another protocol. */
export async function tunnel(
  target: Pick<HttpTarget, 'connect'>,
  { method, url, rawHeaders }: IncomingMessage,
  client: Duplex,
  head: Buffer,
): Promise<void> {
  client.on('error', () => undefined);
  const socket = await target.connect().catch(() => null);
  if (socket === null) return void client.destroy();
  socket.write(`${method} ${url} HTTP/1.1\r\n${rawHeaders.map((text, i) => text + (i % 2 === 0 ? ': ' : '\r\n')).join('')}\r\n`, 'latin1');
  socket.write(head);
  pipeline(client, socket, client, () => undefined);
}
