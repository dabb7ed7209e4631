/** The API calls among the entries of a HAR file. Any field of an entry may be missing or of another type. */
import { parseJson } from '../../../core/index.ts';
import { fileError, MEGABYTE, readInputFile } from '../../../input-file/index.ts';
import { asArray, asObject, asString, type Fields, type Json } from '../source/json.ts';
import { type Encoding, METHODS, type Method } from '../source/source.ts';

export interface RecordedCall {
  readonly method: Method;
  readonly url: URL;
  /** By name in lower case. */
  readonly headers: ReadonlyMap<string, string>;
  /** `files` are the names of the fields that had a file. */
  readonly body: { readonly encoding: Encoding; readonly value: Json; readonly files: readonly string[] } | null;
  /** False if the body has another format than those. */
  readonly isReplayable: boolean;
  readonly status: number;
  /** With the cookies of both directions as `set-cookie`. */
  readonly responseHeaders: readonly (readonly [string, string])[];
  readonly responseType: string;
  /** Undefined unless the response is JSON. */
  readonly answer: Json | undefined;
}

const MAX_BYTES = 200 * MEGABYTE;
const ASSET =
  /\.(m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|otf|mp[34]|webm|wasm|webmanifest)$|^\/(socket\.io|_next|__|@vite|sockjs|cdn-cgi)/i;
const MULTIPART_FIELD = /; name="([^"]*)"(; filename=)?[^\r\n]*\r\n(?:[^\r\n]+\r\n)*\r\n(.*?)\r\n--/gs;

const readPairs = (list: unknown): [string, string][] =>
  asArray(list).map((pair) => [asString(asObject(pair).name), asString(asObject(pair).value)]);
const readHeaders = (list: unknown): [string, string][] => readPairs(list).map(([name, value]) => [name.toLowerCase(), value]);

function readMultipart(postData: Fields): NonNullable<RecordedCall['body']> {
  const inText = [...asString(postData.text).matchAll(MULTIPART_FIELD)].map(([, name = '', file, value = '']) => ({
    name,
    isFile: file !== undefined,
    value,
  }));
  const inParams = asArray(postData.params)
    .map(asObject)
    .map(({ name, fileName, value }) => ({
      name: asString(name),
      isFile: fileName !== undefined || value === '(binary)',
      value: asString(value),
    }));
  const fields = inText.length > 0 ? inText : inParams;
  const value = Object.fromEntries(fields.map((field) => [field.name, field.isFile ? '' : field.value]));
  return { encoding: 'multipart', value, files: fields.filter(({ isFile }) => isFile).map(({ name }) => name) };
}

function readBody(postData: Fields): RecordedCall['body'] | 'unreadable' {
  const [type, text] = [asString(postData.mimeType), asString(postData.text)];
  if (type.includes('multipart')) return readMultipart(postData);
  if (type.includes('urlencoded'))
    return { encoding: 'form', value: Object.fromEntries(text === '' ? readPairs(postData.params) : new URLSearchParams(text)), files: [] };
  if (text === '') return null;
  const value = parseJson(text);
  return typeof value === 'object' && value !== null ? { encoding: 'json', value: value as Json, files: [] } : 'unreadable';
}

function readEntry(entry: unknown): RecordedCall | null {
  const [request, response] = [asObject(asObject(entry).request), asObject(asObject(entry).response)];
  const method = METHODS.find((known) => known === asString(request.method).toUpperCase());
  const address = asString(request.url);
  if (method === undefined || !/^https?:/.test(address) || !URL.canParse(address)) return null;
  const content = asObject(response.content);
  const responseType = asString(content.mimeType);
  const text = responseType.includes('json') ? asString(content.text) : '';
  const headers = new Map(readHeaders(request.headers));
  const postData = asObject(request.postData);
  const body = readBody({ ...postData, mimeType: asString(postData.mimeType) || headers.get('content-type') });
  const cookies = [...readPairs(request.cookies), ...readPairs(response.cookies)];
  return {
    method,
    url: new URL(address),
    headers,
    body: body === 'unreadable' ? null : body,
    isReplayable: body !== 'unreadable',
    status: typeof response.status === 'number' ? response.status : 0,
    responseHeaders: [...readHeaders(response.headers), ...cookies.map(([name, value]) => ['set-cookie', `${name}=${value}`] as const)],
    responseType,
    answer: parseJson(content.encoding === 'base64' ? Buffer.from(text, 'base64').toString() : text) as Json | undefined,
  };
}

