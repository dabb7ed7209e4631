/** Decides which fields of a request take their values from accounts, resources and tokens. */

import { flatten, isCsrfName, isPasswordName, singular, splitWords } from '../../../recording/index.ts';
import { asObject } from '../source/json.ts';
import type { Endpoint } from '../source/source.ts';
import { ACCOUNT, apply, type Expression, ID, listRoots, PASSWORD, ROUND, reference, text } from '../workflow/expressions.ts';
import type { Accounts } from './accounts.ts';
import { findRefreshToken } from './answers.ts';
import { CSRF_TOKEN } from './csrf.ts';
import type { FieldInfo, Linker } from './draft.ts';
import { isIdempotencyKey, linkCredential } from './login.ts';
import { NEW_PASSWORDS } from './registration.ts';
import { listNouns, nounOf, type Resources } from './resources.ts';
import { concernsAccount, createsAccount, isLogin, isRegistration, listFields, pathWords, takesToken } from './roles.ts';
import type { Tokens } from './tokens.ts';
import { OTHER, SPARE, type Trial, USER } from './trial.ts';
import { createEmail, exampleOf, isEmailField, isProse } from './values.ts';

export interface LinkSources {
  readonly trial: Trial;
  readonly accounts: Accounts;
  readonly resources: Resources;
  readonly tokens: Tokens;
}

const PERSON =
  /(user|author|owner|creator|member|assignee|assignedto|recipient|receiver|sender|friend|follower|followee|following|participant|profile|account|customer|admin|manager|to|target)$/;
const ACTING_PERSON = /^(user|author|owner|creator|sender|customer|follower)$/;
const CHANGED_PASSWORDS = [text(PASSWORD, ID), ...NEW_PASSWORDS.slice(1).map((password) => text(password, 'x'))];

/** A reference to each of these accounts that exists, at the path. */
function linkAccounts({ accounts }: LinkSources, roots: readonly string[], path: readonly (string | number)[] | null): Expression[] {
  const existing = roots.filter((root) => accounts.has(root === ACCOUNT ? USER : root));
  return path === null ? [] : existing.map((root) => reference(root, ...path));
}

async function linkPassword(sources: LinkSources, endpoint: Endpoint, { name }: FieldInfo): Promise<Expression[]> {
  if (isRegistration(endpoint) || createsAccount(endpoint) || !sources.accounts.has(SPARE)) return NEW_PASSWORDS;
  const names = listFields(endpoint)
    .map((field) => flatten(field.name))
    .filter(isPasswordName);
  const isReset = listFields(endpoint).some((field) => takesToken(endpoint, field.name));
  const changes = isReset || endpoint.method === 'PUT' || endpoint.method === 'PATCH' || / password /.test(pathWords(endpoint));
  const isCurrent =
    /old|current|previous|existing/.test(flatten(name)) ||
    (!/new|confirm|repeat|again|2/.test(flatten(name)) && names.some((other) => /new/.test(other)));
  const current = reference(SPARE, 'password');
  return isCurrent || !changes ? [current] : CHANGED_PASSWORDS;
}

async function linkToken(sources: LinkSources, endpoint: Endpoint, { name }: FieldInfo): Promise<Expression[]> {
  const { trial, tokens } = sources;
  const isOfSession = /refresh/i.test(name) || / (refresh|log ?out|sign ?out|revoke) /.test(pathWords(endpoint));
  if (!isOfSession) {
    const fixture = await tokens.find(endpoint);
    return fixture === null ? [] : [reference(fixture, 'token')];
  }
  const path = await findRefreshPath(trial);
  return path === null ? [] : [reference(SPARE, ...path)];
}

/** Where `SPARE` has its refresh token. */
export async function findRefreshPath(trial: Trial): Promise<readonly (string | number)[] | null> {
  await trial.provide(reference(SPARE));
  const { login, registration } = asObject(trial.interpreter.state[SPARE]);
  return findRefreshToken({ login: login ?? null })?.path ?? findRefreshToken({ registration })?.path ?? null;
}

async function linkEmail(sources: LinkSources, endpoint: Endpoint): Promise<Expression[] | null> {
  const { accounts, tokens } = sources;
  if (!accounts.has(SPARE) || isRegistration(endpoint) || createsAccount(endpoint)) return null;
  const token = listFields(endpoint).some(({ name }) => takesToken(endpoint, name)) ? await tokens.find(endpoint) : null;
  const own = [...(token === null ? [] : [reference(token, 'email')]), reference(SPARE, 'email')];
  if (concernsAccount(endpoint) || / (forg[eo]t|recover|resend) /.test(pathWords(endpoint)))
    return endpoint.method === 'POST' && !/ (change|update) /.test(pathWords(endpoint)) ? own : [createEmail(ID), ...own];
  const isAboutUser = / (invit\w*|members?|shares?|friends?|collaborators?|transfers?|participants?) /.test(pathWords(endpoint));
  return isAboutUser ? [...linkAccounts(sources, [OTHER], ['email']), createEmail(ROUND)] : null;
}

