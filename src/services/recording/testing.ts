/** For tests: messages and entries from short descriptions. */
import { type Effect, type Entry, listHeaders, type RequestMessage, type ResponseMessage } from './entry.ts';

export { MOST_VALUES } from './body-limits.ts';
export { headerOf } from './entry.ts';
export { cookiesOf, type Jar, jarAfter, withCookies } from './replay/cookies.ts';
export { TIMEOUT_MS as REPLAY_TIMEOUT_MS } from './replay/replay.ts';

type Headers = { readonly [name: string]: string | readonly string[] };

function messageOf(body: unknown, headers: Headers, textType: string): Pick<RequestMessage, 'headers' | 'body' | 'isBinary'> {
  const isText = typeof body === 'string';
  const type = isText ? textType : 'application/json';
  return { headers: listHeaders({ 'content-type': type, ...headers }), body: isText ? body : JSON.stringify(body), isBinary: false };
}

/** `line` is a method and a path. A text is sent as a form, and any other body as JSON. */
export function requestOf(line: string, body: unknown = '', headers: Headers = {}): RequestMessage {
  const [method = '', path = ''] = line.split(' ');
  return { method, path, origin: 'http://localhost:3000', ...messageOf(body, headers, 'application/x-www-form-urlencoded') };
}

/** A text is a page, and any other body is JSON. */
export const answerOf = (body: unknown = '', status = 200, headers: Headers = {}): ResponseMessage => ({
  status,
  ...messageOf(body, headers, 'text/html'),
});

export const RECORDED_MS = Date.parse('2026-03-02T10:00:00Z');

/** By default, each request but a GET has updated a row. */
export function entryOf(request: RequestMessage, response = answerOf({}), more: Partial<Entry> = {}): Entry {
  const effects: readonly Effect[] = request.method === 'GET' ? [] : [{ kind: 'update', place: 'rows' }];
  return { startedMs: RECORDED_MS, request, response, effects, mail: [], ...more };
}
