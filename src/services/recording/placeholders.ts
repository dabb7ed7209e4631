/** Replaces the values of env files by placeholders such as `{{env:API_KEY}}`, and puts the current values back for a replay. */
import { getOrCreate, percentDecode } from '../../base/core/index.ts';
import { createSecretReplacer, escapePattern, NESTED_ENCODINGS, type SecretMatch, SHORTEST_WITHIN_WORD } from '../redaction/index.ts';
import { describeRequest, type Entry, type Header, type Message, type Recording, type RequestMessage } from './entry.ts';
import { splitWords } from './route-words/words.ts';
import { encodeInPlace, markerOf } from './values/encode-in-place.ts';
import { isValueList } from './values/value-list.ts';

/** By the name of a variable. A part of a value, such as the password in a URL, is named `NAME.1`. */
export type EnvValues = ReadonlyMap<string, string>;

const PLACEHOLDER = /\{\{env:([\w.-]+)(?::([\w:]+))?\}\}/g;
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
/** These escape nothing, so they say nothing about the place of a value. */
const UNESCAPED = /^(|lower|upper|capital|base64)$/;

type Change = (text: string) => string;

function changeHeader([name, value]: Header, change: Change): Header {
  const credentials = name === 'authorization' ? /^Basic (\S+)$/i.exec(value)?.[1] : undefined;
  const plain = Buffer.from(credentials?.includes('{') ? '' : (credentials ?? ''), 'base64').toString();
  const changed = change(plain);
  return [name, changed === plain ? change(value) : `Basic ${Buffer.from(changed).toString('base64')}`];
}

const changeMessage = <M extends Message>(message: M, change: Change): M => ({
  ...message,
  headers: message.headers.map((header) => changeHeader(header, change)),
  body: change(message.body),
});

const changeRequest = (request: RequestMessage, change: Change): RequestMessage => ({
  ...changeMessage(request, change),
  path: change(request.path),
});

