/** The cookies of one client. A browser sees all instances of a service at one address, which a load balancer serves over HTTPS. */
import { percentDecode } from '../../../base/core/index.ts';
import { toughCookie } from '../../../base/node/lazy-packages.ts';

export interface StoredCookie {
  readonly name: string;
  readonly value: string;
  /** The service, or the outside host, that set it. */
  readonly site: string;
  /** Its `Domain` attribute. */
  readonly domain: string | null;
  readonly path: string;
  /** Infinity for a session cookie. */
  readonly expiresMs: number;
}

/** The nodes of a program have names without dots. */
const isOutside = (site: string): boolean => site.includes('.');

/** The same for all instances of a service: `n1` and `n2`, or `api`, `api-1` and `api-2`. */
export const siteOf = ({ hostname }: URL): string => (isOutside(hostname) ? hostname : hostname.replace(/-\d+$|^n\d+$/, ''));

/** A service's `Domain` names its public address, which the simulation does not know. So such a cookie goes to all services. */
function reaches({ site, domain }: StoredCookie, target: string): boolean {
  if (domain === null) return site === target;
  return isOutside(site) ? toughCookie().domainMatch(target, domain) === true : !isOutside(target);
}

const isAlive = ({ expiresMs }: StoredCookie): boolean => expiresMs > Date.now();

export class CookieJar {
  /** The oldest first. The list is replaced and never changed, so it can be shared with copies. */
  cookies: readonly StoredCookie[] = [];

  /** Takes the `Set-Cookie` headers of a response from `url`. Like a browser, it ignores a malformed one. */
  store(url: URL, headers: readonly string[]): void {
    for (const header of headers) {
      const parsed = toughCookie().Cookie.parse(header);
      if (parsed === undefined) continue;
      const cookie: StoredCookie = {
        name: parsed.key,
        value: parsed.value,
        site: siteOf(url),
        domain: parsed.domain,
        path: parsed.path ?? toughCookie().defaultPath(url.pathname),
        expiresMs: Date.now() + parsed.TTL(Date.now()),
      };
      const isReplaced = (old: StoredCookie): boolean =>
        old.name === cookie.name && old.path === cookie.path && old.domain === cookie.domain && reaches(old, cookie.site);
      this.cookies = [...this.cookies.filter((old) => !isReplaced(old)), cookie].filter(isAlive);
    }
  }

  /** The `name=value` pairs for a request, those with longer paths first. */
  pairsFor(url: URL): readonly string[] {
    return this.cookies
      .filter((cookie) => isAlive(cookie) && reaches(cookie, siteOf(url)) && toughCookie().pathMatch(url.pathname, cookie.path))
      .sort((a, b) => b.path.length - a.path.length)
      .map(({ name, value }) => `${name}=${value}`);
  }

  /** The value of the latest cookie with that name, without percent-encoding. */
  read(name: string): string | undefined {
    const value = this.cookies.findLast((cookie) => cookie.name === name && isAlive(cookie))?.value;
    return value && percentDecode(value);
  }
}
