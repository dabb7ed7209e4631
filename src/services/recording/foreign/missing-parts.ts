/** Adds what the replay needs and a browser's export lacks: the Authorization header, the origin of the first cookies, and mail. */
import { type Entry, type Header, headerOf, type RecordedMail } from '../entry.ts';
import { isReading, nameOfRequest } from '../names.ts';
import { cookiesOf, withCookies } from '../replay/cookies.ts';
import { flatten, isCsrfName, isSecretName } from '../route-words/words.ts';
import { type FoundValue, valuesOfResponse } from '../values/answer-values.ts';
import { looksGenerated } from '../values/place.ts';
import { emailsIn, isPassword, TOKEN_ROUTE } from './secrets.ts';
import { sentValuesOf } from './sent-values.ts';

export const USUAL_SCHEME = 'Bearer ';
const ISSUES_TOKEN = /log-?in|sign-?(in|up)|auth|session|refresh|regist|verif|confirm|token\b/i;
/** The likeliest first. */
const TOKEN_NAMES = [/access(token)?$/, /(jwt|bearer|auth|session)(token)?$/, /token$/];

function accessTokenOf({ request, response }: Entry): string | undefined {
  if (
    !ISSUES_TOKEN.test(request.path + (request.body.includes('mutation') ? nameOfRequest(request) : '')) &&
    !sentValuesOf(request).some(isPassword)
  )
    return undefined;
  const fields = valuesOfResponse(response).filter(
    ({ value, place }) => place.kind === 'field' && place.path.startsWith('body') && /^\S{8,}$/.test(value),
  );
  const named = fields.map(({ value, place }) => ({ value, name: flatten(place.owner + place.name) }));
  const candidates = named.filter(({ name }) => !/refresh(token)?$|csrf|xsrf|(verification|reset)token$/.test(name));
  return TOKEN_NAMES.map((pattern) => candidates.find(({ name }) => pattern.test(name))?.value).find(Boolean);
}

/** Chrome removes that header and all cookies. Each request gets the latest token that an answer has issued. Null if none is missing. */
export function withAuthorization(entries: readonly Entry[]): readonly Entry[] | null {
  if (entries.some(({ request }) => headerOf(request, 'authorization') ?? headerOf(request, 'cookie'))) return null;
  const inHeaders = new Set(entries.flatMap(({ request }) => request.headers.map(([, value]) => value.replace(/^\w+ /, ''))));
  let token: string | undefined;
  const completed = entries.map((entry) => {
    const { request } = entry;
    const issued = accessTokenOf(entry);
    const sent = issued !== undefined && sentValuesOf(request).filter(isPassword).length === 1 ? undefined : token;
    if (issued !== undefined && !inHeaders.has(issued)) token = issued;
    else if (/(log|sign)[-_]?out/i.test(request.path)) token = undefined;
    return sent === undefined
      ? entry
      : { ...entry, request: { ...request, headers: [...request.headers, ['authorization', USUAL_SCHEME + sent] as const] } };
  });
  return completed.some((entry, i) => entry !== entries[i]) ? completed : null;
}

/** The browser had its session before the recording began. In a replay the first page starts a new session. */
export function withFirstCookies(entries: readonly Entry[]): readonly Entry[] {
  const [first, ...others] = entries;
  if (first === undefined || !isReading(first.request)) return entries;
  const { request, response } = first;
  const isIssued = ([name, value]: Header): boolean => isSecretName(name) || looksGenerated(value);
  const cookies = [...cookiesOf(request)];
  const issued = cookies.filter(isIssued).map(([name, value]): Header => ['set-cookie', `${name}=${value}`]);
  const jar = new Map(cookies.filter((cookie) => !isIssued(cookie)));
  return [
    { ...first, request: withCookies(request, jar), response: { ...response, headers: [...issued, ...response.headers] } },
    ...others,
  ];
}

function mayBeFromMail({ value, place: { name, path, kind } }: FoundValue): boolean {
  if (!/^(url|body)/.test(path) || isCsrfName(name) || /captcha/i.test(name) || emailsIn(value).length > 0) return false;
  if (kind === 'segment') return looksGenerated(value);
  return (
    kind === 'field' && /(token|code|key|otp|hash|signature)\]?$/i.test(name) && (looksGenerated(value) || /^[A-Z\d]{4,}$/.test(value))
  );
}

/** A token for a confirmation that no answer had came by mail. The write before it gets a mail without a text, whose links have the token. */
export function withAssumedMail(entries: readonly Entry[]): readonly Entry[] {
  const sent = entries.map(({ request }) => sentValuesOf(request));
  const tokens = entries.map(({ request }, i) => {
    const found = sent[i]?.filter(mayBeFromMail) ?? [];
    return found.length > 0 && TOKEN_ROUTE.test(request.path + nameOfRequest(request)) ? found : [];
  });
  const unseen = new Set(tokens.flat().map(({ value }) => value));
  const mail = entries.map((): RecordedMail[] => []);
  let sender: { readonly index: number; readonly to: string } | undefined;
  for (const [index, { request, response }] of entries.entries()) {
    if (unseen.size === 0) break;
    const [to] = sent[index]?.flatMap(({ value, place }) => (place.kind === 'field' ? emailsIn(value) : [])) ?? [];
    const fresh = tokens[index]?.filter(({ value }) => unseen.has(value)) ?? [];
    const links = fresh.map(({ value, place }) =>
      place.path.startsWith('url') ? request.path : `/?${new URLSearchParams([[place.name, value]])}`,
    );
    if (sender !== undefined && links.length > 0)
      mail[sender.index]?.push({ to: [to ?? sender.to], subject: '', text: '', links: [...new Set(links)] });
    for (const { value } of [...fresh, ...valuesOfResponse(response)]) unseen.delete(value);
    if (to !== undefined && !isReading(request)) sender = { index, to };
  }
  return entries.map((entry, i) => ({ ...entry, mail: mail[i] ?? [] }));
}
