/** Serves a site on the loopback interface. The files are in memory, so no request can reach the file system. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import type { Site } from './lab-site.ts';

export interface LabServer {
  readonly url: string;
  close(): Promise<void>;
}

const HOST = '127.0.0.1';
const TEXT = 'text/plain; charset=utf-8';

const contentTypes: { readonly [extension: string]: string } = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json',
  '.woff2': 'font/woff2',
};

/** Another name is a foreign page whose DNS entry points here. Any port is fine, because a tunnel may change it. */
const isLoopbackName = (host = ''): boolean => /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d+)?$/i.test(host);

function answer(site: Site, request: IncomingMessage, response: ServerResponse): void {
  const send = (status: number, type: string, body: string | Uint8Array): void => {
    response.writeHead(status, {
      'content-type': type,
      'content-length': Buffer.byteLength(body),
      'cache-control': 'no-cache',
      'x-content-type-options': 'nosniff',
      'cross-origin-resource-policy': 'same-origin',
      'content-security-policy': "frame-ancestors 'none'",
      ...(status === 405 ? { allow: 'GET, HEAD' } : {}),
    });
    response.end(body);
  };
  const [path = ''] = (request.url ?? '').split('?');
  const name = path === '/' ? 'index.html' : path.slice(1);
  const file = site.get(name);
  if (!isLoopbackName(request.headers.host)) send(403, TEXT, `Open the lab as ${HOST} or localhost.\n`);
  else if (request.method !== 'GET' && request.method !== 'HEAD') send(405, TEXT, 'The lab only serves files.\n');
  else if (file === undefined) send(404, TEXT, 'The lab has no such file.\n');
  else send(200, contentTypes[extname(name)] ?? TEXT, file);
}

/**
 * Port 0 takes any free port.
 * @throws LC_ENVIRONMENT if the port cannot be used
 */
export async function serveSite(site: Site, port: number): Promise<LabServer> {
  const server = createServer((request, response) => answer(site, request, response));
  try {
    await once(server.listen(port, HOST), 'listening');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${code})`;
    throw new LightconeError('LC_ENVIRONMENT', `port ${port} of ${HOST} ${why}: choose another with --port`, { port, code });
  }
  return {
    url: `http://${HOST}:${(server.address() as AddressInfo).port}/`,
    async close() {
      const closed = once(server.close(), 'close');
      server.closeAllConnections();
      await closed;
    },
  };
}
