/** The routes of the tests' requests. The framework's own pattern beats a guess from the path. */
import { bodyOf, listHeaders, type RequestMessage, routeOf } from '../../recording/index.ts';
import type { HttpRequest } from '../network/http-messages.ts';

export const messageOf = ({ method, path, headers, body }: HttpRequest): RequestMessage => ({
  method,
  origin: 'http://localhost',
  path,
  headers: listHeaders(headers),
  ...bodyOf(body),
});

const segmentsOf = (path: string): readonly string[] => path.split('/').filter((segment) => segment !== '');
const segmentsOfPath = (path: string): readonly string[] => segmentsOf(path.split('?', 1).join());

/** The path without its query, and with `{}` for each parameter. `matched` is the pattern of the framework. */
export function patternOf(request: RequestMessage, matched = '*'): string {
  const [given, known] = [segmentsOfPath(request.path), segmentsOf(matched)];
  // One handler may serve all procedures of tRPC or the like.
  const isUsable = known.length === given.length && !matched.includes('*') && !/\/t?rpc\//.test(matched);
  const guessed = segmentsOf(routeOf(request));
  // Express names the mount path of a router with its values.
  const isParameter = (segment: string, i: number): boolean =>
    isUsable ? known[i]?.includes(':') === true || (guessed[i] === '{}' && /\d/.test(segment)) : guessed[i] === '{}';
  return `/${given.map((segment, i) => (isParameter(segment, i) ? '{}' : segment)).join('/')}`;
}

export function matchesRoute(pattern: string, path: string): boolean {
  const [wanted, given] = [segmentsOf(pattern), segmentsOfPath(path)];
  return wanted.length === given.length && wanted.every((segment, i) => segment === '{}' || segment === given[i]);
}
