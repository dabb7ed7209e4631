/** Drops the requests that a replay does not send, and the parts of answers and mail that it does not use. */

import { groupBy } from '../../../base/core/index.ts';
import { type Entry, type Header, pathnameOf, type RecordedMail, type RequestMessage, type ResponseMessage } from '../entry.ts';
import { sentValuesOf } from '../foreign/sent-values.ts';
import { refusalOf } from '../refusals.ts';
import { cookiesOf, jarAfter, withCookies } from '../replay/cookies.ts';
import { digestHeadersOf } from '../replay/locate.ts';
import type { Origin } from '../replay/origins.ts';
import { type PlannedRequest, planReplay } from '../replay/plan.ts';
import { isSecretName } from '../route-words/words.ts';
import { valuesOfMail, valuesOfResponse } from '../values/answer-values.ts';
import { createContextHider, type HideContext } from '../values/context-words.ts';
import { digestOf, digestOfSubject } from '../values/digests.ts';
import { isMail } from '../values/outside-calls.ts';
import { reduceAnswer, reduceToList } from './answers.ts';

/** A longer value is a document or a file. The words of a document are values too. */
const LONGEST_KNOWN_TEXT = 200;

interface ReducedAnswer {
  readonly entry: Entry;
  /** Undefined for a request that stays only because it has renewed a cookie. */
  readonly planned: PlannedRequest | undefined;
  readonly response: ResponseMessage;
}

export interface KeptEntry {
  readonly recorded: Entry;
  readonly reduced: Entry;
  readonly planned: PlannedRequest | undefined;
}

/** Without `mail`, the origins in the answer. */
const originsOf = (planned: PlannedRequest | undefined, mail?: number): readonly Origin[] =>
  [...(planned?.provides ?? [])].filter((origin) => origin.mail === mail);

/** The serial ids of the rows that a request has inserted. They are the same in each run, so a request that is added later may use them. */
function createdIdsOf(planned: PlannedRequest | undefined): readonly Origin[] {
  if (planned?.isOperation !== true || planned.isReading || !planned.entry.effects?.some(({ kind }) => kind === 'insert')) return [];
  const ids = valuesOfResponse(planned.entry.response).filter(
    ({ value, place }) => /^\d{1,6}$/.test(value) && /(^|_)id$|Id$/.test(place.name) && /^(body:|header location)/.test(place.path),
  );
  const single = [...groupBy(ids, ({ place }) => place.path).values()].filter(({ length }) => length === 1).flat();
  return single.map((found) => ({ ...found, index: planned.index, mayBeOmitted: true, siblings: [found.value] }));
}

/** The label of a used item stays if an operation has sent it, or if `isPublic` accepts it. */
export function reduceEntries(
  entries: readonly Entry[],
  isPublic: (label: string, origin: Origin, entry: Entry) => boolean,
  hasViews = false,
): readonly ReducedAnswer[] {
  const { requests } = planReplay(entries, [], hasViews);
  const byIndex = new Map(requests.map((request) => [request.index, request]));
  const sent = new Set(
    requests.flatMap(({ entry, isOperation }) => (isOperation ? sentValuesOf(entry.request).map(({ value }) => value) : [])),
  );
  return entries.flatMap((entry, index) => {
    const { request, response } = entry;
    const planned = byIndex.get(index);
    if (planned === undefined && !response.headers.some(([name]) => name === 'set-cookie')) return [];
    const origins = originsOf(planned);
    const labels = origins.flatMap((origin) => {
      const label = origin.place.item?.label ?? '';
      return sent.has(label) || isPublic(label, origin, entry) ? label : [];
    });
    const reduced = reduceAnswer(entry, [...origins, ...createdIdsOf(planned)], labels);
    // The body that has shown the refusal is gone.
    const status = planned?.isRefused && response.status < 300 ? refusalOf(request, response)?.status : undefined;
    return { entry, planned, response: { ...reduced, status: status ?? reduced.status } };
  });
}

