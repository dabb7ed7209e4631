/** The fields of an options object as a table, which the compiler keeps equal to the object's type, and what a mistaken name means. */
import { editsBetween } from './nearest.ts';

/** Like `refuse`, with further ways to recognise a mistake. */
interface DetailedRule<Fields> {
  /** What people call the field by mistake, such as `path` for `file`. Misspellings and missing units need no entry. */
  readonly otherNames?: readonly string[];
  /** A method of the field's value. Options that have this method are that value, passed bare. */
  readonly method?: string;
  /** The fields of the field's value. */
  readonly fields?: Fields;
}

type FieldOf<T> = T extends object ? keyof T : never;
type ValueOf<T, Field> = T extends object ? (Field extends keyof T ? T[Field] : never) : never;

/**
 * Every field of `T`, with what happens if that field is misspelt or misplaced. Use `refuse` if the field is required, or if
 * ignoring it would drop access control, durability or a condition, or change a verdict. Otherwise use `warn`.
 */
export type OptionFields<T> = {
  readonly [Field in FieldOf<T>]: 'refuse' | 'warn' | DetailedRule<OptionFields<ValueOf<T, Field>>>;
};

export interface FieldTable {
  readonly [field: string]: 'refuse' | 'warn' | DetailedRule<FieldTable>;
}

/** The table that refuses a mistake in any field of `defaults`. Fields without a default have to be added. */
export const guardedFields = <T extends object>(defaults: T): { readonly [Field in keyof T]: 'refuse' } =>
  Object.fromEntries(Object.keys(defaults).map((name) => [name, 'refuse'])) as { [Field in keyof T]: 'refuse' };

export const detailsOf = (fields: FieldTable, name: string): DetailedRule<FieldTable> => {
  const rule = fields[name];
  return typeof rule === 'object' ? rule : {};
};

/** Whether a mistake in this field is refused. */
export const isGuarded = (fields: FieldTable | undefined, name: string): boolean =>
  fields !== undefined && Object.hasOwn(fields, name) && fields[name] !== 'warn';

/** Gives `timeoutMs`, `TIMEOUT_SECONDS` and `time-out` the same spelling. */
const normalise = (name: string): string =>
  name
    .replace(/[_-]/g, '')
    .toLowerCase()
    .replace(/(...)(ms|seconds|secs?|millis)$/, '$1');

/** Infinity means a different word. A short name tolerates only one edit, because other words are close to it. */
function distanceBetween(given: string, name: string): number {
  if (given === name || given === `${name}s`) return 0;
  const isShort = name.length < 8;
  if (name.length < 3 || given.length > 2 * name.length || (isShort && given[0] !== name[0])) return Infinity;
  const edits = editsBetween(given, name);
  if (edits <= (isShort ? 1 : 2)) return edits;
  return given.length > 3 && name.startsWith(given) ? 3 : Infinity;
}

/** Returns the field of the table that `field` resembles most, or null. */
export function findMeantField(field: string, fields: FieldTable): string | null {
  const given = normalise(field);
  let meant: string | null = null;
  let least = Infinity;
  for (const name in fields) {
    const isOtherName = detailsOf(fields, name).otherNames?.some((other) => normalise(other) === given);
    const distance = isOtherName ? 0 : Math.min(distanceBetween(given, normalise(name)), distanceBetween(field, name));
    if (distance < least) [meant, least] = [name, distance];
  }
  return meant;
}

/** The part of `options` that `fields` lists. A function that passes its own options on uses this, so that the callee does not warn. */
export function pickFields<T extends object, Fields extends FieldTable>(options: T, fields: Fields): Pick<T, keyof Fields & keyof T> {
  const picked: { [field: string]: unknown } = {};
  for (const name in fields) {
    const value = (options as typeof picked)[name];
    if (value !== undefined) picked[name] = value;
  }
  return picked as Pick<T, keyof Fields & keyof T>;
}
