/** Whether an answer is a success. Many services refuse with status 200 and an error in the body, or with a redirect. */

import { isObject, parseJson } from '../../base/core/index.ts';
import type { Json } from '../database-changes/index.ts';
import { oneLine } from '../wire/index.ts';
import { contentTypeOf, headerOf, pathnameOf, type RequestMessage, type ResponseMessage } from './entry.ts';
import { isCallback } from './provider-requests.ts';

export interface Refusal {
  /** The error status that the answer has, or stands for. */
  readonly status: number;
  /** Continues "it got". */
  readonly reason: string;
}

const UNAUTHORIZED = 401;
const UNPROCESSABLE = 422;
const DEEPEST = 3;
const LONGEST_REASON = 200;
const LONGEST_TEXT = 2000;
const LOGIN_PAGE = /(^|[^a-z])(log|sign)[-_]?(in|on)(\.\w+)?\/?$|\/sessions?\/new\/?$/i;
const LEADS_TO_LOGIN = /(log|sign)[-_]?(out|off|up)|regist|password|verif|confirm|activat|install|setup/i;
/** Those of HTTP, Next.js, htmx, Inertia and Remix. */
const REDIRECT_HEADERS = ['location', 'x-action-redirect', 'hx-redirect', 'x-inertia-location', 'x-remix-redirect'];
export const ERROR_PARAMETER = /[?&]errors?(=[^&0]|&|$)/;
/** Fields that hold the result of a call. */
const RESULT_FIELD = /^(data|result|json|props)$/;

/** SvelteKit, Auth.js and Remix name the target in the body. */
const REDIRECT_IN_BODY =
  /^(?:\{"type":"redirect".{0,20}"location":|\{"url":(?="[^"]*(?:[?&]error=|signin))|\[.{0,200}"redirect",)"([^"]*)"/;

export function redirectOf(response: ResponseMessage): string | undefined {
  const names = REDIRECT_HEADERS.slice(response.status >= 300 ? 0 : 1);
  const inHeader = names.map((name) => headerOf(response, name)?.replace(/;(push|replace)$/, '')).find((target) => target !== undefined);
  return inHeader ?? REDIRECT_IN_BODY.exec(response.body)?.[1];
}