/** The texts that the file holds for a request, whatever its answer is. */
function knownTextsOf({ entry: { request, effects = [] }, kind }: PlannedRequest): readonly string[] {
  const sent = sentValuesOf(request).flatMap(({ value, place }) => [value, place.name, place.owner]);
  return [kind, ...effects.map(({ place }) => place), ...sent.filter(({ length }) => length <= LONGEST_KNOWN_TEXT)];
}

/** `known` has the texts that the recording holds anyway. */
const reduceMail = (
  mail: RecordedMail,
  origins: readonly Origin[],
  known: ReadonlySet<string>,
  hideContext: HideContext,
): RecordedMail => ({
  ...(mail.via && { via: mail.via }),
  to: mail.to.map((address) => (known.has(address) ? address : digestOf(address))),
  subject: digestOfSubject(mail.subject),
  text: reduceToList(valuesOfMail(mail), origins, [], hideContext),
  // A request is an action if it follows a link of a mail.
  links: mail.links.map(pathnameOf).filter((path) => known.has(path)),
});

/** For a request that is not replayed, and only links the old value of a cookie to the new value. */
function withRenewedCookiesOnly({ request, response, startedMs }: Entry): RequestMessage {
  const renewed = jarAfter(new Map(), response, startedMs);
  const headers = request.headers.filter(([name]) => name === 'content-type');
  return withCookies({ ...request, headers }, new Map([...cookiesOf(request)].filter(([name]) => renewed.has(name))));
}

/** Reduces the entries that Lightcone has recorded itself. `envValues` stay, for the caller to replace by placeholders. */
export function entriesToKeep(entries: readonly Entry[], envValues: Iterable<string> = []): readonly KeptEntry[] {
  const ofEnv = new Set(envValues);
  const answers = reduceEntries(entries, (label) => ofEnv.has(label), true);
  const requests = answers.map(({ entry }) => entry.request);
  const sentCookies = new Set(requests.flatMap((request) => [...cookiesOf(request)].map((cookie) => cookie.join('='))));
  const hasMail = entries.some(({ mail }) => mail.length > 0);
  const sent = hasMail ? requests.flatMap((request) => [request.path, ...sentValuesOf(request).map(({ value }) => value)]) : [];
  const known = new Set([...ofEnv, ...sent]);
  const names = new Set(requests.flatMap(sentValuesOf).flatMap(({ value, place }) => (isSecretName(place.name) ? [] : value)));
  const hideContext = createContextHider(answers.flatMap(({ planned }) => (planned === undefined ? [] : knownTextsOf(planned))));
  return answers.map(({ entry, planned, response }) => {
    const origins = originsOf(planned);
    const blankUnusedCookie = ([name, value]: Header): Header => {
      const [cookie = ''] = value.split('=', 1);
      const isUsed = sentCookies.has(value) || value.endsWith('Max-Age=0');
      return [name, name !== 'set-cookie' || isUsed ? value : `${cookie}=unused`];
    };
    const headers = [...reduceAnswer(entry, [], []).headers.map(blankUnusedCookie), ...digestHeadersOf(origins, names)];
    const used = [...origins, ...createdIdsOf(planned)];
    // A reduced script has only the ids and names of its server actions, after which requests are named.
    const hasOnlyActions = used.every(({ place }) => place.path.startsWith('action '));
    const body = hasOnlyActions ? response.body : reduceToList(valuesOfResponse(entry.response), used, [...ofEnv], hideContext);
    // A used call is found by its position among the calls to its route.
    const usedRoutes = entry.mail.flatMap(({ subject }, i) => (originsOf(planned, i).length > 0 ? subject : []));
    const mail = entry.mail.flatMap((each, i) =>
      isMail(each) || usedRoutes.includes(each.subject) ? reduceMail(each, originsOf(planned, i), known, hideContext) : [],
    );
    const request = planned === undefined ? withRenewedCookiesOnly(entry) : entry.request;
    return { recorded: entry, reduced: { ...entry, request, response: { ...response, headers, body }, mail }, planned };
  });
}
