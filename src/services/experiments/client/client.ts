/** An HTTP client for operations and `prepare`, which keeps cookies and headers as one user's browser does. */
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { CookieJar, siteOf } from './cookies.ts';

/** The options of `createClient`. */
export interface ClientOptions {
  /** Sent with each request. */
  readonly headers?: { readonly [name: string]: string };
}

/**
 * One user of the service. A `body` goes as JSON, unless it is a string, bytes, a Blob, FormData or URLSearchParams. `init` has further
 * options of `fetch`.
 */
export interface Client {
  /** Sent with each request. A header whose value is undefined is left out. */
  headers: { [name: string]: string | undefined };
  /** The global `fetch`, with the client's headers and cookies. */
  fetch(url: string | URL, init?: RequestInit): Promise<Response>;
  get(url: string | URL, init?: RequestInit): Promise<Response>;
  post(url: string | URL, body?: unknown, init?: RequestInit): Promise<Response>;
  put(url: string | URL, body?: unknown, init?: RequestInit): Promise<Response>;
  patch(url: string | URL, body?: unknown, init?: RequestInit): Promise<Response>;
  delete(url: string | URL, body?: unknown, init?: RequestInit): Promise<Response>;
  /** The decoded value of a cookie, such as a CSRF token. Undefined if the client has none, or it has expired. */
  cookie(name: string): string | undefined;
}

const CLIENT_FIELDS: OptionFields<ClientOptions> = { headers: 'refuse' };
/** A registered symbol, because a test runner may load this module a second time. */
const JAR = Symbol.for('lightcone.cookies');
const REDIRECTS = [301, 302, 303, 307, 308];
/** The limit of the Fetch standard. */
const MOST_REDIRECTS = 20;
/** A redirect to this page refuses a request, although the page itself has status 200. */
const LOGIN_PAGE = /\/(log|sign)[-_]?in\/?$/i;
const LEADS_TO_LOGIN = /(log|sign)[-_]?(in|out|up)|regist|password|verif|confirm|activat|auth|^\/$/i;
const LOOPBACK = ['localhost', '127.0.0.1', '0.0.0.0', '[::1]'];

/** Undefined unless `value` is a client. */
export const jarOf = (value: object): CookieJar | undefined => Reflect.get(value, JAR) as CookieJar | undefined;

function isRawBody(body: unknown): boolean {
  const type = Object.prototype.toString.call(body).slice('[object '.length, -1);
  return (
    ArrayBuffer.isView(body) || ['String', 'ArrayBuffer', 'Blob', 'File', 'FormData', 'URLSearchParams', 'ReadableStream'].includes(type)
  );
}

interface Hop {
  readonly url: URL;
  readonly init: RequestInit & { readonly headers: Headers };
}

function firstHop(client: Client, url: string | URL, init: RequestInit): Hop {
  const parsed = URL.parse(String(url));
  if (parsed === null)
    throw new LightconeError('LC_USAGE', `a client needs a whole URL, such as url + '/orders', not ${JSON.stringify(String(url))}`);
  const headers = new Headers();
  for (const [name, value] of Object.entries(client.headers)) if (value !== undefined) headers.set(name, value);
  for (const [name, value] of new Headers(init.headers)) headers.set(name, value);
  if (init.body === undefined || init.body === null || isRawBody(init.body)) return { url: parsed, init: { ...init, headers } };
  if (!headers.has('content-type')) headers.set('content-type', 'application/json');
  return { url: parsed, init: { ...init, headers, body: JSON.stringify(init.body) } };
}

function nextHop({ url, init }: Hop, status: number, location: string): Hop {
  const target = new URL(location, url);
  // A service that takes its own address from a setting for development redirects to localhost.
  const next = LOOPBACK.includes(target.hostname) ? new URL(url.origin + target.pathname + target.search) : target;
  const headers = new Headers(init.headers);
  if (siteOf(next) !== siteOf(url)) for (const name of ['authorization', 'cookie']) headers.delete(name);
  const method = (init.method ?? 'GET').toUpperCase();
  const becomesGet = status === 303 ? method !== 'HEAD' : status < 303 && method === 'POST';
  if (!becomesGet) return { url: next, init: { ...init, headers } };
  headers.delete('content-type');
  return { url: next, init: { ...init, headers, method: 'GET', body: null } };
}

/** Follows redirects itself, because `fetch` would drop the cookies that they set. */
async function send(jar: CookieJar, first: Hop): Promise<Response> {
  const { redirect = 'follow' } = first.init;
  for (let [hop, redirects] = [first, 0]; ; redirects++) {
    const headers = new Headers(hop.init.headers);
    const cookies = [headers.get('cookie') ?? [], jar.pairsFor(hop.url)].flat();
    if (cookies.length > 0) headers.set('cookie', cookies.join('; '));
    const response = await fetch(hop.url, { ...hop.init, headers, redirect: redirect === 'follow' ? 'manual' : redirect });
    jar.store(hop.url, response.headers.getSetCookie());
    const location = redirect === 'follow' && REDIRECTS.includes(response.status) ? response.headers.get('location') : null;
    if (location === null) return redirects === 0 ? response : Object.defineProperty(response, 'redirected', { value: true });
    await response.arrayBuffer();
    if (redirects === MOST_REDIRECTS) throw new TypeError('fetch failed', { cause: new Error('redirect count exceeded') });
    hop = nextHop(hop, response.status, location);
    if (LOGIN_PAGE.test(hop.url.pathname) && !LEADS_TO_LOGIN.test(first.url.pathname))
      return new Response(`redirected to ${hop.url.pathname}`, { status: 401 });
  }
}

/**
 * Makes an HTTP client that keeps cookies, and sends its `headers` with each request. Keep it in `state`, so that each run has its own.
 *
 * @example
 * ```ts
 * import { createClient } from 'lightcone/programs';
 *
 * const alice = createClient({ headers: { accept: 'application/json' } });
 * alice.headers.authorization = 'Bearer token-of-alice';
 * ```
 */
export function createClient(options: ClientOptions = {}): Client {
  checkFields('createClient', options, CLIENT_FIELDS);
  const jar = new CookieJar();
  const withBody =
    (method: string): Client['post'] =>
    (url, body, init) =>
      client.fetch(url, { ...init, method, ...(body !== undefined && { body: body as string }) });
  const client: Client = {
    headers: { ...options.headers },
    fetch: async (url, init = {}) => send(jar, firstHop(client, url, init)),
    get: (url, init) => client.fetch(url, { ...init, method: 'GET' }),
    post: withBody('POST'),
    put: withBody('PUT'),
    patch: withBody('PATCH'),
    delete: withBody('DELETE'),
    cookie: (name) => jar.read(name),
  };
  return Object.defineProperty(client, JAR, { value: jar });
}

/** A client with the cookies of `jar`, and no headers. */
export function clientWithCookies(jar: CookieJar): Client {
  const client = createClient();
  (jarOf(client) as CookieJar).cookies = jar.cookies;
  return client;
}
