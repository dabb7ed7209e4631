/** The secrets of a recording: whatever stands under a secret's name anywhere in it, and whatever looks like a key. */
import { percentDecode } from '../../../core/index.ts';
import { isPasswordName, isSecretName, splitWords } from '../../../route-words/index.ts';
import { listScalars } from '../source/json.ts';
import type { RecordedCall } from './entries.ts';

/** A shorter secret is recognized only as a whole value: it would be part of too many harmless texts. */
const MIN_PART_LENGTH = 6;
const KEY_LIKE = /eyJ[\w-]{8,}|\b(sk|pk|rk|ghp|gho|xox[a-z]|whsec)[_-][\w-]{8,}|AKIA[0-9A-Z]{12}|-----BEGIN|\/\/[^/\s:@]+:[^/\s@]+@/;
const ID = /^([0-9a-f]{24}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|c[a-z0-9]{24}|[0-9A-Z]{26})$/;
/** A name that is given a value inside a text, such as a URL or a GraphQL query. */
const ASSIGNMENT = /([\w-]{1,40})\\?["']?\s?(?:=|:\s?\\?["'])[^\s"'&\\,)]/g;
/** Matches the words on the way to a value that is secret, although it is no login. It may look like an id or a number. */
const CONFIDENTIAL =
  /\b((admin|master|client|app|service|subscription|encryption|signing) key|(recovery|backup) codes?|security answer|mnemonic|(card|cc|account) (number|num|no)|credit card|iban|ssn)( \d+)?$/;

const isConfidential = (...names: readonly (string | number)[]): boolean => CONFIDENTIAL.test(splitWords(names.join(' ')).join(' '));

function looksRandom(text: string): boolean {
  const isSlug = (word: string): boolean => /^([a-z]+[-_]){2}/.test(word);
  return (text.match(/[\w+=-]{20,}/g) ?? []).some((word) => /\d/.test(word) && /[a-z]/i.test(word) && !ID.test(word) && !isSlug(word));
}

function listInHeader(name: string, value: string): string[] {
  if (name === 'cookie' || name === 'set-cookie') {
    const pairs = name === 'cookie' ? value.split(';') : value.split('\n').map((line) => line.split(';')[0] ?? '');
    // A cookie such as `theme=dark` is no secret, and its value may be a word that requests need.
    return pairs
      .map((pair) => pair.trim().split(/=(.*)/s))
      .flatMap(([key = '', cookie = '']) => (isSecretName(key) || cookie.length >= 12 ? cookie : []));
  }
  if (isConfidential(name)) return [value];
  if (!isSecretName(name) || name.startsWith('access-control')) return [];
  const token = value.replace(/^\w+ /, '');
  return /^Basic /i.test(value)
    ? [
        token,
        Buffer.from(token, 'base64')
          .toString()
          .replace(/^[^:]*:/, ''),
      ]
    : [token];
}

function listSecrets({ url, headers, responseHeaders, body, answer }: RecordedCall): string[] {
  const inHeaders = [...headers, ...responseHeaders].flatMap(([name, value]) => listInHeader(name, value));
  const inQuery = [...url.searchParams].filter(
    ([name, value]) => isSecretName(name) || ((/^(key|code)$/.test(name) || isConfidential(name)) && value.length >= MIN_PART_LENGTH),
  );
  const isOfAccount = /auth|log-?in|verif|confirm|reset|2fa|mfa|otp/i.test(url.pathname);
  const inBodies = listScalars([body?.value, answer]).filter(({ key, value, path }) => {
    if (isPasswordName(key) || (isOfAccount && path[0] === 0 && /(code|key)$/i.test(key))) return true;
    const isInSecret = isConfidential(...path) || path.some((step) => /token|secret|credential|password|api_?key/i.test(String(step)));
    return (isSecretName(key) || isInSecret) && !/type|expir/i.test(key) && String(value).length >= MIN_PART_LENGTH;
  });
  return [...inHeaders, ...inQuery.map(([, value]) => value), ...inBodies.map(({ value }) => String(value)), url.password];
}

export class Secrets {
  readonly #whole: ReadonlySet<string>;
  readonly #parts: readonly string[];

  constructor(calls: readonly RecordedCall[]) {
    this.#whole = new Set(calls.flatMap(listSecrets).flatMap((secret) => (secret === '' ? [] : [secret, percentDecode(secret)])));
    this.#parts = [...this.#whole].filter((secret) => secret.length >= MIN_PART_LENGTH);
  }

  /** Whether the text is or contains a secret. */
  isIn(text: string): boolean {
    const assignsSecret = (form: string): boolean =>
      [...form.matchAll(ASSIGNMENT)].some(([, name = '']) => isSecretName(name) || name === 'key');
    const hasKnown = (form: string): boolean => this.#whole.has(form) || this.#parts.some((secret) => form.includes(secret));
    return [text, percentDecode(text)].some((form) => hasKnown(form) || KEY_LIKE.test(form) || looksRandom(form) || assignsSecret(form));
  }

  /** For a key or a segment of a path. The password `password` must not take the field of that name with it. */
  isInName(name: string): boolean {
    return !(/^[A-Za-z_-]+$/.test(name) && (isSecretName(name) || /^(admin|test|user|demo)s?$/.test(name))) && this.isIn(name);
  }
}
