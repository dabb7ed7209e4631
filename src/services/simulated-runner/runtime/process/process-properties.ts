/**
 * What a program puts on `process` is its own, as its globals are. To list the keys of `process` after each event would be slow, so a
 * proxy among its prototypes hears of each new one. Functions that a program replaces are left to `patches.ts`.
 */
import { isSimulating, type Life, onSwitch, perLife } from './life.ts';
import { whileSimulated } from './replace.ts';

/** Undefined: there is no such property. */
type Properties = Map<PropertyKey, PropertyDescriptor | undefined>;

const { defineProperty, deleteProperty, getOwnPropertyDescriptor } = Reflect;

/** The values of Node.js that a program can assign. */
const ASSIGNABLE = ['env', 'execPath'] as const;

const ownOf = perLife((): Properties => new Map());
/** What the real process has in the place of the running one's own properties. */
const real: Properties = new Map();

/** Call it before the running process changes that property. */
export function claimProcessProperty(key: PropertyKey): void {
  if (isSimulating() && !real.has(key)) real.set(key, getOwnPropertyDescriptor(process, key));
}

/** Puts the properties of `from` on `process`, and moves those that they replace into `to`. */
function exchange(from: Properties, to: Properties): void {
  if (from.size === 0) return;
  for (const [key, property] of from) {
    to.set(key, getOwnPropertyDescriptor(process, key));
    if (property === undefined) deleteProperty(process, key);
    else defineProperty(process, key, property);
  }
  from.clear();
}

export function simulateProcessProperties(): void {
  const prototype = Object.getPrototypeOf(process) as object;
  const set = (target: object, key: PropertyKey, value: unknown, receiver: unknown): boolean => {
    if (receiver === process && typeof Reflect.get(target, key) !== 'function') claimProcessProperty(key);
    return Reflect.set(target, key, value, receiver);
  };
  Object.setPrototypeOf(prototype, new Proxy(Object.create(Object.getPrototypeOf(prototype)), { set }));
  whileSimulated(Object, 'defineProperties', (_, args, _self, define) => {
    if (args[0] === process) for (const key of Reflect.ownKeys(args[1] as object)) claimProcessProperty(key);
    return define(...args);
  });
  for (const key of ASSIGNABLE) {
    let value: unknown = process[key];
    const assign = (other: unknown): void => {
      claimProcessProperty(key);
      if (isSimulating()) defineProperty(process, key, { value: other, writable: true });
      else value = other;
    };
    defineProperty(process, key, { get: () => value, set: assign });
  }
  let placed: Life | null = null;
  onSwitch((life) => {
    if (placed !== null && real.size > 0) exchange(real, ownOf(placed));
    placed = life;
    if (life !== null) exchange(ownOf(life), real);
  });
}
