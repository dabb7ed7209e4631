/** What an endpoint is for, as far as its method, path and fields tell. */

import { flatten, isCsrfName, isParameter, isPasswordName, namedSegments, splitPath, splitWords } from '../../../recording/index.ts';
import type { Endpoint, Property, Shape } from '../source/source.ts';

/** The words of the path, each between spaces. */
export const pathWords = ({ path }: Endpoint): string => ` ${namedSegments(path).flatMap(splitWords).join(' ')} `;

const lastSegment = ({ path }: Endpoint): string => flatten(namedSegments(path).at(-1) ?? '');
const listProperties = (shape: Shape | undefined): Property[] =>
  (shape?.properties ?? []).flatMap((one) => [one, ...listProperties(one.shape)]);

export const listFields = (endpoint: Endpoint): Property[] => [...endpoint.parameters, ...listProperties(endpoint.body?.shape)];
export const hasPathParameter = ({ path }: Endpoint): boolean => isParameter(path);
const hasPassword = (endpoint: Endpoint): boolean => listFields(endpoint).some(({ name }) => isPasswordName(name));

/** In GraphQL, the name of the operation says what the path says elsewhere. */
export const isGraphql = (endpoint: Endpoint): boolean =>
  endpoint.body?.shape.properties?.some(({ name, shape }) => name === 'query' && /^\s*(mutation|query|\{)/.test(String(shape.example))) ===
  true;

const purposeOf = (endpoint: Endpoint): string => (isGraphql(endpoint) ? ` ${splitWords(endpoint.name).join(' ')} ` : pathWords(endpoint));

export function writes(endpoint: Endpoint): boolean {
  if (!isGraphql(endpoint)) return endpoint.method !== 'GET';
  return listFields(endpoint).some(({ name, shape }) => name === 'query' && /^\s*mutation/.test(String(shape.example)));
}

/** A field for a value that the service hands out once, in a mail or an answer. */
export const isTokenName = (name: string): boolean =>
  !isCsrfName(name) && /token|^hash$|otp$|^(verification|confirmation|reset|activation)(code|key)$/.test(flatten(name));

/** Whether the field takes such a token here. A bare `code` or `key` does so only on the routes of accounts. */
export const takesToken = (endpoint: Endpoint, name: string): boolean =>
  isTokenName(name) ||
  (/^(code|key|pin|secret)$/.test(flatten(name)) && / (verif|confirm|activat|reset|invit|otp)/.test(pathWords(endpoint)));

const OTHER_PROVIDER = / (google|facebook|apple|github|twitter|microsoft|oauth2?|sso|saml|social|webauthn|passkey) /;

export const usesOtherProvider = (endpoint: Endpoint): boolean =>
  OTHER_PROVIDER.test(pathWords(endpoint)) &&
  / (auth|oauth2?|log ?in|sign ?in|callback|users?) /.test(pathWords(endpoint)) &&
  !hasPassword(endpoint);

export function isLogin(endpoint: Endpoint): boolean {
  if (endpoint.method !== 'POST' || hasPathParameter(endpoint) || isRegistration(endpoint)) return false;
  const words = purposeOf(endpoint);
  if (/ (log ?in|sign ?in|authenticate) /.test(words))
    return hasPassword(endpoint) || (listFields(endpoint).length === 0 && !OTHER_PROVIDER.test(words));
  return hasPassword(endpoint) && /^(sessions?|tokens?|auth|authentication|local|credentials|accesstokens?)$/.test(lastSegment(endpoint));
}

export function isRegistration(endpoint: Endpoint): boolean {
  if (endpoint.method !== 'POST' || hasPathParameter(endpoint)) return false;
  const words = purposeOf(endpoint);
  return (
    / (regist(er|ration|ro|rar)|cadastr(o|ar)|sign ?up) /.test(words) &&
    (hasPassword(endpoint) || (listFields(endpoint).length === 0 && !OTHER_PROVIDER.test(words)))
  );
}

/** Such as `POST /users`, which is the registration of some services and needs an administrator in others. */
export const createsAccount = (endpoint: Endpoint): boolean =>
  endpoint.method === 'POST' &&
  !hasPathParameter(endpoint) &&
  hasPassword(endpoint) &&
  / (user|usuario|account|customer|member)s?( create| add| new| store)? $/.test(purposeOf(endpoint));

export const confirmsAccount = (endpoint: Endpoint): boolean =>
  / (verif|confirm|activat)/.test(pathWords(endpoint)) &&
  !/ (re)?send | password /.test(pathWords(endpoint)) &&
  listFields(endpoint).some(({ name }) => takesToken(endpoint, name));

/** It may hand out a token, in a mail or in its answer. */
export const issuesToken = (endpoint: Endpoint): boolean =>
  endpoint.method !== 'GET' &&
  !listFields(endpoint).some(({ name }) => takesToken(endpoint, name)) &&
  (isRegistration(endpoint) || / (forg[eo]t|reset|recover|(re)?send|request|invit|otp|magic|verif)/.test(pathWords(endpoint)));

export const showsOwnAccount = (endpoint: Endpoint): boolean =>
  endpoint.method === 'GET' &&
  !hasPathParameter(endpoint) &&
  /^(me|self|whoami|current(user)?|user|(my)?profile|account|session|userinfo)$/.test(lastSegment(endpoint));

/** It changes or ends an account or a session, and so must not use the login that the other operations share. */
export function concernsAccount(endpoint: Endpoint): boolean {
  const words = purposeOf(endpoint);
  if (isLogin(endpoint) || / (log ?out|sign ?out|refresh|password|2fa|mfa|totp|two factor) /.test(words) || confirmsAccount(endpoint))
    return true;
  if (!writes(endpoint) || createsAccount(endpoint)) return false;
  if (/ auth | (re)?send (\w+ )?(verif|confirm|activat)/.test(words) || hasPassword(endpoint)) return true;
  if (/ (users?|me|accounts?) (.* )?(deactivate|disable|ban|block|suspend|lock|roles?|email|status|delete) /.test(words)) return true;
  return endpoint.method !== 'POST' && /^(me|self|users?|(my)?profile)$/.test(lastSegment(endpoint));
}

/** After its success, what it aims at is gone or used up. */
export function destroys(endpoint: Endpoint): boolean {
  if (endpoint.method === 'DELETE' || listFields(endpoint).some(({ name }) => takesToken(endpoint, name))) return true;
  return / (delete|remove|destroy|log ?out|sign ?out|refresh|revoke|password|deactivate|disable|ban|suspend) /.test(purposeOf(endpoint));
}

/** A route for developers that would wipe or stop the service in the middle of a test. */
export const resetsService = (endpoint: Endpoint): boolean =>
  / (seeds?|shutdown|restart|truncate|(reset|drop|clear|flush|wipe) (db|database|all)|(db|database) (reset|drop)) /.test(
    pathWords(endpoint),
  );

/** The path without the names of its parameters. */
export const routeOf = (path: string): string =>
  splitPath(path)
    .map((segment) => (isParameter(segment) ? '{}' : segment))
    .join('/');
