/** Finds the prefix under which the service really has the source's routes. */
import { text } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import { concernsAccount, hasPathParameter, resetsService } from './roles.ts';
import type { Trial } from './trial.ts';

const USUAL = ['', '/api', '/api/v1', '/v1'];
const PROBES = 4;

/** A service may demand a login before it looks at the route, and may answer every GET with its front end. */
function score({ status, headers }: Answer): number {
  if (status === null || status === 404 || status === 405) return 0;
  if (status === 200 && headers.get('content-type')?.includes('html')) return 0;
  return status === 401 || status === 403 || status >= 500 ? 1 : 2;
}

export async function findBasePath(trial: Trial): Promise<string> {
  const { endpoints, basePaths, kind } = trial.source;
  if (kind === 'recording') return '';
  const usable = endpoints.filter((endpoint) => !resetsService(endpoint) && endpoint.path !== '/' && !/health|status/.test(endpoint.path));
  const plain = usable.filter((endpoint) => !hasPathParameter(endpoint));
  const reads = plain.filter((endpoint) => endpoint.method === 'GET' && !concernsAccount(endpoint));
  const posts = plain.filter(({ method }) => method === 'POST');
  const probes = [...new Set([...reads.slice(0, 2), ...posts.slice(0, 2), ...usable])].slice(0, PROBES);
  let best = { basePath: basePaths[0] ?? '', total: 0 };
  for (const basePath of new Set([...basePaths, ...USUAL])) {
    const scores: number[] = [];
    for (const { method, path } of probes) {
      const target = text(basePath + path.replace(/\{[^{}]*\}/g, '0'));
      scores.push(score((await trial.send({ actor: null, method, target, headers: [], body: null })).answer));
    }
    const total = scores.reduce((sum, one) => sum + one, 0);
    if (total > best.total) best = { basePath, total };
    if (!scores.includes(0) && scores.includes(2)) break;
  }
  return best.basePath;
}