/** The JSON of the body, or the value that a server action of React has returned. */
function resultOf(response: ResponseMessage): unknown {
  if (!contentTypeOf(response).includes('x-component')) return parseJson(response.body);
  const row = /^0:(?:\{"a":|\[)"\$@(\w+)"/m.exec(response.body)?.[1];
  // A row of text ends without a line break.
  const text = row && (new RegExp(`^${row}:(.*)`, 'm').exec(response.body) ?? new RegExp(`${row}:(E?\\{".*)`).exec(response.body))?.[1];
  return text?.startsWith('E') ? { error: 'the action has thrown an error' } : parseJson(text ?? '');
}

function isFilled(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null) return Boolean(value) && value !== '$undefined';
  return depth > DEEPEST || Object.values(value).some((each) => isFilled(each, depth + 1));
}

/** Whether the result is an envelope with an error number, as in `{ errno: 501, errmsg }` or `{ code: 401, msg }`. */
function hasErrorNumber({ errno, errcode, code, errmsg, msg, message, success, id, _id }: { readonly [field: string]: unknown }): boolean {
  if (typeof (errmsg ?? msg ?? message) !== 'string' || success === true || (id ?? _id) !== undefined) return false;
  // On success, `code` may be 0, 1, 200 or 20000, so only HTTP error statuses count as errors.
  return (
    [errno, errcode].some((each) => typeof each === 'number' && each !== 0 && each !== 200) ||
    (typeof code === 'number' && code >= 400 && code < 600)
  );
}

/** The part of a result that reports an error. An object with an id is a stored record, whatever its fields say. */
function errorIn(result: unknown, depth = 0): unknown {
  if (Array.isArray(result))
    return depth > 0 ? undefined : result.map((each) => (Array.isArray(each) ? undefined : errorIn(each))).find(Boolean);
  if (!isObject(result) || depth > DEEPEST || (('id' in result || '_id' in result) && !('jsonrpc' in result || 'result' in result)))
    return undefined;
  const { error, errors, userErrors, serverError, validationErrors, success, ok, status, type, __typename: typeName } = result;
  const saysFailure = [status, type, result.result].some((word) => typeof word === 'string' && /^(error|fail(ed|ure)?)$/i.test(word));
  if (success === false || ok === false || saysFailure || (typeof typeName === 'string' && typeName.endsWith('Error'))) return result;
  const inner = Object.entries(result)
    .filter(([key]) => key !== '__typename')
    .filter(([key], _, all) => RESULT_FIELD.test(key) || (depth === 1 && all.length === 1));
  const own = success === true ? undefined : [error, errors, userErrors, serverError, validationErrors].find((each) => isFilled(each));
  return own ?? inner.map(([, value]) => errorIn(value, depth + 1)).find(Boolean);
}

function excerptOf(response: ResponseMessage): string {
  const text = /^\s*</.test(response.body) ? (/<title>([^<]*)/i.exec(response.body)?.[1] ?? '') : response.body;
  return text.trim() === '' || response.isBinary ? '' : ` (${oneLine(text.trim(), LONGEST_REASON)})`;
}

const isLoginPage = (target: string | undefined): boolean => target !== undefined && LOGIN_PAGE.test(pathnameOf(target));

const withoutOrigin = (address: string): string => address.replace(/^\w+:\/\/[^/]*/, '');

const isForm = (address: string): boolean => /\/(new|create|add|edit|register|sign-?up)\/?$/.test(pathnameOf(address));

/** An address without data that `refusalOf` judges as it judges the target of a recorded redirect. */
export const outlineOfTarget = (target: string): string =>
  (isLoginPage(target) ? '/login' : isForm(target) ? '/new' : '/') + (ERROR_PARAMETER.test(target) ? '?error' : '');

/** A redirect that names an error, or that leads back to the form although a success leads elsewhere. */
function isComplaint(request: RequestMessage, target: string, usualTarget: string | undefined): boolean {
  const [namesError, usuallyDoes] = [target, usualTarget ?? ''].map((address) => ERROR_PARAMETER.test(address));
  const isBack = withoutOrigin(target) === withoutOrigin(headerOf(request, 'referer') ?? '') && isForm(target);
  return (namesError === true && !usuallyDoes) || (isBack && usualTarget !== undefined && !isForm(usualTarget));
}

/** Null for a success. `success` is the answer that the request got when it was recorded and worked. */
export function refusalOf(request: RequestMessage, response: ResponseMessage, success?: ResponseMessage): Refusal | null {
  const { status } = response;
  const isRedirectOfInertia = request.method !== 'GET' && headerOf(response, 'x-inertia-location') !== undefined;
  if ((status >= 400 && !isRedirectOfInertia) || status === 0)
    return { status: status || 502, reason: `status ${status}${excerptOf(response)}` };
  const [target, usualTarget] = [redirectOf(response), success && redirectOf(success)];
  // A callback may lead to its own path, without the code.
  const dropsCode = isCallback(request) && pathnameOf(withoutOrigin(target ?? '')) === pathnameOf(request.path);
  const mayLeadToLogin = dropsCode || (success === undefined ? LEADS_TO_LOGIN.test(request.path) : isLoginPage(usualTarget));
  if (isLoginPage(target) && !mayLeadToLogin)
    return { status: UNAUTHORIZED, reason: `a redirect to the login (${pathnameOf(target ?? '')})` };
  if (target !== undefined && isComplaint(request, target, usualTarget))
    return { status: UNPROCESSABLE, reason: `a redirect to ${oneLine(withoutOrigin(target), LONGEST_REASON)}` };
  const result = resultOf(response);
  const error = errorIn(result) ?? (isObject(result) && hasErrorNumber(result) ? result : undefined);
  if (error !== undefined)
    return {
      status: Object(error).code === UNAUTHORIZED ? UNAUTHORIZED : UNPROCESSABLE,
      reason: `status ${status} with an error (${oneLine(JSON.stringify(error), LONGEST_REASON)})`,
    };
  // A form that is refused comes back with its complaints.
  const isPage = target === undefined && contentTypeOf(response).includes('html') && resultOf(response) === undefined;
  if (success === undefined || !isPage || (usualTarget === undefined && !contentTypeOf(success).includes('json'))) return null;
  return {
    status: UNPROCESSABLE,
    reason: `a page${excerptOf(response)} in the place of ${usualTarget === undefined ? 'JSON' : 'a redirect'}`,
  };
}

/** What an operation returns for an answer. The text of pages and scripts is left out, because it is not compared. */
export function operationResultOf(response: ResponseMessage, refusal: Refusal | null): Response {
  if (refusal !== null) {
    const sent = refusal.status !== response.status && { sentStatus: response.status };
    return Response.json({ refusal: refusal.reason, ...sent }, { status: Math.min(refusal.status, 599) });
  }
  const target = redirectOf(response);
  const location = target && withoutOrigin(target);
  const isPlain =
    !response.isBinary &&
    response.body.length <= LONGEST_TEXT &&
    !/script|x-component/.test(contentTypeOf(response)) &&
    !response.body.includes('<');
  const unread = contentTypeOf(response).includes('html') ? { page: true } : {};
  return Response.json(
    location === undefined ? ((resultOf(response) as Json | undefined) ?? (isPlain ? response.body : unread)) : { location },
  );
}