function changeEntry({ request, response, mail, effects, ...entry }: Entry, change: Change): Entry {
  return {
    ...entry,
    request: changeRequest(request, change),
    response: changeMessage(response, change),
    effects: effects?.map(({ kind, place }) => ({ kind, place: change(place) })),
    mail: mail.map(({ to, subject, text, links, ...others }) => ({
      ...others,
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

/** Whether the range is an email address within a longer address. An escape such as `%20` is no part of an address. */
function isInOtherAddress(text: string, start: number, end: number): boolean {
  if (!/^[\w.+%-]+(@|%(25)?40)[\w.-]+\.[a-z]+$/i.test(text.slice(start, end))) return false;
  const before = text.slice(Math.max(0, start - 8), start).replace(/%(25)?5C[nrt]|%(25)?[\da-f]{2}|\\u[\da-f]{4}|\\[nrt]/gi, ' ');
  return /[a-z\d][._-]?$/i.test(before) || /[a-z\d]/i.test(text.charAt(end));
}

/** A request has to work, so it keeps ordinary text that it shares with a part of a secret, such as a media type or a domain. */
function isCoincidence({ text, start, end, secret, isBase64, isWhole }: SecretMatch): boolean {
  if (isInOtherAddress(text, start, end)) return true;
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

/** A whole value in a known encoding becomes a placeholder, so nothing is lost. */
export function insertPlaceholders(recording: Recording, values: EnvValues): Recording {
  const placeholders = new Map<string, string>();
  for (const [encoding, encode] of NESTED_ENCODINGS)
    for (const [name, value] of values) {
      const form = encode(value);
      if (form.trim().length >= SHORTEST_FORM && !placeholders.has(form))
        placeholders.set(form, `{{env:${name}${encoding && `:${encoding}`}}}`);
    }
  const patternOf = (form: string): string =>
    form.length < SHORTEST_WITHIN_WORD ? `(?<![A-Za-z\\d])${escapePattern(form)}(?![A-Za-z\\d])` : escapePattern(form);
  const forms = anyOf([...placeholders.keys()].map(patternOf));
  const insert: Change = (text) =>
    text.replace(forms, (form, at: number) => (isInOtherAddress(text, at, at + form.length) ? form : (placeholders.get(form) as string)));
  const hidden = changeTexts(recording, (text) => changeAroundPlaceholders(text, insert));
  // A name is made of the words of a path.
  const phrases = [...values.values()]
    .map((value) => splitWords(value).slice(0, 3))
    .filter((words) => words.join('').length > SHORTEST_WITHIN_WORD);
  const isTelling = ({ name = '', request }: Entry): boolean =>
    request.path.includes('{{env:') && phrases.some((words) => name.toLowerCase().includes(words.join('').slice(0, -1)));
  return { ...hidden, entries: hidden.entries.map((entry) => (isTelling(entry) ? { ...entry, name: 'callSecretPath' } : entry)) };
}

/** Inserts placeholders. Whatever else a report would hide cannot be put back, and is removed. */
export function hideEnvValues(recording: Recording, values: EnvValues): Recording {
  const removeTraces = createSecretReplacer(values.values(), REMOVED, isCoincidence);
  return changeTexts(insertPlaceholders(recording, values), (text) => changeAroundPlaceholders(text, removeTraces));
}

const variableOf = (name: string): string => name.replace(/(-\d+)?(\.\d+)?$/, '');

/** For each variable: the requests whose entries hold its value in a form that no placeholder can stand for. */
export function findSecretTraces(entries: readonly Entry[], values: EnvValues): ReadonlyMap<string, ReadonlySet<string>> {
  const traces = new Map<string, Set<string>>();
  const secrets = new Set<string>();
  const removeTraces = createSecretReplacer(values.values(), REMOVED, (match) => {
    if (isCoincidence(match)) return true;
    secrets.add(match.secret);
    return false;
  });
  for (const entry of insertPlaceholders({ entries, notTested: [] }, values).entries) {
    secrets.clear();
    const { request } = changeEntry(entry, (text) => changeAroundPlaceholders(text, removeTraces));
    for (const [name, value] of values)
      if (secrets.has(value)) getOrCreate(traces, variableOf(name), () => new Set()).add(describeRequest(request));
  }
  return traces;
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

/** Returns undefined if the variable is not set. */
type Resolve = (name: string, encoding: string) => string | undefined;

/**
 * Returns the likelier and the other form of the request. A placeholder has only the encoding that the recorded value needed, and
 * another value may need more.
 */
function fillRequest(request: RequestMessage, resolve: Resolve): readonly [RequestMessage, RequestMessage] {
  const replaceEach = (replace: (index: number, name: string, encoding: string) => string | undefined): RequestMessage => {
    let index = 0;
    return changeRequest(request, (text) =>
      text.replace(PLACEHOLDER, (placeholder, name: string, encoding = '') => replace(index++, name, encoding) ?? placeholder),
    );
  };
  const values: string[] = [];
  const marked = replaceEach((index, name, encoding) => {
    values.push(resolve(name, UNESCAPED.test(encoding) ? encoding : '') ?? '');
    return markerOf(index);
  });
  const forms = values.length === 0 ? [] : encodeInPlace(marked, values);
  const fillWith = (choice: number): RequestMessage =>
    replaceEach((index, name, encoding) => {
      const [stated, placed] = [resolve(name, encoding), forms[index]?.[choice]];
      const lacksJson = /^(url|form)$/.test(encoding) && placed === resolve(name, 'jsonurl') && placed !== resolve(name, 'url');
      return stated !== undefined && (UNESCAPED.test(encoding) || lacksJson) ? placed : stated;
    });
  return [fillWith(0), fillWith(1)];
}

/** `lookUp` returns the values that the service may have for a name, the likeliest first. A placeholder without a value stays. */
export function fillEnvValues(recording: Recording, lookUp: (name: string) => readonly string[]): Recording {
  const resolverOf =
    (choice: number): Resolve =>
    (name, encoding) => {
      const value = lookUp(name)[choice] ?? lookUp(name)[0];
      return value === undefined ? undefined : NESTED_ENCODINGS.get(encoding)?.(value);
    };
  const resolve = resolverOf(0);
  const fill: Change = (text) => {
    const usual = isValueList(text) ? 'json' : '';
    return text.replace(PLACEHOLDER, (placeholder, name: string, encoding = usual) => resolve(name, encoding) ?? placeholder);
  };
  const entries = recording.entries.map((entry): Entry => {
    const filled = changeEntry(entry, fill);
    const names = placeholderNamesOfRequest(entry).filter((name) => lookUp(name).length > 0);
    if (names.length === 0) return filled;
    const length = Math.min(MOST_ALTERNATIVES, Math.max(...names.map((name) => lookUp(name).length - 1)));
    const [request, fallback] = fillRequest(entry.request, resolve);
    const forms = [request, fallback, ...Array.from({ length }, (_, i) => fillRequest(entry.request, resolverOf(i + 1))).flat()];
    const alternatives = [...new Map(forms.map((form) => [JSON.stringify(form), form])).values()].slice(1);
    return {
      ...filled,
      request,
      alternatives,
      filledValues: names.flatMap((name) => lookUp(name)),
      variables: [...new Set(names.map(variableOf))],
    };
  });
  return { ...changeTexts({ ...recording, entries: [] }, fill), entries };
}

/** Continues the failure of a request with the ways in which `sent` may differ from what was recorded. */
export const describeHiddenValues = (sent: RequestMessage, variables: Entry['variables']): string =>
  (variables === undefined ? '' : `; it sends your value of ${variables.join(', ')}`) +
  (JSON.stringify(sent).includes(REMOVED) ? `; a secret in it was saved as ${REMOVED}` : '') +
  (sent.headers.some(([name]) => /signature|hmac/.test(name)) ? '; `recording.beforeSend` can renew its signature' : '');

/** The variables whose placeholders are still in the request. */
export const unsetVariablesOf = (entry: Entry): readonly string[] => [...new Set(placeholderNamesOfRequest(entry).map(variableOf))];
