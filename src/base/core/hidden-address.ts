/**
 * Hides secrets in texts, and the passwords of node addresses. An address may be a URL, with or without escapes, or a connection string of `key=value`
 * pairs. Where it is unclear how far a password reaches, more is hidden.
 */
type Span = readonly [from: number, until: number];

const SECRET_KEY = String.raw`(?:pass(?:word|wd|phrase)?|pwd|secret|token|key|auth|credentials?|sig(?:nature)?)\s*=\s*`;
const QUOTED = String.raw`'(?:\\.|''|[^'])*'|"(?:\\.|""|[^"])*"|\{(?:\}\}|[^}])*\}`;
const addressPairs = new RegExp(`${SECRET_KEY}(?<quoted>${QUOTED})?`, 'gis');
const textPairs = new RegExp(String.raw`(${SECRET_KEY})(?:${QUOTED}|\S+)`, 'gi');
const login = /(?:^[^@=]*?:\/\/|^(?=[^@=]*[:/]))(.*)@/ds;

/** A value ends at the next pair. Only the separator before its own key counts: the others may be part of a password. */
function valueSpan(address: string, { 0: pair, index, groups }: RegExpExecArray): Span {
  const before =
    /([?&;,]|\s)\s*[\w.-]*$/.exec(address.slice(0, index))?.[1] ?? /[&;\s](?=[\w.-]+\s*=)/.exec(address.slice(index + pair.length))?.[0];
  const separator = before === '?' ? '&' : (before ?? '&');
  const end = index + pair.length;
  const nextKey = separator === ';' ? /[\w. -]+/ : /[\w.-]+/;
  const length = address.slice(end).search(new RegExp(String.raw`[${separator}]\s*${nextKey.source}\s*=|$`));
  return [end - (groups?.quoted?.length ?? 0), end + length];
}

export function secretSpans(address: string): Span[] {
  const user = login.exec(address)?.indices?.[1];
  const values = [...address.matchAll(addressPairs)].map((match) => valueSpan(address, match));
  return [...(user === undefined ? [] : [user]), ...values].sort(([a], [b]) => a - b);
}

export function merged(spans: readonly Span[]): Span[] {
  const result: [number, number][] = [];
  for (const [from, until] of spans) {
    const last = result.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], until);
    else result.push([from, until]);
  }
  return result;
}

const HIDDEN = '***';

/** The address with `***` for its login and for the values of keys such as `password`. */
export const hiddenAddress = (address: string): string =>
  merged(secretSpans(address)).reduceRight((text, [from, until]) => `${text.slice(0, from)}${HIDDEN}${text.slice(until)}`, address);

export interface HideOptions {
  /** Secrets that are hidden wherever they stand. */
  readonly known?: readonly string[];
  /**
   * What the text is, which decides what else is taken for a secret.
   * - `foreign` (default): anybody's text. The login of each URL, and the values of keys such as `password`.
   * - `own`: a message of ours, which may show forms such as `postgres://USER@HOST`. Only logins that have a password.
   * - `url`: one URL, possibly malformed or without its scheme. Everything before the last `@`.
   */
  readonly kind?: 'foreign' | 'own' | 'url';
}

function withoutKnown(text: string, known: readonly string[]): string {
  const patterns = known
    .filter((secret) => secret !== '')
    .sort((a, b) => b.length - a.length)
    // A very short secret would match inside most words.
    .map((secret) => (/^\w{1,3}$/.test(secret) ? `\\b${secret}\\b` : secret.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')));
  return patterns.length === 0 ? text : text.replace(new RegExp(patterns.join('|'), 'g'), HIDDEN);
}

/** The text with `***` in place of its secrets. */
export function hideSecrets(text: string, { known = [], kind = 'foreign' }: HideOptions = {}): string {
  const rest = withoutKnown(text, known);
  if (kind === 'url') return rest.replace(/^([a-z][a-z0-9+.-]*:\/\/)?.*@/is, `$1${HIDDEN}@`);
  if (kind === 'own') return rest.replace(/:\/\/[^\s"]*:[^\s"]*@/g, `://${HIDDEN}@`);
  return rest.replace(textPairs, `$1${HIDDEN}`).replace(/:\/\/\S*@/g, `://${HIDDEN}@`);
}
