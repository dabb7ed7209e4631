/**
 * Recognizes a login by its fields, whatever its route is called. Registrations, changes of an account and confirmed payments send a
 * password too. A login is raced last, so a doubtful request does not count as one.
 */
import type { Entry } from './entry.ts';
import { isPasswordName, isSecretName, splitWords } from './route-words/words.ts';
import { kindOfValue, listValues } from './variations/fields.ts';

export const ACCOUNT_FIELD = /user|mail|name|account|phone|identi|^log(in)?$/i;
const OTHER_PURPOSE = /\b(regist|sign ?up|join|new|update|change|edit|save|set|reset|delete|accept|invit|activat|confirm|install|profile)/;
/** The tables to which a login may add rows. */
const BOOKKEEPING = /sess|token|login|cache|(\b|_)logs?(\b|_)|audit|histor|attempt|activit|event|device|\bids$/i;

/** `kind` is the name of its route or procedure. */
export function isPasswordLogin({ request, effects }: Entry, kind: string): boolean {
  if (request.method !== 'POST' || !effects?.every((each) => each.kind !== 'insert' || BOOKKEEPING.test(each.place))) return false;
  const values = listValues(request);
  const passwords = values.filter(({ place }) => place.kind === 'field' && isPasswordName(place.name));
  if (passwords.length !== 1 || OTHER_PURPOSE.test(splitWords(`${kind} ${passwords[0]?.place.name}`).join(' '))) return false;
  // A checkbox sends 0 or 1.
  const others = values.filter(({ value, place }) => !isSecretName(place.name) && !(place.kind === 'field' && /^[01]$/.test(value)));
  const names = others.filter(({ place }) => ACCOUNT_FIELD.test(place.name));
  return names.length > 0 && others.every((found) => names.includes(found) || ['text', 'word'].includes(kindOfValue(found)));
}
