/** Answers over HTTP what the watch knows: metrics for Prometheus, health for load balancers and Kubernetes, a page for people. */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hostname } from 'node:os';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { pageTemplate } from '../../../verdicts/report/node/index.ts';
import { type FiringAlert, rulesWith } from '../alerts/alerting.ts';
import type { AlertRule } from '../alerts/rule.ts';
import { runbookPage } from '../alerts/runbook-text.ts';
import type { Observation } from '../polling/observation.ts';
import { steadyUnixTime } from '../polling/steady-time.ts';
import type { Words } from '../systems/words.ts';
import { checkAccess, type HttpAddress, mayAsk } from './access.ts';
import { consensusHealth, FRESH_MS, withThresholds } from './health.ts';
import { metricsText } from './metrics.ts';
import { PageStream } from './page-stream.ts';

export interface WatchServerOptions extends HttpAddress {
  /** The token that clients must send. Null: no token, which is allowed only on loopback. */
  readonly token: string | null;
  /** The rules whose runbooks are served at `/alerts/NAME`. The default is the built-in rules. */
  readonly rules?: readonly AlertRule[];
  /** The alerts that fire now, for the status page. */
  readonly alerts?: () => readonly FiringAlert[];
  /** The words that the status page uses for a cluster: those of its monitor. The default is leader, follower and epoch. */
  readonly words?: (cluster: string) => Words | undefined;
  /** The interval between observations. An observation is too old after three intervals, or after 10 s if that is longer. */
  readonly lookMs?: number;
  /** Unix time. */
  readonly clock?: () => number;
}

const SERVER_FIELDS: OptionFields<WatchServerOptions> = {
  host: 'refuse',
  port: 'refuse',
  token: { otherNames: ['secret', 'password', 'key', 'auth'] },
  rules: 'warn',
  alerts: 'warn',
  words: 'warn',
  lookMs: 'refuse',
  clock: 'warn',
};

export interface WatchServer {
  readonly url: string;
  take(observation: Observation): void;
  close(): Promise<void>;
}

interface Reply {
  readonly status: number;
  readonly type: string;
  readonly body: string;
}

const HEADERS_TIMEOUT_MS = 10_000;
const text = (status: number, body: string): Reply => ({ status, type: 'text/plain; charset=utf-8', body: `${body}\n` });
const html = (body: string): Reply => ({ status: 200, type: 'text/html; charset=utf-8', body });

const failures: { readonly [code: string]: string } = {
  EADDRINUSE: 'another program uses the port',
  EACCES: 'permission is denied',
  EADDRNOTAVAIL: 'this machine has no such address',
  ENOTFOUND: 'there is no such host',
};

type Routes = { readonly [path: string]: () => Reply | PageStream };

class Pages {
  readonly #latest = new Map<string, Observation>();
  readonly #clock: () => number;
  readonly #freshMs: number;
  readonly #stream: PageStream;
  readonly #thresholds: () => readonly FiringAlert[];