/** HAR 1.2 leaves the sorting to the reader. */
function sortByStart(entries: readonly unknown[]): readonly unknown[] {
  const startOf = (entry: unknown): number => Date.parse(asString(asObject(entry).startedDateTime));
  return entries.some((entry) => Number.isNaN(startOf(entry))) ? entries : entries.toSorted((a, b) => startOf(a) - startOf(b));
}

function isApiCall({ method, url, status, responseType }: RecordedCall): boolean {
  if (status < 200 || status >= 400 || ASSET.test(url.pathname)) return false;
  return (
    method !== 'GET' || responseType.includes('json') || (/verif|confirm|activat/i.test(url.pathname) && !responseType.includes('html'))
  );
}

/** The last two labels of the host, which the parts of one application share. */
const siteOf = ({ hostname }: URL): string =>
  /^(localhost|127\.0\.0\.1|\[::1\])$/.test(hostname) ? 'localhost' : hostname.split('.').slice(-2).join('.');

/** The origin with most routes, on the site of the recorded page if that has any write. Writes and JSON answers count more. */
function chooseOrigin(calls: readonly RecordedCall[], page: RecordedCall | undefined): string | undefined {
  const onSite = calls.filter(({ url }) => page !== undefined && siteOf(url) === siteOf(page.url));
  const candidates = onSite.some(({ method }) => method !== 'GET') ? onSite : calls;
  const routes = new Map(candidates.map((call) => [`${call.method} ${call.url.origin}${call.url.pathname}`, call]));
  const scores = new Map<string, number>();
  for (const { url, method, answer } of routes.values())
    scores.set(url.origin, (scores.get(url.origin) ?? 0) + 1 + Number(method !== 'GET') + Number(answer !== undefined));
  return [...scores].sort((a, b) => b[1] - a[1])[0]?.[0];
}

/** `calls` are the successful API calls of the service, in order. `all` has every request, for the search for secrets. Throws LC_FILE. */
export function readCalls(path: string): { readonly calls: RecordedCall[]; readonly all: RecordedCall[]; readonly notes: string[] } {
  // The parser's own message would quote the file, and so perhaps a secret.
  const har = parseJson(readInputFile(path, MAX_BYTES, 'record a shorter session'));
  if (har === undefined) throw fileError(path, 'is not JSON, or is cut off: export the HAR file again');
  const { entries } = asObject(asObject(har).log);
  if (!Array.isArray(entries)) throw fileError(path, 'is no HAR file: it has no `log.entries`');
  const all = sortByStart(entries).flatMap((entry) => readEntry(entry) ?? []);
  const api = all.filter(isApiCall);
  const page = all.find(({ responseType }) => responseType.includes('html'));
  const origin = chooseOrigin(api, page);
  const own = api.filter(({ url }) => url.origin === origin);
  const others = [...new Set(api.filter(({ url }) => url.origin !== origin).map(({ url }) => url.host))];
  const unreadable = own.filter(({ isReplayable }) => !isReplayable).length;
  const notes = [
    ...(others.length === 0 ? [] : [`The calls to ${origin} were used, and those to ${others.slice(0, 5).join(', ')} left out.`]),
    ...(unreadable === 0 ? [] : [`Calls whose body is neither JSON nor a form were left out (${unreadable}).`]),
  ];
  return { calls: own.filter(({ isReplayable }) => isReplayable), all, notes };
}
