/**
 * Replays a recording up to a starting state.
 *
 * 1. The next request gets the values and cookies that this replay's own answers had in the places of the recorded ones.
 * 2. It is sent, unless the state leaves it out. A refusal is noted, and the replay goes on.
 * 3. The request before which the state ends is prepared but not sent. Operations send the prepared requests.
 */
import { LightconeError, percentDecode } from '../../../base/core/index.ts';
import type { StartingState } from '../../experiments/index.ts';
import type { HostRequest } from '../../wire/index.ts';
import { describeRequest, type RecordedMail, type RequestMessage, type ResponseMessage } from '../entry.ts';
import { describeHiddenValues, unsetVariablesOf } from '../placeholders.ts';
import { type Refusal, refusalOf } from '../refusals.ts';
import { isCsrfName, isSecretName } from '../route-words/words.ts';
import { omitWithheld } from '../saving/credentials.ts';
import { valuesOfMail, valuesOfResponse } from '../values/answer-values.ts';
import { digestOf, digestOfSubject } from '../values/digests.ts';
import { isMail, messagesOfCall } from '../values/outside-calls.ts';
import { isIdPlace, looksGenerated, nounOf, type Visit } from '../values/place.ts';
import { rewriteRequest } from '../values/request-values.ts';
import { findAssumedValue, isAssumed } from './assumed-mail.ts';
import type { SendHook } from './before-send.ts';
import { cookiesOf, type Jar, jarAfter, withCookies } from './cookies.ts';
import { mayHavePassedDate, shiftDates } from './dates.ts';
import { locateValues } from './locate.ts';
import type { Origin } from './origins.ts';
import { withOtherKeys } from './own-keys.ts';
import { type Plan, type PlannedRequest, rewriteCookie, slotOf } from './plan.ts';
import { sendRequest } from './send.ts';

/** What a replay needs of its runner. */
export interface ReplayContext {
  readonly url: string;
  readonly mail: readonly RecordedMail[];
  /** The outside calls so far. */
  calls?(): readonly HostRequest[];
  /** Waits for the background work of the request with that name. */
  settle(name: string): Promise<unknown>;
  sleep(ms: number): Promise<unknown>;
}

interface PreparedRequest {
  readonly request: RequestMessage;
  /** The same with its dates moved forward. Null if none of them has passed. */
  readonly shifted: RequestMessage | null;
  /** `request` and `shifted` for each of the entry's alternatives. */
  readonly alternatives: readonly (RequestMessage | null)[];
  /** What could not be taken anew, and may be why the request is refused. */
  readonly doubts: readonly string[];
  /** The values that it sends, other than ids, by the names of their fields. */
  readonly fields: ReadonlyMap<string, string>;
}

/** What a client that has left the replay has got by itself. */
interface OwnValues {
  readonly values: ReadonlyMap<Origin, string>;
  readonly jar: Jar | undefined;
}

/** A request of such a client. */
interface OwnRequest {
  readonly prepared: PreparedRequest;
  readonly answers: Map<string, string>;
  adapt(request: RequestMessage): RequestMessage;
}

export interface ReplayedAnswer {
  readonly response: ResponseMessage;
  readonly refusal: Refusal | null;
}

type SentResult = Omit<ReplayedAnswer, 'response'> & { readonly response: ResponseMessage | null };

const CONFLICT = 409;
export const TIMEOUT_MS = 120_000;
const MAIL_POLL_MS = 100;
/** Such a mail may never have been sent. */
const ASSUMED_MAIL_WAIT_MS = 10_000;
/** The first outlasts a job of each minute. The second is for a mail whose request may have been left out. */
const MAIL_WAIT_MS = { usual: 70_000, doubtful: 1000 };

export function valuesIn(response: ResponseMessage, { entry, provides }: PlannedRequest, origins: Iterable<Origin> = provides) {
  const wanted = [...origins].filter(({ mail }) => mail === undefined);
  const places = wanted.map(({ place }) => place);
  return wanted.length === 0 ? [] : locateValues(wanted, valuesOfResponse(response, places), entry.response);
}

