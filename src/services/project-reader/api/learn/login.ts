/** Learns the steps that log an account in, and where its token and its id are. */
import { isObject } from '../../../../base/core/index.ts';
import { flatten, isCsrfName, isPasswordName } from '../../../recording/index.ts';
import { asObject, type Fields, listMembers, type Path } from '../source/json.ts';
import type { Endpoint, Property, TokenHeader } from '../source/source.ts';
import { ACCOUNT, type Expression, type Reference, reference, text } from '../workflow/expressions.ts';
import type { Call, Capture, Step } from '../workflow/workflow.ts';
import { describesAccount, findAccessToken, listIdKeys } from './answers.ts';
import { attempt } from './attempts.ts';
import { CSRF_TOKEN, captureCsrfToken } from './csrf.ts';
import { Draft, type Linker } from './draft.ts';
import { concernsAccount, hasPathParameter, listFields, resetsService, showsOwnAccount } from './roles.ts';
import type { Exchange, Trial } from './trial.ts';
import { isEmailField, isPhoneField, isUsernameField } from './values.ts';

/** The steps that follow a successful login, or a registration that logs in. */
export interface Session {
  readonly captures: readonly Capture[];
  readonly steps: readonly Step[];
  /** The header that carries the token. Null if a cookie does. */
  readonly header: TokenHeader | null;
  /** A read that succeeds only with a valid login. */
  readonly probe: Call | null;
}

export const SELF = reference(ACCOUNT);

const USUAL_HEADERS: readonly TokenHeader[] = [
  { name: 'authorization', prefix: 'Bearer ' },
  { name: 'authorization', prefix: 'Token ' },
  { name: 'authorization', prefix: '' },
  { name: 'authorization', prefix: 'JWT ' },
  { name: 'x-access-token', prefix: '' },
  { name: 'x-auth-token', prefix: '' },
  { name: 'x-api-key', prefix: '' },
];
const MAX_PROBES = 8;

export const createRead = (trial: Trial, { path, basePaths }: Endpoint): Call => ({
  actor: SELF,
  method: 'GET',
  target: text((basePaths?.[0] ?? trial.basePath) + path),
  headers: [],
  body: null,
});

/** Gives the usual fields to an endpoint whose body is not described. */
export function withUsualFields(endpoint: Endpoint, names: readonly string[]): Endpoint {
  if (listFields(endpoint).some(({ name }) => isPasswordName(name))) return endpoint;
  const properties = names.map((name): Property => ({ name, shape: { type: 'string' }, required: true }));
  return { ...endpoint, body: { encoding: endpoint.body?.encoding ?? 'json', shape: { type: 'object', properties } } };
}

export const isIdempotencyKey = (name: string): boolean => /^(x)?(idempotency|request)(key|id)$/.test(flatten(name));

/** For the fields of the protocol, in a request that registers or logs in. */
export function linkTechnical(name: string): Expression[] | null {
  if (isCsrfName(name)) return [CSRF_TOKEN];
  return isIdempotencyKey(name) ? [{ kind: 'randomKey' }] : null;
}

/** The values of `account` that a field of a login may take. */
export function linkCredential(account: Fields, { name, shape }: Property): Expression[] | null {
  const own = (...keys: string[]) => keys.filter((key) => account[key] !== undefined).map((key) => reference(ACCOUNT, key));
  if (isPasswordName(name)) return own('password');
  if (isPhoneField(name)) return own('phone');
  if (isEmailField(name, shape)) return own('email', 'username');
  const isLoginName = isUsernameField(name) || /^(user|name|account|identity|uid|\w+id)$/.test(flatten(name));
  return linkTechnical(name) ?? (isLoginName && !/device|client|tenant|org/i.test(name) ? own('username', 'email') : null);
}

export async function tryLogin(trial: Trial, endpoint: Endpoint, account: Fields, maxRequests: number): Promise<Exchange> {
  const link: Linker = async (field) => linkCredential(account, field);
  const draft = await Draft.create(withUsualFields(endpoint, ['email', 'password']), link);
  return attempt(trial, draft, { actors: [{ root: ACCOUNT }], account, maxRequests });
}

