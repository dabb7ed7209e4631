/** Short, unique names for endpoints. They become the names of operations, and so appear in findings. */
import { camelCase, claimName, isParameter, namedSegments, singular, splitPath, splitWords } from './words.ts';

const VERBS: { readonly [method: string]: string } = { GET: 'get', POST: 'create', PUT: 'update', PATCH: 'update', DELETE: 'delete' };
const ACTION =
  /^(create|add|update|edit|delete|remove|get|set|approve|reject|accept|decline|cancel|resolve|refresh|forgot|reset|verify|confirm|send|resend|change|toggle|assign|apply|upload|import|publish|archive|restore|complete|close|join|leave|pay|(un)?follow|(un)?like|(un)?block|register|request|read|clear)$/;
const MAX_LENGTH = 32;

interface Unnamed {
  readonly method: string;
  /** With its parameters in braces. */
  readonly path: string;
  readonly name: string;
}

export const isActionWord = (word: string): boolean => ACTION.test(word);

/** `parentCount`: how many segments before the last go into the name. `hasItems`: other paths continue this one with a parameter. */
export function nameFromPath({ method, path }: Omit<Unnamed, 'name'>, parentCount: number, hasItems: boolean): string {
  const segments = namedSegments(path);
  const [first = 'root', ...rest] = splitWords(segments.at(-1) ?? '');
  const words = [first, ...rest];
  const isCollection = hasItems || singular(words.at(-1) as string) !== words.at(-1);
  const endsInParameter = isParameter(splitPath(path).at(-1) ?? '');
  const isAction = ACTION.test(first) && !hasItems;
  const followsAction = ACTION.test(segments.at(-2) ?? '');
  const needsObject =
    rest.length === 0 && !isCollection && (followsAction || isParameter(path) || (isAction && !/^auth/.test(segments.at(-2) ?? '')));
  const parents = segments
    .slice(-1 - parentCount - Number(needsObject && !endsInParameter), -1)
    .flatMap(splitWords)
    .map(singular);
  const undoes = method === 'DELETE' && !/^(delete|remove|clear|cancel|un)/.test(first);
  if (isAction && !undoes) return camelCase([first, ...parents, ...rest]);
  if (method === 'GET' && isCollection && !endsInParameter) return camelCase(['list', ...parents, ...words]);
  if (method === 'POST' && !isCollection) return camelCase([...parents, ...words]);
  return camelCase([VERBS[method] ?? method.toLowerCase(), ...parents, ...words.map(singular)]);
}

/** The names that an endpoint could have, the best first. Generated ids such as `UsersController_create_v1` are not used. */
function proposeNames(endpoint: Unnamed, hasItems: boolean): string[] {
  const isWritten = /^[a-z][A-Za-z-]+$/.test(endpoint.name) && endpoint.name.length <= MAX_LENGTH;
  const fromPath = [0, 1, 2].map((parentCount) => nameFromPath(endpoint, parentCount, hasItems));
  const withMethod = camelCase([endpoint.method.toLowerCase(), ...splitWords(fromPath[0] ?? '').slice(1)]);
  return [...(isWritten ? [camelCase(splitWords(endpoint.name))] : []), ...fromPath, withMethod];
}

/** The `name` of each given endpoint is its operation id, or empty. */
export function nameEndpoints<Given extends Unnamed>(endpoints: readonly Given[]): Given[] {
  const taken = new Set<string>();
  const collections = new Set(endpoints.flatMap(({ path }) => /^(.*)\/\{[^/]*\}\/?$/.exec(path)?.[1] ?? []));
  return endpoints.map((endpoint) => {
    const names = proposeNames(endpoint, collections.has(endpoint.path.replace(/\/$/, '')));
    const name = names.find((proposed) => !taken.has(proposed)) ?? (names[0] as string);
    return { ...endpoint, name: claimName(name, taken) };
  });
}
