/** Chooses the reading requests that only the whole replay sends. Their answers reveal a stale instance, cache or replica. */
import { contentTypeOf, pathnameOf } from '../entry.ts';
import { cookiesOf } from './cookies.ts';
import type { PlannedRequest } from './plan.ts';

const MOST_VIEWS_BETWEEN_WRITES = 12;
const ASSET_TYPE = /^(image|font|audio|video)\/|css|javascript|wasm|event-stream/;
const ASSET_PATH = /\.(ico|png|jpe?g|gif|svg|webp|css|m?js|map|woff2?|ttf|webmanifest)$/i;
/** Such a route describes the process that answers, so its answers differ between instances on purpose. */
const PROCESS_ROUTE = /^(\/api)?(\/v\d+)?\/(_?health(z|_?check)?|livez|readyz|ping|metrics|actuator|debug)(\/|$)/i;

/** On a private copy of a database, a request's URL or body may contain stored data, which must stay out of the recording. */
function mayRevealData({ entry: { request, lookedUpValues } }: PlannedRequest): boolean {
  const sent = `${request.path} ${request.body}`;
  return lookedUpValues !== undefined && (/\?| ./s.test(sent) || lookedUpValues.some((value) => /\D/.test(value) && sent.includes(value)));
}

/** Returns each different view once between two writes. An image counts only if a write has returned its address, as after an upload. */
export function findViews(all: readonly PlannedRequest[]): readonly PlannedRequest[] {
  const seen = new Set<string>();
  return all.filter((planned) => {
    const { request, response } = planned.entry;
    if (planned.isAction) seen.clear();
    const isUpload = [...planned.origins].some(([slot, [origin]]) => !/^(header|cookie)/.test(slot) && all[origin?.index ?? -1]?.isAction);
    const isAsset = !isUpload && (ASSET_TYPE.test(contentTypeOf(response)) || ASSET_PATH.test(pathnameOf(request.path)));
    if (planned.isAction || isAsset || response.status >= 500 || PROCESS_ROUTE.test(pathnameOf(request.path))) return false;
    const users = request.headers.filter(([name]) => /^(authorization|x-.*(user|tenant|key))/.test(name));
    const key = JSON.stringify([request.path, request.body, users, [...cookiesOf(request)]]);
    const isNew = !seen.has(key) && seen.size < MOST_VIEWS_BETWEEN_WRITES && !mayRevealData(planned);
    if (isNew) seen.add(key);
    return isNew;
  });
}
