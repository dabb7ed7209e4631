/** Reads and writes a recording as HAR 1.2. What HAR has no field for is in `_lightcone`. Any field that is read may be missing. */
import { writeFileSync } from 'node:fs';
import { isObject, parseJson } from '../../base/core/index.ts';
import { findJsonError, findMergeConflict, lineAt } from '../../base/node/file-damage.ts';
import { fileError, MEGABYTE, readInputFile } from '../../base/node/input-file.ts';
import { writeAtomicallySync } from '../../base/node/write-atomically-sync.ts';
import {
  bodyOf,
  bytesOf,
  contentTypeOf,
  EFFECT_KINDS,
  type Effect,
  type Entry,
  type Header,
  headerOf,
  type Message,
  type RecordedMail,
  type Recording,
} from './entry.ts';
import { describeUnusableName } from './names.ts';

export const MOST_BYTES = 200 * MEGABYTE;
export const MOST_ENTRIES = 20_000;
const FORMAT = 1;
const SHORTER = 'record a shorter session';
const RESTORE = 'restore the file from version control';

type Fields = { readonly [name: string]: unknown };

const asObject = (value: unknown): Fields => (isObject(value) ? value : {});
const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const asText = (value: unknown): string => (typeof value === 'string' ? value : '');
const readPairs = (list: unknown): [string, string][] =>
  asList(list).map((pair) => [asText(asObject(pair).name), asText(asObject(pair).value)]);

/** An export may have only the fields of a form, and not its text. */
function formOf(type: string, params: unknown): string {
  if (type.includes('urlencoded')) return String(new URLSearchParams(readPairs(params)));
  const boundary = /^multipart\/.*boundary="?([^";]+)/i.exec(type)?.[1];
  const parts = asList(params)
    .map(asObject)
    .map(({ name, value, fileName, contentType }) => {
      const isFile = fileName !== undefined || value === '(binary)';
      const file = isFile ? `; filename="${asText(fileName) || 'file'}"\r\nContent-Type: ${asText(contentType)}` : '';
      return `--${boundary}\r\nContent-Disposition: form-data; name="${asText(name)}"${file}\r\n\r\n${asText(value)}\r\n`;
    });
  return boundary === undefined || parts.length === 0 ? '' : `${parts.join('')}--${boundary}--\r\n`;
}

