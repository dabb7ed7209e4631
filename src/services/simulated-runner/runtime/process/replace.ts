/** How functions of Node.js get a second meaning: what they do for a simulated process. For all others they are what they were. */
import type { EventEmitter } from 'node:events';
import { current, type Life, refuse } from './life.ts';

type Anything = (...args: readonly unknown[]) => unknown;

/** `original`: what the function does for others, called or constructed as this one was. */
export type Simulated = (life: Life, args: readonly unknown[], self: unknown, original: Anything) => unknown;

export function whileSimulated(owner: object, name: PropertyKey, simulated: Simulated): void {
  const original = Reflect.get(owner, name) as Anything;
  const replaced = function (this: unknown, ...args: readonly unknown[]): unknown {
    const life = current();
    const asBefore: Anything = (...given) =>
      new.target === undefined ? Reflect.apply(original, this, given) : Reflect.construct(original, given, new.target);
    return life === null ? asBefore(...args) : simulated(life, args, this, asBefore);
  };
  Object.defineProperties(replaced, Object.getOwnPropertyDescriptors(original));
  Object.defineProperty(owner, name, { value: replaced, writable: true, configurable: true, enumerable: true });
}

/** The same for what is no function. `take`: what a process that sets it does; without it, nothing. */
export function simulateValue(
  owner: object,
  name: string,
  give: (life: Life) => unknown,
  take: (life: Life, value: unknown) => void = () => undefined,
): void {
  const before = Object.getOwnPropertyDescriptor(owner, name);
  let real: unknown = before?.get === undefined ? Reflect.get(owner, name) : undefined;
  const get = (): unknown => {
    const life = current();
    if (life !== null) return give(life);
    return before?.get === undefined ? real : Reflect.apply(before.get, owner, []);
  };
  const set = (value: unknown): void => {
    const life = current();
    if (life !== null) take(life, value);
    else if (before?.set === undefined) real = value;
    else Reflect.apply(before.set, owner, [value]);
  };
  Object.defineProperty(owner, name, { configurable: true, enumerable: true, get, set });
}

/** `instead`: the way out, in words. */
export function refuseWhileSimulated(owner: object, names: readonly string[], what: string, instead: string): void {
  for (const name of names)
    if (typeof Reflect.get(owner, name) === 'function')
      whileSimulated(owner, name, (life) => {
        throw refuse(life.name, what, instead);
      });
}

/** Each process has its own listeners on `shared`, which go with it. */
export function separateListeners(shared: EventEmitter, emitterOf: (life: Life) => EventEmitter): void {
  const changing = ['on', 'once', 'addListener', 'prependListener', 'prependOnceListener', 'off', 'removeListener', 'removeAllListeners'];
  const asking = ['listeners', 'rawListeners', 'listenerCount', 'eventNames', 'setMaxListeners', 'getMaxListeners'];
  for (const name of [...changing, ...asking])
    whileSimulated(shared, name, (life, args) => {
      const events = emitterOf(life);
      const result: unknown = Reflect.apply(Reflect.get(events, name) as () => unknown, events, args);
      return result === events ? shared : result;
    });
}

/** Module loaders and `await` look for these on any value. */
const PROBED = ['__esModule', 'default', 'then', 'module.exports'];

/**
 * Stands in for a native object that is not simulated, so that a package can import it and pass its members around. Each member is a
 * stand-in too. To call, construct or enumerate a stand-in, or to convert it to a primitive, ends the run.
 */
export function refuseOnUse(life: Life, what: string, instead: string): object {
  function refuseUse(): never {
    throw refuse(life.name, what, instead);
  }
  return new Proxy(refuseUse, {
    ownKeys: refuseUse,
    get(target, key) {
      if (key === Symbol.toPrimitive) return refuseUse;
      if (typeof key === 'string' && !(key in target) && !PROBED.includes(key)) Reflect.set(target, key, refuseOnUse(life, what, instead));
      return Reflect.get(target, key);
    },
  });
}
