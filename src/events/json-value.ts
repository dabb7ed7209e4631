/**
 * The rule for what a store keeps as JSON. A value is read back equal, or refused with the path of the offending field.
 * The exceptions are those of JSON that lose no information: `toJSON` is applied (a Date becomes ISO text), a field that
 * is `undefined` is left out, an instance of a class becomes a plain object, and -0 becomes 0.
 */
import { LightconeError } from '../core/index.ts';
import { describeUnsupported, isRecord, valueError } from '../core/internal.ts';

/** Far below what `JSON.stringify` and PostgreSQL can nest. */
const MAX_DEPTH = 1000;

export interface Encoded {
  readonly text: string;
  /** False if a reader gets something else than was written, such as a text for a Date. */
  readonly isExact: boolean;
}

class Checker {
  isExact = true;
  readonly path: (string | number)[] = [];
  readonly #parents: object[] = [];

  /** The problem with the field at `path`, or null. */
  check(value: unknown): string | null {
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return null;
    if (typeof value === 'number') {
      if (Object.is(value, -0)) this.isExact = false;
      return Number.isFinite(value) ? null : `is ${value}: use null or a finite number`;
    }
    const { toJSON } = Object(value) as { readonly toJSON?: unknown };
    if (typeof toJSON !== 'function') return typeof value === 'object' ? this.#checkObject(value) : describeUnsupported(value);
    this.isExact = false;
    const converted: unknown = toJSON.call(value, String(this.path.at(-1) ?? ''));
    if (converted === null) return 'is an invalid Date, or another value that would become null: use null or a valid value';
    return typeof converted === 'object' ? this.#checkObject(converted) : this.check(converted);
  }

  #checkObject(object: object): string | null {
    const isList = Array.isArray(object);
    if (ArrayBuffer.isView(object)) return 'is binary data: use base64 text';
    if (!isList && !isRecord(object)) return describeUnsupported(object);
    if (this.#parents.includes(object)) return 'refers to an object that contains it: remove the cycle';
    if (this.path.length >= MAX_DEPTH) return `is nested deeper than ${MAX_DEPTH} levels: flatten it`;
    if (Object.getPrototypeOf(object) !== (isList ? Array.prototype : Object.prototype)) this.isExact = false;
    this.#parents.push(object);
    for (const step of isList ? object.keys() : Object.keys(object)) {
      const child = (object as { readonly [step: string | number]: unknown })[step];
      if (child === undefined && !isList) {
        this.isExact = false;
        continue;
      }
      this.path.push(step);
      const problem = this.check(child);
      if (problem !== null) return problem;
      this.path.pop();
    }
    this.#parents.pop();
    return null;
  }
}

/**
 * @param what names the value in an error, such as "the data of Paid"
 * @param root starts the path in an error, such as "data"
 * @throws LC_EVENT
 */
export function encodeJson(value: unknown, what: string, root: string): Encoded {
  const checker = new Checker();
  const problem = checker.check(value);
  if (problem === null) return { text: JSON.stringify(value), isExact: checker.isExact };
  const { message, data } = valueError(root, checker.path, problem);
  throw new LightconeError('LC_EVENT', `${what} is not JSON: ${message}`, data);
}

export const encodeDocument = (name: string, document: unknown): Encoded => encodeJson(document, `the document ${name}`, 'document');

/** Names are stored as UTF-8, which has no lone surrogates. Numbers pass: programs without types use them as ids. */
export function checkName(name: unknown, what: string): void {
  if (typeof name === 'string' ? !/\p{Surrogate}/u.test(name) : Number.isFinite(name)) return;
  const problem =
    typeof name === 'string'
      ? `${JSON.stringify(name)} has a lone surrogate (half of a character): cut texts between characters`
      : `is ${name === null || name === undefined ? name : `of type ${typeof name}`}: use a text`;
  throw new LightconeError('LC_EVENT', `${what} ${problem}`, { path: what });
}
