/** Reads a HAR file as a source of endpoints. Its secrets are dropped here, so that no later step can copy one. */
import { isObject } from '../../../core/index.ts';
import { fileError } from '../../../input-file/index.ts';
import {
  camelCase,
  flatten,
  isCsrfName,
  isSecretName,
  namedSegments,
  nameEndpoints,
  singular,
  splitPath,
  splitWords,
} from '../../../route-words/index.ts';
import { type Json, listScalars, type Path } from '../source/json.ts';
import type { ApiSource, Endpoint, Link, Parameter, Shape, TokenHeader } from '../source/source.ts';
import { type RecordedCall, readCalls } from './entries.ts';
import { Secrets } from './secrets.ts';

const MAX_DEPTH = 6;
const MAX_ORIGINS = 20;
/** From this length, two equal ids are no coincidence. */
const UNIQUE_LENGTH = 8;
/** The headers that a browser or a tracer adds. */
const AMBIENT_HEADER =
  /^(:|sec-|accept|content-|x-forwarded|x-b3|x-datadog|if-)|^(host|connection|origin|referer|user-agent|cache-control|pragma|priority|dnt|te|upgrade-insecure-requests|traceparent|tracestate|baggage|sentry-trace|x-requested-with)$/;
const HEADER_NAME = /^[\w-]+$/;
const GRAPHQL = /^\s*(?:(?:mutation|query)\b\s*(\w*)[^{]*)?\{\s*(\w+)/;

/** Words, perhaps with a small number, as in the name of a choice; a date or a time; a number; a media type or a locale. */
const PLAIN_TEXT = /^[\p{L} _./+-]{0,40}(\b\d{1,3})?$|^-?\d{1,7}(\.\d+)?$|^\d{4}-\d\d-\d\d[\dT :.Z+-]*$|^\d\d:\d\d(:\d\d)?$/u;
const MAX_PLAIN_NUMBER = 10_000_000;

/** A secret may stand under any name, so only values of these forms are copied. Others are made up. */
function isPlain(value: string | number | boolean): boolean {
  if (typeof value === 'string') return PLAIN_TEXT.test(value) || GRAPHQL.test(value.slice(0, 2000));
  return typeof value === 'boolean' || Math.abs(value) < MAX_PLAIN_NUMBER;
}

const looksLikeId = (segment: string): boolean => /^\d+$|^(?=.*\d)[\w-]{16,}$/.test(segment);
const isIdName = (name: string): boolean => /^(ids?|uuids?|slugs?)$/.test(splitWords(name).at(-1) ?? '');

/** A value in an answer. */
interface Origin {
  /** The index of the endpoint. */
  readonly index: number;
  readonly path: Path;
  readonly isCreated: boolean;
  /** The names around the value: of the route, and of the fields that lead to it. */
  readonly context: string;
}

function readGraphqlName(body: RecordedCall['body']): string {
  const query = isObject(body?.value) ? body.value.query : undefined;
  const [, operation, field] = GRAPHQL.exec(typeof query === 'string' ? query.slice(0, 2000) : '') ?? [];
  return field === undefined ? '' : camelCase(splitWords(operation || field));
}

class Reader {
  readonly endpoints: Endpoint[] = [];
  readonly #secrets: Secrets;
  readonly #origins = new Map<string, Origin[]>();
  readonly #indexes = new Map<string, number>();

  constructor(secrets: Secrets) {
    this.#secrets = secrets;
  }

  /** Small numbers are the ids of many things, so the name has to fit as well. A create is a better origin than a list. */
  #findLink(value: string, name: string): Link | undefined {
    const noun = singular(flatten(name).replace(/(ids?|uuids?|slugs?)$/, '')).replace(/y$/, '');
    const fitsName = ({ context }: Origin): boolean => noun !== '' && context.includes(noun);
    const candidates = (this.#origins.get(value) ?? []).filter((origin) => value.length >= UNIQUE_LENGTH || fitsName(origin));
    const rate = (origin: Origin): number => Number(fitsName(origin)) + 2 * Number(origin.isCreated) - origin.path.length / 10;
    const [best] = candidates.toSorted((a, b) => rate(b) - rate(a));
    return best === undefined ? undefined : { endpoint: String(best.index), path: best.path };
  }

  #readScalar(name: string, value: string | number | boolean): Shape {
    const type = typeof value as 'string' | 'number' | 'boolean';
    const text = String(value);
    // An address is personal, and the workflow has accounts of its own.
    if (/[^\s@]@[^\s@]+\.\w/.test(text)) return /\s/.test(text) ? { type } : { type, format: 'email' };
    const isSecret = type !== 'boolean' && (isSecretName(name) || this.#secrets.isIn(text));
    const mayLink = (isIdName(name) || isSecret || text.length >= UNIQUE_LENGTH) && !isCsrfName(name);
    return { type, link: mayLink ? this.#findLink(text, name) : undefined, example: isSecret || !isPlain(value) ? undefined : value };
  }

  #readShape(name: string, value: unknown, depth: number): Shape {
    if (value === null || value === undefined || depth > MAX_DEPTH) return { type: 'unknown' };
    if (Array.isArray(value))
      return { type: 'array', items: this.#readShape(name, value[0], depth + 1), example: value.length === 0 ? [] : undefined };
    if (!isObject(value)) return this.#readScalar(name, value as string | number | boolean);
    const fields = Object.entries(value).filter(([key, field]) => field !== null && !key.includes('@') && !this.#secrets.isInName(key));
    // In a pair such as { name: 'api_key', value }, the first field names the second.
    const pairName = [value.key, value.name].find((one) => typeof one === 'string' && isSecretName(one)) as string | undefined;
    // All that is inside a secret is secret, and a bare `id` is that of the object around it.
    const nameOf = (key: string): string => (isSecretName(name) ? name : key === 'id' ? `${name}Id` : (key === 'value' && pairName) || key);
    const properties = fields.map(([key, field]) => ({ name: key, shape: this.#readShape(nameOf(key), field, depth + 1), required: true }));
    return { type: 'object', properties };
  }

  #readBody({ body }: RecordedCall): Endpoint['body'] {
    if (body === null) return null;
    const shape = this.#readShape('', body.value, 0);
    const properties = shape.properties?.map((one) => (body.files.includes(one.name) ? { ...one, shape: { type: 'file' as const } } : one));
    return { encoding: body.encoding, shape: { ...shape, properties } };
  }

  #readPath({ url }: RecordedCall): { readonly path: string; readonly parameters: Parameter[] } {
    const parameters: Parameter[] = [];
    let noun: string[] = [];
    const segments = splitPath(url.pathname.replace(/;[^/]*/g, '')).map((segment, index) => {
      const followsTokenRoute = /verif|confirm|reset|token|activat/.test(noun.join('')) && /\d|[^-]{16}/.test(segment);
      const link = this.#findLink(segment, camelCase([...noun, 'id']));
      const isSecret = followsTokenRoute || (this.#secrets.isInName(segment) && !/^\d{1,5}$/.test(segment));
      const isAddress = /@|%40/.test(segment);
      if (!isSecret && !isAddress && link === undefined && !looksLikeId(segment)) {
        noun = splitWords(segment).map(singular);
        return segment;
      }
      const stem = isAddress ? 'userEmail' : isSecret && link === undefined ? 'token' : camelCase([...noun, 'id']);
      const name = parameters.some((other) => other.name === stem) ? `${stem}${index}` : stem;
      // A long id may be the key to something.
      const example = /^\d{1,5}$/.test(segment) && !isSecret ? segment : undefined;
      parameters.push({ name, place: 'path', required: true, shape: { type: 'string', link, example } });
      return `{${name}}`;
    });
    return { path: `/${segments.join('/')}${url.pathname.endsWith('/') && segments.length > 0 ? '/' : ''}`, parameters };
  }

  #readEndpoint(call: RecordedCall): Endpoint {
    const { path, parameters } = this.#readPath(call);
    for (const [name, value] of new Map(call.url.searchParams))
      if (!/^(_|t|ts|utm_.*)$/.test(name) && !this.#secrets.isInName(name))
        parameters.push({ name, place: 'query', required: true, shape: this.#readScalar(name, value) });
    for (const [name, value] of call.headers)
      if (!AMBIENT_HEADER.test(name) && !isSecretName(name) && HEADER_NAME.test(name))
        parameters.push({ name, place: 'header', required: true, shape: this.#readScalar(name, value) });
    return { name: readGraphqlName(call.body), method: call.method, path, summary: '', parameters, body: this.#readBody(call) };
  }

  add(call: RecordedCall): void {
    const endpoint = this.#readEndpoint(call);
    const route = `${endpoint.method} ${endpoint.path} ${endpoint.name}`;
    const index = this.#indexes.get(route) ?? this.endpoints.push(endpoint) - 1;
    this.#indexes.set(route, index);
    // An answer that repeats a value of its request is not where the value came from.
    const sent = listScalars(call.body?.value).filter(({ key }) => isIdName(key) && key !== 'slug');
    for (const { path, key, value } of listScalars(call.answer)) {
      if (!isIdName(key) && !isSecretName(key) && !/^(code|key|number)$/.test(key)) continue;
      if (path.some((step) => typeof step === 'string' && this.#secrets.isInName(step))) continue;
      const known = this.#origins.get(String(value)) ?? [];
      const isRepeated = sent.some((one) => one.key === key && one.value === value);
      const isCreated = call.method === 'POST' && known.every((origin) => !origin.isCreated || String(value).length < UNIQUE_LENGTH);
      const context = flatten([endpoint.name || namedSegments(endpoint.path).at(-1), ...path].join(' '));
      if (!isRepeated && (known.length < MAX_ORIGINS || isCreated))
        this.#origins.set(String(value), [...known.slice(0, MAX_ORIGINS), { index, path, isCreated, context }]);
    }
  }
}

function listTokenHeaders(calls: readonly RecordedCall[]): TokenHeader[] {
  const carriesToken = (name: string): boolean => isSecretName(name) && name !== 'cookie' && !isCsrfName(name) && HEADER_NAME.test(name);
  const headers = calls.flatMap((call) => [...call.headers]).filter(([name]) => carriesToken(name));
  const found = headers.map(([name, value]) => ({ name, prefix: /^(Bearer|Token|JWT|ApiKey) /i.exec(value)?.[0] ?? '' }));
  return [...new Map(found.map((header) => [header.name + header.prefix, header])).values()];
}

/** Replaces the indexes in links by the names that the endpoints have got. */
function nameLinks(endpoints: readonly Endpoint[]): Endpoint[] {
  const revive = (key: string, value: unknown): unknown =>
    key === 'link' && isObject(value) ? { ...value, endpoint: endpoints[Number(value.endpoint)]?.name } : (value as Json);
  return JSON.parse(JSON.stringify(endpoints), revive) as Endpoint[];
}

/** Throws LC_FILE. */
export function readRecording(path: string): ApiSource {
  const { calls, all, notes } = readCalls(path);
  const reader = new Reader(new Secrets(all));
  for (const call of calls) reader.add(call);
  if (reader.endpoints.length === 0) throw fileError(path, 'has no successful API call: record while you use the application');
  return {
    kind: 'recording',
    location: path,
    basePaths: [''],
    tokenHeaders: listTokenHeaders(calls),
    csrfHeader: calls.flatMap(({ headers }) => [...headers.keys()]).find((name) => isCsrfName(name) && HEADER_NAME.test(name)),
    endpoints: nameLinks(nameEndpoints(reader.endpoints)),
    notes,
  };
}