/** The messages in the outside calls, apart from those of the `earlier` calls. */
export const messagesAfter = ({ calls }: ReplayContext, earlier?: ReadonlySet<HostRequest>): readonly RecordedMail[] =>
  (calls?.() ?? []).filter((call) => !earlier?.has(call)).flatMap(messagesOfCall);

export class Replay {
  /** Why each request has not replayed, by its name. After a request that was left out for a pair, refusals are expected and not listed. */
  failures = new Map<string, string>();
  /** The status of each request that has been replayed, or the status that its refusal stands for. It is 0 without an answer. */
  statuses = new Map<string, number>();
  /** The answers to the actions, and to the pages that provide values. */
  responses = new Map<PlannedRequest, ResponseMessage>();
  readonly #plan: Plan;
  readonly #hook: SendHook | undefined;
  /** For the hook: the body of each answer, by the name of its request. */
  #answers = new Map<string, string>();
  /** For the first request, and for each whose outside calls provide values: the calls before it. */
  #earlierCalls = new Map<PlannedRequest | undefined, ReadonlySet<HostRequest>>();
  #values = new Map<Origin, string>();
  #jars = new Map<PlannedRequest, Jar>();
  #prepared = new Map<PlannedRequest, PreparedRequest>();
  #omitted = new Set<string>();
  /** For each request that has succeeded: the position of the form that worked, among the request and its fallbacks. */
  #workingForms = new Map<PlannedRequest, number>();
  /** The position in the plan. */
  #next = 0;

  constructor(plan: Plan, hook?: SendHook) {
    this.#hook = hook;
    this.#plan = plan;
  }

