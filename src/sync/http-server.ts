/** The server's side of `exchangeOverHttp`, for `node:http` and frameworks on it. Logins and paths are the application's. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { LightconeError } from '../core/index.ts';
import type { Connects } from './connects.ts';
import { answerExchange } from './exchange.ts';

const MAX_BYTES = 64 * 1024 * 1024;

async function bodyOf(request: IncomingMessage, maxBytes: number): Promise<Uint8Array | null> {
  const pieces: Buffer[] = [];
  let length = 0;
  for await (const piece of request as AsyncIterable<Buffer>) {
    length += piece.length;
    if (length > maxBytes) return null;
    pieces.push(piece);
  }
  return new Uint8Array(Buffer.concat(pieces));
}

/** Answers one request. An invalid change is refused with status 422, and nothing after it is merged. */
export async function answerHttp(store: Connects, request: IncomingMessage, response: ServerResponse, maxBytes = MAX_BYTES): Promise<void> {
  const end = (status: number, body: string | Uint8Array): void => {
    const type = typeof body === 'string' ? 'text/plain; charset=utf-8' : 'application/octet-stream';
    response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  };
  if (request.method !== 'POST') return end(405, 'replicated data is exchanged by POST');
  try {
    const question = await bodyOf(request, maxBytes);
    if (question === null) end(413, `more than ${maxBytes} bytes`);
    else end(200, await answerExchange(store, question));
  } catch (error) {
    // The device hung up.
    if (request.errored !== null) return;
    if (error instanceof LightconeError && ['LC_CODEC', 'LC_DELTA', 'LC_CLOCK'].includes(error.code))
      return end(422, `${error.code}: ${error.message}`);
    end(500, 'this replica cannot save changes');
    throw error;
  }
}
