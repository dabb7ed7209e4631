/**
 * The rule for what a store keeps as JSON. A value is read back equal, or refused with the path of the offending field.
 * The exceptions are those of JSON that lose no information: `toJSON` is applied (a Date becomes ISO text), a field that
 * is `undefined` is left out, an instance of a class becomes a plain object, and -0 becomes 0.
 */
import { describeUnsupported, isRecord, LightconeError, setField, type Value, valueError } from '../../base/core/index.ts';

/** Far below what `JSON.stringify` and PostgreSQL can nest. */
const MAX_DEPTH = 1000;

type Fields = { [key: string]: unknown };

export interface Encoded {
  readonly text: string;
  /** What a reader gets. It shares nothing with the original. */
  readonly copy: unknown;
  /** False if that is something else than was written, such as a text for a Date. */
  readonly isExact: boolean;
}

class Copier {
  isExact = true;
  readonly #what: string;
  readonly #root: string;
  readonly #path: (string | number)[] = [];
  readonly #parents: object[] = [];

  constructor(what: string, root: string) {
    this.#what = what;
    this.#root = root;
  }

  copy(value: unknown): unknown {
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
    if (typeof value === 'number') {
      if (Object.is(value, -0)) this.isExact = false;
      return Number.isFinite(value) ? value + 0 : this.#refuse(`is ${value}: use null or a finite number`);
    }
    const toJSON = (value as { readonly toJSON?: unknown } | undefined)?.toJSON;
    if (typeof toJSON !== 'function') return typeof value === 'object' ? this.#copyObject(value) : this.#refuse(describeUnsupported(value));
    this.isExact = false;
    const converted: unknown = toJSON.call(value, String(this.#path.at(-1) ?? ''));
    if (converted === null) this.#refuse('is an invalid Date, or another value that would become null: use null or a valid value');
    return typeof converted === 'object' ? this.#copyObject(converted) : this.copy(converted);
  }

  #copyObject(object: object): unknown {
    const isList = Array.isArray(object);
    if (Object.getPrototypeOf(object) !== (isList ? Array.prototype : Object.prototype)) {
      this.isExact = false;
      if (ArrayBuffer.isView(object)) this.#refuse('is binary data: use base64 text');
      if (!isList && !isRecord(object)) this.#refuse(describeUnsupported(object));
    }
    if (this.#parents.includes(object)) this.#refuse('refers to an object that contains it: remove the cycle');
    if (this.#path.length >= MAX_DEPTH) this.#refuse(`is nested deeper than ${MAX_DEPTH} levels: flatten it`);
    this.#parents.push(object);
    const copy = isList ? Array.from(object, (item, i) => this.#copyChild(i, item)) : this.#copyFields(object as Fields);
    this.#parents.pop();
    return copy;
  }

  #copyFields(object: Fields): Fields {
    const copy: Fields = {};
    for (const key of Object.keys(object)) {
      const child = object[key];
      if (child === undefined) this.isExact = false;
      else setField(copy as { [key: string]: Value }, key, this.#copyChild(key, child) as Value);
    }
    return copy;
  }

  #copyChild(step: string | number, child: unknown): unknown {
    this.#path.push(step);
    const copy = this.copy(child);
    this.#path.pop();
    return copy;
  }

  #refuse(problem: string): never {
    const { message, data } = valueError(this.#root, this.#path, problem);
    throw new LightconeError('LC_EVENT', `${this.#what} is not JSON: ${message}`, data);
  }
}

/**
 * @param what names the value in an error, such as "the data of Paid"
 * @param root starts the path in an error, such as "data"
 * @throws LC_EVENT
 */
export function encodeJson(value: unknown, what: string, root: string): Encoded {
  const copier = new Copier(what, root);
  const copy = copier.copy(value);
  return { text: JSON.stringify(copy), copy, isExact: copier.isExact };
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
