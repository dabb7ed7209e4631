/** Short, unique names for endpoints. They become the names of operations, and so appear in findings. */
import type { Endpoint } from './source.ts';
import { camelCase, claimName, isParameter, namedSegments, singular, splitPath, splitWords } from './words.ts';

const VERBS = { GET: 'get', POST: 'create', PUT: 'update', PATCH: 'update', DELETE: 'delete' };
const MAX_LENGTH = 32;

type Unnamed = Pick<Endpoint, 'method' | 'path' | 'name'>;

function nameFromPath({ method, path }: Unnamed, segmentCount: number): string {
  const segments = namedSegments(path);
  const lastWords = splitWords(segments.at(-1) ?? 'root');
  const isPlural = singular(lastWords.at(-1) ?? '') !== lastWords.at(-1);
  const endsInParameter = isParameter(splitPath(path).at(-1) ?? '');
  const followsParameter = !endsInParameter && isParameter(splitPath(path).at(-2) ?? '');
  const parents = segments
    .slice(-segmentCount - (followsParameter && !isPlural ? 1 : 0), -1)
    .flatMap(splitWords)
    .map(singular);
  if (method === 'GET' && isPlural && !endsInParameter) return camelCase(['list', ...parents, ...lastWords]);
  if (method === 'POST' && !isPlural) return camelCase([...parents, ...lastWords]);
  return camelCase([VERBS[method], ...parents, ...lastWords.map(singular)]);
}

/** The names that an endpoint could have, the best first. Generated ids such as `UsersController_create_v1` are not used. */
function proposeNames(endpoint: Unnamed): string[] {
  const isWritten = /^[a-z][A-Za-z-]+$/.test(endpoint.name) && endpoint.name.length <= MAX_LENGTH;
  const fromPath = [1, 2, 3].map((segmentCount) => nameFromPath(endpoint, segmentCount));
  const withMethod = camelCase([endpoint.method.toLowerCase(), ...splitWords(fromPath[0] ?? '').slice(1)]);
  return [...(isWritten ? [camelCase(splitWords(endpoint.name))] : []), ...fromPath, withMethod];
}

/** The `name` of each given endpoint is its operation id, or empty. */
export function nameEndpoints<Given extends Unnamed>(endpoints: readonly Given[]): Given[] {
  const taken = new Set<string>();
  return endpoints.map((endpoint) => {
    const names = proposeNames(endpoint);
    const name = names.find((proposed) => !taken.has(proposed)) ?? (names[0] as string);
    return { ...endpoint, name: claimName(name, taken) };
  });
}