  /** A replay that goes on from here, and leaves this replay as it is. */
  copy(): Replay {
    const copy = new Replay(this.#plan, this.#hook);
    copy.#answers = new Map(this.#answers);
    copy.#earlierCalls = new Map(this.#earlierCalls);
    copy.failures = new Map(this.failures);
    copy.statuses = new Map(this.statuses);
    copy.responses = new Map(this.responses);
    copy.#values = new Map(this.#values);
    copy.#jars = new Map(this.#jars);
    copy.#prepared = new Map(this.#prepared);
    copy.#omitted = new Set(this.#omitted);
    copy.#workingForms = new Map(this.#workingForms);
    copy.#next = this.#next;
    return copy;
  }

  /** The ids, tokens and cookies of this replay, in the same order in each. */
  get texts(): readonly string[] {
    return [...this.#values.values(), ...[...this.#jars.values()].flatMap((jar) => [...jar.values()])];
  }

  /** Whether the state lies ahead. */
  canReach({ before, without }: StartingState): boolean {
    return this.#plan.requests
      .slice(0, this.#next)
      .every(({ name }) => name !== before && without.includes(name) === this.#omitted.has(name));
  }

  async advance({ before, without }: StartingState, context: ReplayContext): Promise<void> {
    for (const planned of this.#plan.requests.slice(this.#next)) {
      const cookies = await this.#prepareNext(planned, context);
      if (planned.name === before) return;
      this.#noteCalls(planned, context);
      if (without.includes(planned.name)) this.#omit(planned, cookies);
      else await this.#replay(planned, cookies, context, before === null || this.#omitted.size === 0);
      this.#next++;
    }
  }

  /** Replays one request. The response is null if none has come. */
  async sendNext(context: ReplayContext): Promise<SentResult> {
    const planned = this.#plan.requests[this.#next] as PlannedRequest;
    const cookies = await this.#prepareNext(planned, context);
    this.#noteCalls(planned, context);
    this.#next++;
    return this.#replay(planned, cookies, context, true);
  }

  /** Returns the cookies that the request sends. */
  async #prepareNext(planned: PlannedRequest, context: ReplayContext): Promise<Jar> {
    await this.#readMail(planned, context);
    const prepared = this.prepare(planned);
    this.#prepared.set(planned, prepared);
    return cookiesOf(prepared.request);
  }

  #noteCalls(planned: PlannedRequest, context: ReplayContext): void {
    if (this.#next === 0 || !planned.entry.mail.every(isMail)) this.#earlierCalls.set(planned, new Set(context.calls?.()));
  }

  /** The request of that name, as it was or would be sent. */
  requestOf(name: string): RequestMessage {
    const planned = this.#plan.requests.find((each) => each.name === name) as PlannedRequest;
    return (this.#prepared.get(planned) ?? this.prepare(planned)).request;
  }

  /** Sends a prepared request. Until it has succeeded once, a refusal is followed by its fallbacks. Rejects if no answer comes. */
  async send(planned: PlannedRequest, url: string, variant: number, timeoutMs?: number, own?: OwnRequest): Promise<ReplayedAnswer> {
    const { request, shifted, alternatives, doubts } = own?.prepared ?? this.#prepared.get(planned) ?? this.prepare(planned);
    const success = planned.winners.find(({ kind }) => kind === planned.kind) ?? (planned.isRefused ? undefined : planned);
    const forms = [request, shifted, ...alternatives];
    const attempt = async (message: RequestMessage): Promise<ReplayedAnswer> => {
      const varied = withOtherKeys(own?.adapt(message) ?? message, planned.ownKeys, variant);
      const sent = this.#hook ? await this.#hook(planned.name, varied, new Map([...this.#answers, ...(own?.answers ?? [])])) : varied;
      const response = await sendRequest(url, sent, timeoutMs);
      if (this.#hook) own?.answers.set(planned.name, response.body);
      const refusal = refusalOf(message, response, success?.entry.response);
      if (refusal === null && own === undefined) this.#workingForms.set(planned, forms.indexOf(message));
      return { response, refusal: refusal && { ...refusal, reason: [refusal.reason, ...doubts.slice(0, 1)].join(', and ') } };
    };
    const isUntried = !this.#workingForms.has(planned);
    let answer = await attempt(forms[this.#workingForms.get(planned) ?? 0] ?? request);
    if (success === undefined || answer.refusal?.status === CONFLICT) return answer;
    if (shifted !== null && !this.#workingForms.has(planned)) answer = await attempt(shifted);
    // A request that was recorded with this refusal may send a wrong key on purpose.
    if (!isUntried || answer.refusal === null || answer.refusal.status === planned.entry.response.status) return answer;
    for (const message of alternatives.filter((each) => each !== null)) {
      // An overlapping request has shown that the first form is right.
      if (this.#workingForms.get(planned) === 0) break;
      const other = await attempt(message);
      if (other.refusal === null || other.refusal.status === CONFLICT) return other;
    }
    return answer;
  }

  /** After a logout that is left out, the client goes on as a new visitor, and the login stays valid. */
  #omit(planned: PlannedRequest, sent: Jar): void {
    this.#omitted.add(planned.name);
    const ofVisitor = [...sent].filter(([name, value]) => isCsrfName(name) || !looksGenerated(percentDecode(value)));
    this.#jars.set(planned, planned.isLogout ? new Map(ofVisitor) : sent);
  }

  async #replay(planned: PlannedRequest, sent: Jar, context: ReplayContext, mustSucceed: boolean): Promise<SentResult> {
    const { name, entry, isReading, isOperation, isRefused } = planned;
    const { response, refusal } = await this.send(planned, context.url, 0, TIMEOUT_MS).catch((error: Error) => {
      if (error instanceof LightconeError && error.code === 'LC_USAGE') throw error;
      return { response: null, refusal: { status: 0, reason: `no answer (${error.message})` } };
    });
    if (this.#hook && response !== null) this.#answers.set(name, response.body);
    if (response !== null && (planned.isAction || planned.provides.size > 0)) this.responses.set(planned, response);
    this.statuses.set(name, refusal?.status ?? response?.status ?? 0);
    this.#jars.set(planned, response === null ? sent : jarAfter(sent, response, Date.now()));
    for (const [origin, value] of response === null ? [] : valuesIn(response, planned)) this.#values.set(origin, value);
    if (isReading && !isOperation) return { response, refusal };
    if (refusal !== null && !isRefused && planned.winners.length === 0 && mustSucceed) {
      const hidden = describeHiddenValues(this.#prepared.get(planned)?.request ?? entry.request, entry.variables);
      this.failures.set(name, `${name} (${describeRequest(entry.request)}) no longer replays: it got ${refusal.reason}${hidden}`);
    }
    await context.settle(name);
    return { response, refusal };
  }

  #sourceOf({ index }: Origin): PlannedRequest {
    return this.#plan.requests.find((each) => each.index === index) as PlannedRequest;
  }

  /** The mail that stands for a recorded one: the same in the order of those with its recipients and, unless that has changed, its subject. */
  #findMail(origin: Origin, context: ReplayContext): RecordedMail | undefined {
    const source = this.#sourceOf(origin);
    const recorded = source.entry.mail[origin.mail as number] as RecordedMail;
    // A call has no recipient, so it is counted from its own request on.
    const senders = isMail(recorded) ? this.#plan.requests : [source];
    const mailbox = recorded.via === undefined ? context.mail : messagesAfter(context, this.#earlierCalls.get(senders[0]));
    const all = senders.flatMap(({ name, entry }) => (this.#omitted.has(name) ? [] : entry.mail));
    const findBy = (keyOf: (mail: RecordedMail) => string): RecordedMail | undefined => {
      const isAlike = (mail: RecordedMail): boolean => mail.via === recorded.via && keyOf(mail) === keyOf(recorded);
      return mailbox.filter(isAlike)[all.filter(isAlike).indexOf(recorded)];
    };
    const found = findBy((mail) => `${mail.to.map(digestOf)} ${digestOfSubject(mail.subject)}`);
    return found ?? (isMail(recorded) ? findBy(({ to }) => String(to.map(digestOf))) : undefined);
  }

  async #readMail({ origins }: PlannedRequest, context: ReplayContext): Promise<void> {
    const { mail, sleep } = context;
    let leftMs = MAIL_WAIT_MS[this.#omitted.size + this.failures.size > 0 ? 'doubtful' : 'usual'];
    for (const candidates of origins.values())
      for (const origin of candidates) {
        if (this.#values.has(origin)) break;
        if (origin.mail === undefined) continue;
        const recorded = this.#sourceOf(origin).entry.mail[origin.mail] as RecordedMail;
        if (isAssumed(recorded)) {
          const find = (): string | undefined => findAssumedValue(origin, recorded, mail, new Set(this.#values.values()));
          for (leftMs = Math.min(leftMs, ASSUMED_MAIL_WAIT_MS); leftMs > 0 && !find(); leftMs -= MAIL_POLL_MS) await sleep(MAIL_POLL_MS);
          const value = find();
          if (value !== undefined) this.#values.set(origin, value);
          continue;
        }
        if (!isMail(recorded)) leftMs = Math.min(leftMs, MAIL_WAIT_MS.doubtful);
        const isOnlyInMail = !candidates.some((each) => this.#values.has(each));
        for (; isOnlyInMail && leftMs > 0 && this.#findMail(origin, context) === undefined; leftMs -= MAIL_POLL_MS)
          await sleep(MAIL_POLL_MS);
        const found = this.#findMail(origin, context);
        for (const [, value] of found === undefined ? [] : locateValues([origin], valuesOfMail(found))) this.#values.set(origin, value);
      }
  }

  #cookiesFor(planned: PlannedRequest, visit: Visit, ownJar?: Jar): Jar {
    const { cookieNames, requests } = this.#plan;
    const [recorded, jar] = [[...cookiesOf(planned.entry.request)], new Map<string, string>()];
    for (const [name, value] of recorded) {
      const source = planned.cookieSources.get(name);
      const current = source === undefined ? rewriteCookie(name, value, visit) : (ownJar ?? this.#jars.get(source))?.get(name);
      if (current !== undefined) jar.set(name, current);
    }
    if (ownJar !== undefined) return new Map([...jar, ...ownJar]);
    // A cookie that the service has added or renamed since follows the session, whose cookie is the longest.
    const [session] = recorded.sort(([, a], [, b]) => b.length - a.length).flatMap(([name]) => planned.cookieSources.get(name) ?? []);
    const wereCookiesRemoved = cookieNames.size === 0 && planned.entry.effects === undefined;
    const previous = wereCookiesRemoved ? requests[this.#next - 1] : session;
    for (const [name, value] of (previous && this.#jars.get(previous)) ?? []) if (!cookieNames.has(name)) jar.set(name, value);
    return jar;
  }

  /** A request that was left out has handed out no new version or token, so the one that it would have sent still holds. */
  #unusedValueOf(origin: Origin, field: string): string | undefined {
    const source = this.#sourceOf(origin);
    return this.#omitted.has(source.name) ? this.#prepared.get(source)?.fields.get(field) : undefined;
  }

  prepare(planned: PlannedRequest, own?: OwnValues): PreparedRequest {
    const { entry } = planned;
    const doubts = unsetVariablesOf(entry).map((name) => `the variable ${name} is not set`);
    const fields = new Map<string, string>();
    const takeAnew: Visit = (value, place) => {
      const origins = planned.origins.get(slotOf(value, place)) ?? [];
      const [[first], field] = [origins, `${place.name} ${nounOf(place)}`];
      const current =
        origins.map((origin) => own?.values.get(origin)).find((each) => each !== undefined) ??
        origins.map((origin) => this.#values.get(origin)).find((each) => each !== undefined) ??
        (first && this.#unusedValueOf(first, field));
      if (!isIdPlace(place) || isSecretName(place.name)) fields.set(field, current ?? value);
      if (current === undefined && first !== undefined) {
        const { request, mail } = this.#sourceOf(first).entry;
        const message = first.mail === undefined ? 'the answer to' : mail[first.mail]?.via ? 'an outside call after' : 'a mail after';
        doubts.push(`its ${place.name || 'value'} was not found in ${message} ${describeRequest(request)}`);
      }
      return current;
    };
    const jar = this.#cookiesFor(planned, takeAnew, own?.jar);
    const recorded = [...cookiesOf(entry.request)];
    // A script copies its CSRF token from a cookie.
    const copyCookie: Visit = (value, place) => {
      const isGuessed = this.#plan.cookieNames.size === 0 && isCsrfName(place.name) && !planned.origins.has(slotOf(value, place));
      const name = isGuessed ? [...jar.keys()].find(isCsrfName) : recorded.find(([, each]) => percentDecode(each) === value)?.[0];
      const current = name !== undefined && looksGenerated(value) ? jar.get(name) : undefined;
      return current && percentDecode(current);
    };
    const renew: Visit = (value, place) => copyCookie(value, place) ?? takeAnew(value, place);
    const recordedRequest = omitWithheld(withCookies(entry.request, jar));
    const alternatives = (entry.alternatives ?? []).map((request) =>
      this.prepare({ ...planned, entry: { ...entry, request, alternatives: [] } }, own),
    );
    return {
      request: rewriteRequest(recordedRequest, renew),
      shifted: shiftDates(recordedRequest, renew, entry.startedMs, Date.now()),
      alternatives: alternatives.flatMap(({ request, shifted }) => [request, shifted]),
      doubts: mayHavePassedDate(entry, Date.now()) ? [...doubts, 'a date in it may have passed'] : doubts,
      fields,
    };
  }
}
