/**
 * The rule for values that come from an application: a value is read back equal, or it is refused with the path of the
 * offending field. As in JSON, the data of an object are its own enumerable properties with text keys, and a property
 * that is `undefined` is left out. -0 becomes 0.
 */
import { LightconeError } from './errors.ts';
import { setField, type Value } from './value.ts';

/** The keys and indexes that lead from the root of a value to one of its fields. */
export type Path = readonly (string | number)[];

/** Nesting limit for new values. It keeps them safe for recursive code, such as `JSON.stringify`. */
const MAX_DEPTH = 64;
const MAX_SHOWN_STEPS = 12;
const MAX_SHOWN_KEY = 60;

/**
 * A deep copy of `value` that equals what every reader of its encoding gets. Instances of classes become plain objects,
 * and a Buffer stays a Buffer.
 * @param what the name of the value, which starts the path in an error
 * @throws LC_VALUE for NaN, undefined, BigInt, functions, symbols, lone surrogates, cycles, nesting deeper than 64, and
 *   objects whose content is not in their fields (Date, Map, Set, classes with private fields)
 */
export function copyValue(value: unknown, what: string): Value {
  try {
    return copy(value, 0);
  } catch (error) {
    throw error instanceof Refusal ? error.toError(what) : error;
  }
}

/** Collects the path while the stack unwinds, so that a valid value costs no bookkeeping. */
class Refusal {
  readonly problem: string;
  /** Innermost first. */
  readonly steps: { readonly parent: object; readonly step: string | number }[] = [];

  constructor(problem: string) {
    this.problem = problem;
  }

  toError(what: string): LightconeError {
    const steps = this.steps.toReversed();
    const path = steps.map(({ step }) => step);
    const repeated = steps.findIndex(({ parent }, i) => steps.findIndex((other) => other.parent === parent) < i);
    return repeated < 0 ? valueError(what, path, this.problem) : valueError(what, path.slice(0, repeated), CYCLE);
  }
}

function refuse(problem: string): never {
  throw new Refusal(problem);
}

function copy(item: unknown, depth: number): Value {
  if (depth > MAX_DEPTH) refuse(`is nested deeper than ${MAX_DEPTH} levels: flatten it`);
  if (typeof item === 'number') return Number.isNaN(item) ? refuse('is NaN: use null or a number') : item === 0 ? 0 : item;
  if (typeof item === 'string') return isWellFormed(item) ? item : refuse(ILL_FORMED_TEXT);
  if (item === null || typeof item === 'boolean') return item;
  if (typeof item !== 'object') return refuse(describeUnsupported(item));
  if (isBytes(item)) return copyBytes(item);
  if (!Array.isArray(item) && !isRecord(item)) return refuse(describeUnsupported(item));
  let step: string | number = 0;
  try {
    if (Array.isArray(item)) {
      const list: Value[] = [];
      for (step = 0; step < item.length; step++) list.push(copy(item[step], depth + 1));
      return list;
    }
    const object: { [key: string]: Value } = {};
    for (step of Object.keys(item)) {
      const child = (item as { readonly [key: string]: unknown })[step];
      if (child !== undefined) setField(object, isWellFormed(step) ? step : refuse(ILL_FORMED_KEY), copy(child, depth + 1));
    }
    return object;
  } catch (error) {
    if (error instanceof Refusal) error.steps.push({ parent: item, step });
    throw error;
  }
}

export const ILL_FORMED_TEXT = 'has a lone surrogate (half of a character): cut texts between characters, or call toWellFormed()';
export const ILL_FORMED_KEY = 'has a lone surrogate (half of a character) in its key: call toWellFormed() on the key';
export const CYCLE = 'refers to an object that contains it: remove the cycle';

/** False if the text has a lone surrogate, which UTF-8 cannot represent. */
export function isWellFormed(text: string): boolean {
  // For keys and other short texts, a loop is cheaper than the call.
  let plain = 0;
  if (text.length <= 12) while (plain < text.length && text.charCodeAt(plain) < 0xd800) plain++;
  // ES2024, and present on every supported engine.
  return plain === text.length || (text as string & { isWellFormed(): boolean }).isWellFormed();
}

