/** Tells which values of environment variables are secret. A value is, unless its name or its form shows that it is harmless. */
import { percentDecode } from '../../../base/core/index.ts';

const oneOf = (...lines: readonly string[]): RegExp => new RegExp(`^(${lines.join('|')})$`, 'i');

const SECRET_WORD =
  /PASS(?!PORT)|PWD|SENHA|CONTRASE|CLAVE|SECRET|TOKEN|KEY(?!CLOAK|SPACE)|CREDENTIAL|PRIVATE|SALT|PEPPER|SIGN(ATURE|ING)|AUTH$|^(PW|PIN|SID)$/i;
/** The last word of a name that describes or locates something. It overrules the words before it, as in `TOKEN_TTL`. */
const HARMLESS_WORD = oneOf(
  '(PG)?(HOST(NAME)?S?|PORT|USER(NAME)?|DATABASE)|DB(NAME)?|NAME|SCHEMA|TABLE|COLLECTION|QUEUE|TOPIC|CHANNEL|BUCKET|PREFIX|NAMESPACE',
  'ENV(IRONMENT)?|MODE|STAGE|LEVEL|FORMAT|DRIVER|DIALECT|CLIENT|PROVIDER|TYPE|ALGORITHM|VERSION|REGION|TZ|TIMEZONE|LOCALE|LANG(UAGE)?',
  'DIR(ECTORY)?|FOLDER|PATH|FILE|DOMAINS?|ORIGINS?|ISSUER|AUDIENCE|EMAIL|FROM|TITLE|HEADER|DEBUG|ENABLED|DISABLED',
  'TTL|TIMEOUT|EXPIRY|EXPIRES|EXPIRATION|IN|MS|SECONDS|MINUTES|HOURS|DAYS|ROUNDS|LENGTH|SIZE|LIMIT|MAX|MIN',
);
/** The last two words of a name that says whose password it is, as in `PASSWORD_DB`. */
const PASSWORD_OF_OWNER =
  /^(PASS(WORD|WD)?|PWD|SENHA|CONTRASENA|CLAVE|SECRET|TOKEN|KEY) (DB|DATABASE|USER|EMAIL|CLIENT|BUCKET|QUEUE|PROVIDER)$/i;
