/** Sees the requests to any `http.Server` of the process, such as the one that supertest starts. No test runner isolates `node:http`. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Gate, GatedRequest } from './gate.ts';
import type { StreamReader } from './node-streams.ts';

/** With the fields that Express adds. */
type RoutedRequest = IncomingMessage & { readonly baseUrl?: string; readonly route?: { readonly path?: unknown } };

export function watchHttpServers(load: NodeJS.Require, gate: Gate, reader: StreamReader): void {
  const { prototype } = (load('http') as typeof import('node:http')).Server;
  const emit = prototype.emit as (event: string, ...args: unknown[]) => boolean;
  const intercept = async (server: Server, incoming: RoutedRequest, outgoing: ServerResponse): Promise<void> => {
    const { method = 'GET', url: path = '/', headers } = incoming;
    const serve: GatedRequest['serve'] = (...args) => emit.call(server, 'request', ...args);
    const routeOf = (): string | undefined =>
      typeof incoming.route?.path === 'string' ? (incoming.baseUrl ?? '') + incoming.route.path : undefined;
    const body = await reader.peekBody(incoming);
    // supertest makes a new server for each request, around the same listener.
    await gate.pass(
      { server: server.listeners('request')[0] ?? server, isOverHttp: true, method, path, headers, body, serve },
      (report) => {
        reader.watchResponse(outgoing, report, routeOf);
        serve(incoming, outgoing);
      },
    );
  };
  prototype.emit = function (this: Server, event: string, ...args: unknown[]): boolean {
    const [incoming, outgoing] = args as [IncomingMessage, ServerResponse];
    // A request that other code passes on to this server has no body left to come.
    if (event !== 'request' || incoming?.complete !== false) return emit.call(this, event, ...args);
    void intercept(this, incoming, outgoing);
    return true;
  };
}
