/** Finds the accounts with which a recording logs in although it has not registered them, and puts local accounts in their place. */
import { type Entry, pathnameOf, type Recording, type RequestMessage } from '../entry.ts';
import { nameOfRequest } from '../names.ts';
import { changeTexts } from '../placeholders.ts';
import { refusalOf } from '../refusals.ts';
import { emailsIn, isLoginName, isPassword } from './secrets.ts';
import { BASIC_LOGIN, rewriteSent, sentValuesOf } from './sent-values.ts';

export interface Account {
  /** An email address or a user name. */
  readonly login: string;
  readonly password: string;
}

export interface MissingAccount extends Account {
  /** The entry of its first login. */
  readonly index: number;
}

const LOGS_IN = /(log|sign)[-_]?(in|on)|session|token|authenticate|auth(\/local)?\/? |credentials|with-?password/i;
const REGISTERS = /regist|sign[-_]?up/i;
/** The quote shows how the place of a variable is encoded. */
const VARIABLE = /LcVariable-(\w+)-(\S{1,20}?)-LcEnd/g;

/** The variables for the n-th missing account, counted from 0. */
export function variablesOfAccount(n: number): Account {
  const suffix = n === 0 ? '' : `_${n + 1}`;
  return { login: `LIGHTCONE_LOGIN${suffix}`, password: `LIGHTCONE_PASSWORD${suffix}` };
}

function credentialsOf(request: RequestMessage): {
  readonly logins: readonly string[];
  readonly password?: string | undefined;
  readonly isLogin: boolean;
} {
  const values = sentValuesOf(request);
  const password = values.find(isPassword);
  const logins = values.filter(
    (found) => isLoginName(found) || (found.place.path.startsWith('body') && emailsIn(found.value)[0] === found.value),
  );
  const purpose = password === undefined ? '' : `${pathnameOf(request.path)} ${nameOfRequest(request)}`;
  const isLogin = password?.place.path.startsWith(BASIC_LOGIN.path) === true || (LOGS_IN.test(purpose) && !REGISTERS.test(purpose));
  return { logins: logins.map(({ value }) => value), password: password?.value, isLogin };
}

export function findMissingAccounts(entries: readonly Entry[]): readonly MissingAccount[] {
  const known = new Set<string>();
  return entries.flatMap(({ request, response }, index) => {
    const { logins, password, isLogin } = credentialsOf(request);
    const mayCreate = password !== undefined || (request.method !== 'GET' && /regist|sign[-_]?up|invit|users\/?$/i.test(request.path));
    const [login] = logins;
    if (login === undefined || !mayCreate || refusalOf(request, response) !== null) return [];
    const isMissing = isLogin && password !== undefined && !known.has(login);
    for (const each of logins) known.add(each);
    return isMissing ? [{ login, password, index }] : [];
  });
}

/** `local` has an account for each of `missing`, or null for placeholders of its variables. */
export function withAccounts(recording: Recording, missing: readonly Account[], local: readonly (Account | null)[]): Recording {
  const markOf = (name: string): string => `LcVariable-${name}-"-LcEnd`;
  const byLogin = new Map(
    missing.map((recorded, n) => {
      const { login, password } = variablesOfAccount(n);
      return [recorded.login, { recorded, ...(local[n] ?? { login: markOf(login), password: markOf(password) }) }];
    }),
  );
  let loggedIn = '';
  const replaceIn = (request: RequestMessage): RequestMessage => {
    const {
      logins: [named],
      isLogin,
    } = credentialsOf(request);
    if (isLogin) loggedIn = named ?? loggedIn;
    return rewriteSent(request, (value, { name }) => {
      // Several accounts may have one password.
      const account = byLogin.get(/current|old|sudo/i.test(name) ? loggedIn : (named ?? loggedIn));
      return byLogin.get(value)?.login ?? (value === account?.recorded.password ? account.password : undefined);
    });
  };
  if (missing.length === 0) return recording;
  return changeTexts(
    {
      ...recording,
      entries: recording.entries.map((entry) => ({
        ...entry,
        request: replaceIn(entry.request),
        mail: entry.mail.map((mail) => ({ ...mail, to: mail.to.map((to) => byLogin.get(to)?.login ?? to) })),
      })),
    },
    (text) =>
      text.replace(
        VARIABLE,
        (_, name: string, quote: string) => `{{env:${name}${quote === '"' ? '' : quote.includes('%') ? ':url' : ':json'}}}`,
      ),
  );
}
