/** Replaces the values of env files by placeholders such as `{{env:API_KEY}}`, and puts the current values back for a replay. */
import { splitWords } from '../route-words/index.ts';
import type { Entry, Header, Message, Recording } from './entry.ts';

/** By the name of a variable. A part of a value, such as the password in a URL, is named `NAME.1`. */
export type EnvValues = ReadonlyMap<string, string>;

const escapeJson = (value: string): string => JSON.stringify(value).slice(1, -1);
const encodeUrl = (value: string): string => encodeURIComponent(Buffer.from(value).toString());
const escapeUnicode = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** By the suffix of the placeholder. */
const ENCODINGS = new Map<string, (value: string) => string>([
  ['', (value) => value],
  [':url', encodeUrl],
  [':form', (value) => String(new URLSearchParams({ a: value })).slice(2)],
  [':json', escapeJson],
  [
    ':php',
    (value) =>
      escapeJson(value)
        .replaceAll('/', '\\/')
        .replace(/[^\0-\x7f]/g, escapeUnicode),
  ],
  [':go', (value) => escapeJson(value).replace(/[<>&]/g, escapeUnicode)],
  [':python', (value) => escapeJson(value).replace(/[^\0-\x7f]/g, escapeUnicode)],
  [':json2', (value) => escapeJson(escapeJson(value))],
  [':url2', (value) => encodeUrl(encodeUrl(value))],
  [':lower', (value) => value.toLowerCase()],
  [':lowerurl', (value) => encodeUrl(value.toLowerCase())],
  [':hex', (value) => Buffer.from(value).toString('hex')],
  [':bytes', (value) => Buffer.from(value).toString('latin1')],
  [':base64', (value) => Buffer.from(value).toString('base64')],
  // A password for development may be the project's name, which is also part of the names of its variables.
  [':upper', (value) => value.toUpperCase()],
]);
const PLACEHOLDER = /\{\{env:([\w.-]+)(:\w+)?\}\}/g;
const AROUND_PLACEHOLDERS = /(\{\{env:[\w.:-]+\}\})/;
/** A shorter value counts only as a word of its own. */
const SHORTEST_WITHIN_WORD = 8;

const RANDOM_PART = /(?<![a-z\d])(?=[a-z]*\d)(?=\d*[a-z])[a-z\d]{12,}/gi;
/** A character that is no letter or digit, as it is or in any escape of URLs, JSON and HTML. */
const ANY_ESCAPE = String.raw`(?:%(?:25)?[\da-fA-F]{2}){1,4}|\\{1,4}u[\da-fA-F]{4}|&#?\w{1,8};`;
/** Without brackets, a token that holds a secret stays one token, which the replay takes anew. */
const REMOVED = 'REDACTED';

type Change = (text: string) => string;

function changeHeader([name, value]: Header, change: Change): Header {
  const credentials = name === 'authorization' ? /^Basic (\S+)$/i.exec(value)?.[1] : undefined;
  const plain = Buffer.from(credentials?.includes('{') ? '' : (credentials ?? ''), 'base64').toString();
  const changed = change(plain);
  return [name, changed === plain ? change(value) : `Basic ${Buffer.from(changed).toString('base64')}`];
}

function changeEntry({ request, response, mail, effects, ...entry }: Entry, change: Change): Entry {
  const changeMessage = <M extends Message>(message: M): M => ({
    ...message,
    headers: message.headers.map((header) => changeHeader(header, change)),
    body: change(message.body),
  });
  return {
    ...entry,
    request: { ...changeMessage(request), path: change(request.path) },
    response: changeMessage(response),
    effects: effects?.map(({ kind, place }) => ({ kind, place: change(place) })),
    mail: mail.map(({ to, subject, text, links }) => ({
      to: to.map(change),
      subject: change(subject),
      text: change(text),
      links: links.map(change),
    })),
  };
}

