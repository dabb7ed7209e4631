/** The definition's `state` between and within experiments. */
import type { Json } from '../../database-changes/index.ts';
import { clientWithCookies, jarOf } from '../client/client.ts';
import { plainValue } from '../plain-value.ts';

/** Gives `state` the fields of `fresh`. The stubs keep a reference to it, so it cannot be replaced. False: it is not a plain object. */
export function resetState(state: unknown, fresh: unknown): boolean {
  if (typeof state !== 'object' || state === null) return true;
  if (Object.getPrototypeOf(state) !== Object.prototype || !Object.isExtensible(state)) return false;
  for (const key of Reflect.ownKeys(state)) Reflect.deleteProperty(state, key);
  Object.defineProperties(state, Object.getOwnPropertyDescriptors(fresh));
  return true;
}

/** Copies plain objects, arrays, maps, sets and clients. Anything else is shared with the original. */
export function copyState(value: unknown, copies = new Map<unknown, unknown>()): unknown {
  if (copies.has(value)) return copies.get(value);
  if (value instanceof Set) return new Set(value);
  if (value instanceof Map) {
    const map = new Map();
    copies.set(value, map);
    for (const [key, each] of value) map.set(key, copyState(each, copies));
    return map;
  }
  if (typeof value !== 'object' || value === null) return value;
  if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype) return value;
  const jar = jarOf(value);
  const copy = jar === undefined ? (Array.isArray(value) ? [] : {}) : clientWithCookies(jar);
  copies.set(value, copy);
  // The copy of a client has its own methods.
  for (const [key, each] of Object.entries(value))
    if (key === 'headers' || !Object.hasOwn(copy, key)) Reflect.set(copy, key, copyState(each, copies));
  return copy;
}

/** Arrays are left out: a stub appends to them, and the order of such a log does not matter. */
function leavesOf(value: Json, path: string, leaves = new Map<string, Json>()): Map<string, Json> {
  if (typeof value !== 'object' || value === null) leaves.set(path, value);
  else if (!Array.isArray(value)) for (const [key, each] of Object.entries(value)) leavesOf(each, `${path}.${key}`, leaves);
  return leaves;
}

/** Finds the parts of `state` that several calls of stubs write. For those the order of the calls matters. */
export class StubWrites {
  readonly #state: unknown;
  readonly #counts = new Map<string, number>();
  #seen = new Map<string, Json>();

  constructor(state: unknown) {
    this.#state = state;
  }

  #read(): Map<string, Json> {
    return leavesOf(plainValue(this.#state), 'state');
  }

  beforeCall(): void {
    this.#seen = this.#read();
  }

  afterCall(): void {
    const [before, after] = [this.#seen, this.#read()];
    for (const path of new Set([...before.keys(), ...after.keys()]))
      if (before.get(path) !== after.get(path)) this.#counts.set(path, (this.#counts.get(path) ?? 0) + 1);
    this.#seen = after;
  }

  /** The current value of each such part, or null if it was deleted. */
  get overwritten(): { readonly [path: string]: Json } {
    const leaves = this.#read();
    return Object.fromEntries([...this.#counts].flatMap(([path, count]) => (count > 1 ? [[path, leaves.get(path) ?? null]] : [])));
  }
}
