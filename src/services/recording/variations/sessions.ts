/** Tells the clients of a recording apart, by their cookies, their tokens, and the headers that name a user. */
import { getOrCreate } from '../../../base/core/index.ts';
import type { Header } from '../entry.ts';
import { ACCOUNT_FIELD } from '../password-login.ts';
import { isCallback, isToProvider } from '../provider-requests.ts';
import { cookiesOf } from '../replay/cookies.ts';
import type { Origin } from '../replay/origins.ts';
import { type Plan, type PlannedRequest, slotOf } from '../replay/plan.ts';
import { isCsrfName, isPasswordName, isSecretName } from '../route-words/words.ts';
import type { FoundValue } from '../values/answer-values.ts';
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

export const typedValuesOf = ({ entry, origins }: PlannedRequest): readonly FoundValue[] =>
  listValues(entry.request).filter(
    ({ value, place }) =>
      place.path.startsWith('body') && !isSecretName(place.name) && origins.get(slotOf(value, place))?.[0]?.place.kind !== 'hidden',
  );

/** Of a login or a registration. `like` is the name in a login. */
export function accountNameIn(request: PlannedRequest, like?: FoundValue): FoundValue | undefined {
  const values = typedValuesOf(request).filter(({ value }) => like === undefined || value.includes('@') === like.value.includes('@'));
  const alike = values.find(({ place }) => place.name === like?.place.name);
  return alike ?? values.find(({ place }) => ACCOUNT_FIELD.test(place.name)) ?? values[0];
}

export const passwordIn = ({ entry }: PlannedRequest): string =>
  listValues(entry.request).find(({ place }) => isPasswordName(place.name))?.value ?? '';

export const sendsPassword = (request: PlannedRequest): boolean => !request.isReading && !request.isRefused && passwordIn(request) !== '';

const isKnownLogin = ({ isLogin, isReading, isRefused, entry }: PlannedRequest): boolean =>
  isLogin && (!isReading || isCallback(entry.request)) && !isRefused;

/** Whatever its route is called, a login sends a name and a password that another form has registered. */
function findUnnamedLogins(withPassword: Iterable<PlannedRequest>): readonly PlannedRequest[] {
  const forms = new Map<string, string>();
  return [...withPassword].filter((request) => {
    const [values, password] = [typedValuesOf(request), passwordIn(request)];
    const form = `${request.kind} ${values.length}`;
    for (const { value } of values) getOrCreate(forms, `${value} ${password}`, () => form);
    return (forms.get(`${accountNameIn(request)?.value} ${password}`) ?? form) !== form;
  });
}

export class Sessions {
  readonly withPassword: ReadonlySet<PlannedRequest>;
  readonly #byIndex: ReadonlyMap<number, PlannedRequest>;
  readonly #sessions = new Map<PlannedRequest | undefined, Session>();

  constructor({ requests }: Plan) {
    this.#byIndex = new Map(requests.map((request) => [request.index, request]));
    this.withPassword = new Set(requests.filter(sendsPassword));
    const logins = new Set<PlannedRequest | undefined>([...requests.filter(isKnownLogin), ...findUnnamedLogins(this.withPassword)]);
    const tokenSources = new Map(requests.map((request) => [request, this.#tokenSourceOf(request)]));
    const givers = new Set(tokenSources.values());
    const cookieGivers = new Set(requests.flatMap(({ cookieSources }) => [...cookieSources.values()]));
    const byHeaders = new Map<string, PlannedRequest>();
    for (const request of requests) {
      const [cookieSource] = [...request.cookieSources.values()].sort((a, b) => b.index - a.index);
      const source = tokenSources.get(request) ?? cookieSource;
      const begins = source === undefined && (isKnownLogin(request) || givers.has(request) || cookieGivers.has(request));
      const key = JSON.stringify([identityHeadersOf(request), [...cookiesOf(request.entry.request)]]);
      const previous = source ?? (begins ? undefined : byHeaders.get(key));
      const known = previous?.isLogout ? undefined : this.#sessions.get(previous);
      const logsIn = isKnownLogin(request) || (logins.has(request) && !logins.has(known?.login));
      const session: Session = known === undefined || (logsIn && known.login) ? { first: request, requests: [] } : known;
      const isLinked = begins || source !== undefined;
      if (!isLinked) byHeaders.set(key, request);
      else if (logsIn || givers.has(request) || this.withPassword.has(request)) session.login ??= request;
      session.requests.push(request);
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

  /** The requests of the login at an OpenID provider that ends with this request, from the service's redirect on. Empty for any other. */
  providerLoginOf(last: PlannedRequest): readonly PlannedRequest[] {
    if (!isCallback(last.entry.request) && !isToProvider(last.entry.request)) return [];
    const sources = this.sourcesOf(last).toSorted((a, b) => b.index - a.index);
    const previous = isCallback(last.entry.request) ? sources.find(({ entry }) => isToProvider(entry.request)) : sources[0];
    return previous === undefined ? [last] : [...new Set([...this.providerLoginOf(previous), previous, last])];
  }

  /** The origins of each token by which the request shows its login. */
  credentialsOf(request: PlannedRequest): readonly (readonly Origin[])[] {
    const login = this.loginOf(request);
    return [...request.origins].flatMap(([slot, origins]) => {
      const { index, place } = origins[0] as Origin;
      const name = /^(?:header|cookie) ([\w.-]+)/.exec(slot)?.[1] ?? (index === login?.index ? place.name : '');
      const isOfLogin = login !== undefined && index >= login.index && this.of(this.at(index)).login === login;
      return isOfLogin && isSecretName(name) && !isCsrfName(name) ? [origins] : [];
    });
  }

  #tokenSourceOf(request: PlannedRequest): PlannedRequest | undefined {
    const headers = identityHeadersOf(request).map(([name]) => `header ${name}`);
    for (const [slot, origins] of request.origins)
      for (const { index, mail, place } of origins) {
        const source = this.at(index);
        const isToken = isSecretName(place.name) && !isCsrfName(place.name) && request.cookieSources.size === 0;
        const isCredential = headers.some((header) => slot.startsWith(header)) || (isToken && this.withPassword.has(source));
        if (isCredential && mail === undefined && source.isAction) return source;
      }
    return undefined;
  }
}
