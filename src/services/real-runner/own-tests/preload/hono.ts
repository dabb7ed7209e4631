/**
 * Sees the requests of Hono's `app.request` and `app.fetch`. Hono has no hook for new applications, but its constructor passes each
 * to `Object.assign`. Unlike a module loader, that works for every module format, bundler and test runner.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Gate, GatedRequest } from './gate.ts';
import type { StreamReader } from './node-streams.ts';
import type { TestRunner } from './test-runner.ts';

type Match = readonly [readonly [handler: unknown, route?: { readonly method: string; readonly path: string }]];

interface Hono {
  fetch(request: Request, ...rest: unknown[]): Response | Promise<Response>;
  readonly router: { match(method: string, path: string): readonly [readonly Match[]] };
}

export function watchHono(gate: Gate, reader: StreamReader, runner: TestRunner): void {
  const bytesOf = async (message: Pick<Response, 'arrayBuffer'>): Promise<Buffer> => Buffer.from(await message.arrayBuffer());
  const headersOf = ({ headers }: Response): IncomingHttpHeaders => ({
    ...Object.fromEntries(headers),
    'set-cookie': headers.getSetCookie(),
  });
  const routeOf = (app: Hono, { method, url }: Request): string | undefined =>
    app.router
      .match(method, new URL(url).pathname)[0]
      .map((match) => match[0]?.[1])
      .filter((route) => route?.method === method)
      // A wildcard is usually a middleware.
      .sort((a, b) => Number(a?.path.endsWith('*')) - Number(b?.path.endsWith('*')))[0]?.path;

  const intercept = async (app: Hono, request: Request, send: Hono['fetch']): Promise<Response> => {
    const { origin, host, pathname, search } = new URL(request.url);
    const serve: GatedRequest['serve'] = async (incoming, outgoing) => {
      const body = await reader.takeBody(incoming);
      const init = { method: incoming.method, headers: incoming.headers, body: body.length > 0 ? body : null };
      const response = await send(new Request(origin + incoming.url, init as RequestInit));
      const bytes = await bytesOf(response);
      outgoing.writeHead(response.status, { ...headersOf(response), 'content-length': bytes.length }).end(bytes);
    };
    const [headers, body] = [{ host, ...Object.fromEntries(request.headers) }, await bytesOf(request.clone())];
    const gated = { server: app, isOverHttp: false, method: request.method, path: pathname + search, headers, body, serve };
    return gate.pass(gated, async (report) => {
      try {
        const response = await send(request);
        // Another kind of body may be a stream that never ends.
        const bytes = /[/+]json/.test(response.headers.get('content-type') ?? '') ? await bytesOf(response.clone()) : Buffer.alloc(0);
        report({ status: response.status, headers: headersOf(response), route: routeOf(app, request) }, bytes);
        return response;
      } finally {
        report({ status: 0, headers: {}, route: undefined }, Buffer.alloc(0));
      }
    });
  };

  const watched = new WeakSet<Hono>();
  const watch = (app: Hono): void => {
    const { fetch } = app;
    if (watched.has(app) || typeof fetch !== 'function' || !Object.hasOwn(app, 'routes')) return;
    watched.add(app);
    app.fetch = (request, ...rest) => {
      const outer = gate.current();
      if (outer === undefined) return intercept(app, request, (each) => fetch(each, ...rest));
      outer.route ??= routeOf(app, request);
      return fetch(request, ...rest);
    };
  };
  runner.forEachRealm((realm) => {
    const { assign, hasOwn } = realm.Object;
    realm.Object.assign = (target: object, ...sources: unknown[]) => {
      if (target && hasOwn(target, '_basePath')) watch(target as Hono);
      return assign(target, ...sources);
    };
  });
}
