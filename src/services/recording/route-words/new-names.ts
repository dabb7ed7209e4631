/**
 * Proposes the names of requests that are being recorded. These are saved, so the rules may change, whereas `nameOfRequest` also names
 * the unnamed requests of existing files. A name depends only on earlier requests, so that it can be shown at once.
 */
import { getOrCreate, percentDecode } from '../../../base/core/index.ts';
import { type Effect, type Entry, pathnameOf, type RequestMessage } from '../entry.ts';
import { MOST_WORDS, nameOfRequest, procedureOf, routeOf } from '../names.ts';
import { isOfSessionOrCache, type Role, Roles } from '../roles.ts';
import { fieldsOf, rewriteRequest } from '../values/request-values.ts';
import { dispatchWordsOf, hasSharedPath, isVerb, mayHoldToken } from './dispatch.ts';
import { camelCase, flatten, namedSegments, singular, splitWords } from './words.ts';

const LABEL_FIELD = /(name|title|slug|user|login|handle|key|code|id)\]?$/i;
const ISSUED_VALUE = /"(?:\w*(?:id|slug|token|code|username)|login|handle)":\s*"([^"]{2,80})"/gi;
const BOOKKEEPING = /(^|_|audit)log(s|ging)?(_|$)|audit|activit|cache/i;

/** A key of Redis may hold the user's data. */
const tablesOf = ({ effects = [] }: Entry): readonly Effect[] =>
  effects.filter(
    (each) => !isOfSessionOrCache(each) && /^[a-z_]+$/i.test(each.place) && !BOOKKEEPING.test(each.place) && each.kind !== 'mail',
  );

const nounsOf = (text = ''): readonly string[] => splitWords(text).map(singular);

const without = (words: readonly string[], others: readonly string[]): readonly string[] =>
  words.filter((word, i) => ![...others, ...words.slice(0, i)].map(singular).includes(singular(word)));

/** Adds to `words` what tells the entry from the first that had them. A mere repetition gets nothing. */
function distinguish(words: readonly string[], entry: Entry, first: Entry, { isReading, isLogin }: Role): readonly string[] {
  const routeWordsOf = ({ request }: Entry): readonly string[] => nounsOf(String(namedSegments(routeOf(request))));
  const ofRoute = without(routeWordsOf(entry), [...routeWordsOf(first), ...words]);
  if (ofRoute.length > 0) return [...words, 'in', ...ofRoute.slice(-2)];
  if (entry.request.method !== first.request.method) return [...words, 'by', ...splitWords(entry.request.method)];
  const usual = tablesOf(first).map(({ place }) => place);
  const ofTable = without(nounsOf(tablesOf(entry).find(({ place }) => !usual.includes(place))?.place), nounsOf(String(usual)));
  return isReading || isLogin || usual.length === 0 || ofTable.length === 0 ? words : [...words, 'with', ...ofTable.slice(-2)];
}

export class NewNames {
  readonly #roles = new Roles();
  readonly #names = new Map<Entry, string>();
  readonly #firstEntries = new Map<string, Entry>();
  readonly #tableWords = new Set<string>();
  /** The labels that the user has typed, and the ids that the service has handed out. */
  readonly #data = new Set<string>();

  /** Takes the entries in their order. Repetitions get the same name, which `Roles` numbers. */
  of(entry: Entry): string {
    return getOrCreate(this.#names, entry, () => this.#propose(entry));
  }

  #withoutData({ request, lookedUpValues = [] }: Entry): RequestMessage {
    const lookedUp = new Set(lookedUpValues.map(flatten));
    const isKnown = (text: string): boolean => nounsOf(text).every((word) => isVerb(word) || this.#tableWords.has(word));
    const isData = (text: string): boolean =>
      mayHoldToken(text) || /[@\s]/.test(text) || ([this.#data, lookedUp].some((values) => values.has(flatten(text))) && !isKnown(text));
    const pathname = pathnameOf(request.path).replace(/[^/]+/g, (segment) => (isData(percentDecode(segment)) ? '0' : segment));
    return { ...request, path: request.path.replace(/^[^?]*/, () => pathname) };
  }

  #wordsOf(entry: Entry, { isReading, isLogin }: Role): readonly string[] {
    const { request } = entry;
    if (procedureOf(request) !== undefined) return splitWords(nameOfRequest(request));
    const usual = splitWords(nameOfRequest(rewriteRequest(request, (value) => (value[0] !== '/' && mayHoldToken(value) ? '0' : value))));
    const own = without(dispatchWordsOf(request, this.#tableWords), []);
    if (!hasSharedPath(request)) return [...usual, ...without(own, usual)];
    if (own.length > 0) return String(own.toSorted()) === String(usual.toSorted()) ? usual : own;
    const table = tablesOf(entry).find(({ kind }) => kind === 'insert') ?? tablesOf(entry)[0];
    return isLogin
      ? ['login']
      : isReading || table === undefined
        ? usual
        : [table.kind.replace('insert', 'create'), ...nounsOf(table.place)];
  }

  #propose(recorded: Entry): string {
    const role = this.#roles.add(recorded);
    for (const word of tablesOf(recorded).flatMap(({ place }) => nounsOf(place))) this.#tableWords.add(word);
    const entry = { ...recorded, request: this.#withoutData(recorded) };
    for (const [name, value] of fieldsOf(entry.request)) if (LABEL_FIELD.test(name) && !role.isReading) this.#data.add(flatten(value));
    for (const [, value = ''] of entry.response.body.matchAll(ISSUED_VALUE)) this.#data.add(flatten(value));
    // Only `Roles` knows the names of server actions.
    if (role.kind !== nameOfRequest(recorded.request)) return role.name;
    const own = this.#wordsOf(entry, role).slice(0, MOST_WORDS);
    const words = role.isReading && !/^(get|list)/.test(String(own)) ? ['get', ...own] : own;
    const first = getOrCreate(this.#firstEntries, String(words), () => entry);
    const name = camelCase(distinguish(words, entry, first, role));
    // A page that only renews a cookie is saved without a name, and takes one of these numbers when the file is read.
    return role.isReading && role.name.replace(/\d+$/, '') === name ? role.name : name;
  }
}