const typeTag = (object: unknown): string => Object.prototype.toString.call(object).slice('[object '.length, -1);

/** Also true for a Buffer, and for a Uint8Array of another realm. */
export const isBytes = (object: object): object is Uint8Array =>
  object instanceof Uint8Array || (ArrayBuffer.isView(object) && typeTag(object) === 'Uint8Array');

/** A copy of the same kind: a Buffer for a Buffer, or else a Uint8Array. The `slice` of a Buffer would return a view. */
export const copyBytes = (bytes: Uint8Array): Uint8Array =>
  'readUInt8' in bytes ? Uint8Array.prototype.slice.call(bytes) : new Uint8Array(bytes);

/** Whether the object's own fields are all of its content. */
export function isRecord(object: object): boolean {
  const prototype = Object.getPrototypeOf(object) as object | null;
  if (prototype === Object.prototype || prototype === null) return true;
  if (typeTag(object) !== 'Object') return false;
  const { hidesData, hasMembers } = inspectPrototype(prototype);
  // An instance with methods and no field keeps its state elsewhere, such as in a WeakMap.
  return !hidesData && !(hasMembers && Object.keys(object).length === 0);
}

interface PrototypeFacts {
  /** It has private fields, or data that instances inherit. */
  readonly hidesData: boolean;
  /** It has getters, `toJSON` or an iterator. */
  readonly hasMembers: boolean;
}

const inspected = new WeakMap<object, PrototypeFacts>();
/** A use of a private field that is not a call. Only the source text of a class reveals its private fields. */
const PRIVATE_FIELD = /\bthis\.#[\p{ID_Continue}$]+(?![\p{ID_Continue}$(])/u;

function inspectPrototype(prototype: object): PrototypeFacts {
  const known = inspected.get(prototype);
  if (known !== undefined) return known;
  let hidesData = false;
  let hasMembers = 'toJSON' in prototype || Symbol.iterator in prototype;
  for (let link: object | null = prototype; link !== null; link = Object.getPrototypeOf(link) as object | null) {
    for (const [name, { value, get, enumerable }] of Object.entries(Object.getOwnPropertyDescriptors(link))) {
      if (get !== undefined) hasMembers ||= name !== '__proto__';
      else if (typeof value !== 'function') hidesData ||= enumerable === true;
      else if (name === 'constructor') hidesData ||= PRIVATE_FIELD.test(Function.prototype.toString.call(value));
    }
  }
  inspected.set(prototype, { hidesData, hasMembers });
  return { hidesData, hasMembers };
}

const ADVICE = new Map([
  ['Date', 'use toISOString() or getTime()'],
  ['BigInt', 'use a text or a number'],
  ['Map', 'use Object.fromEntries() or a list of pairs'],
  ['Set', 'use a list'],
  ['ArrayBuffer', 'use a Uint8Array'],
]);

/** Says what a value without an encoding is, and what to use instead. */
export function describeUnsupported(item: unknown): string {
  if (item === undefined) return 'is undefined: use null';
  const tag = typeTag(item);
  if (tag === 'Object') {
    const name = (item as { constructor?: { name?: string } }).constructor?.name || 'a class';
    return `is an instance of ${name} with private or inherited content: copy its data into a plain object`;
  }
  const advice = ADVICE.get(tag) ?? 'use objects, lists, texts, numbers, booleans, null and Uint8Array';
  return `is ${/^[AEIO]/.test(tag) ? 'an' : 'a'} ${tag}: ${advice}`;
}

/** The LC_VALUE error for the field at `path` of the value named `what`. */
export function valueError(what: string, path: Path, problem: string): LightconeError {
  const steps = path.slice(0, MAX_SHOWN_STEPS).map((step) => {
    if (typeof step === 'number') return `[${step}]`;
    const key = step.length > MAX_SHOWN_KEY ? `${step.slice(0, MAX_SHOWN_KEY)}...` : step;
    return /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
  });
  const place = `${what}${steps.join('')}${path.length > MAX_SHOWN_STEPS ? '...' : ''}`;
  return new LightconeError('LC_VALUE', `${place} ${problem}`, { path: place });
}