/** Settings and well-known default passwords. Hiding them would hide ordinary words of a report. */
const COMMON_VALUE = oneOf(
  'true|false|yes|no|on|off|null|none|undefined|enabled?|disabled?|required?|default|localhost|local|development|production|staging|test(ing)?',
  'postgres(ql)?|mysql|mariadb|mongo(db)?|redis|root|admin|user|guest|pass(word)?|secret|example|changeme',
);
/** A number, a duration or a size; an IPv4 address; a short word. */
const HARMLESS_FORM = /^(-?\d{1,6}(\.\d+)? ?[a-z]{0,7}|\d+0{3}|(\d{1,3}\.){3}\d{1,3}(:\d+)?|[a-z]{1,7}|[A-Z]{1,7}|\.{1,2}\/[\w./-]*)$/;
/** `host:port/database`, which would otherwise be read as `user:password`. */
const DATABASE_ADDRESS = /^[\w.-]+:\d{4,5}\/[a-z_-]+$/;
const URL_START = /^[a-z][\w+.:-]*:\/\//i;
const DATABASE_URL = /^(jdbc:)?(postgres|mysql|mariadb|mongodb|redis|sqlite|file)/i;
/** `name=value` or `"name": "value"`, as in a query, a connection string or JSON. */
const FIELD = /([a-z_][\w-]*)"?\s*(?:=\s*|:\s*")([^"&;\s]+)/gi;

const wordsOf = (name: string): readonly string[] => name.split(/[^A-Za-z\d]+|(?<=[a-z])(?=[A-Z])/).filter((word) => /\D/.test(word));

export const hasSecretName = (name: string): boolean => wordsOf(name).some((word) => SECRET_WORD.test(word));

/** As keys and tokens are: long, with letters and digits in one word. */
export const looksRandom = (text: string): boolean =>
  text.split(/[^a-z\d]+/i).some((word) => word.length >= 16 && /\d/.test(word) && /[a-z]/i.test(word)) ||
  /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/i.test(text);

/** A word in lower case or camel case, perhaps with a version as in `oauth2` or `v1beta1`; an abbreviation; a small number. */
const ORDINARY_WORD = /^([A-Z]?[a-z]{2,15}([A-Z][a-z]{2,15})*\d{0,2}|v\d+([a-z]+\d*)?|[A-Z]{2,5}|\d{1,8}|[a-z]?)$/;
const SHORTEST_KEY = 12;

/** Keys have many alphabets, so a long part of a URL is taken for a key unless it consists of ordinary words. */
function mayBeKey(part: string): boolean {
  const words = percentDecode(part).split(/[^A-Za-z\d]+/);
  const hasMixedStyles = words.length > 1 && /[a-z][A-Z]/.test(part) && /[-_]/.test(part);
  return looksRandom(part) || (part.length >= SHORTEST_KEY && (hasMixedStyles || !words.every((word) => ORDINARY_WORD.test(word))));
}

/** The password of a URL, a token in place of its user or in its path, and its secret parameters. */
function secretsOfUrl(url: string): readonly string[] {
  // A password may hold any character, since not everybody encodes it.
  const [, login = '', rest = ''] = /^(?:([^:/?@]*(?::.*)?)@)?(.*)$/s.exec(url.replace(URL_START, '')) ?? [];
  const [user = '', ...password] = login.split(':');
  const [, ...path] = (rest.split(/[?#]/, 1)[0] as string).split('/');
  // Over HTTP, a user without a password is a token, as in the DSN of Sentry.
  const token = password.length === 0 && /^http/i.test(url) ? [user] : [];
  const parameters = rest
    .split(/[?#&;]/)
    .slice(1)
    .map((parameter) => parameter.replace(/^[^=]*=(?=[^=])/, ''))
    .filter((value) => !URL_START.test(percentDecode(value)));
  // The user, the path and the options of a database are names.
  const keys = [user, ...path, ...parameters].filter(DATABASE_URL.test(url) ? looksRandom : mayBeKey);
  const parts = [password.join(':'), ...token, ...keys, ...secretFields(rest)];
  return parts.flatMap((part) => [part, percentDecode(part)]);
}

const secretFields = (text: string): readonly string[] =>
  [...text.matchAll(FIELD)].flatMap(([, name = '', value = '']) =>
    SECRET_WORD.test(name) || /^(sig|code)$/i.test(name) || looksRandom(value) ? [value] : [],
  );

function isSecretText(name: string, value: string): boolean {
  const words = wordsOf(name);
  if (PASSWORD_OF_OWNER.test(words.slice(-2).join(' '))) return true;
  if (HARMLESS_WORD.test(words.at(-1) ?? '')) return looksRandom(value) && !/HOST|DOMAIN|ORIGIN|ISSUER/i.test(name);
  return hasSecretName(name) || !(HARMLESS_FORM.test(value) || DATABASE_ADDRESS.test(value));
}

/** The secret parts of a variable's value: all of it, the credentials within a URL, or none. */
export function secretsOfVariable(name: string, given: string): readonly string[] {
  const value = given.trim();
  // `Bearer TOKEN` and `user:password`.
  const lastPart = /^(?:(?:Bearer|Basic|Token) |[\w.@-]+:)(\S{6,})$/i.exec(value)?.slice(1) ?? [];
  const parts = URL_START.test(value)
    ? value.split(/[\s,]+(?=[a-z][\w+.-]*:\/\/)/i).flatMap(secretsOfUrl)
    : [...(isSecretText(name, value) ? [value, ...lastPart] : []), ...secretFields(value)];
  return [...new Set(parts)].filter((part) => part !== '' && !COMMON_VALUE.test(part));
}

/** Whether the value is a secret or holds one, as a URL with a password does. Well-known defaults such as `postgres` are none. */
export const isSecretVariable = (name: string, value: string): boolean => secretsOfVariable(name, value).length > 0;
