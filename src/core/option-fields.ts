/**
 * The one check of objects that users write by hand: options, definitions and filters. It looks at the names of their fields;
 * each function checks the values itself. A mistake that would switch a guarantee off is refused. Any other unknown field
 * gives one warning, because programs may pass larger objects. No message shows a text or an object, which may be a secret.
 */
import { LightconeError } from './errors.ts';
import { editsBetween } from './nearest.ts';
import { warn } from './warn.ts';

/** Like `refuse`, with further ways to recognise a mistake. */
interface DetailedRule<Fields> {
  /** What people call the field by mistake, such as `path` for `file`. Misspellings and missing units need no entry. */
  readonly otherNames?: readonly string[];
  /** A method of the field's value. Options that have this method are that value, passed bare. */
  readonly method?: string;
  /** The fields of the field's value. */
  readonly fields?: Fields;
  /** The fields of each item of the field's value, which is a list. */
  readonly items?: Fields;
}

type FieldOf<T> = T extends object ? keyof T : never;
type ValueOf<T, Field> = T extends object ? (Field extends keyof T ? T[Field] : never) : never;
type ItemOf<T> = T extends readonly (infer Item)[] ? Item : T;

/**
 * Every field of `T`, with what happens if that field is misspelt or misplaced. Use `refuse` if the field is required, or if
 * ignoring it would drop access control, durability or a condition, or change a verdict. Otherwise use `warn`.
 */
export type OptionFields<T> = {
  readonly [Field in FieldOf<T>]: 'refuse' | 'warn' | DetailedRule<OptionFields<ItemOf<ValueOf<T, Field>>>>;
};

export interface FieldTable {
  readonly [field: string]: 'refuse' | 'warn' | DetailedRule<FieldTable>;
}

type Given = { readonly [field: string]: unknown };

export interface FieldPolicy {
  /**
   * What happens to a field that resembles no `refuse` field. The default is `warn`. Only an object that every release has
   * checked may use `refuse`. Use `ignore` for an object whose methods may keep their own state in it.
   */
  readonly unknown?: 'refuse' | 'warn' | 'ignore';
  /** Whether a field belongs into the options around this object, where it would have an effect. */
  readonly isMisplaced?: (field: string) => boolean;
}

export interface FieldMistake {
  /** Begins with the place. */
  readonly sentence: string;
  /** The mistaken field, such as `condition.afer`, or `options` for a bare value. */
  readonly path: string;
}

/** Limits the memory for objects whose keys are data. Further unknown fields give no warning. */
const MAX_REMEMBERED_FIELDS = 1000;

interface UnknownField {
  /** The known field that this field resembles. */
  readonly meant: string | null;
  isReported: boolean;
}

/** The unknown fields that each table has met, by name. */
const unknownFields = new WeakMap<FieldTable, Map<string, UnknownField>>();

const detailsOf = (rule: FieldTable[string] | undefined): DetailedRule<FieldTable> => (typeof rule === 'object' ? rule : {});
const isGuarded = (fields: FieldTable | undefined, name: string): boolean =>
  fields !== undefined && Object.hasOwn(fields, name) && fields[name] !== 'warn';

/** Gives `timeoutMs`, `TIMEOUT_SECONDS` and `time-out` the same spelling. */
const normalise = (name: string): string =>
  name
    .replace(/[_-]/g, '')
    .toLowerCase()
    .replace(/(?<=...)(ms|seconds|secs?|millis)$/, '');

/** Infinity: `given` is a different word. A short name tolerates few edits, because other words are close to it. */
function distanceOf(given: string, name: string): number {
  if (given === name || given === `${name}s`) return 0;
  const isShort = name.length < 7;
  if (name.length < 3 || given.length > 2 * name.length || (isShort && given[0] !== name[0])) return Infinity;
  const edits = editsBetween(given, name);
  if (edits <= (isShort ? 1 : 2)) return edits;
  return given.length > 3 && name.startsWith(given) ? 3 : Infinity;
}

