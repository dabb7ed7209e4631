/** Sends a few requests to the private copy of a service, because many services connect to their database only when they need it. */
import { sendRequest } from '../../recording/index.ts';

const FIRST_PAGES = 3;
const MOST_PAGES = 30;
const ANSWER_MS = 30_000;
const USUAL_PAGES = ['/login', '/admin/', '/api/', '/health', '/api/health'];
const LOGIN_PATHS = ['', '/api', '/api/v1'].flatMap((base) => ['/login', '/auth/login', '/users/login'].map((path) => base + path));
const MADE_UP = { email: 'nobody@example.com', username: 'nobody', password: 'No-such-password-1' };
/** A service looks an unknown session up in its database. */
const COOKIE = `sessionid=${'0'.repeat(32)}`;

/** `origin` is the address that the service expects. Resolves with the status of the first page. */
export async function visitPages(
  url: string,
  origin: string,
  hasLoggedIn: () => boolean,
  signal: AbortSignal,
): Promise<number | undefined> {
  const send = (path: string, body = '') => {
    signal.throwIfAborted();
    const headers = {
      host: new URL(origin).host,
      accept: 'text/html,*/*',
      cookie: COOKIE,
      ...(body && { 'content-type': 'application/json' }),
    };
    const request = { method: body ? 'POST' : 'GET', origin, path, headers: Object.entries(headers), body, isBinary: false };
    return sendRequest(url, request, ANSWER_MS).catch(() => undefined);
  };
  const [paths, statuses] = [new Set(['/']), [] as (number | undefined)[]];
  for (const path of paths) {
    if (statuses.length >= (hasLoggedIn() ? FIRST_PAGES : MOST_PAGES)) break;
    const { status, headers = [], body = '' } = (await send(path)) ?? {};
    statuses.push(status);
    const links = Array.from(body.matchAll(/<a\s[^>]*?href=["']([^"'#]+)/gi), ([, link = '']) => link).slice(0, MOST_PAGES / 2);
    for (const link of [...headers.flatMap(([name, value]) => (name === 'location' ? value : [])), ...links, ...USUAL_PAGES]) {
      const target = URL.canParse(link, origin + path) ? new URL(link, origin + path) : undefined;
      if (target?.port === new URL(origin).port) paths.add(target.pathname + target.search);
    }
  }
  for (const path of LOGIN_PATHS) if (!hasLoggedIn()) await send(path, JSON.stringify(MADE_UP));
  return statuses[0];
}
