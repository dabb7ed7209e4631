/** Readable names for requests: from the GraphQL operation, the procedure, the action of a form, or else the route. */
import { parseJson, percentDecode } from '../../base/core/index.ts';
import { isSafeMethod } from '../wire/index.ts';
import { headerOf, pathnameOf, type RequestMessage } from './entry.ts';
import { isActionWord, nameFromPath } from './route-words/endpoint-names.ts';
import { camelCase, isSecretName, singular, splitPath, splitWords } from './route-words/words.ts';
import { isVariable, looksGenerated } from './values/place.ts';
import { fieldsOf } from './values/request-values.ts';

const GRAPHQL = /(?:^\s*|\b(?:mutation|query)\b\s*(\w*)[^{]{0,2000})\{\s*(?:\w+\s*:\s*)?(\w+)\s*(?:[({}@,]|\s\w)/;
const ACTION_FIELDS = ['action', '_action', '@action', 'intent', 'cmd', 'do', 'op'];
const NEEDS_NO_PARENT = /\/((api|admin|auth|v\d+)\/\w+|(log|sign)(in|out|up)|register)$/;
export const MOST_WORDS = 6;
const MOST_SELECTORS = 2;
const LONGEST_QUOTE = 80;
/** Lightcone itself has saved this name for every request with a secret in its path. `Roles` numbers those requests. */
const SHARED_NAME = 'callSecretPath';

type Fields = ReadonlyMap<string, string>;

function graphqlNameOf(fields: Fields): string | undefined {
  // An upload has the request in a field of its form.
  const query = fields.get('query') ?? String(Object(parseJson(fields.get('operations') ?? '')).query ?? '');
  const [, operation, field] = GRAPHQL.exec(query.slice(0, 20_000)) ?? [];
  return fields.get('operationName') || operation || field;
}

function isGraphqlQuery(call: unknown): boolean {
  const {
    query,
    variables: _,
    operationName: _name,
    extensions: _extensions,
    ...others
  } = Object(call) as { readonly [field: string]: unknown };
  return (
    typeof query === 'string' && Object.keys(others).length === 0 && GRAPHQL.test(query.slice(0, 20_000)) && !/\bmutation\b/.test(query)
  );
}

/** Whether the request means to change nothing: by its method, or as queries of GraphQL. */
export const isReading = ({ method, body }: RequestMessage): boolean =>
  isSafeMethod(method) || (body.includes('"query"') && [parseJson(body)].flat().every(isGraphqlQuery));

/** Undefined for a request whose route says what it does. `actions` has the names of server actions by their ids. */
export function procedureOf(request: RequestMessage, actions: Fields = new Map()): string | undefined {
  const fields = fieldsOf(request);
  const last = percentDecode(splitPath(pathnameOf(request.path)).at(-1) ?? '');
  const actionId = headerOf(request, 'next-action') ?? /\$ACTION_ID_(\w+)/.exec(request.body)?.[1];
  if (actionId !== undefined) return actions.get(actionId) ?? `${isVariable(last) ? 'page' : last || 'page'} action`;
  const isDotted = /^[a-z]\w*(\.[a-z]\w*)+(,|$)/i.test(last) && !/\.(php|json|html?|xml|js|cgi|pl|aspx?|jsp|do|data)$/.test(last);
  return (
    graphqlNameOf(fields) ??
    (request.path.includes('livewire') ? /"method":"\W?(\w+)"/.exec(request.body)?.[1] : undefined) ??
    (fields.has('jsonrpc') ? fields.get('method') : undefined) ??
    /\/t?rpc\/([A-Za-z][A-Za-z_./-]*)/.exec(request.path)?.[1] ??
    (isDotted && /GET|POST/.test(request.method) ? last : undefined) ??
    /\?\/(\w+)/.exec(request.path)?.[1]
  );
}

/** The path with `{}` for its parameters. A word that follows a plural, and is no action, may be the slug of an item. */
export function routeOf(request: RequestMessage, method = request.method): string {
  const segments = splitPath(percentDecode(/[?&]rest_route=([^&]*)/.exec(request.path)?.[1] ?? pathnameOf(request.path)));
  const isPlural = (word = ''): boolean => singular(word) !== word;
  const isParameter = (segment: string, i: number): boolean => {
    const mayBeSlug = isPlural(segments[i - 1]) && !isPlural(segment) && !isActionWord(splitWords(segment)[0] ?? '');
    return isVariable(segment) || /[@{]/.test(segment) || (mayBeSlug && (i < segments.length - 1 || /PUT|PATCH|DELETE/.test(method)));
  };
  return `/${segments.map((segment, i) => (isParameter(segment, i) ? '{}' : segment.replace(/\.[a-z]{2,4}$/, ''))).join('/')}`;
}

/** A single word says too little, as `email` does for `/sign-in/email`. */
function nameOfRoute(method: string, path: string): string {
  const route =
    method === 'POST' ? { method: path.endsWith('{}') ? 'PUT' : method, path: path.replace(/(?<=s)\/new$/, '') } : { method, path };
  const name = nameFromPath(route, 0, false);
  return splitWords(name).length > 1 || NEEDS_NO_PARENT.test(path) ? name : nameFromPath(route, 1, false);
}

/** The fields that tell requests to one path apart, such as `table=alias`: plain words in the query, and the action of a form. */
export function selectorsOf(request: RequestMessage): readonly string[] {
  const query = new URLSearchParams(request.path.slice(pathnameOf(request.path).length));
  const isSelector = (name: string): boolean => query.has(name) || /(^|_)(action|operation)$/.test(name);
  return [...fieldsOf(request)]
    .filter(([name, value]) => isSelector(name) && !isSecretName(name) && /^[a-z_/-]{1,20}$/.test(value) && !looksGenerated(value))
    .slice(0, MOST_SELECTORS)
    .map(([name, value]) => `${name}=${value}`);
}

/** Requests of the same kind get the same name. Existing files rely on these rules: new rules belong in `NewNames`. */
export function nameOfRequest(request: RequestMessage, actions?: Fields): string {
  const fields = fieldsOf(request);
  const override = (fields.get('_method') ?? headerOf(request, 'x-http-method-override'))?.toUpperCase();
  const method = override !== undefined && /^(PUT|PATCH|DELETE)$/.test(override) ? override : request.method;
  const path = routeOf(request, method);
  const action = ACTION_FIELDS.map((name) => fields.get(name) ?? '').find((value) => /^[a-z][a-z_.-]{1,40}$/i.test(value));
  const controller = /^([a-z]{1,40}?)(Controller)?$/i.exec(fields.get('controller') ?? '')?.[1];
  const subject = controller ?? singular(splitPath(path).findLast((segment) => !/^(\{\}|index|api|.*ajax)$/.test(segment)) ?? '');
  const name =
    procedureOf(request, actions) ??
    (action && (splitWords(action).length > 1 || action.includes(subject) ? action : `${action} ${subject}`)) ??
    nameOfRoute(method, path);
  return camelCase(splitWords(name).slice(0, MOST_WORDS));
}

/** Checks the names of a file's entries, which a user may have edited. The result continues a sentence that begins with the file. */
export function describeUnusableName(names: readonly unknown[], placeOf: (index: number) => string): string | null {
  const indexes = new Map<string, number>();
  for (const [index, name] of names.entries()) {
    if (name === undefined || name === SHARED_NAME) continue;
    const describe = (rest: string): string => `has the name ${JSON.stringify(name).slice(0, LONGEST_QUOTE)} in ${placeOf(index)}${rest}`;
    if (typeof name !== 'string' || !/^[A-Za-z]\w*$/.test(name))
      return describe(': use only ASCII letters, digits and _, and begin with a letter, as in "payOrder"');
    if (name in Object.prototype) return describe(', which JavaScript reserves: choose another name');
    const earlier = indexes.get(name);
    if (earlier !== undefined) return describe(` and in ${placeOf(earlier)}: give each request its own name`);
    indexes.set(name, index);
  }
  return null;
}