  constructor({
    rules = rulesWith([]),
    alerts = () => [],
    clock = steadyUnixTime,
    lookMs = 0,
    words = () => undefined,
  }: WatchServerOptions) {
    this.#clock = clock;
    this.#freshMs = Math.max(FRESH_MS, 3 * lookMs);
    this.#stream = new PageStream({ alerts, rules, words, clock, freshMs: this.#freshMs });
    const names = rules.flatMap(({ name, when }) => ('trouble' in when ? [] : [name]));
    this.#thresholds = () => alerts().filter(({ name, isSilenced }) => !isSilenced && names.includes(name));
    const runbooks = rules.flatMap((rule) => {
      const page = runbookPage(rule);
      return page === null ? [] : [[`/alerts/${rule.name}`, () => html(page)] as const];
    });
    this.open = { '/livez': () => text(200, 'ok'), '/readyz': () => this.#ready(), ...Object.fromEntries(runbooks) };
  }

  take(seen: Observation): void {
    const observation = withThresholds(
      seen,
      this.#thresholds().filter(({ cluster }) => cluster === seen.cluster),
    );
    this.#latest.set(observation.cluster, observation);
    this.#stream.take(observation);
  }

  #ready(): Reply {
    const old = [...this.#latest.values()].filter(({ atMs }) => this.#clock() - atMs > this.#freshMs).map(({ cluster }) => cluster);
    if (this.#latest.size === 0) return text(503, 'no server has been asked yet');
    return old.length === 0 ? text(200, 'ok') : text(503, `not asked for more than ${this.#freshMs / 1000} s: ${old.join(', ')}`);
  }

  /** For everybody: these say nothing about the servers. */
  readonly open: Routes;

  readonly guarded: Routes = {
    '/': () => html(pageTemplate('dashboard')),
    '/events': () => this.#stream,
    '/metrics': () => ({ status: 200, type: 'text/plain; version=0.0.4; charset=utf-8', body: metricsText(this.#latest.values()) }),
    '/health/consensus': () => {
      const health = consensusHealth(this.#latest.values(), this.#clock(), this.#freshMs);
      const body = `${JSON.stringify(health, null, 2)}\n`;
      return { status: health.status === 'fail' ? 503 : 200, type: 'application/health+json', body };
    },
  };
}

function replyTo(request: IncomingMessage, { open, guarded }: Pages, token: string | null): Reply | PageStream {
  const path = (request.url ?? '/').replace(/[?#].*$/s, '');
  const find = (pages: Routes): Routes[string] | undefined => (Object.hasOwn(pages, path) ? pages[path] : undefined);
  if (request.method !== 'GET' && request.method !== 'HEAD') return text(405, 'only GET and HEAD are answered');
  const anybody = find(open);
  if (anybody !== undefined) return anybody();
  if (!mayAsk(request, token))
    return token === null
      ? text(403, 'without a token, only requests to localhost or an IP address are answered')
      : text(401, 'a token is needed: `Authorization: Bearer TOKEN`, or the token as a password');
  const listed = Object.keys({ ...guarded, ...open }).filter((each) => !each.startsWith('/alerts/'));
  return find(guarded)?.() ?? text(404, `there are: ${listed.join(', ')}`);
}

function send(response: ServerResponse, reply: Reply | PageStream): void {
  if (reply instanceof PageStream) {
    if (response.req.method === 'HEAD') send(response, text(200, ''));
    else if (!reply.open(response)) send(response, text(503, 'too many pages are open'));
    return;
  }
  const { status, type, body } = reply;
  response.writeHead(status, {
    'content-type': type,
    'content-length': Buffer.byteLength(body),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    'x-frame-options': 'DENY',
    ...(status === 401 ? { 'www-authenticate': 'Basic realm="lightcone"' } : {}),
    ...(status === 405 ? { allow: 'GET, HEAD' } : {}),
  });
  response.end(body);
}

const listening = (server: Server, { host, port }: HttpAddress): Promise<void> =>
  new Promise((resolve, reject) => {
    server.once('error', ({ code = 'unknown reason' }: NodeJS.ErrnoException) => {
      const message = `HTTP cannot listen on ${host}:${port}: ${failures[code] ?? code}`;
      reject(new LightconeError('LC_ENVIRONMENT', message, { host, port, code }));
    });
    server.listen(port, host, resolve);
  });

/** Where it can be reached: for a server that listens on all addresses, by the name of this machine. */
function urlOf({ address, port, family }: AddressInfo): string {
  if (address === '0.0.0.0' || address === '::') return `http://${hostname()}:${port}`;
  return `http://${family === 'IPv6' ? `[${address}]` : address}:${port}`;
}

/** Starts the server. Throws LC_USAGE if the address needs a token, and LC_ENVIRONMENT if the port is not available. */
export async function startWatchServer(options: WatchServerOptions): Promise<WatchServer> {
  checkFields('startWatchServer', options, SERVER_FIELDS);
  const { token, ...address } = options;
  checkAccess(address, token);
  const pages = new Pages(options);
  const server = createServer({ headersTimeout: HEADERS_TIMEOUT_MS }, (request, response) =>
    send(response, replyTo(request, pages, token)),
  );
  await listening(server, address);
  return {
    url: urlOf(server.address() as AddressInfo),
    take: (observation) => pages.take(observation),
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}
