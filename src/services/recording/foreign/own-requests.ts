/** Selects the requests to the service among all that a browser has sent, without the headers of its infrastructure. */
import { contentTypeOf, type Entry, type Header, headerOf, pathnameOf } from '../entry.ts';
import { isReading } from '../names.ts';
import { serverActionsIn } from '../values/answer-values.ts';
import { withSampleFiles } from './uploads.ts';

const MOST_NAMED = 5;
const ASSET = /\.(m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|otf|mp[34]|webm|wasm|webmanifest)$/i;
const INFRASTRUCTURE = /^\/(socket\.io|_next\/(image|webpack)|__|@vite|sockjs|cdn-cgi)/i;
const AMBIENT_HEADER =
  /^(sec-(?!fetch)|x-forwarded|x-b3|x-datadog|cf-|proxy-)|^(host|alt-used|forwarded|x-real-ip|connection|content-length|accept-encoding|cache-control|pragma|priority|dnt|te|upgrade-insecure-requests|traceparent|tracestate|baggage|sentry-trace)$/;
/** They would only tie a reading request to earlier answers. */
const OF_NAVIGATION = /^(referer|if-.*)$/;

export interface OwnRequests {
  readonly entries: readonly Entry[];
  /** The service's origin, and then those of the pages that have called it. */
  readonly origins: readonly string[];
  readonly notes: readonly string[];
}

export const isLocal = (origin: string): boolean => /^\w+:\/\/(localhost|127\.0\.0\.1|\[::1\])(:|$)/.test(origin);

const originOf = ({ request }: Entry): string => new URL(request.origin).origin;

/** The last two labels of the host, which the parts of one application share. */
const siteOf = (origin: string): string => (isLocal(origin) ? 'localhost' : new URL(origin).hostname.split('.').slice(-2).join('.'));

function isCall({ request: { method, origin, path }, response }: Entry): boolean {
  if (!URL.canParse(origin) || /^(OPTIONS|HEAD|CONNECT)$/.test(method) || response.status < 200 || INFRASTRUCTURE.test(path)) return false;
  const isAsset = ASSET.test(pathnameOf(path)) || /^(image|font|audio|video)\/|css/.test(contentTypeOf(response));
  // A stream of events does not end.
  if (method === 'GET' && contentTypeOf(response).includes('event-stream')) return false;
  return method !== 'GET' || !isAsset || headerOf(response, 'set-cookie') !== undefined || serverActionsIn(response.body).length > 0;
}

/** The origin with most routes, on the site of the recorded page if that has any write. Writes and JSON answers count more. */
function chooseOrigin(calls: readonly Entry[]): string | undefined {
  const page = calls.find(({ response }) => contentTypeOf(response).includes('html'));
  const written = new Set(calls.filter(({ request }) => request.method !== 'GET').map(originOf));
  const candidates = calls.filter((call) => written.has(originOf(call)));
  const onSite = candidates.filter((call) => page !== undefined && siteOf(originOf(call)) === siteOf(originOf(page)));
  const routeOf = ({ request }: Entry): string => `${request.method} ${request.origin}${pathnameOf(request.path)}`;
  const scores = new Map<string, number>();
  for (const call of new Map(
    ([onSite, candidates].find(({ length }) => length > 0) ?? calls).map((each) => [routeOf(each), each]),
  ).values()) {
    const score = 1 + Number(call.request.method !== 'GET') + Number(contentTypeOf(call.response).includes('json'));
    scores.set(originOf(call), (scores.get(originOf(call)) ?? 0) + score);
  }
  return [...scores].sort((a, b) => b[1] - a[1])[0]?.[0];
}

/** What the input has in `_lightcone` is dropped here. */
export function selectOwnRequests(all: readonly Entry[]): OwnRequests {
  const calls = all.filter(isCall);
  const origin = chooseOrigin(calls) ?? '';
  const own = calls.filter((call) => originOf(call) === origin);
  let uploads = 0;
  const entries = own.flatMap(({ startedMs, request: recorded, response }): Entry[] => {
    const request = withSampleFiles(recorded);
    if (request === null) return [];
    if (request.body !== recorded.body) uploads++;
    const reads = isReading(request);
    const isKept = ([name]: Header): boolean => !AMBIENT_HEADER.test(name) && !(reads && OF_NAVIGATION.test(name));
    const path = request.path.replace(/;jsessionid=[^/?]*/i, '');
    return [{ startedMs, request: { ...request, origin, path, headers: request.headers.filter(isKept) }, response, mail: [] }];
  });
  const pages = entries.flatMap(
    ({ request }) => URL.parse(headerOf(request, 'origin') ?? headerOf(request, 'referer') ?? '')?.origin ?? [],
  );
  const others = [...new Set(calls.map(originOf))].filter((each) => each !== origin).map((each) => new URL(each).host);
  const lostForms = own.filter(({ request }) => request.body === '' && contentTypeOf(request).startsWith('multipart')).length;
  const notes = [
    lostForms === 0
      ? []
      : `The export lacks the fields of forms with a file (${lostForms}), so these send only a file, under a guessed name.`,
    others.length === 0 ? [] : `The calls to ${origin} were used, and those to ${others.slice(0, MOST_NAMED).join(', ')} left out.`,
    own.length === entries.length
      ? []
      : `Calls whose body is neither JSON, a form nor a file were left out (${own.length - entries.length}).`,
    uploads === 0 ? [] : `Uploads send a small sample in the place of the recorded file (${uploads}).`,
  ];
  return { entries, origins: [...new Set([origin, ...pages.filter((each) => each.startsWith('http'))])], notes: notes.flat() };
}
