/** Replaces secrets in a text, also where they are encoded, escaped, wrapped or cut. */
import { ENCODINGS, escapeUnicode } from './encodings.ts';

/** Shorter secrets and parts are left alone. Places are looked up by this many characters. */
const SHORTEST = 4;
/** A shorter secret counts only as a word of its own. */
export const SHORTEST_WITHIN_WORD = 8;
/** A part of this length counts wherever it stands. A shorter part counts only where the text was cut. */
const SHORTEST_PART = 12;
/** A line of this length may have been cut without an ellipsis. */
const LONG_LINE = 200;
/** A character that is no letter or digit, or one of its bytes, in any escape of URLs, JSON and HTML. */
const ANY_ESCAPE = String.raw`%(?:25)?[\da-f]{2}|\\{1,4}u[\da-f]{4}|&#?\w{1,8};`;

/** A range of `text` that matches an encoding of `secret`. */
export interface SecretMatch {
  readonly text: string;
  readonly start: number;
  readonly end: number;
  readonly secret: string;
  readonly isBase64: boolean;
  /** False if only a part of the secret matches. */
  readonly isWhole: boolean;
}

interface Form {
  readonly secret: string;
  /** In lower case. */
  readonly text: string;
  readonly isBase64: boolean;
}

/** Unlike `toLowerCase`, it keeps the length of any text. */
const lowerCase = (text: string): string => text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());

const plainFormsOf = (secret: string): readonly string[] =>
  [...ENCODINGS].flatMap(([name, encode]) => (name.startsWith('base64') ? [] : encode(Buffer.from(secret).toString())));

/** The characters that depend only on the secret, for each length of what comes before it, such as the user of Basic authentication. */
function base64FormsOf(secret: string): readonly string[] {
  return [0, 1, 2].flatMap((offset) => {
    const bytes = Buffer.concat([Buffer.alloc(offset), Buffer.from(secret)]);
    const [start, end] = [Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3)];
    const text = bytes.toString('base64').slice(start, end);
    return [text, encodeURIComponent(text), bytes.toString('base64url').slice(start, end)];
  });
}

function formsOf(secret: string): readonly Form[] {
  const forms = (texts: readonly string[], isBase64: boolean): readonly Form[] =>
    [...new Set(texts.map(lowerCase))].filter((text) => text.trim().length >= SHORTEST).map((text) => ({ secret, text, isBase64 }));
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

export const escapePattern = (text: string): string => text.replace(/\W/g, escapeUnicode);

/** Matches the secret with any mixture of escapes. Null if the forms and their parts suffice. */
function mixedEscapesOf(secret: string): RegExp | null {
  const plainLength = secret.replace(/[^a-z\d]/gi, '').length;
  if (secret.length < SHORTEST_WITHIN_WORD || secret.length > LONG_LINE || plainLength === secret.length || plainLength < SHORTEST)
    return null;
  // A single quantifier for each run of such characters keeps backtracking cheap.
  const patternOf = (run: string): string =>
    `(?:\\\\{0,3}[${escapePattern(run.replaceAll('\\', ''))}+]|${ANY_ESCAPE}${run.includes('\\') ? '|\\\\' : ''}){${[...run].length},${Buffer.byteLength(run)}}`;
  return new RegExp(secret.replace(/[^a-z\d]+/gi, patternOf), 'gi');
}

type FormIndex = ReadonlyMap<string, readonly { readonly form: Form; readonly offset: number }[]>;

function indexForms(forms: readonly Form[]): FormIndex {
  const places = new Map<string, { readonly form: Form; readonly offset: number }[]>();
  for (const form of forms)
    for (let offset = 0; offset + SHORTEST <= form.text.length; offset++) {
      const key = form.text.slice(offset, offset + SHORTEST);
      // Indentation within a secret, as in JSON, would match that of any report.
      if (/^\s\s/.test(key)) continue;
      if (!places.has(key)) places.set(key, []);
      places.get(key)?.push({ form, offset });
    }
  return places;
}

function findForms(text: string, places: FormIndex, isHarmless: (match: SecretMatch) => boolean): SecretMatch[] {
  const searched = lowerCase(text);
  const matches: SecretMatch[] = [];
  let covered = 0;
  for (let start = 0; start + SHORTEST <= text.length; start++)
    for (const { form, offset } of places.get(searched.slice(start, start + SHORTEST)) ?? []) {
      // Within a part that is already hidden, only a match that begins here can reach further.
      if (start < covered && offset > 0 && searched[start - 1] === form.text[offset - 1]) continue;
      const end = endOfSecret(searched, start, form, offset);
      if (end === null || end <= covered) continue;
      const found = { text, start, end, secret: form.secret, isBase64: form.isBase64, isWhole: end - start >= form.text.length };
      if (isHarmless(found)) continue;
      matches.push(found);
      covered = end;
    }
  return matches;
}

/** Returns a function that replaces each match in a text, except the harmless matches. Matches that touch get one replacement. */
export function createSecretReplacer(
  secrets: Iterable<string>,
  replacement: string,
  isHarmless: (match: SecretMatch) => boolean,
): (text: string) => string {
  const distinct = [...new Set(secrets)].filter(({ length }) => length >= SHORTEST);
  if (distinct.length === 0) return (text) => text;
  const places = indexForms(distinct.flatMap(formsOf));
  const patterns = distinct.map((secret) => ({ secret, pattern: mixedEscapesOf(secret) }));
  return (text) => {
    const matches = findForms(text, places, isHarmless);
    for (const { secret, pattern } of /[%\\&+]/.test(text) ? patterns : [])
      for (const { index: start, 0: escaped } of pattern === null ? [] : text.matchAll(pattern)) {
        const found = { text, start, end: start + escaped.length, secret, isBase64: false, isWhole: true };
        if (!isHarmless(found)) matches.push(found);
      }
    let [result, copied] = ['', 0];
    for (const { start, end } of matches.sort((a, b) => a.start - b.start)) {
      if (start > copied || copied === 0) result += text.slice(copied, start) + replacement;
      copied = Math.max(copied, end);
    }
    return result + text.slice(copied);
  };
}