/** The reads that refuse a client without a login. */
async function listProtectedReads(trial: Trial): Promise<Call[]> {
  const reads = trial.source.endpoints.filter(
    (one) => one.method === 'GET' && !hasPathParameter(one) && !concernsAccount(one) && !resetsService(one),
  );
  const found: Call[] = [];
  for (const endpoint of [...new Set([...reads.filter(showsOwnAccount), ...reads])].slice(0, MAX_PROBES)) {
    const call = createRead(trial, endpoint);
    const { status } = (await trial.send({ ...call, actor: null })).answer;
    if (status === 401 || status === 403) found.push(call);
    if (found.length === 2) break;
  }
  return found;
}

/** Tries the headers in which the token may go, and leaves the account's client with the one that works. */
async function chooseHeader(trial: Trial, account: Fields, token: Reference, reads: readonly Call[]) {
  const described = trial.source.tokenHeaders.filter(({ name }) => !isCsrfName(name));
  // A description often declares `Authorization` as an API key, and omits the prefix.
  const trusted = described.filter(({ name }) => name !== 'authorization');
  const candidates = [...trusted, ...USUAL_HEADERS];
  const hasPrefix = /^Bearer /.test(String(trial.valueOf(token, account)));
  const sendAs = ({ name, prefix }: TokenHeader) => [name, prefix === '' || hasPrefix ? token : text(prefix, token)] as const;
  let chosen: { header: TokenHeader; probe: Call | null } = { header: candidates[0] as TokenHeader, probe: null };
  for (const read of reads)
    for (const header of candidates)
      if (chosen.probe === null && (await trial.send({ ...read, headers: [sendAs(header)] }, account)).answer.ok)
        chosen = { header, probe: read };
  const [name, value] = sendAs(chosen.header);
  const step: Step = { kind: 'header', account: SELF, name, value };
  return { ...chosen, step };
}

/** `key` is where the account keeps the answer. */
export async function learnSession(trial: Trial, { call, answer, scope }: Exchange, key: string): Promise<Session> {
  const account = asObject(scope.account);
  const captures: Capture[] = answer.body === undefined ? [] : [{ into: reference(ACCOUNT, key), from: 'body', path: [] }];
  const inBody = findAccessToken(answer.body);
  const inHeader = [...answer.headers.keys()].find(
    (name) => /^authorization$|token$|^x-auth/.test(name) && !/refresh|csrf|xsrf/.test(name),
  );
  let token = inBody === undefined ? null : reference(ACCOUNT, key, ...inBody.path);
  if (token === null && inHeader !== undefined) {
    token = reference(ACCOUNT, 'token');
    captures.push({ into: token, from: 'header', name: inHeader, pattern: '(\\S+)$' });
  }
  const csrf = captureCsrfToken(trial, answer);
  for (const capture of [...captures, ...(csrf?.captures ?? [])]) trial.interpreter.capture(capture, call, answer, scope);
  // The body can be read only once.
  const [inAnswer] = csrf?.captures.filter((capture) => capture.from === 'body') ?? [];
  const steps: Step[] = [...(csrf?.steps ?? [])];
  if (inAnswer === undefined) captures.push(...(csrf?.captures ?? []));
  else steps.unshift({ kind: 'set', into: CSRF_TOKEN, value: reference(ACCOUNT, key, ...inAnswer.path) });
  const reads = await listProtectedReads(trial);
  const chosen = token === null ? null : await chooseHeader(trial, account, token, reads);
  if (chosen !== null) steps.push(chosen.step);
  await trial.interpreter.run(steps, scope);
  let probe = chosen?.probe ?? null;
  for (const read of probe === null ? reads : []) if ((await trial.send(read, account)).answer.ok) probe ??= read;
  return { captures, steps, header: chosen?.header ?? null, probe };
}

/** Where the account has its id, among the answers that it keeps. */
export function findAccountId(account: Fields): Path | null {
  const { client: _client, ...answers } = account;
  const records = listMembers(answers).flatMap(({ path, key, value }) => (isObject(value) && path.length > 0 ? { path, key, value } : []));
  const idOf = (record: Fields) => listIdKeys(record, 'user', 'userId').find((key) => /id$/i.test(key));
  const withId = records.filter(({ value }) => idOf(value) !== undefined);
  const record =
    withId.find(({ value }) => describesAccount(value, account)) ??
    withId.find(({ key, value }) => /^(user|account)$/.test(key) || flatten(idOf(value) ?? '') === 'userid') ??
    withId.find(({ path }) => path[0] !== 'login');
  return record === undefined ? null : [...record.path, idOf(record.value) as string];
}