function readMessage({ headers: given }: Fields, content: Fields): Message {
  // Firefox joins the lines of Set-Cookie, and HTTP/2 has pseudo-headers.
  const headers = readPairs(given).flatMap(([name, value]) =>
    /^[\w!#$%&'*+.^`|~-]+$/.test(name) ? value.split(/\r?\n/).map((line): Header => [name.toLowerCase(), line]) : [],
  );
  const type = asText(content.mimeType);
  if (type.includes('/') && !headers.some(([name]) => name === 'content-type')) headers.push(['content-type', type]);
  const text = asText(content.text) || formOf(headers.find(([name]) => name === 'content-type')?.[1] ?? type, content.params);
  const isBase64 = (content.encoding ?? content._encoding) === 'base64';
  return { headers, ...(isBase64 ? bodyOf(Buffer.from(text, 'base64')) : { body: text, isBinary: false }) };
}

function readMail(value: unknown): RecordedMail {
  const { to, subject, text, links, via } = asObject(value);
  const mail = { to: asList(to).map(asText), subject: asText(subject), text: asText(text), links: asList(links).map(asText) };
  return via === 'api' || via === 'call' ? { ...mail, via } : mail;
}

function readEffect(value: unknown): Effect {
  const { kind, place } = asObject(value);
  return { kind: EFFECT_KINDS.find((known) => known === kind) ?? 'update', place: asText(place) };
}

/** Null unless it is a request of HTTP. */
function readEntry(value: unknown): Entry | null {
  const entry = asObject(value);
  const [request, response, own] = [asObject(entry.request), asObject(entry.response), asObject(entry._lightcone)];
  const [, origin, path] = /^(https?:\/\/[^/?#]+)([^#]*)/i.exec(asText(request.url)) ?? [];
  const method = asText(request.method).toUpperCase();
  if (origin === undefined || !/^[A-Z-]+$/.test(method)) return null;
  return {
    startedMs: Date.parse(asText(entry.startedDateTime)) || 0,
    request: { method, origin, path: path?.startsWith('/') ? path : `/${path}`, ...readMessage(request, asObject(request.postData)) },
    response: { status: Number(response.status) || 0, ...readMessage(response, asObject(response.content)) },
    effects: Array.isArray(own.effects) ? own.effects.map(readEffect) : undefined,
    client: asText(own.client) || undefined,
    ...(Array.isArray(own.queueConsumers) && { queueConsumers: own.queueConsumers.map(asText) }),
    mail: asList(own.mail).map(readMail),
    name: asText(own.name) || undefined,
  };
}

/** For a text that is not JSON. The parser's own message would quote the file, and so perhaps a secret. */
function describeDamage(text: string): string {
  if (text.trim() === '') return `is empty: ${RESTORE}`;
  if (text.startsWith('version https://git-lfs')) return 'is a pointer of Git LFS: fetch its content with `git lfs pull`';
  const conflictLine = findMergeConflict(text);
  if (conflictLine !== null)
    return `has a merge conflict at line ${conflictLine}: delete the markers, and keep the requests of either side or both, with commas between them`;
  const { line, isCutOff } = findJsonError(text);
  const isExport = !text.includes('_lightcone');
  const restore = isExport ? `${RESTORE}, or export it again if it comes from a browser` : RESTORE;
  if (isCutOff) return `is cut off at line ${line}: ${restore}`;
  return `is not JSON at line ${line}: correct that line or the comma before it, or ${restore}`;
}

/** The log and each of its entries begin with `_lightcone`, unless someone has removed that field. */
function describePlace(text: string, index: number, entryCount: number): string {
  const [, ...offsets] = Array.from(text.matchAll(/"_lightcone"\s*:/g), (match) => match.index);
  return `entry ${index + 1}${offsets.length === entryCount ? ` (line ${lineAt(text, offsets[index] as number)})` : ''}`;
}

/** Throws LC_FILE. */
export function readHar(path: string): Recording {
  const text = readInputFile(path, MOST_BYTES, SHORTER);
  const har = parseJson(text);
  if (har === undefined) throw fileError(path, describeDamage(text));
  const { entries: given, _lightcone: own } = asObject(asObject(har).log);
  if (!Array.isArray(given)) throw fileError(path, 'is no HAR file: it has no `log.entries`');
  if (given.length > MOST_ENTRIES) throw fileError(path, `has ${given.length} requests, and the limit is ${MOST_ENTRIES}: ${SHORTER}`);
  const { format = FORMAT, notTested, tests } = asObject(own);
  if (typeof format !== 'number') throw fileError(path, `has format ${JSON.stringify(format)}, which is no number: set it to ${FORMAT}`);
  if (format !== FORMAT) throw fileError(path, `has format ${JSON.stringify(format)}, and this release reads ${FORMAT}: update Lightcone`);
  const read = given.map(readEntry);
  const placeOf = (index: number): string => describePlace(text, index, given.length);
  if (own !== undefined && read.includes(null))
    throw fileError(path, `has no valid method or URL in ${placeOf(read.indexOf(null))}: correct or delete that entry`);
  const names = given.map((entry) => asObject(asObject(entry)._lightcone).name);
  const problem = describeUnusableName(names, placeOf);
  if (problem !== null) throw fileError(path, problem);
  const entries = read.filter((entry) => entry !== null);
  // HAR leaves the sorting to the reader. Lightcone's own order holds even if the clock was set back.
  if (own === undefined && entries.every(({ startedMs }) => startedMs > 0)) entries.sort((a, b) => a.startedMs - b.startedMs);
  return {
    entries,
    notTested: asList(notTested).map(asText),
    tests: isObject(tests) ? { command: asText(tests.command), cwd: asText(tests.cwd) } : undefined,
  };
}

function harEntryOf({ startedMs, request, response, effects, mail, name, client, queueConsumers }: Entry): Fields {
  const commonOf = (message: Message): Fields => ({
    httpVersion: 'HTTP/1.1',
    cookies: [],
    headers: message.headers.map(([name, value]) => ({ name, value })),
    headersSize: -1,
    bodySize: -1,
  });
  const contentOf = (message: Message, encodingField: string): Fields => ({
    mimeType: contentTypeOf(message),
    ...(message.isBinary ? { text: bytesOf(message).toString('base64'), [encodingField]: 'base64' } : { text: message.body }),
  });
  return {
    _lightcone: { name, client, queueConsumers, effects, mail: mail.length === 0 ? undefined : mail },
    startedDateTime: new Date(startedMs).toISOString(),
    time: 0,
    request: {
      method: request.method,
      url: request.origin + request.path,
      queryString: [],
      ...commonOf(request),
      ...(request.body !== '' && { postData: contentOf(request, '_encoding') }),
    },
    response: {
      status: response.status,
      statusText: '',
      redirectURL: headerOf(response, 'location') ?? '',
      ...commonOf(response),
      content: { size: bytesOf(response).length, ...contentOf(response, 'encoding') },
    },
    cache: {},
    timings: { send: 0, wait: 0, receive: 0 },
  };
}

/** Each entry has a line of its own, which begins with its name. */
export function formatHar({ entries, ...own }: Recording): string {
  const head = JSON.stringify({
    version: '1.2',
    creator: { name: 'lightcone', version: String(FORMAT) },
    _lightcone: { format: FORMAT, ...own },
  });
  return `{"log":${head.slice(0, -1)},"entries":[\n${entries.map((entry) => JSON.stringify(harEntryOf(entry))).join(',\n')}\n]}}\n`;
}

/** Leaves either the old or the new file. Throws LC_FILE. */
export function writeHar(path: string, recording: Recording): void {
  const text = formatHar(recording);
  if (recording.entries.length > MOST_ENTRIES || Buffer.byteLength(text) > MOST_BYTES)
    throw fileError(path, `would exceed the limit of ${MOST_ENTRIES} requests or ${MOST_BYTES / MEGABYTE} MB: ${SHORTER}`);
  try {
    writeAtomicallySync(path, (fd) => writeFileSync(fd, text), { temporary: `${path}.tmp` });
  } catch (error) {
    throw fileError(
      path,
      `cannot be written (${(error as NodeJS.ErrnoException).code}): check the free space and the rights of its folder`,
    );
  }
}
