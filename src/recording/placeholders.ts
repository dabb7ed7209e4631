/** Replaces the values of env files by placeholders such as `{{env:API_KEY}}`, and puts the current values back for a replay. */
import type { Entry, Header, Message, Recording } from './entry.ts';

/** By the name of a variable. A part of a value, such as the password in a URL, is named `NAME.1`. */
export type EnvValues = ReadonlyMap<string, string>;

const escapeJson = (value: string): string => JSON.stringify(value).slice(1, -1);

/** By the suffix of the placeholder. */
const ENCODINGS = new Map<string, (value: string) => string>([
  ['', (value) => value],
  [':url', (value) => encodeURIComponent(Buffer.from(value).toString())],
  [':form', (value) => String(new URLSearchParams({ a: value })).slice(2)],
  [':json', escapeJson],
  [':bytes', (value) => Buffer.from(value).toString('latin1')],
  [':base64', (value) => Buffer.from(value).toString('base64')],
  // A password for development may be the project's name, which is also part of the names of its variables.
  [':upper', (value) => value.toUpperCase()],
]);
const PLACEHOLDER = /\{\{env:([\w.-]+)(:\w+)?\}\}/g;
const AROUND_PLACEHOLDERS = /(\{\{env:[\w.:-]+\}\})/;
/** A shorter value counts only as a word of its own. */
const SHORTEST_WITHIN_WORD = 8;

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
export const changeTexts = ({ entries, notTested, tests, client }: Recording, change: Change): Recording => ({
  entries: entries.map((entry) => changeEntry(entry, change)),
  notTested: notTested.map(change),
  tests: tests && { ...tests, command: change(tests.command) },
  client,
});

/** `redact` then removes, for good, what is left of a secret in any other encoding. */
export function hideEnvValues(recording: Recording, values: EnvValues, redact: Change): Recording {
  const placeholders = new Map<string, string>();
  for (const [suffix, encode] of ENCODINGS)
    for (const [name, value] of values) if (!placeholders.has(encode(value))) placeholders.set(encode(value), `{{env:${name}${suffix}}}`);
  const patternOf = (form: string): string => {
    const escaped = form.replace(/[^\w]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
    return form.length < SHORTEST_WITHIN_WORD ? `(?<![A-Za-z\\d])${escaped}(?![A-Za-z\\d])` : escaped;
  };
  const pattern = new RegExp(
    [...placeholders.keys()]
      .sort((a, b) => b.length - a.length)
      .map(patternOf)
      .join('|') || '(?!)',
    'g',
  );
  const betweenPlaceholders = (text: string, change: Change): string =>
    text
      .split(AROUND_PLACEHOLDERS)
      .map((part, i) => (i % 2 === 0 ? change(part) : part))
      .join('');
  const replace: Change = (text) => text.replace(pattern, (form) => placeholders.get(form) as string);
  // Without brackets, a token that holds a secret stays one token, which the replay takes anew.
  const redactRest: Change = (text) =>
    text
      .split('[redacted]')
      .map((part) => redact(part).replaceAll('[redacted]', 'REDACTED'))
      .join('[redacted]');
  return changeTexts(recording, (text) => betweenPlaceholders(betweenPlaceholders(text, replace), redactRest));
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
