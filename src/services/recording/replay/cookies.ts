/** The cookies of recorded requests. Each comes from the latest earlier request that left it, so several logins stay apart. */
import { toughCookie } from '../../../base/node/lazy-packages.ts';
import { type Header, headerOf, type RequestMessage, type ResponseMessage } from '../entry.ts';

/** Values by their names. */
export type Jar = ReadonlyMap<string, string>;

export function cookiesOf({ headers }: RequestMessage): Jar {
  const pairs = headers.flatMap(([name, value]) => (name === 'cookie' ? value.split(';') : []));
  const jar = new Map<string, string>();
  for (const [name = '', value] of pairs.map((pair) => pair.trim().split(/=(.*)/s)))
    if (value !== undefined && !jar.has(name)) jar.set(name, value);
  return jar;
}

export function withCookies(request: RequestMessage, jar: Jar): RequestMessage {
  const header: Header = ['cookie', [...jar].map(([name, value]) => `${name}=${value}`).join('; ')];
  return { ...request, headers: [...request.headers.filter(([name]) => name !== 'cookie'), ...(jar.size > 0 ? [header] : [])] };
}

/** The cookies that the client has after the answer, which came at `dateMs`. */
export function jarAfter(sent: Jar, response: ResponseMessage, dateMs: number): Jar {
  const jar = new Map(sent);
  const serverMs = Date.parse(headerOf(response, 'date') ?? '') || dateMs;
  const cookies = response.headers.flatMap(([name, value]) => (name === 'set-cookie' && toughCookie().Cookie.parse(value)) || []);
  // An answer may clear a cookie at one path and set it at another.
  const latest = new Map(cookies.map((cookie) => [JSON.stringify([cookie.key, cookie.path, cookie.domain]), cookie]));
  for (const { key } of cookies) jar.delete(key);
  for (const cookie of latest.values()) if (cookie.TTL(serverMs) > 0) jar.set(cookie.key, cookie.value);
  return jar;
}
