/** The client port: gRPC and JSON, with or without mutual TLS. */

import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import * as http2 from 'node:http2';
import { createServer as createTcpServer, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { createServer as createTlsServer } from 'node:tls';
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import type { MemberTls } from '../member/index.ts';
import { addressOf, listen } from './addresses.ts';
import { grpcHandler } from './grpc.ts';
import { readHttp2Start } from './http2-start.ts';
import { jsonHandler } from './json-gateway.ts';
import type { Api } from './routes.ts';
import { Uploads } from './uploads.ts';

/** An HTTP/2 connection begins with `PRI`. No method of HTTP/1 that we serve begins with the same two letters. */
const HTTP2_START = 'PR';
const SILENT_CONNECTION_MS = 60_000;
const CLOSE_WAIT_MS = 500;

const http2Options = {
  maxSessionMemory: 256,
  // Clients cancel streams in normal use, whenever a context ends.
  streamResetBurst: 100_000,
  streamResetRate: 10_000,
  settings: { initialWindowSize: 1024 * 1024, maxConcurrentStreams: 10_000 },
};

const ignore = (): void => {};

export interface Listener {
  /** Stops accepting connections and calls. Those under way go on. */
  stopAccepting(): void;
  /** Gives finished responses a moment to leave, and ends all connections. */
  close(): Promise<void>;
}

function createHttp2Server(api: Api, uploads: Uploads, serveJson: (request: IncomingMessage, response: ServerResponse) => void) {
  const serveGrpc = grpcHandler(api, uploads);
  const server = http2.createServer(http2Options).on('sessionError', ignore);
  server.on('stream', (stream: http2.ServerHttp2Stream, headers) => {
    stream.on('error', ignore);
    if (headers['content-type']?.startsWith('application/grpc')) return serveGrpc(stream, headers);
    const response = new http2.Http2ServerResponse(stream);
    // Calls use these members of the responses of HTTP/1.
    Object.defineProperty(response, 'destroyed', { get: () => stream.destroyed });
    serveJson(new http2.Http2ServerRequest(stream, headers, {}, []) as unknown as IncomingMessage, response as unknown as ServerResponse);
  });
  return server;
}

/** Reads just enough to tell the two protocols apart, and puts it back. */
function detectProtocol(socket: Socket, onKnown: (isHttp2: boolean) => void, seen: Buffer = Buffer.alloc(0)): void {
  socket.once('data', (chunk: Buffer) => {
    const bytes = Buffer.concat([seen, chunk]);
    if (bytes.length < HTTP2_START.length) return detectProtocol(socket, onKnown, bytes);
    socket.pause().unshift(bytes);
    onKnown(bytes.toString('latin1', 0, HTTP2_START.length) === HTTP2_START);
  });
}

export async function listenForClients(api: Api, url: string, tls: MemberTls | undefined): Promise<Listener> {
  const uploads = new Uploads();
  const serveJson = jsonHandler(api, uploads, tls !== undefined);
  const http1Server = createHttpServer({ keepAliveTimeout: 0, requestTimeout: 0 }, serveJson);
  const http2Server = createHttp2Server(api, uploads, serveJson);
  const sessions = new Set<http2.ServerHttp2Session>();
  http2Server.on('session', (session) => {
    sessions.add(session.once('close', () => sessions.delete(session)));
    session.setLocalWindowSize(16 * 1024 * 1024);
  });
  const accept = (socket: Socket): void => {
    const silent = setTimeout(() => socket.destroy(), SILENT_CONNECTION_MS).unref();
    const serve = (isHttp2: boolean, connection: Duplex = socket): void => {
      clearTimeout(silent);
      (isHttp2 ? http2Server : http1Server).emit('connection', connection);
      if (!isHttp2) socket.resume();
    };
    socket.on('error', ignore).once('close', () => clearTimeout(silent));
    detectProtocol(socket, (isHttp2) => (isHttp2 ? readHttp2Start(socket, (connection) => serve(true, connection)) : serve(false)));
  };
  const tcpOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 30_000 };
  const server = tls
    ? createTlsServer({ ...tcpOptions, ...tls, requestCert: true, rejectUnauthorized: true, ALPNProtocols: ['h2', 'http/1.1'] }, accept)
    : createTcpServer(tcpOptions, accept);
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket.once('close', () => sockets.delete(socket))));
  const { host, port } = addressOf(url);
  await listen(server, host, port);
  server.on('error', (error) => api.log(`cannot accept a client: ${error.message}`));
  const closed = new Promise((resolve) => server.once('close', resolve));
  const stopAccepting = (): void => {
    if (server.listening) server.close();
    for (const session of sessions) session.close();
  };
  return {
    stopAccepting,
    async close() {
      stopAccepting();
      const force = setTimeout(
        () => {
          for (const session of sessions) session.destroy();
          for (const socket of sockets) socket.destroy();
        },
        sessions.size > 0 ? CLOSE_WAIT_MS : 10,
      );
      await closed;
      clearTimeout(force);
    },
  };
}
