/** Whole requests and responses of HTTP/1, as the proxies pass them on. */
import { type IncomingHttpHeaders, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { parseJson } from '../../../base/core/index.ts';
import type { Owner } from './tap.ts';

export interface HttpRequest {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface HttpTarget {
  readonly serving: Map<Owner, number>;
  connect(): Promise<Socket>;
}

/** These describe one connection, and not the message. */
const HOP_HEADER = /^(connection|keep-alive|proxy-connection|proxy-authorization|transfer-encoding|te|trailer|upgrade|expect)$/;

export const withoutHopHeaders = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !HOP_HEADER.test(name)));

export const parseBody = (body: Buffer | string): unknown => parseJson(String(body), String(body));

/** Null if the sender has gone halfway. */
export async function readRequest(incoming: IncomingMessage): Promise<HttpRequest | null> {
  const body = await buffer(incoming).catch(() => null);
  const { method = 'GET', url: path = '/', headers } = incoming;
  return body && { method, path, headers: withoutHopHeaders(headers), body };
}

export function writeResponse(outgoing: ServerResponse, { status, headers, body }: HttpResponse): void {
  outgoing.statusCode = status;
  for (const [name, value] of Object.entries(withoutHopHeaders(headers))) if (value !== undefined) outgoing.setHeader(name, value);
  outgoing.end(body);
}

export const textOfRequest = ({ method, path, headers, body }: HttpRequest): string =>
  `${method} ${path} HTTP/1.1\r\n${Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('')}\r\n${body.toString('latin1')}`;

/**
 * Sends a request to an instance on a connection of its own, since a kept connection would tie it to one worker of the server.
 * Resolves with null if no whole response comes.
 */
export async function sendTo(target: HttpTarget, message: HttpRequest, owner: Owner): Promise<HttpResponse | null> {
  const { method, path, body } = message;
  const headers = { ...message.headers, connection: 'close', ...(body.length > 0 && { 'content-length': String(body.length) }) };
  target.serving.set(owner, performance.now());
  try {
    const socket = await target.connect();
    const incoming = await new Promise<IncomingMessage>((resolve, reject) => {
      const onResponse = (response: IncomingMessage): void => {
        // A statement that arrives right behind a short response is background work already.
        // But express-session keeps the last byte back until it has saved.
        process.nextTick(() => response.complete && target.serving.delete(owner));
        resolve(response);
      };
      request({ method, path, headers, createConnection: () => socket, insecureHTTPParser: true }, onResponse)
        .on('error', reject)
        .end(body);
    });
    return { status: incoming.statusCode ?? 0, headers: incoming.headers, body: await buffer(incoming) };
  } catch {
    return null;
  } finally {
    target.serving.delete(owner);
  }
}