function findMeantField(field: string, fields: FieldTable): string | null {
  const given = normalise(field);
  let meant: string | null = null;
  let least = Infinity;
  for (const name in fields) {
    const isOtherName = detailsOf(fields[name]).otherNames?.some((other) => normalise(other) === given);
    const distance = isOtherName ? 0 : Math.min(distanceOf(given, normalise(name)), distanceOf(field, name));
    if (distance < least) [meant, least] = [name, distance];
  }
  return meant;
}

function rememberField(field: string, fields: FieldTable): UnknownField {
  const known = unknownFields.get(fields) ?? new Map<string, UnknownField>();
  unknownFields.set(fields, known);
  const isFull = known.size >= MAX_REMEMBERED_FIELDS;
  const entry = known.get(field) ?? { meant: findMeantField(field, fields), isReported: isFull };
  if (!isFull) known.set(field, entry);
  return entry;
}

/** Returns the right form of an unknown field that is meant to be a `refuse` field, or else null. */
function correctionOf(field: string, options: Given, fields: FieldTable, policy: FieldPolicy): string | null {
  for (const name in fields)
    if (isGuarded(detailsOf(fields[name]).fields, field) && (options[name] as Given | undefined)?.[field] === undefined)
      return `write { ${name}: { ${field} } }`;
  if (policy.isMisplaced?.(field)) return 'move it to the options themselves';
  const { meant } = rememberField(field, fields);
  return meant !== null && isGuarded(fields, meant) && options[meant] === undefined ? `name it "${meant}"` : null;
}

/** Describes a value that is not an object of options, or returns null. A class with static methods can be such an object. */
function describeBareValue(value: unknown, fields: FieldTable): string | null {
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return String(value);
  if (Array.isArray(value)) return 'a list';
  const type = Object.prototype.toString.call(value).slice(8, -1);
  const hasField = (name: string): boolean => name !== 'name' && name in (value as object);
  if (type === 'Object' || type === 'Module' || (Object(value) === value && Object.keys(fields).some(hasField))) return null;
  return `a value of type ${Object(value) === value && typeof value === 'object' ? type : typeof value}`;
}

/** The methods of a class are not enumerable. */
function methodNamesOf(options: object): string[] {
  const prototype = Object.getPrototypeOf(options) as object | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return [];
  return [...Object.getOwnPropertyNames(prototype).filter((name) => name !== 'constructor'), ...methodNamesOf(prototype)];
}

function findUnknownField(place: string, options: Given, fields: FieldTable, policy: FieldPolicy, path: string): FieldMistake | null {
  const refusal = (field: string, advice: string): FieldMistake => ({
    sentence: `${place}: the field ${JSON.stringify(path + field)} would be ignored: ${advice}`,
    path: path + field,
  });
  const unknown: string[] = [];
  for (const field in options) if (!Object.hasOwn(fields, field)) unknown.push(field);
  for (const field of [...unknown, ...methodNamesOf(options).filter((name) => !Object.hasOwn(fields, name))]) {
    const correction = correctionOf(field, options, fields, policy);
    if (correction !== null) return refusal(field, correction);
  }
  const [first] = unknown.filter((field) => policy.unknown === 'refuse' || !rememberField(field, fields).isReported);
  if (first === undefined || policy.unknown === 'ignore') return null;
  const { meant } = rememberField(first, fields);
  const advice = meant === null ? `the fields are ${Object.keys(fields).join(', ')}` : `did you mean "${meant}"?`;
  if (policy.unknown === 'refuse') return refusal(first, advice);
  const unreported = unknown.filter((field) => !rememberField(field, fields).isReported);
  const names = unreported.slice(0, 5).map((field) => JSON.stringify(path + field));
  warn(`${place} ignores ${names.join(', ')}${unreported.length > names.length ? ' and more' : ''}: ${advice}`);
  for (const field of unreported) rememberField(field, fields).isReported = true;
  return null;
}

