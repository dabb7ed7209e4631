/**
 * The one check of objects that users write by hand: options, definitions and filters. It looks at the names of their fields;
 * each function checks the values itself. A mistake that would switch a guarantee off is refused. Any other unknown field
 * gives one warning, because programs may pass larger objects. No message shows a text or an object, which may be a secret.
 */
import { LightconeError } from './errors.ts';
import { detailsOf, type FieldTable, findMeantField, isGuarded } from './field-table.ts';
import { warn } from './warn.ts';

export interface FieldPolicy {
  /**
   * What happens to an unknown field that stands for no guarded field. The default is `warn`. Only an object that every release
   * has checked may use `refuse`. Use `ignore` for an object whose methods may keep their own state in it; a field that
   * resembles a missing field still gives a warning.
   */
  readonly unknown?: 'refuse' | 'warn' | 'ignore';
  /** Fields that guard something in another object or function, each with the advice for its refusal here. */
  readonly misplaced?: { readonly [field: string]: string };
}

type Given = { readonly [field: string]: unknown };

/** One object under check. */
interface Check extends FieldPolicy {
  readonly place: string;
  readonly fields: FieldTable;
  /** What stands before the names of its fields in messages, such as `condition.`. */
  readonly prefix: string;
}

interface UnknownField {
  readonly meant: string | null;
  isReported: boolean;
}

/** Limits the memory for objects whose keys are data. Further unknown fields are still refused, but give no warning. */
const MAX_REMEMBERED_FIELDS = 1000;
const MAX_NAMED_FIELDS = 5;
/** Stands for a bare value among the unknown fields. */
const BARE_VALUE = '';

/** The unknown fields that each table has met, by name. */
const unknownFields = new WeakMap<FieldTable, Map<string, UnknownField>>();

function rememberField(field: string, fields: FieldTable): UnknownField {
  const known = unknownFields.get(fields) ?? new Map<string, UnknownField>();
  unknownFields.set(fields, known);
  const isFull = known.size >= MAX_REMEMBERED_FIELDS;
  const entry = known.get(field) ?? { meant: findMeantField(field, fields), isReported: isFull };
  if (!isFull) known.set(field, entry);
  return entry;
}

/** Describes a value that stands in place of the object, and its right form. Returns null for an object of options. */
function describeBareValue(value: unknown, fields: FieldTable): readonly [what: string, form: string] | null {
  const names = Object.keys(fields);
  const form = `pass an object with ${names.join(', ')}`;
  if (Object(value) !== value) return [typeof value === 'string' ? 'a string' : String(value), form];
  if (Array.isArray(value)) return ['a list', form];
  const given = value as Given;
  const owner = names.find((name) => !(name in given) && typeof given[detailsOf(fields, name).method ?? ''] === 'function');
  if (owner !== undefined) return [`the ${owner} itself`, `pass it as { ${owner} }`];
  const type = Object.prototype.toString.call(value).slice(8, -1);
  // A module, or a class with static methods, can hold options. Every function has a name.
  if (type === 'Object' || names.some((name) => name !== 'name' && name in given)) return null;
  return [typeof value === 'function' ? 'a function' : `an instance of ${type}`, form];
}

function reportBareValue([what, form]: readonly [string, string], { place, fields, prefix, unknown }: Check): LightconeError | null {
  const path = prefix.slice(0, -1);
  const sentence = `${place} got ${what} in place of ${path === '' ? 'an object' : `the object "${path}"`}: ${form}`;
  if (unknown === 'refuse' || Object.keys(fields).some((name) => isGuarded(fields, name)))
    return new LightconeError('LC_USAGE', sentence, { path: path || 'options' });
  const entry = rememberField(BARE_VALUE, fields);
  if (!entry.isReported) warn(sentence);
  entry.isReported = true;
  return null;
}

/** The methods of a class are not enumerable. */
function methodNamesOf(options: object): string[] {
  const prototype = Object.getPrototypeOf(options) as object | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return [];
  return [...Object.getOwnPropertyNames(prototype), ...methodNamesOf(prototype)];
}

