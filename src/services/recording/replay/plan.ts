/** Decides which requests of a recording a replay has to send, and where each takes its values and cookies from. */
import { percentDecode } from '../../../base/core/index.ts';
import { contentTypeOf, type Effect, type Entry, pathnameOf } from '../entry.ts';
import { procedureOf, routeOf } from '../names.ts';
import { type Role, Roles } from '../roles.ts';
import { namedSegments, singular, splitPath, splitWords } from '../route-words/words.ts';
import { valuesOfMail, valuesOfResponse } from '../values/answer-values.ts';
import { isMail } from '../values/outside-calls.ts';
import { isAddress, isVariable, lastNounOf, type Place, topPlace, type Visit } from '../values/place.ts';
import { rewriteRequest } from '../values/request-values.ts';
import { rewriteValue } from '../values/rewrite.ts';
import { Winners } from '../winners.ts';
import { cookiesOf, jarAfter } from './cookies.ts';
import { mayBeToken, type Origin, OriginIndex } from './origins.ts';
import { isOwnKey } from './own-keys.ts';
import { findViews } from './views.ts';

export interface PlannedRequest extends Role {
  /** Among the entries. */
  readonly index: number;
  readonly entry: Entry;
  readonly isOperation: boolean;
  /** It has changed data in a way in which reading requests do not. */
  readonly hasOwnEffects: boolean;
  /** For a write that had no effect: the earlier operations that may have got there first, the likeliest first. */
  readonly winners: PlannedRequest[];
  readonly ownKeys: Set<string>;
  /** By `slotOf`. */
  readonly origins: Map<string, readonly Origin[]>;
  /** For each cookie that an answer has set: the request after which the client had it. */
  readonly cookieSources: Map<string, PlannedRequest>;
  /** The values of its answer and its mail that later requests use. */
  readonly provides: Set<Origin>;
}

export interface Plan {
  /** Without the reading requests on which nothing depends. */
  readonly requests: readonly PlannedRequest[];
  readonly ambientEffects: readonly Effect[];
  /** Of all cookies that the recording has. */
  readonly cookieNames: ReadonlySet<string>;
}

export const slotOf = (value: string, { path }: Place): string => `${path}=${value}`;

/** For a cookie that a script has set. */
export function rewriteCookie(name: string, value: string, visit: Visit): string {
  const decoded = percentDecode(value);
  const replacement = rewriteValue(decoded, { ...topPlace(`cookie ${name}`), name }, visit);
  return replacement === decoded ? value : decoded === value ? replacement : encodeURIComponent(replacement);
}

/** What a bare `id` is the id of: in the request, and in its answer. */
function routeNounsOf({ entry: { request, effects = [] }, kind }: PlannedRequest): {
  readonly sent: readonly string[];
  readonly answered: readonly string[];
} {
  const sent = splitWords(kind).map(singular).toReversed();
  const named = procedureOf(request) === undefined ? [lastNounOf(namedSegments(routeOf(request)).at(-1) ?? '')] : sent;
  const inserted = effects.flatMap((effect) => (effect.kind === 'insert' ? lastNounOf(effect.place) : []));
  const both = named.filter((noun) => inserted.includes(noun));
  return { sent, answered: both.length > 0 ? both : [...named, ...inserted] };
}

function findOrigins(all: readonly PlannedRequest[]): void {
  const setByAnswers = new Set(all.flatMap(({ entry }) => [...jarAfter(new Map(), entry.response, entry.startedMs)].map(String)));
  const visitRequest = ({ entry: { request } }: PlannedRequest, visit: Visit): void => {
    rewriteRequest(request, visit);
    for (const cookie of cookiesOf(request)) if (!setByAnswers.has(String(cookie))) rewriteCookie(...cookie, visit);
  };
  const sentValues = new Set<string>();
  for (const request of all) visitRequest(request, (value) => void sentValues.add(value));
  // A service may skip an outside call, as with a cache. So a call provides only the values that no answer or SMTP mail has.
  const [known, ofCalls] = [new OriginIndex(sentValues), new OriginIndex(sentValues)];
  for (const request of all) {
    const [{ index, entry, isOperation: mayBeOmitted }, nouns] = [request, routeNounsOf(request)];
    const item = splitPath(pathnameOf(entry.request.path)).filter(isVariable).join('/');
    visitRequest(request, (value, place) => {
      if (!known.has(value) && !ofCalls.has(value) && isOwnKey({ value, place })) request.ownKeys.add(value);
      const origins =
        [known, ofCalls].map((each) => each.find({ value, place }, { nouns: nouns.sent, item })).find(({ length }) => length > 0) ?? [];
      if (origins.length > 0) request.origins.set(slotOf(value, place), origins);
      return origins.length > 0 && !isAddress(value) ? value : undefined;
    });
    known.addAnswer({ index, mayBeOmitted }, valuesOfResponse(entry.response), { nouns: nouns.answered, item });
    for (const [mail, each] of entry.mail.entries()) {
      const values = valuesOfMail(each).filter((found) => isMail(each) || mayBeToken(found));
      (each.via === undefined ? known : ofCalls).addAnswer({ index, mail, mayBeOmitted }, values, { nouns: [], item });
    }
  }
}