function findBareValue(place: string, value: unknown, fields: FieldTable, policy: FieldPolicy, path: string): FieldMistake | 'bare' | null {
  const names = Object.keys(fields);
  const owner = names.find((name) => {
    const { method } = detailsOf(fields[name]);
    return method !== undefined && typeof (value as Given | null)?.[method] === 'function' && !(name in Object(value));
  });
  const bare = owner === undefined ? describeBareValue(value, fields) : `the ${owner} itself`;
  if (bare === null) return null;
  const form = owner === undefined ? `pass an object with ${names.join(', ')}` : `pass it as { ${owner} }`;
  const sentence = `${place} got ${bare} in place of ${path === '' ? 'an object' : `the object "${path.slice(0, -1)}"`}: ${form}`;
  if (policy.unknown === 'refuse' || (value !== null && names.some((name) => isGuarded(fields, name))))
    return { sentence, path: path.slice(0, -1) || 'options' };
  // No field has an empty name.
  const entry = rememberField('', fields);
  if (value !== null && !entry.isReported) warn(sentence);
  entry.isReported ||= value !== null;
  return 'bare';
}

function findNestedMistake(place: string, options: Given, fields: FieldTable, path: string): FieldMistake | null {
  for (const name in fields) {
    const rule = fields[name];
    if (typeof rule !== 'object' || options[name] === undefined) continue;
    const value = options[name];
    if (rule.fields !== undefined) {
      const isMisplaced = (field: string): boolean => isGuarded(fields, field) && options[field] === undefined;
      const mistake = findFieldMistake(place, value, rule.fields, { isMisplaced }, `${path}${name}.`);
      if (mistake !== null) return mistake;
    }
    if (rule.items === undefined || !Array.isArray(value)) continue;
    for (const [i, item] of value.entries()) {
      const mistake = findFieldMistake(place, item, rule.items, {}, `${path}${name}[${i}].`);
      if (mistake !== null) return mistake;
    }
  }
  return null;
}

/** Whether `options` is an object literal with known fields only. This is the usual case, and has to be fast. */
function isPlainAndKnown(options: unknown, fields: FieldTable): boolean {
  if (typeof options !== 'object' || options === null || Object.getPrototypeOf(options) !== Object.prototype) return false;
  for (const field in options) if (!Object.hasOwn(fields, field)) return false;
  return true;
}

/** Like `checkFields`, for a caller that throws its own error. */
export function findFieldMistake(
  place: string,
  options: unknown,
  fields: FieldTable,
  policy: FieldPolicy = {},
  path = '',
): FieldMistake | null {
  if (options === undefined) return null;
  if (!isPlainAndKnown(options, fields)) {
    const mistake = findBareValue(place, options, fields, policy, path) ?? findUnknownField(place, options as Given, fields, policy, path);
    if (mistake !== null) return mistake === 'bare' ? null : mistake;
  }
  return findNestedMistake(place, options as Given, fields, path);
}

/**
 * Throws LC_USAGE, or warns, if `options` has a field that `fields` lacks, or is not an object. `place` names the function or
 * argument in messages. Call it before anything else, so that a refusal has no effect.
 */
export function checkFields(place: string, options: unknown, fields: FieldTable, policy?: FieldPolicy): void {
  const mistake = findFieldMistake(place, options, fields, policy);
  if (mistake !== null) throw new LightconeError('LC_USAGE', mistake.sentence, { path: mistake.path });
}

/** The part of `options` that `fields` lists. A function that passes its own options on uses this, so that the callee does not warn. */
export function pickFields<T extends object, Fields extends FieldTable>(options: T, fields: Fields): Pick<T, keyof Fields & keyof T> {
  const picked: { [field: string]: unknown } = {};
  for (const name in fields) {
    const value = (options as Given)[name];
    if (value !== undefined) picked[name] = value;
  }
  return picked as Pick<T, keyof Fields & keyof T>;
}