/** Returns the right form of an unknown field that stands for a guarded field, or else null. */
function findCorrection(field: string, options: Given, { fields, misplaced = {} }: Check): string | null {
  for (const name in fields)
    if (isGuarded(detailsOf(fields, name).fields, field) && (options[name] as Given | undefined)?.[field] === undefined)
      return `write { ${name}: { ${field} } }`;
  if (Object.hasOwn(misplaced, field)) return misplaced[field] as string;
  const { meant } = rememberField(field, fields);
  return meant !== null && isGuarded(fields, meant) && options[meant] === undefined ? `name it "${meant}"` : null;
}

function findUnknownField(options: Given, check: Check): LightconeError | null {
  const { place, fields, prefix, unknown } = check;
  const quote = (field: string): string => JSON.stringify(prefix + field);
  const refuse = (field: string, advice: string): LightconeError =>
    new LightconeError('LC_USAGE', `${place}: the field ${quote(field)} would be ignored: ${advice}`, { path: prefix + field });
  const enumerable: string[] = [];
  for (const field in options) enumerable.push(field);
  const unreported: string[] = [];
  for (const [i, field] of [...enumerable, ...methodNamesOf(options)].entries()) {
    if (Object.hasOwn(fields, field)) continue;
    const correction = findCorrection(field, options, check);
    if (correction !== null) return refuse(field, correction);
    const { meant, isReported } = rememberField(field, fields);
    const mayBeOwn = unknown === 'ignore' || i >= enumerable.length;
    if (mayBeOwn && (meant === null || options[meant] !== undefined)) continue;
    if (unknown === 'refuse' || !isReported) unreported.push(field);
  }
  const [first] = unreported;
  if (first === undefined) return null;
  const { meant } = rememberField(first, fields);
  const advice = meant === null ? `the fields are ${Object.keys(fields).join(', ')}` : `did you mean "${meant}"?`;
  if (unknown === 'refuse') return refuse(first, advice);
  const names = unreported.slice(0, MAX_NAMED_FIELDS).map(quote).join(', ');
  warn(`${place} ignores ${names}${unreported.length > MAX_NAMED_FIELDS ? ' and more' : ''}: ${advice}`);
  for (const field of unreported) rememberField(field, fields).isReported = true;
  return null;
}

function findNestedMistake(place: string, options: Given, fields: FieldTable, prefix: string): LightconeError | null {
  for (const name in fields) {
    const rule = fields[name];
    if (typeof rule !== 'object' || rule.fields === undefined || options[name] === undefined) continue;
    const absent = Object.keys(fields).filter((field) => isGuarded(fields, field) && options[field] === undefined);
    const misplaced = Object.fromEntries(absent.map((field) => [field, 'move it to the options themselves']));
    const mistake = findFieldMistake(place, options[name] ?? undefined, rule.fields, { misplaced }, `${prefix}${name}.`);
    if (mistake !== null) return mistake;
  }
  return null;
}

/** Whether `options` is an object literal with known fields only. This is the usual case, and has to be fast. */
function isPlainAndKnown(options: unknown, fields: FieldTable): boolean {
  if (typeof options !== 'object' || options === null || Object.getPrototypeOf(options) !== Object.prototype) return false;
  for (const field in options) if (!Object.hasOwn(fields, field)) return false;
  return true;
}

/** Like `checkFields`, but returns the error, for a caller that gives it another code or data. */
export function findFieldMistake(
  place: string,
  options: unknown,
  fields: FieldTable,
  policy?: FieldPolicy,
  prefix = '',
): LightconeError | null {
  if (options === undefined) return null;
  if (!isPlainAndKnown(options, fields)) {
    const check = { ...policy, place, fields, prefix };
    const bare = describeBareValue(options, fields);
    if (bare !== null) return reportBareValue(bare, check);
    const mistake = findUnknownField(options as Given, check);
    if (mistake !== null) return mistake;
  }
  return findNestedMistake(place, options as Given, fields, prefix);
}

/**
 * Throws LC_USAGE, or warns, if `options` has a field that `fields` lacks, or is not an object. `place` names the function or
 * argument in messages. `prefix` is the path to a nested object, with a final dot. Call it first, so that a refusal has no effect.
 */
export function checkFields(place: string, options: unknown, fields: FieldTable, policy?: FieldPolicy, prefix?: string): void {
  const mistake = findFieldMistake(place, options, fields, policy, prefix);
  if (mistake !== null) throw mistake;
}
