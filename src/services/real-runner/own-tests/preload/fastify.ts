/** Sees the requests of Fastify's `inject`. Fastify announces each new instance on a diagnostics channel, so this hook is its first. */
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { Gate, GatedRequest } from './gate.ts';
import type { StreamReader } from './node-streams.ts';

interface FastifyRequest {
  readonly raw: IncomingMessage & {
    readonly originalUrl?: string;
    readonly _lightMyRequest?: { readonly payload?: unknown };
    readonly _readableState: { highWaterMark: number };
  };
  readonly routeOptions?: { readonly url?: string };
}

interface Fastify {
  addHook(name: 'onRequest', hook: (request: FastifyRequest, reply: { readonly raw: ServerResponse }, done: () => void) => void): void;
  inject(options: object): Promise<{ readonly statusCode: number; readonly headers: OutgoingHttpHeaders; readonly rawPayload: Buffer }>;
}

export function watchFastify(load: NodeJS.Require, gate: Gate, reader: StreamReader): void {
  const bodyOf = async ({ raw }: FastifyRequest): Promise<Buffer> => {
    const payload = raw._lightMyRequest?.payload ?? '';
    if (typeof payload === 'string' || Buffer.isBuffer(payload)) return Buffer.from(payload);
    const body = reader.peekBody(raw);
    // The stream then fetches the whole payload, although nothing consumes it.
    raw._readableState.highWaterMark = 2 ** 30;
    raw.read(0);
    return body;
  };
  const intercept = async (fastify: Fastify, request: FastifyRequest, reply: ServerResponse, done: () => void): Promise<void> => {
    const { method = 'GET', url = '/', originalUrl: path = url, headers, socket } = request.raw;
    const serve: GatedRequest['serve'] = async (incoming, outgoing) => {
      const payload = await reader.takeBody(incoming);
      const options = { method: incoming.method, url: incoming.url, headers: incoming.headers, remoteAddress: socket.remoteAddress };
      const answer = await fastify.inject({ ...options, ...(payload.length > 0 && { payload }) });
      outgoing.writeHead(answer.statusCode, { ...answer.headers, connection: 'close' }).end(answer.rawPayload);
    };
    await gate.pass({ server: fastify, isOverHttp: false, method, path, headers, body: await bodyOf(request), serve }, (report) => {
      reader.watchResponse(reply, report, () => request.routeOptions?.url);
      done();
    });
  };
  (load('diagnostics_channel') as typeof import('node:diagnostics_channel')).subscribe('fastify.initialization', (message) => {
    const { fastify } = message as { readonly fastify: Fastify };
    fastify.addHook('onRequest', (request, reply, done) => {
      const outer = gate.current();
      if (outer !== undefined) outer.route ??= request.routeOptions?.url;
      if (outer === undefined && request.raw._lightMyRequest !== undefined) void intercept(fastify, request, reply.raw, done);
      else done();
    });
  });
}
