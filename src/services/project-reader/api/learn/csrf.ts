/** Finds out where a service hands out CSRF tokens. */
import { isCsrfName } from '../../../recording/index.ts';
import { ACCOUNT, type Expression, reference, text } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import type { Call, Capture, Step } from '../workflow/workflow.ts';
import { findAccessToken, findCsrfToken } from './answers.ts';
import { concernsAccount, hasPathParameter, isLogin, listFields, resetsService } from './roles.ts';
import type { Trial } from './trial.ts';

export const CSRF_TOKEN = reference(ACCOUNT, 'csrfToken');
const DJANGO_COOKIE = 'csrftoken';

const PAGE_PATTERNS = [
  `name=["'](?:[\\w-]*(?:csrf|CSRF|xsrf)[\\w-]*|_token)["'][^>]*?(?:value|content)=["']([^"']+)`,
  `value=["']([^"']+)["'][^>]*?name=["'](?:[\\w-]*(?:csrf|CSRF|xsrf)[\\w-]*|_token)["']`,
];

/** What keeps the token of an answer, and then sends it with each request. Null if the answer has none. */
export function captureCsrfToken(trial: Trial, answer: Answer, isTokenRoute = false): { captures: Capture[]; steps: Step[] } | null {
  const { tokenHeaders } = trial.source;
  const cookies = answer.headers.getSetCookie().map((cookie) => cookie.split('=')[0] as string);
  // `_csrf` holds the secret from which tokens are made.
  const cookie = cookies.find((name) => isCsrfName(name) && name !== '_csrf');
  const usual = cookie === DJANGO_COOKIE ? 'x-csrftoken' : /xsrf/i.test(cookie ?? '') ? 'x-xsrf-token' : 'x-csrf-token';
  const name = tokenHeaders.find((header) => isCsrfName(header.name))?.name ?? usual;
  const send: Step = { kind: 'header', account: reference(ACCOUNT), name, value: CSRF_TOKEN };
  const inBody = findCsrfToken(answer.body) ?? (isTokenRoute ? findAccessToken(answer.body) : undefined);
  if (inBody !== undefined) return { captures: [{ into: CSRF_TOKEN, from: 'body', path: inBody.path }], steps: [send] };
  const header = [...answer.headers.keys()].find(isCsrfName);
  if (header !== undefined) return { captures: [{ into: CSRF_TOKEN, from: 'header', name: header, pattern: '(.+)' }], steps: [send] };
  const pattern = answer.body === undefined ? PAGE_PATTERNS.find((candidate) => new RegExp(candidate).test(answer.text)) : undefined;
  if (pattern !== undefined) return { captures: [{ into: CSRF_TOKEN, from: 'page', pattern }], steps: [send] };
  if (cookie === undefined) return null;
  const value: Expression = { kind: 'cookie', name: cookie };
  return { captures: [], steps: [{ kind: 'set', into: CSRF_TOKEN, value }, send] };
}

async function demandsToken(trial: Trial): Promise<boolean> {
  const { endpoints } = trial.source;
  if (endpoints.some((endpoint) => isCsrfName(endpoint.path) || listFields(endpoint).some(({ name }) => isCsrfName(name)))) return true;
  // The check of the token comes before the routes, and a real route may crash on an empty body.
  const { answer } = await trial.send({
    actor: null,
    method: 'POST',
    target: text(`${trial.basePath}/no-such-route`),
    headers: [],
    body: null,
  });
  return answer.status === 419 || (!answer.ok && /csrf|xsrf/i.test(answer.text));
}

/** The steps with which the account's client gets a token. Empty if the service needs none, or hands it out only at the login. */
export async function learnCsrfSteps(trial: Trial): Promise<Step[]> {
  if (!(await demandsToken(trial))) return [];
  const { source, basePath } = trial;
  const reads = source.endpoints.filter(
    (one) => one.method === 'GET' && !hasPathParameter(one) && !concernsAccount(one) && !resetsService(one),
  );
  const described = [...reads.filter(({ path }) => isCsrfName(path)), ...source.endpoints.filter(isLogin), ...reads.slice(0, 3)];
  const paths = [
    ...described.map(({ path, basePaths }) => (basePaths?.[0] ?? basePath) + path),
    '/',
    `${basePath}/csrf-token`,
    `${basePath}/csrf`,
    '/login',
  ];
  for (const path of new Set(paths)) {
    const call: Call = { actor: reference(ACCOUNT), method: 'GET', target: text(path), headers: [], body: null };
    const answer = await trial.interpreter.send(call, trial.createScope());
    const found = answer.ok ? captureCsrfToken(trial, answer, isCsrfName(path)) : null;
    if (found !== null) return [{ kind: 'call', call, captures: found.captures }, ...found.steps];
  }
  return [];
}