/** The requests that may change the service or the client. A poll that only extends a session counts once between two writes. */
function findChanging(all: readonly PlannedRequest[], roles: Roles): Set<PlannedRequest> {
  const polled = new Set<string>();
  const isChanging = ({ entry, isReading, isLogout, isOperation, origins }: PlannedRequest): boolean => {
    const { request, response, effects = [], mail, startedMs } = entry;
    if (!isReading) polled.clear();
    const sent = cookiesOf(request);
    const after = [...jarAfter(sent, response, startedMs)];
    const usesMail = [...origins.values()].some(([origin]) => origin?.mail !== undefined);
    const isRedirect = response.status >= 300 && response.status < 400 && response.status !== 304;
    if (!isReading || isOperation || isLogout || usesMail || isRedirect || mail.some(isMail) || after.some(([name]) => !sent.has(name)))
      return true;
    if (effects.some((effect) => !roles.isAmbient(effect) || effect.kind === 'insert' || effect.kind === 'delete')) return true;
    const isRepeated = polled.has(request.path + request.body);
    polled.add(request.path + request.body);
    const isAsset = /^(image|font)\/|css/.test(contentTypeOf(response));
    return !isRepeated && !isAsset && (effects.length > 0 || String(after) !== String([...sent]));
  };
  // Chrome's export has no cookies, so it does not show which request has started the session.
  const lacksCookies = all.every(({ entry }) => entry.effects === undefined && cookiesOf(entry.request).size === 0);
  const maySetCookie = ({ index, entry }: PlannedRequest): boolean => index === 0 || /csrf|xsrf|log-?in|sign-?in/i.test(entry.request.path);
  return new Set(all.filter((request) => isChanging(request) || (lacksCookies && maySetCookie(request))));
}

/** Returns the names of all cookies. */
function findCookieSources(all: readonly PlannedRequest[], needed: ReadonlySet<PlannedRequest>): ReadonlySet<string> {
  const [sources, names] = [new Map<string, PlannedRequest>(), new Set<string>()];
  for (const request of all) {
    const { entry, cookieSources, isLogout } = request;
    const sent = cookiesOf(entry.request);
    const set = jarAfter(new Map(), entry.response, entry.startedMs);
    for (const cookie of sent) {
      const source = sources.get(String(cookie));
      if (source !== undefined) cookieSources.set(cookie[0], source);
      names.add(cookie[0]);
    }
    for (const [name, value] of [...(isLogout ? sent : []), ...jarAfter(sent, entry.response, entry.startedMs)]) {
      const source = needed.has(request) ? request : cookieSources.get(name);
      if (source !== undefined && (set.has(name) || cookieSources.has(name))) sources.set(String([name, value]), source);
      names.add(name);
    }
  }
  return names;
}

/** `takenNames` are those of the operations that were written by hand. `hasViews` adds reading requests on which nothing depends. */
export function planReplay(entries: readonly Entry[], takenNames: readonly string[] = [], hasViews = false): Plan {
  const roles = new Roles(takenNames);
  const all = entries
    .map((entry, index) => ({ ...roles.add(entry), index, entry }))
    .map(
      (request): PlannedRequest => ({
        ...request,
        isOperation: roles.isOperation(request.entry),
        hasOwnEffects: request.entry.effects?.some((effect) => effect.kind !== 'cache' && !roles.isAmbient(effect)) === true,
        winners: [],
        ownKeys: new Set(),
        origins: new Map(),
        cookieSources: new Map(),
        provides: new Set(),
      }),
    );
  const winners = new Winners<PlannedRequest>();
  for (const request of all) request.winners.push(...winners.add(request));
  findOrigins(all);
  const needed = findChanging(all, roles);
  for (const view of hasViews ? findViews(all) : []) needed.add(view);
  for (const request of all.toReversed())
    for (const origin of needed.has(request) ? [...request.origins.values()].flat() : []) {
      const source = all[origin.index] as PlannedRequest;
      source.provides.add(origin);
      needed.add(source);
    }
  const ambient = entries.flatMap(({ effects = [] }) => effects.filter((effect) => roles.isAmbient(effect)));
  return {
    requests: all.filter((request) => needed.has(request)),
    ambientEffects: [...new Map(ambient.map((effect) => [`${effect.kind} ${effect.place}`, effect])).values()],
    cookieNames: findCookieSources(all, needed),
  };
}
