/** Finds the prefix under which the service really has the source's routes. */
import type { ApiSource, Endpoint } from '../source/source.ts';
import { literal, text } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import { concernsAccount, hasPathParameter, isLogin, resetsService, usesOtherProvider } from './roles.ts';
import type { Trial } from './trial.ts';

const USUAL = ['', '/api', '/api/v1', '/v1'];

/** A service may demand a login before it looks at the route, and may answer every GET with its front end. */
function score({ status, headers }: Answer): number {
  if (status === null || status === 404 || status === 405) return 0;
  if (status === 200 && headers.get('content-type')?.includes('html')) return 0;
  return status === 401 || status === 403 || status >= 500 ? 1 : 2;
}

export const listBasePaths = ({ basePaths }: ApiSource): string[] => [...new Set([...basePaths, ...USUAL])];

/** The candidates under which the probes fare best. */
async function keepBest(trial: Trial, candidates: readonly string[], probes: readonly Endpoint[]): Promise<readonly string[]> {
  const totals: number[] = [];
  for (const basePath of candidates) {
    const scores: number[] = [];
    for (const endpoint of probes) {
      const { method, path } = endpoint;
      const body = method === 'GET' ? null : ({ encoding: 'json', value: literal({}) } as const);
      const exchange = await trial.send({ actor: null, method, target: text(basePath + path), headers: [], body });
      if (exchange.answer.ok && method !== 'GET') trial.successfulProbes.set(endpoint, exchange);
      scores.push(score(exchange.answer));
    }
    if (!scores.includes(0) && scores.includes(2)) return [basePath];
    totals.push(scores.reduce((sum, one) => sum + one, 0));
  }
  return candidates.filter((_, index) => totals[index] === Math.max(...totals));
}

export async function findBasePath(trial: Trial): Promise<string> {
  const isPlain = (endpoint: Endpoint): boolean => !hasPathParameter(endpoint) && !resetsService(endpoint) && !usesOtherProvider(endpoint);
  const plain = trial.source.endpoints.filter(
    (endpoint) => isPlain(endpoint) && !endpoint.basePaths?.length && endpoint.path !== '/' && !/health|status/.test(endpoint.path),
  );
  const reads = plain.filter((endpoint) => endpoint.method === 'GET' && !concernsAccount(endpoint));
  // An empty body crashes some services, so it is sent only if the reads leave a doubt.
  const posts = [...plain.filter(isLogin), ...plain.filter(({ method }) => method === 'POST')];
  let candidates: readonly string[] = listBasePaths(trial.source);
  for (const probes of [reads.slice(0, 3), posts.slice(0, 1)])
    if (candidates.length > 1) candidates = await keepBest(trial, candidates, probes);
  return candidates[0] ?? '';
}
