/** Asks a service for its first page, as a browser would. That shows which of its ports speaks HTTP, and whether its settings work. */
import { within } from '../../../base/node/timeout.ts';
import type { Machine } from '../fence/machine.ts';
import { type HttpResponse, sendTo } from '../network/http-messages.ts';
import type { Endpoint } from '../program.ts';

export interface Page {
  readonly endpoint: Endpoint;
  readonly status: number;
  readonly isHtml: boolean;
  /** Without its markup. */
  readonly text: string;
  /** The other origin to which it redirects. */
  readonly movedTo: string | undefined;
}

const [POLL_MS, LONGEST_IDLE_MS, LONGEST_MS] = [100, 2000, 60_000];
const MOST_REDIRECTS = 4;
const LONGEST_TEXT = 2000;

async function get(machine: Machine, endpoint: Endpoint, url: URL, signal: AbortSignal): Promise<HttpResponse | null> {
  const socket = await machine.connect(endpoint).catch(() => null);
  if (socket === null) return null;
  const headers = { host: url.host, accept: 'text/html,*/*', 'user-agent': 'Mozilla/5.0' };
  const request = { method: 'GET', path: url.pathname + url.search, headers, body: Buffer.alloc(0) };
  const sent = sendTo({ serving: new Map(), connect: async () => socket }, request, { operation: undefined });
  let response: HttpResponse | null | undefined;
  for (let ms = 0, idleMs = 0; response === undefined && ms < LONGEST_MS && idleMs < LONGEST_IDLE_MS && !signal.aborted; ms += POLL_MS) {
    response = await within(sent, POLL_MS, () => undefined);
    idleMs = machine.view?.busyThreads().length ? 0 : idleMs + POLL_MS;
  }
  socket.destroy();
  return response ?? null;
}

async function pageAt(machine: Machine, endpoint: Endpoint, signal: AbortSignal): Promise<Page | null> {
  for (let url = new URL(`http://localhost:${endpoint.port}`), redirects = 0; ; redirects++) {
    const response = await get(machine, endpoint, url, signal);
    if (response === null) return null;
    const { status, headers, body } = response;
    const next = headers.location === undefined ? null : URL.parse(headers.location, url.href);
    if (next?.origin !== url.origin || redirects === MOST_REDIRECTS) {
      const text = body.toString('utf8', 0, 32 * LONGEST_TEXT).replace(/(<(style|script)\b.*?<\/\2>|<[^<>]*>|\s)+/gis, ' ');
      const isHtml = /html/.test(headers['content-type'] ?? '');
      return { endpoint, status, isHtml, text: text.trim().slice(0, LONGEST_TEXT), movedTo: next?.origin };
    }
    url = next;
  }
}

/** Ports for metrics, health checks, debuggers and WebSockets answer with plain text, or refuse the request. */
const rankOf = ({ status, isHtml, text }: Page): number =>
  status === 400 || status === 426 || /^# (HELP|TYPE) /.test(text) ? 4 : (isHtml || /^[{[]/.test(text) ? 0 : 2) + Number(status === 404);

/** The page that looks most like that of an application. Null if no endpoint answers HTTP. */
export async function findFirstPage(machine: Machine, endpoints: readonly Endpoint[], signal: AbortSignal): Promise<Page | null> {
  const pages = await Promise.all(endpoints.map((endpoint) => pageAt(machine, endpoint, signal)));
  return pages.filter((page) => page !== null).toSorted((a, b) => rankOf(a) - rankOf(b))[0] ?? null;
}
