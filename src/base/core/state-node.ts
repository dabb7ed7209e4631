/**
 * A node whose changing state is one plain value, so that `clone` and `encode` follow from it. Everything else that the
 * node holds is configuration and never changes. This is slower to copy than a class that writes both by hand.
 */
import type { Writer } from './codec.ts';
import { LightconeError } from './errors.ts';
import type { Effects, Input, Node } from './step.ts';
import type { Value } from './value.ts';

/**
 * The base of a protocol's node whose state is plain data. It copies and encodes that state for the simulator. Subclasses have no
 * members with `#`, which a copy would lack.
 *
 * @example
 * ```ts
 * import { StateNode } from 'lightcone';
 * import type { Effects, Input } from 'lightcone/core';
 *
 * export class Echo extends StateNode<{ received: number }, string> {
 *   step(input: Input<string, never>, out: Effects<string, never, never>): void {
 *     if (input.kind !== 'message') return;
 *     this.state.received++;
 *     if (input.message === 'ping') out.send(input.from, 'pong', 0);
 *   }
 * }
 * ```
 */
export abstract class StateNode<S extends object, M, R = never, I = never> implements Node<M, R, I> {
  /** Objects, lists, texts, numbers, booleans and null. Steps may change them in place. */
  protected state: S;

  constructor(state: S) {
    this.state = state;
  }

  abstract step(input: Input<M, R>, out: Effects<M, R, I>): void;

  /** Copies share all fields but `state`, so no step of a copy can change them. @throws LC_USAGE if the state is not plain */
  clone(): this {
    const copy = Object.create(Object.getPrototypeOf(this) as object) as this;
    for (const [name, value] of Object.entries(this)) {
      if (name === 'state') copy.state = plainCopy(this.state, `the state of ${this.constructor.name}`);
      else Object.defineProperty(copy, name, { value: frozen(value), enumerable: true, configurable: true });
    }
    return copy;
  }

  /** @throws LC_USAGE if the state is not plain */
  encode(w: Writer): void {
    try {
      w.value(this.state as unknown as Value);
    } catch (error) {
      plainCopy(this.state, `the state of ${this.constructor.name}`);
      throw error;
    }
  }
}

/** An object for keys that clients choose. It inherits nothing, so `constructor` and `__proto__` are keys like any other. */
export const dictionary = <T>(entries: { readonly [key: string]: T } = {}): { [key: string]: T } =>
  Object.assign(Object.create(null) as { [key: string]: T }, entries);

const isPlain = (value: object): boolean => {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === Object.prototype || prototype === null;
};

/** A deep copy of a value. `owner` names it in errors. @throws LC_USAGE if it holds anything that has no encoding */
export function plainCopy<T>(value: T, owner: string): T {
  if (value === null || ['string', 'number', 'boolean'].includes(typeof value)) return value;
  if (value instanceof Uint8Array) return new Uint8Array(value) as T;
  if (Array.isArray(value)) return value.map((item) => plainCopy(item as unknown, owner)) as T;
  if (typeof value === 'object' && isPlain(value)) {
    const copy = Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, plainCopy(inner as unknown, owner)]));
    return Object.setPrototypeOf(copy, Object.getPrototypeOf(value) as object | null) as T;
  }
  const what = typeof value === 'object' ? `a ${value.constructor.name}` : typeof value;
  throw new LightconeError('LC_USAGE', `${owner} contains ${what}: use objects, lists, texts, numbers, booleans and null`, {});
}

/** Plain objects and lists in `value`, and itself. */
function frozen<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value) || !(Array.isArray(value) || isPlain(value))) return value;
  Object.freeze(value);
  for (const inner of Object.values(value)) frozen(inner);
  return value;
}
