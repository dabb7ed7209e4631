/** Finds resources and tokens in answers and mails. */
import { isObject } from '../../../../base/core/index.ts';
import { flatten, isCsrfName, singular } from '../../../recording/index.ts';
import { asObject, type Fields, listMembers, listScalars, type Member, type Path } from '../source/json.ts';
import { mailText, type ReceivedMail } from '../workflow/interpreter.ts';

const JWT = /^(Bearer )?eyJ[\w-]+\.[\w-]+\.[\w-]*$/;

const isScalar = (value: unknown): boolean => typeof value === 'number' || (typeof value === 'string' && value !== '');
export const escapePattern = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** The keys under which a resource has the value for a field, the likeliest first. For `postSlug`, that is `slug`. */
export function listIdKeys(resource: Fields, noun: string, fieldName = 'id'): string[] {
  const flat = flatten(fieldName);
  const keys = Object.keys(resource).filter((key) => isScalar(resource[key]));
  const suffix = /(slug|uuid|code|name|key|number|sku)s?$/.exec(flat)?.[1];
  const wanted = [
    flat === noun ? 'id' : flat,
    suffix,
    'id',
    `${noun}id`,
    'uuid',
    'publicid',
    'insertid',
    'insertedid',
    'slug',
    'key',
    'code',
  ];
  return [...new Set(wanted.flatMap((name) => keys.filter((key) => flatten(key) === name)))];
}

/** The object in an answer that is the resource: it has an id, and at best the resource's name or a value that was sent. */
export function findResource(body: unknown, noun: string, sent: readonly unknown[]): Member<Fields> | undefined {
  const rate = ({ key, path, value }: Member<Fields>): number => {
    const isNamed = singular(flatten(key)) === noun;
    const echoes = Object.values(value).some((field) => typeof field === 'string' && field.length > 3 && sent.includes(field));
    const isEnvelope = path.length === 0 && listIdKeys(value, noun).every((name) => /^(code|key)$/.test(name));
    return (isNamed ? 4 : 0) + (echoes ? 4 : 0) - path.length - (isEnvelope ? 5 : 0);
  };
  const objects = listMembers(body).filter((member): member is Member<Fields> => isObject(member.value));
  const isStatus = (value: Fields): boolean => listIdKeys(value, noun).join() === 'code' && ('message' in value || 'data' in value);
  return objects.filter(({ value }) => listIdKeys(value, noun).length > 0 && !isStatus(value)).sort((a, b) => rate(b) - rate(a))[0];
}

const pathText = (path: Path): string => flatten(path.join(' '));

function listTokens(body: unknown): Member<string>[] {
  return listScalars(body).filter((member): member is Member<string> => {
    const { key, path, value } = member;
    if (typeof value !== 'string' || value.length < 6 || /\s/.test(value.replace(/^Bearer /, ''))) return false;
    if (/expir|type|At$/.test(key) || /^bearer$/i.test(value)) return false;
    return JWT.test(value) || /token|jwt|apikey|session(id|key)?$|^(access|refresh|key|otp)$|csrf|xsrf/.test(pathText(path));
  });
}

export function findAccessToken(body: unknown): Member<string> | undefined {
  const tokens = listTokens(body).filter(({ path }) => !/refresh|csrf|xsrf|verif|reset/.test(pathText(path)));
  return tokens.find(({ path }) => /access/.test(pathText(path))) ?? tokens.find(({ key }) => /token|jwt/i.test(key)) ?? tokens[0];
}

export const findRefreshToken = (body: unknown): Member<string> | undefined =>
  listTokens(body).find(({ path, key }) => /refresh/.test(pathText(path)) && !/^_?id$/.test(key));

export const findCsrfToken = (body: unknown): Member<string> | undefined => listTokens(body).find(({ key }) => isCsrfName(key));

/** A token that an answer hands out for one later request, as services do that send no mail in development. */
export const findIssuedToken = (body: unknown): Member<string> | undefined =>
  listTokens(body).find(({ path }) => !/access|refresh|csrf|xsrf/.test(pathText(path)));

export interface MailToken {
  /** A regular expression whose first group is the token. */
  readonly pattern: string;
  /** The name of the query parameter, or empty. */
  readonly name: string;
}

/** The tokens in a mail: in the query or at the end of a link, or a code in the text. */
export function findMailTokens(mail: ReceivedMail): MailToken[] {
  const inLinks = mail.links.flatMap((link): MailToken[] => {
    if (!URL.canParse(link)) return [];
    const { pathname, searchParams, hash } = new URL(link);
    const segments = `${pathname}${hash}`.replace(/\?.*/, '').split('/');
    const isToken = (value: string): boolean => /^[^\s@/]{16,}$|^\d{4,8}$/.test(value) && /\d/.test(value);
    const route = escapePattern(segments.findLast((segment) => segment !== '' && !isToken(segment)) ?? '');
    const query = [...searchParams, ...new URLSearchParams(hash.replace(/^[^?]*/, ''))];
    const inQuery = query.filter(([name, value]) => (isToken(value) || /token|code/i.test(name)) && !/^utm|expires/.test(name));
    const inPath = isToken(segments.at(-1) ?? '') ? [{ name: '', pattern: `${route}/(?:\\S+/)?([\\w.%~=-]{4,})` }] : [];
    return [...inQuery.map(([name]) => ({ name, pattern: `${route}\\S*[?&]${escapePattern(name)}=([^&\\s"<]+)` })), ...inPath];
  });
  const inText = ['(?:^|[\\s>:])(\\d{6})(?![\\w-])', '(?:[Cc]ode|[Tt]oken|OTP)(?: is)?:?\\s+((?=\\S*\\d)[\\w.-]{3,}\\w)'].map(
    (pattern) => ({ name: '', pattern }),
  );
  return [...inLinks, ...inText].filter(({ pattern }) => new RegExp(pattern).test(mailText(mail)));
}

/** Whether a record is that of the account: it has the account's address or name. */
export const describesAccount = (record: Fields, account: unknown): boolean =>
  Object.values(record).some((value) => value !== undefined && [asObject(account).email, asObject(account).username].includes(value));
