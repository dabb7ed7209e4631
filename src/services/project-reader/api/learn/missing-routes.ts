/** Finds the login and the registration of a service whose description leaves them out. */

import { claimName } from '../../../recording/index.ts';
import type { Endpoint } from '../source/source.ts';
import { literal, text } from '../workflow/expressions.ts';
import { createsAccount, isLogin, isRegistration } from './roles.ts';
import type { Trial } from './trial.ts';

const FOLDERS = ['', '/auth', '/users', '/user'];
const MAX_PROBES = 30;

const endpointAt = (name: string, path: string): Endpoint => ({ name, method: 'POST', path, summary: '', parameters: [], body: null });

/** A service that demands a login everywhere answers for an unknown route too, so the answer has to differ from that. */
async function findRoute(trial: Trial, candidates: readonly Endpoint[]): Promise<readonly Endpoint[]> {
  const body = { encoding: 'json', value: literal({}) } as const;
  const ask = async (path: string) =>
    (await trial.send({ actor: null, method: 'POST', target: text(trial.basePath + path), headers: [], body })).answer;
  for (const endpoint of candidates.slice(0, MAX_PROBES)) {
    const answer = await ask(endpoint.path);
    if (answer.status === 404 || answer.status === 405 || answer.headers.get('content-type')?.includes('html')) continue;
    const control = await ask(`${endpoint.path}-absent`);
    if (control.status !== answer.status || control.text.replaceAll('-absent', '').length !== answer.text.length) return [endpoint];
  }
  return [];
}

/** `written` are the paths in the project's source, which may lack their prefix. */
export async function findMissingRoutes(trial: Trial, written: readonly string[]): Promise<readonly Endpoint[]> {
  const { endpoints } = trial.source;
  if (written.length === 0) return [];
  const relative = written.map((path) => (path.startsWith(`${trial.basePath}/`) ? path.slice(trial.basePath.length) : path));
  const longestFirst = relative.toSorted((a, b) => b.length - a.length);
  const paths = [...new Set(FOLDERS.flatMap((folder) => longestFirst.map((path) => folder + path)))];
  const unknown = paths.filter((path) => endpoints.every((endpoint) => endpoint.path !== path));
  const nameFor = (wanted: string): string => claimName(wanted, new Set(endpoints.map(({ name }) => name)));
  const logins = endpoints.some(isLogin) ? [] : unknown.map((path) => endpointAt(nameFor('login'), path)).filter(isLogin);
  const canRegister = endpoints.some((endpoint) => isRegistration(endpoint) || createsAccount(endpoint));
  const registrations = canRegister ? [] : unknown.map((path) => endpointAt(nameFor('register'), path)).filter(isRegistration);
  return [...(await findRoute(trial, logins)), ...(await findRoute(trial, registrations))];
}