async function linkPerson(sources: LinkSources, endpoint: Endpoint, field: FieldInfo, noun: string): Promise<Expression[]> {
  const { trial, accounts } = sources;
  const isTarget =
    field.place === 'path' &&
    (concernsAccount(endpoint) || (endpoint.method === 'GET' && /^user$/.test(listNouns(endpoint.path).at(-1) ?? '')));
  const isActor =
    field.place !== 'path' &&
    ACTING_PERSON.test(noun) &&
    !/ (members?|assign\w*|follow\w*|invit\w*|shares?|friends?) /.test(pathWords(endpoint));
  // A group may need more than one other member.
  const others = field.place === 'body' && /s$/.test(field.name) ? [OTHER, SPARE, ACCOUNT] : [OTHER, ACCOUNT];
  const roots = isTarget || concernsAccount(endpoint) ? [SPARE] : isActor ? [ACCOUNT, OTHER] : others;
  await trial.provide(reference(USER));
  const hasUsername = asObject(trial.interpreter.state[USER]).username !== undefined;
  const byName = linkAccounts(sources, roots, hasUsername ? ['username'] : null);
  if (/email$/.test(flatten(field.name))) return linkAccounts(sources, roots, ['email']);
  return /name$|login|handle/.test(flatten(field.name)) && hasUsername
    ? byName
    : [...linkAccounts(sources, roots, accounts.idPath), ...byName.slice(0, 1)];
}

/** What the field is the id of. Null if it is no id. `isSure` is false for a bare noun, such as `category`. */
function readNoun(
  endpoint: Endpoint,
  { name, place, holder, shape }: FieldInfo,
): { noun: string; prefix: string | null; isSure: boolean } | null {
  const words = splitWords(name);
  // Both `post_id` and `id_post`.
  const isIdWord = (word = ''): boolean => /^(ids?|uuids?|slugs?)$/.test(word);
  const stem = singular(words.filter((word) => !isIdWord(word)).join(''));
  if (place === 'path') {
    const prefix = endpoint.path.slice(0, endpoint.path.indexOf(`{${name}}`));
    const isGeneric = /^(|name|code|key|identifier|number|pk)$/.test(stem);
    return { noun: isGeneric ? (listNouns(prefix).at(-1) ?? '') : stem.replace(/^username$/, 'user'), prefix, isSure: true };
  }
  if (/^(ids?|uuids?)$/.test(words.at(-1) ?? '') || (words[0] === 'id' && words.length === 2 && !/^(number|card|token|type)$/.test(stem)))
    return { noun: stem || nounOf(holder) || (listNouns(endpoint.path).at(-1) ?? ''), prefix: null, isSure: true };
  // `couponCode` names a coupon, unless a coupon is being written.
  if (words.length > 1 && /^(code|sku|key)$/.test(words.at(-1) ?? '') && place !== 'header') {
    const noun = singular(words.slice(0, -1).join(''));
    return listNouns(endpoint.path).at(-1) === noun ? null : { noun, prefix: null, isSure: false };
  }
  const looksLikeId = /^(uuid|objectid)$/.test(shape.format ?? '') || /^([0-9a-f]{24}|[0-9a-f-]{36})$/.test(String(shape.example));
  return place === 'header' || (isProse(name) && !looksLikeId) ? null : { noun: stem, prefix: null, isSure: looksLikeId };
}

async function linkId(sources: LinkSources, endpoint: Endpoint, field: FieldInfo): Promise<Expression[] | null> {
  const { trial, resources, accounts } = sources;
  const read = readNoun(endpoint, field);
  if (read === null) return null;
  const { noun, prefix, isSure } = read;
  const isPerson = PERSON.test(noun) && (noun.length > 2 || isSure) && !/(pho|au)to$/.test(noun);
  const isGroup = /^(participants|members|recipients|assignees|users)$/.test(field.name);
  const hasCollection = trial.source.endpoints.some(
    (one) => one !== endpoint && one.method === 'POST' && listNouns(one.path).at(-1) === noun,
  );
  // A bare noun with an example in words, such as the tag "news", is a name and no id.
  const isInWords = singular(flatten(field.name)) === noun && /^[A-Za-z ]+$/.test(String(exampleOf(field.shape) ?? 0));
  if (!isSure && (!(hasCollection || isGroup) || listNouns(endpoint.path).at(-1) === noun || isInWords)) return null;
  if (/user$/.test(noun) && accounts.has(USER)) {
    const links = await linkPerson(sources, endpoint, field, noun);
    if (links.length > 0) return links;
  }
  const ids = await resources.find({ noun, prefix, fieldName: field.name, consumer: endpoint });
  const people = isPerson && accounts.has(USER) ? await linkPerson(sources, endpoint, field, noun) : [];
  const links = [...ids, ...people];
  if (links.length > 0 || prefix === null || listNouns(prefix).at(-1) === noun) return links.length === 0 && !isSure ? null : links;
  return resources.find({ noun: listNouns(prefix).at(-1) ?? '', prefix, fieldName: field.name, consumer: endpoint });
}

export function createLinker(sources: LinkSources, endpoint: Endpoint): Linker {
  return async (field) => {
    const { name, shape, place } = field;
    if (isCsrfName(name)) return [CSRF_TOKEN];
    // A retry of the operation has the same `id`, as that of a real client has the same key.
    if (isIdempotencyKey(name)) return [apply('uuid', ID)];
    if (isLogin(endpoint) && sources.accounts.has(SPARE)) {
      await sources.trial.provide(reference(SPARE));
      const own = linkCredential(asObject(sources.trial.interpreter.state[SPARE]), field);
      return own?.map((value) => (value.kind === 'reference' ? { ...value, root: SPARE } : value)) ?? null;
    }
    if (isPasswordName(name)) return linkPassword(sources, endpoint, field);
    if (takesToken(endpoint, name)) return linkToken(sources, endpoint, field);
    if (place !== 'path' && isEmailField(name, shape)) return linkEmail(sources, endpoint);
    const links = await linkId(sources, endpoint, field);
    // A new account cannot belong to another one.
    return isRegistration(endpoint) && (links?.length === 0 || listRoots(links).includes(OTHER)) ? null : links;
  };
}
