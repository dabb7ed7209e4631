/** Tells the clients of a recording apart, by their cookies, their tokens, and the headers that name a user. */
import type { Header } from '../entry.ts';
import { cookiesOf } from '../replay/cookies.ts';
import type { Plan, PlannedRequest } from '../replay/plan.ts';
import { isCsrfName, isPasswordName, isSecretName } from '../route-words/words.ts';
import { listValues } from './fields.ts';

const OWN_HEADER = /^(authorization|x-)|user|token|api-?key/;
const TECHNICAL_HEADER = /idempot|request|trace|correlation|forwarded|inertia|agent|^sec-|signature|timestamp|version|method|nonce/;

export interface Session {
  /** The request by which it has begun. */
  readonly first: PlannedRequest;
  /** It may be a registration that logs the user in. */
  login?: PlannedRequest | undefined;
  readonly requests: PlannedRequest[];
}

export const identityHeadersOf = ({ entry }: PlannedRequest): readonly Header[] =>
  entry.request.headers.filter(([name]) => OWN_HEADER.test(name) && !TECHNICAL_HEADER.test(name) && !isCsrfName(name));

export const sendsPassword = ({ entry, isReading, isRefused }: PlannedRequest): boolean =>
  !isReading && !isRefused && listValues(entry.request).some(({ place }) => isPasswordName(place.name));

const isNamedLogin = ({ isLogin, isReading, isRefused }: PlannedRequest): boolean => isLogin && !isReading && !isRefused;

export class Sessions {
  readonly #byIndex: ReadonlyMap<number, PlannedRequest>;
  readonly #sessions = new Map<PlannedRequest | undefined, Session>();

  constructor({ requests }: Plan) {
    this.#byIndex = new Map(requests.map((request) => [request.index, request]));
    const tokenSources = new Map(requests.map((request) => [request, this.#tokenSourceOf(request)]));
    const givers = new Set(tokenSources.values());
    const cookieGivers = new Set(requests.flatMap(({ cookieSources }) => [...cookieSources.values()]));
    const byHeaders = new Map<string, PlannedRequest>();
    for (const request of requests) {
      const [cookieSource] = [...request.cookieSources.values()].sort((a, b) => b.index - a.index);
      const source = tokenSources.get(request) ?? cookieSource;
      const begins = source === undefined && (isNamedLogin(request) || givers.has(request) || cookieGivers.has(request));
      const key = JSON.stringify([identityHeadersOf(request), [...cookiesOf(request.entry.request)]]);
      const previous = source ?? (begins ? undefined : byHeaders.get(key));
      const known = previous?.isLogout ? undefined : this.#sessions.get(previous);
      const session = known === undefined || (isNamedLogin(request) && known.login) ? { first: request, requests: [] } : known;
      const isLinked = begins || source !== undefined;
      if (!isLinked) byHeaders.set(key, request);
      else if (isNamedLogin(request) || givers.has(request) || sendsPassword(request)) (session as Session).login ??= request;
      (session as Session).requests.push(request);
      this.#sessions.set(request, session);
    }
  }

  of(request: PlannedRequest): Session {
    return this.#sessions.get(request) as Session;
  }

  /** The login that the request relies on. */
  loginOf(request: PlannedRequest): PlannedRequest | undefined {
    const { login } = this.of(request);
    return login !== undefined && login.index < request.index ? login : undefined;
  }

  at(index: number): PlannedRequest {
    return this.#byIndex.get(index) as PlannedRequest;
  }

  /** The requests whose answers have the values of this request. */
  sourcesOf({ origins }: PlannedRequest): readonly PlannedRequest[] {
    return [...new Set([...origins.values()].flat().map(({ index }) => this.at(index)))];
  }

  #tokenSourceOf(request: PlannedRequest): PlannedRequest | undefined {
    const headers = identityHeadersOf(request).map(([name]) => `header ${name}`);
    for (const [slot, origins] of request.origins)
      for (const { index, mail, place } of origins) {
        const source = this.at(index);
        const isToken = isSecretName(place.name) && !isCsrfName(place.name) && request.cookieSources.size === 0;
        const isCredential = headers.some((header) => slot.startsWith(header)) || (isToken && sendsPassword(source));
        if (isCredential && mail === undefined && source.isAction) return source;
      }
    return undefined;
  }
}
