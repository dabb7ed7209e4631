/** A port without TLS for probes and scrapers, which have no client certificate. It serves the health pages and metrics, and no keys. */
import { createServer, type Server } from 'node:http';
import { listen } from './addresses.ts';
import { textPage } from './health.ts';
import { type Api, type Page, pathOf, queryOf } from './routes.ts';

export interface ProbeAddress {
  readonly host: string;
  readonly port: number;
}

async function pageAt(url: string, pages: Api['pages'] | undefined): Promise<Page> {
  const path = pathOf(url);
  if (pages === undefined) return path === '/livez' ? textPage(200, 'ok') : textPage(503, 'the member is starting');
  return (await pages.get(path)?.(queryOf(url))) ?? textPage(404, `this port serves ${[...pages.keys()].join(', ')}`);
}

/** `pages` returns nothing while the member starts, which lasts until it has found its peers. It is alive then, but not ready. */
export async function listenForProbes({ host, port }: ProbeAddress, pages: () => Api['pages'] | undefined): Promise<Server> {
  const server = createServer(async ({ method, url = '' }, response) => {
    const isRead = method === 'GET' || method === 'HEAD';
    const page = isRead ? await pageAt(url, pages()) : textPage(405, 'this port serves only GET');
    response.writeHead(page.status, { 'content-type': page.contentType, 'content-length': Buffer.byteLength(page.body) }).end(page.body);
  });
  // Callers have no login, so they must not be able to use up the member's file descriptors.
  server.maxConnections = 256;
  await listen(server, host, port);
  return server.on('error', () => {});
}
