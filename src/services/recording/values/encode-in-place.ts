/**
 * Finds how values have to be escaped at their places in a request.
 *
 * 1. The caller puts a marker in each place. It consists of digits, so it is valid anywhere and no encoding changes it.
 * 2. The request is rewritten with each value between two of its markers.
 * 3. What then stands between the markers is the escaped value.
 */
import { parseJson } from '../../../base/core/index.ts';
import { escapeHtml } from '../../redaction/index.ts';
import { headerOf, type RequestMessage } from '../entry.ts';
import { rewriteSent } from '../foreign/sent-values.ts';

const MARKER = /730194628557(\d{6})/g;
const QUOTED_MARKER = /(?<="|%22)730194628557\d{6}/g;
const BETWEEN_MARKERS = /(730194628557\d{6})(.*?)\1/gs;
const URL_OR_FORM = /^(https?:\/\/|\/)\S*$|^[\w.-]+=[^\s&]*&\S+$/;

export const markerOf = (index: number): string => `730194628557${String(index).padStart(6, '0')}`;

const isXml = (text: string): boolean => /^\s*<[\w?!]/.test(text) && /<\/|\/>/.test(text);
const textOf = ({ path, headers, body }: RequestMessage): string => [path, ...headers.flat(), body].join('\n');

function escapeXml(value: string, before: string): string {
  if (before.lastIndexOf('<![CDATA[') > before.lastIndexOf(']]>')) return value;
  const isInTag = before.lastIndexOf('<') > before.lastIndexOf('>');
  return isInTag ? escapeHtml(value).replaceAll("'", '&#39;') : value.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

/** Returns two forms of each value, the likelier first: escaped and raw. A service need not decode what it gets. */
export function encodeInPlace(marked: RequestMessage, values: readonly string[]): readonly (readonly [string, string])[] {
  const insert = (text: string): string =>
    text.replace(MARKER, (marker, index: string, at: number) => {
      const value = values[Number(index)] ?? '';
      return marker + (isXml(text) ? escapeXml(value, text.slice(0, at)) : value) + marker;
    });
  const xml = isXml(marked.body) ? marked.body : '';
  const rewritten = rewriteSent(xml === '' ? marked : { ...marked, body: '' }, (text) =>
    URL_OR_FORM.test(text) || (/^\s*[[{]/.test(text) && parseJson(text) !== undefined) ? undefined : insert(text),
  );
  const result = textOf(rewritten) + insert(xml);
  const escaped = new Map(Array.from(result.matchAll(BETWEEN_MARKERS), ([, marker, text]) => [marker, text]));
  const wasQuoted = new Set(textOf(marked).match(QUOTED_MARKER));
  const isQuoted = new Set(result.replace(BETWEEN_MARKERS, '$1').match(QUOTED_MARKER));
  return values.map((raw, index) => {
    const marker = markerOf(index);
    // Outside the strings of JSON, a value is JSON itself.
    if (/^[\w.@-]*$/.test(raw) || (isQuoted.has(marker) && !wasQuoted.has(marker))) return [raw, raw];
    const text = escaped.get(marker) ?? raw;
    const isPlainCookie = text === raw && headerOf(marked, 'cookie')?.includes(marker) === true;
    const encoded = isPlainCookie ? encodeURIComponent(raw) : text;
    const isValidRaw = isPlainCookie ? !/[^!-~]|[";%\\]/.test(raw) : /^[\w.@:/=,$-]*$/.test(raw);
    return isValidRaw ? [raw, encoded] : [encoded, raw];
  });
}
