/** Names the requests of a recording, and tells which of them are operations. */
import { getOrCreate } from '../../base/core/index.ts';
import { contentTypeOf, type Effect, type Entry, pathnameOf } from './entry.ts';
import { isReading, nameOfRequest } from './names.ts';
import { isPasswordLogin } from './password-login.ts';
import { isCallback, isToProvider } from './provider-requests.ts';
import { refusalOf } from './refusals.ts';
import { splitPath, splitWords } from './route-words/words.ts';
import { serverActionsIn } from './values/answer-values.ts';
import { isVariable } from './values/place.ts';

export interface Role {
  /** Unique within the recording. */
  readonly name: string;
  /** The same for requests to one route or procedure. */
  readonly kind: string;
  readonly isReading: boolean;
  /** It means to change data: by its method, or as a link that has a token or that redirects. */
  readonly isAction: boolean;
  readonly isRefused: boolean;
  readonly isLogin: boolean;
  readonly isLogout: boolean;
}

const LOGIN = /(\b(log|sign) ?|log)in\b/;
const LOGOUT = /\b((log|sign) ?out|log ?off)\b|^(delete|destroy) (auth |user )?session$/;
const ACCOUNTS = /(user|account|member|customer)s?$/i;
const TOKEN_PARAMETER = /[?&]\w*(token|code|signature)=[^&]{6}/i;
/** Of the reading requests of one kind that change data, so many become operations. */
const MOST_PATHS = 3;

/** Matches keys that reading requests write but that are not cached data, such as sessions and rate limits. */
const NON_CACHE_KEY = /(?<![a-z])(sess|locks?(?![a-z])|limiter)|rate.?limit|session|throttl|csrf|nonce/i;
/** The maximum number of reading requests per cache that become operations. */
const MOST_FILLS = 4;

const keyOf = ({ kind, place }: Effect): string => `${kind} ${place}`;

export const isOfSessionOrCache = ({ kind, place }: Effect): boolean => kind === 'cache' || /sess/i.test(place);

/** Takes the entries in their order. */
export class Roles {
  readonly #roles = new Map<Entry, Role>();
  readonly #actions = new Map<string, string>();
  readonly #taken: Set<string>;
  readonly #counts = new Map<string, number>();
  /** For each effect of a reading request: the first requests that had it, by their kinds and paths. */
  readonly #readers = new Map<string, Map<string, Map<string, Entry>>>();
  readonly #firstReaders = new Map<string, Entry>();
  /** For each cache: the first request that filled that cache after each kind of write. */
  readonly #fills = new Map<string, Map<string, Entry>>();
  #latestWrite = '';
  /** The paths of the links in mail that have a token. */
  readonly #links = new Set<string>();

  /** `takenNames` are those of the operations that were written by hand. */
  constructor(takenNames: readonly string[] = []) {
    this.#taken = new Set(takenNames);
  }

  #claim(wanted: string): string {
    let [name, count] = [wanted, this.#counts.get(wanted) ?? 1];
    while (this.#taken.has(name) || name in Object.prototype) name = `${wanted}${++count}`;
    this.#counts.set(wanted, count);
    this.#taken.add(name);
    return name;
  }

  /** Such a request changes nothing in the service, so it is never an operation. */
  #addProviderRequest(entry: Entry, name = 'askProvider'): Role {
    const facts = { isReading: true, isAction: true, isRefused: entry.response.status >= 400, isLogin: false, isLogout: false };
    return getOrCreate(this.#roles, entry, () => ({ name: this.#claim(name), kind: 'askProvider', ...facts }));
  }

  add(entry: Entry, givenName = entry.name): Role {
    if (isToProvider(entry.request)) return this.#addProviderRequest(entry, givenName);
    const { request, response, effects = [] } = entry;
    if (contentTypeOf(response).includes('javascript'))
      for (const [id, name] of serverActionsIn(response.body)) this.#actions.set(id, name);
    const [kind, reads] = [nameOfRequest(request, this.#actions), isReading(request)];
    // The page of a form often has the route of its action, which is to get the plain name.
    const wanted = reads && !/^(get|list)/.test(kind) ? `get${kind.charAt(0).toUpperCase()}${kind.slice(1)}` : kind;
    const isLogout = LOGOUT.test(splitWords(kind).join(' ')) && !splitPath(pathnameOf(request.path)).some(isVariable);
    // A new account is often led to the login.
    const hasWorked =
      isLogout ||
      entry.mail.some(({ via }) => via === 'api') ||
      effects.some((effect) => effect.kind === 'mail' || (effect.kind === 'insert' && ACCOUNTS.test(effect.place)));
    const isRefused = refusalOf(request, response, hasWorked ? response : undefined) !== null;
    const isRedirect = response.status >= 300 && !isRefused && /[\d?]/.test(request.path);
    const isAction = !reads || isLogout || isRedirect || TOKEN_PARAMETER.test(request.path) || this.#links.has(request.path);
    const isLogin = LOGIN.test(splitWords(kind).join(' ')) || isCallback(request) || isPasswordLogin(entry, kind);
    const role = { name: this.#claim(givenName ?? wanted), kind, isReading: reads, isAction, isRefused, isLogin, isLogout };
    this.#roles.set(entry, role);
    for (const link of entry.mail.flatMap(({ links }) => links)) if (/[\w-]{16}/.test(pathnameOf(link))) this.#links.add(pathnameOf(link));
    if (isAction) this.#latestWrite = kind;
    for (const effect of isAction ? [] : effects) {
      const fills = getOrCreate(this.#fills, keyOf(effect), () => new Map());
      if (effect.kind === 'cache' && !NON_CACHE_KEY.test(effect.place) && fills.size < MOST_FILLS)
        getOrCreate(fills, this.#latestWrite, () => entry);
      const paths = getOrCreate(
        getOrCreate(this.#readers, keyOf(effect), () => new Map()),
        kind,
        () => new Map(),
      );
      if (!isRefused) getOrCreate(this.#firstReaders, keyOf(effect), () => entry);
      if (paths.size < MOST_PATHS) getOrCreate(paths, request.path, () => entry);
    }
    return role;
  }

  /** Whether several kinds of reading request have the effect, as when each extends a session. */
  isAmbient(effect: Effect): boolean {
    return (this.#readers.get(keyOf(effect))?.size ?? 0) > (effect.kind === 'cache' ? 0 : 1);
  }

  /** Later entries may show that the effects of a reading request are ambient. */
  isOperation(entry: Entry): boolean {
    const { kind, isReading, isAction, isRefused } = this.#roles.get(entry) as Role;
    const { effects } = entry;
    if (effects === undefined) return !isReading && !isRefused;
    const own = effects.filter((effect) => !this.isAmbient(effect));
    if (isRefused && (own.length === 0 || entry.response.status >= 500)) return false;
    // One reading request stands for all that have an ambient effect, which may be a quota.
    const isFirstWith = (effect: Effect): boolean => this.#firstReaders.get(keyOf(effect)) === entry && !isOfSessionOrCache(effect);
    const fillsCache = (effect: Effect): boolean => [...(this.#fills.get(keyOf(effect))?.values() ?? [])].includes(entry);
    if (effects.some(isFirstWith) || effects.some(fillsCache)) return true;
    return isReading
      ? own.some((effect) => isAction || this.#readers.get(keyOf(effect))?.get(kind)?.get(entry.request.path) === entry)
      : effects.length > 0;
  }
}
