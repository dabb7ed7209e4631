/** Replaces secrets in a text, also where they are encoded, escaped, wrapped or cut. */
import { plainText } from '../../../report/index.ts';
import type { PublicNames } from './public-names.ts';

export type Redactor = (text: string) => string;

const REDACTED = '[redacted]';
/** Shorter secrets and parts are left alone. Places are looked up by this many characters. */
const SHORTEST = 4;
/** A shorter secret counts only as a word of its own. */
const SHORTEST_WITHIN_WORD = 8;
/** A part of this length counts wherever it stands. A shorter part counts only where the text was cut. */
const SHORTEST_PART = 12;
/** A line of this length may have been cut without an ellipsis. */
const LONG_LINE = 200;

interface Form {
  /** In lower case. */
  readonly text: string;
  readonly isBase64: boolean;
}

/** Unlike `toLowerCase`, it keeps the length of any text. */
const lowerCase = (text: string): string => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
const escapeJson = (text: string): string => JSON.stringify(text).slice(1, -1);

const escapeHtml = (text: string, quote: string, apostrophe: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', quote).replaceAll("'", apostrophe);

function plainFormsOf(secret: string): readonly string[] {
  // A lone surrogate cannot be encoded for a URL.
  const text = Buffer.from(secret).toString();
  const inUrl = Object.assign(new URL('http://host'), { password: text, search: text });
  return [
    ...[text, escapeJson(text), escapeJson(escapeJson(text)), text.replaceAll("'", "''"), text.replace(/['"\\]/g, '\\$&')],
    ...[encodeURIComponent(text), encodeURI(text), new URLSearchParams({ a: text }).toString().slice(2)],
    ...[inUrl.password, inUrl.search.slice(1), Buffer.from(text).toString('hex')],
    // As in an annotation for GitHub.
    text.replace(/[%\r\n]/g, encodeURIComponent),
    // As an error page shows it.
    ...['"', '&quot;'].flatMap((quote) => ["'", '&#39;', '&#x27;'].map((apostrophe) => escapeHtml(text, quote, apostrophe))),
    // As a diagram shows bytes, and as they read in Latin-1.
    ...[text.replace(/[^\x20-\x7e]+/g, ' '), Buffer.from(text).toString('latin1')],
    // As in the name of a finding.
    ...(/\d/.test(text) ? [] : [text.match(/[\p{L}_]+/gu)?.join('-') ?? '']),
  ];
}

/** The characters that depend only on the secret, for each length of what comes before it, such as the user of Basic authentication. */
function base64FormsOf(secret: string): readonly string[] {
  return [0, 1, 2].flatMap((offset) => {
    const bytes = Buffer.concat([Buffer.alloc(offset), Buffer.from(secret)]);
    const [start, end] = [Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3)];
    return (['base64', 'base64url'] as const).map((encoding) => bytes.toString(encoding).slice(start, end));
  });
}

function formsOf(secret: string): readonly Form[] {
  const forms = (texts: readonly string[], isBase64: boolean): readonly Form[] =>
    [...new Set(texts.map(lowerCase))].filter((text) => text.trim().length >= SHORTEST).map((text) => ({ text, isBase64 }));
  return [...forms(plainFormsOf(secret), false), ...forms(base64FormsOf(secret), true)];
}

/** Compares from these places on. A space of the form also matches a line break and its indentation. */
function match(text: string, start: number, form: string, offset: number): { readonly end: number; readonly formEnd: number } {
  let [end, formEnd] = [start, offset];
  for (; formEnd < form.length; formEnd++) {
    const lineBreak = form[formEnd] === ' ' && text[end] === '\n' ? /^\s+/.exec(text.slice(end, end + LONG_LINE))?.[0] : undefined;
    if (lineBreak === undefined && text[end] !== form[formEnd]) break;
    end += lineBreak?.length ?? 1;
  }
  return { end, formEnd };
}

function isCutAt(text: string, at: number): boolean {
  if (text.startsWith('...', at) || text[at] === '…') return true;
  return (at === text.length || text[at] === '\n') && at - text.lastIndexOf('\n', at - 1) > LONG_LINE;
}

/** Returns where the secret ends that begins at `start`, or null if the agreement with this form is a coincidence. */
function endOfSecret(text: string, start: number, form: Form, offset: number): number | null {
  const { end, formEnd } = match(text, start, form.text, offset);
  const before = text.slice(Math.max(0, start - 3), start);
  const [hasStart, hasEnd] = [offset === 0, formEnd === form.text.length];
  // An escape such as `\n` or `%20` ends a word too.
  const isWord = (!/[a-z\d]$/.test(before) || /(\\[nrt]|%[\da-f]{2})$/.test(before)) && !/[a-z\d]/.test(text[end] ?? '');
  const isSecret =
    formEnd - offset >= SHORTEST_PART ||
    (hasStart && hasEnd
      ? form.isBase64 || form.text.length >= SHORTEST_WITHIN_WORD || isWord
      : (hasStart || before === '...' || before.endsWith('…')) && (hasEnd || isCutAt(text, end)));
  if (!isSecret) return null;
  return form.isBase64 ? end + (/^[\w+/-]?={0,2}/.exec(text.slice(end, end + 3))?.[0].length ?? 0) : end;
}

/** A part of a longer secret may have matched the punctuation around a name too. */
function isPublic(names: PublicNames, text: string, start: number, end: number, form: Form): boolean {
  if (form.isBase64) return false;
  if (end - start >= form.text.length) return names.covers(text, start, end);
  const inner = /[a-z\d](.*[a-z\d])?/is.exec(text.slice(start, end));
  return inner !== null && names.covers(text, start + inner.index, start + inner.index + inner[0].length);
}

/** `names` stay as they are, also those that are added later. */
export function redactorOfSecrets(secrets: readonly string[], names?: PublicNames): Redactor {
  const places = new Map<string, { readonly form: Form; readonly offset: number }[]>();
  for (const form of [...new Set(secrets)].filter(({ length }) => length >= SHORTEST).flatMap(formsOf))
    for (let offset = 0; offset + SHORTEST <= form.text.length; offset++) {
      const key = form.text.slice(offset, offset + SHORTEST);
      // Indentation within a secret, as in JSON, would match that of any report.
      if (/^\s\s/.test(key)) continue;
      if (!places.has(key)) places.set(key, []);
      places.get(key)?.push({ form, offset });
    }
  if (places.size === 0) return (text) => text;
  return (text) => {
    const searched = lowerCase(text);
    let [result, copied] = ['', 0];
    for (let at = 0; at + SHORTEST <= text.length; at++)
      for (const { form, offset } of places.get(searched.slice(at, at + SHORTEST)) ?? []) {
        // Within a part that is already hidden, only a match that begins here can reach further.
        if (at < copied && offset > 0 && searched[at - 1] === form.text[offset - 1]) continue;
        const end = endOfSecret(searched, at, form, offset);
        if (end === null || end <= copied) continue;
        if (names !== undefined && isPublic(names, text, at, end, form)) continue;
        if (at > copied || copied === 0) result += text.slice(copied, at) + REDACTED;
        copied = end;
      }
    return result + text.slice(copied);
  };
}

/** A copy with each string and key of its arrays and plain objects redacted. Parts without a secret are not copied. */
export function redactValue<T>(value: T, redact: Redactor, parents: readonly unknown[] = []): T {
  if (typeof value === 'string') return redact(value) as T;
  if (typeof value !== 'object' || value === null || parents.includes(value)) return value;
  if (!Array.isArray(value) && ![Object.prototype, null].includes(Object.getPrototypeOf(value))) return value;
  const [entries, path] = [Object.entries(value), [...parents, value]];
  const redacted = entries.map(([key, part]) => [Array.isArray(value) ? key : redact(key), redactValue(part, redact, path)] as const);
  if (redacted.every(([key, part], i) => key === entries[i]?.[0] && Object.is(part, entries[i]?.[1]))) return value;
  return (Array.isArray(value) ? redacted.map(([, part]) => part) : Object.fromEntries(redacted)) as T;
}

/** For text that is printed: it also loses its control characters. */
export const forPrinting =
  (redact: Redactor): Redactor =>
  (text) =>
    plainText(redact(text));

const PRINTED_FIELDS = ['stack', 'message'];

/** Makes an error safe to print, with its causes. It is changed in place, because test runners know their own errors by their type. */
export function redactError(error: unknown, redact: Redactor, seen = new Set<unknown>()): unknown {
  if (!(error instanceof Error)) return redactValue(error, redact);
  if (seen.has(error)) return error;
  seen.add(error);
  for (const key of new Set([...PRINTED_FIELDS, ...Object.getOwnPropertyNames(error)])) {
    const value: unknown = Reflect.get(error, key);
    const redacted = redactError(value, PRINTED_FIELDS.includes(key) ? forPrinting(redact) : redact, seen);
    if (redacted !== value) Reflect.defineProperty(error, key, { value: redacted, writable: true, configurable: true });
  }
  return error;
}