/** Applies `change` to every text of a recording that may hold a value. */
export const changeTexts = ({ entries, notTested, tests }: Recording, change: Change): Recording => ({
  entries: entries.map((entry) => changeEntry(entry, change)),
  notTested: notTested.map(change),
  tests: tests && { ...tests, command: change(tests.command) },
});

const escapePattern = (text: string): string => text.replace(/\W/g, escapeUnicode);
const anyOf = (patterns: readonly string[]): RegExp =>
  new RegExp(patterns.toSorted((a, b) => b.length - a.length).join('|') || '(?!)', 'g');

/** Patterns of what cannot be put back: the value in other escapes, within a longer text in base64, and its random parts. */
function tracesOf(value: string): readonly string[] {
  if (value.length < SHORTEST_WITHIN_WORD) return [];
  const inBase64 = [0, 1, 2].map((offset) => {
    const bytes = Buffer.concat([Buffer.alloc(offset), Buffer.from(value)]);
    const text = bytes.toString('base64').slice(Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3));
    return text.replace(/[+/]/g, '(?:[+/_-]|%2[BF])');
  });
  const escaped = value.replace(/[^a-z\d]/gi, (character) => `(?:\\\\{0,3}${escapeUnicode(character)}|\\+|${ANY_ESCAPE})`);
  return [escaped, ...inBase64, ...(value.match(RANDOM_PART) ?? [])];
}

export function hideEnvValues(recording: Recording, values: EnvValues): Recording {
  const placeholders = new Map<string, string>();
  for (const [suffix, encode] of ENCODINGS)
    for (const [name, value] of values) if (!placeholders.has(encode(value))) placeholders.set(encode(value), `{{env:${name}${suffix}}}`);
  const patternOf = (form: string): string =>
    form.length < SHORTEST_WITHIN_WORD ? `(?<![A-Za-z\\d])${escapePattern(form)}(?![A-Za-z\\d])` : escapePattern(form);
  const [forms, traces] = [
    anyOf([...placeholders.keys()].map(patternOf)),
    anyOf([...values.values()].flatMap((value) => [...new Set([value, value.toLowerCase()])]).flatMap(tracesOf)),
  ];
  const replaceIn = (text: string, pattern: RegExp): string =>
    text
      .split(AROUND_PLACEHOLDERS)
      .map((part, i) => (i % 2 === 0 ? part.replace(pattern, (form) => placeholders.get(form) ?? REMOVED) : part))
      .join('');
  const hidden = changeTexts(recording, (text) => replaceIn(replaceIn(text, forms), traces));
  // A name is made of the words of a path.
  const phrases = [...values.values()]
    .map((value) => splitWords(value).slice(0, 3))
    .filter((words) => words.join('').length > SHORTEST_WITHIN_WORD);
  const isTelling = ({ name = '', request }: Entry): boolean =>
    request.path.includes('{{env:') && phrases.some((words) => name.toLowerCase().includes(words.join('').slice(0, -1)));
  return { ...hidden, entries: hidden.entries.map((entry) => (isTelling(entry) ? { ...entry, name: 'callSecretPath' } : entry)) };
}

/** The placeholder of a variable without a value stays. */
export const fillEnvValues = (recording: Recording, lookUp: (name: string) => string | undefined): Recording =>
  changeTexts(recording, (text) =>
    text.replace(PLACEHOLDER, (placeholder, name: string, suffix = '') => {
      const value = lookUp(name);
      return value === undefined ? placeholder : (ENCODINGS.get(suffix)?.(value) ?? placeholder);
    }),
  );

/** The variables whose placeholders are still in the request. */
export function unsetVariablesOf(entry: Entry): readonly string[] {
  const names = new Set<string>();
  changeEntry({ ...entry, response: { ...entry.response, headers: [], body: '' }, mail: [] }, (text) => {
    for (const [, name = ''] of text.matchAll(PLACEHOLDER)) names.add(name.replace(/\.\d+$/, ''));
    return text;
  });
  return [...names];
}
