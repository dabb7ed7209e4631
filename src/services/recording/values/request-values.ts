/** Visits and replaces the values of a request. Its cookies are left to `replay/cookies.ts`. */
import { contentTypeOf, type Header, type RequestMessage } from '../entry.ts';
import { fieldAt, type Place, topPlace, type Visit } from './place.ts';
import { rewriteForm, rewriteName, rewriteText, rewriteUrl, rewriteValue } from './rewrite.ts';

/** These hold no value of the application. */
const PLAIN_HEADER = /^(sec-|accept|content-)|^(host|origin|cookie|user-agent|connection|cache-control|pragma|priority|x-requested-with)$/;

/** The bytes of files are not visited. */
function rewriteMultipart(body: string, boundary: string, parent: Place, visit: Visit): string {
  const rewritePart = (part: string): string => {
    const start = part.indexOf('\r\n\r\n') + 4;
    const head = part.slice(0, start);
    const name = /[; ]name="?([^";\r]*)/i.exec(head)?.[1];
    const isFile = /filename\*?=/i.test(head) && !/filename="blob".*json/is.test(head);
    if (name === undefined || isFile || !part.endsWith('\r\n') || start > part.length - 2) return part;
    const newName = rewriteName(name, parent, visit);
    return `${head.replace(`"${name}"`, () => `"${newName}"`)}${rewriteValue(part.slice(start, -2), fieldAt(parent, name), visit)}\r\n`;
  };
  return body.split(`--${boundary}`).map(rewritePart).join(`--${boundary}`);
}

function rewriteBody(request: RequestMessage, visit: Visit): string {
  const [{ body, isBinary }, type, place] = [request, contentTypeOf(request), topPlace('body')];
  const boundary = /^multipart\/.*boundary="?([^";]+)/i.exec(type)?.[1];
  if (boundary !== undefined) return rewriteMultipart(body, boundary, place, visit);
  if (isBinary || /^(image|audio|video)\/|octet-stream|pdf|zip|csv/.test(type)) return body;
  // curl calls every body a form.
  return (type.includes('urlencoded') && !/^\s*[[{]/.test(body) ? rewriteForm : rewriteText)(body, place, visit);
}

function rewriteBasicLogin(header: string, place: Place, visit: Visit): string {
  const login = Buffer.from(header.slice('Basic '.length), 'base64').toString();
  const renewed = login.replace(/[^:]+/g, (part) => visit(part, { ...place, kind: 'word' }) ?? part);
  return renewed === login ? rewriteValue(header, place, visit) : `Basic ${Buffer.from(renewed).toString('base64')}`;
}

export function rewriteRequest(request: RequestMessage, visit: Visit): RequestMessage {
  const rewriteHeader = ([name, value]: Header): Header => {
    const place: Place = { ...topPlace(`header ${name}`), name };
    if (name === 'authorization' && /^Basic /.test(value)) return [name, rewriteBasicLogin(value, place, visit)];
    return [name, PLAIN_HEADER.test(name) ? value : (name === 'referer' ? rewriteUrl : rewriteValue)(value, place, visit)];
  };
  return {
    ...request,
    path: rewriteUrl(request.path, topPlace('url'), visit),
    headers: request.headers.map(rewriteHeader),
    body: rewriteBody(request, visit),
  };
}

/** The first value of each field at the top of the body or in the query. */
export function fieldsOf(request: RequestMessage): ReadonlyMap<string, string> {
  const fields = new Map<string, string>();
  rewriteRequest({ ...request, headers: request.headers.filter(([name]) => name === 'content-type') }, (value, { path, name, kind }) => {
    const isAtTop = kind === 'field' && (path.startsWith('url') || [`body.${name}`, `body:.${name}`].includes(path));
    if (isAtTop && !fields.has(name)) fields.set(name, value);
    return value;
  });
  return fields;
}
