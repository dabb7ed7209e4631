/** The ways in which a program may write a value. Saved recordings refer to them by name, so a name keeps its meaning. */

export type Encode = (text: string) => string;

export const escapeUnicode: Encode = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
/** The least that the value of an attribute needs. */
export const escapeHtml: Encode = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');

/** A lone surrogate cannot be encoded for a URL. */
const wellFormed: Encode = (text) => Buffer.from(text).toString();
const url: Encode = (text) => encodeURIComponent(wellFormed(text));
const json: Encode = (text) => JSON.stringify(text).slice(1, -1);
const asciiJson: Encode = (text) => json(text).replace(/[^\0-\x7f]/g, escapeUnicode);

function htmlWith(quote: string, apostrophe: string): Encode {
  return (text) =>
    text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', quote).replaceAll("'", apostrophe);
}

/** The most common first. */
export const LOSSLESS_ENCODINGS: ReadonlyMap<string, Encode> = new Map<string, Encode>([
  ['', (text) => text],
  ['url', url],
  ['form', (text) => String(new URLSearchParams({ a: text })).slice(2)],
  ['json', json],
  ['php', (text) => asciiJson(text).replaceAll('/', '\\/')],
  ['go', (text) => json(text).replace(/[<>&]/g, escapeUnicode)],
  ['python', asciiJson],
  ['json2', (text) => json(json(text))],
  ['url2', (text) => url(url(text))],
  ['hex', (text) => Buffer.from(text).toString('hex')],
  ['bytes', (text) => Buffer.from(text).toString('latin1')],
  ['base64', (text) => Buffer.from(text).toString('base64')],
  ['base64url', (text) => Buffer.from(text).toString('base64url')],
  ['jsonslash', (text) => json(text).replaceAll('/', '\\/')],
  ['jsonurl', (text) => url(json(text))],
  ['dotnet', (text) => url(text).replace(/%../g, (escaped) => escaped.toLowerCase())],
  ['uri', (text) => encodeURI(wellFormed(text))],
  ['userinfo', (text) => Object.assign(new URL('http://host'), { password: text }).password],
  ['query', (text) => Object.assign(new URL('http://host'), { search: `?${text}` }).search.slice(1)],
  ['sql', (text) => text.replaceAll("'", "''")],
  ['backslash', (text) => text.replace(/['"\\]/g, '\\$&')],
  ['attribute', escapeHtml],
  ['html', htmlWith('&quot;', "'")],
  ['html39', htmlWith('&quot;', '&#39;')],
  ['html27', htmlWith('&quot;', '&#x27;')],
  ['xml', htmlWith('"', "'")],
  ['xml39', htmlWith('"', '&#39;')],
  ['xml27', htmlWith('"', '&#x27;')],
  ['github', (text) => text.replace(/[%\r\n]/g, encodeURIComponent)],
  ['urlpath', (text) => url(text).replaceAll('%2F', '/')],
  ['dotnetjson', (text) => json(text).replace(/[+<>&'`]|[^\0-\x7f]/g, (each) => `\\u${escapeUnicode(each).slice(2).toUpperCase()}`)],
]);

const INNER_ENCODINGS = ['json', 'php', 'go', 'python', 'jsonslash', 'json2', 'url', 'form', 'html', 'html39', 'html27', 'xml', 'base64'];
const OUTER_ENCODINGS = ['url', 'form', 'dotnet', 'json', 'php', 'go', 'python', 'html', 'xml'];

export const ENCODINGS: ReadonlyMap<string, Encode> = new Map<string, Encode>([
  ...LOSSLESS_ENCODINGS,
  ['lower', (text) => text.toLowerCase()],
  ['lowerurl', (text) => url(text.toLowerCase())],
  // A password for development may be the project's name, which is also part of the names of its variables and types.
  ['upper', (text) => text.toUpperCase()],
  ['capital', (text) => text.charAt(0).toUpperCase() + text.slice(1)],
  // As a diagram shows bytes.
  ['ascii', (text) => text.replace(/[^\x20-\x7e]+/g, ' ')],
  // As in the name of a finding.
  ['words', (text) => (/\d/.test(text) ? text : (text.match(/[\p{L}_]+/gu)?.join('-') ?? text))],
]);

/** `ENCODINGS`, and then pairs such as `json:form` for JSON within a form. */
export const NESTED_ENCODINGS: ReadonlyMap<string, Encode> = new Map<string, Encode>([
  ...ENCODINGS,
  ...INNER_ENCODINGS.flatMap((inner) =>
    OUTER_ENCODINGS.map((outer): [string, Encode] => [
      `${inner}:${outer}`,
      (text) => [inner, outer].reduce((result, name) => (ENCODINGS.get(name) as Encode)(result), text),
    ]),
  ),
]);
