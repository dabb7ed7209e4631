/** Replaces the values of env files by placeholders such as `{{env:API_KEY}}`, and puts the current values back for a replay. */
import { percentDecode } from '../core/index.ts';
import { createSecretReplacer, ENCODINGS, escapePattern, type SecretMatch, SHORTEST_WITHIN_WORD } from '../redaction/index.ts';
import { splitWords } from '../route-words/index.ts';
import type { Entry, Header, Message, Recording } from './entry.ts';

/** By the name of a variable. A part of a value, such as the password in a URL, is named `NAME.1`. */
export type EnvValues = ReadonlyMap<string, string>;

const PLACEHOLDER = /\{\{env:([\w.-]+)(?::(\w+))?\}\}/g;
const AROUND_PLACEHOLDERS = /(\{\{env:[\w.:-]+\}\})/;
const SHORTEST_FORM = 4;
/** A longer text may be a file in base64, in which any few characters occur by chance. */
const LONGEST_TOKEN = 2000;
/** Random text often changes between digits, small letters and capitals. */
const CHANGE_OF_CLASS = /[a-z](?=[A-Z\d])|\d(?=[A-Za-z])|[A-Z](?=\d)/g;
const FEWEST_CHANGES = 2;
/** Each costs a request if the service refuses them all. */
const MOST_ALTERNATIVES = 3;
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

const anyOf = (patterns: readonly string[]): RegExp =>
  new RegExp(patterns.toSorted((a, b) => b.length - a.length).join('|') || '(?!)', 'g');

/** A request has to work, so it keeps ordinary text that it shares with a part of a secret, such as a media type or a domain. */
function isCoincidence({ text, start, end, secret, isBase64, isWhole }: SecretMatch): boolean {
  if (isWhole) return isBase64 && secret.length < SHORTEST_WITHIN_WORD && text.length > LONGEST_TOKEN;
  if (/^(\.{3}|…)/.test(text.slice(end, end + 3))) return false;
  const isRandom = (part: string): boolean => (part.match(CHANGE_OF_CLASS)?.length ?? 0) >= FEWEST_CHANGES;
  return /@[\w.-]+\.[a-z]+$/.test(secret) || !isRandom(secret) || !(isBase64 || isRandom(percentDecode(text.slice(start, end))));
}

const changeAroundPlaceholders = (text: string, change: Change): string =>
  text
    .split(AROUND_PLACEHOLDERS)
    .map((part, i) => (i % 2 === 0 ? change(part) : part))
    .join('');

/** A whole value in a known encoding becomes a placeholder. Whatever else a report would hide cannot be put back, and is removed. */
export function hideEnvValues(recording: Recording, values: EnvValues): Recording {
  const placeholders = new Map<string, string>();
  for (const [encoding, encode] of ENCODINGS)
    for (const [name, value] of values) {
      const form = encode(value);
      if (form.trim().length >= SHORTEST_FORM && !placeholders.has(form))
        placeholders.set(form, `{{env:${name}${encoding && `:${encoding}`}}}`);
    }
  const patternOf = (form: string): string =>
    form.length < SHORTEST_WITHIN_WORD ? `(?<![A-Za-z\\d])${escapePattern(form)}(?![A-Za-z\\d])` : escapePattern(form);
  const forms = anyOf([...placeholders.keys()].map(patternOf));
  const insertPlaceholders: Change = (text) => text.replace(forms, (form) => placeholders.get(form) ?? REMOVED);
  const removeTraces = createSecretReplacer(values.values(), REMOVED, isCoincidence);
  const hidden = changeTexts(recording, (text) =>
    changeAroundPlaceholders(changeAroundPlaceholders(text, insertPlaceholders), removeTraces),
  );
  // A name is made of the words of a path.
  const phrases = [...values.values()]
    .map((value) => splitWords(value).slice(0, 3))
    .filter((words) => words.join('').length > SHORTEST_WITHIN_WORD);
  const isTelling = ({ name = '', request }: Entry): boolean =>
    request.path.includes('{{env:') && phrases.some((words) => name.toLowerCase().includes(words.join('').slice(0, -1)));
  return { ...hidden, entries: hidden.entries.map((entry) => (isTelling(entry) ? { ...entry, name: 'callSecretPath' } : entry)) };
}

/** The names in the placeholders of a recording, such as `API_KEY` and `DATABASE_URL.1`. */
export function placeholderNamesOf(recording: Recording): readonly string[] {
  const names = new Set<string>();
  changeTexts(recording, (text) => {
    for (const [, name = ''] of text.matchAll(PLACEHOLDER)) names.add(name);
    return text;
  });
  return [...names];
}

const placeholderNamesOfRequest = (entry: Entry): readonly string[] =>
  placeholderNamesOf({ entries: [{ ...entry, response: { ...entry.response, headers: [], body: '' }, mail: [] }], notTested: [] });

/** `lookUp` returns the values that the service may have for a name, the likeliest first. A placeholder without a value stays. */
export function fillEnvValues(recording: Recording, lookUp: (name: string) => readonly string[]): Recording {
  const fillWith =
    (choice: number): Change =>
    (text) =>
      text.replace(PLACEHOLDER, (placeholder, name: string, encoding = '') => {
        const value = lookUp(name)[choice] ?? lookUp(name)[0];
        return value === undefined ? placeholder : (ENCODINGS.get(encoding)?.(value) ?? placeholder);
      });
  const entries = recording.entries.map((entry): Entry => {
    const filled = changeEntry(entry, fillWith(0));
    const length = Math.min(MOST_ALTERNATIVES, Math.max(0, ...placeholderNamesOfRequest(entry).map((name) => lookUp(name).length - 1)));
    return length === 0
      ? filled
      : { ...filled, alternatives: Array.from({ length }, (_, i) => changeEntry(entry, fillWith(i + 1)).request) };
  });
  return { ...changeTexts({ ...recording, entries: [] }, fillWith(0)), entries };
}

/** The variables whose placeholders are still in the request. */
export const unsetVariablesOf = (entry: Entry): readonly string[] => [
  ...new Set(placeholderNamesOfRequest(entry).map((name) => name.replace(/(-\d+)?(\.\d+)?$/, ''))),
];
