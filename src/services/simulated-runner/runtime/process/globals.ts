/**
 * What a program puts on `globalThis` is its own: a polyfill, a counter, the pool of connections that all copies of a package
 * share. It is taken off before another process runs, and put back when its own does.
 */
import { compileFunction } from 'node:vm';
import { current, type Life, onSwitch, perLife, refuse } from './life.ts';
import { claimProcessProperty } from './process-properties.ts';

/** Undefined: it was deleted. */
type Properties = Map<PropertyKey, PropertyDescriptor | undefined>;

/** Without the wrappers that watch what programs define. */
const { defineProperty } = Object;
const realProcess = process;

const propertyOf = (key: PropertyKey): PropertyDescriptor | undefined => Object.getOwnPropertyDescriptor(globalThis, key);

/** The globals of the real world, while those of a process are in place. */
const real = new Map<PropertyKey, PropertyDescriptor>();
let placed: Life | null = null;
/** What programs defined otherwise than by assignment: `Object.keys` may not tell it. */
const defined = new Set<PropertyKey>();
/** What `giveGlobal` gives is only changed by a definition. */
const given = new Set<PropertyKey>();

/** Those that are more than a value, such as `crypto`, by name. */
let special: readonly PropertyKey[] = [];
/** The values of all others. One compiled expression compares them: to look at each would take longer than most events do. */
let values: readonly unknown[] = [];
let comparison = 'true';
let areAsBefore = (_values: readonly unknown[]): boolean => true;

const isValue = ({ get, writable, configurable }: PropertyDescriptor): boolean => get === undefined && (writable || configurable) === true;

function remember(): void {
  real.clear();
  for (const key of Reflect.ownKeys(globalThis)) real.set(key, propertyOf(key) as PropertyDescriptor);
  const named = [...real].filter(([key]) => typeof key === 'string');
  special = named.filter(([key, property]) => !isValue(property) && !given.has(key)).map(([key]) => key);
  const others = named.filter(([, property]) => isValue(property));
  values = others.map(([, { value }]) => value);
  const expression = others.map(([key], i) => `globalThis[${JSON.stringify(key)}] === values[${i}]`).join(' && ');
  if (expression === comparison) return;
  comparison = expression;
  areAsBefore = compileFunction(`return ${expression}`, ['values']) as typeof areAsBefore;
}

/** What cannot be taken off is there, but empty. */
const ownOf = perLife((): Properties => {
  const shared = [...real].filter(([, { configurable, writable }]) => configurable === false && writable === true);
  return new Map(shared.map(([key, property]) => [key, { ...property, value: undefined }]));
});

function isChanged(key: PropertyKey): boolean {
  const [before, now] = [real.get(key), propertyOf(key)];
  if (before === undefined || now === undefined) return before !== now;
  return before.get !== now.get || !Object.is(before.value, now.value);
}

function takeOff(life: Life): void {
  const own = ownOf(life);
  own.clear();
  const look = (key: PropertyKey): void => {
    if (isChanged(key)) own.set(key, propertyOf(key));
  };
  for (const key of areAsBefore(values) ? special : real.keys()) look(key);
  for (const key of Object.keys(globalThis)) if (!real.has(key)) look(key);
  for (const key of Object.getOwnPropertySymbols(globalThis)) look(key);
  for (const key of defined) look(key);
  for (const key of own.keys()) {
    const before = real.get(key);
    if (before !== undefined) defineProperty(globalThis, key, before);
    else if (!Reflect.deleteProperty(globalThis, key))
      refuse(life.name, `a global that cannot be deleted (${String(key)})`, 'define it by Object.defineProperty');
  }
}

/** The globals of the real world are back in place. */
export function takeOffGlobals(): void {
  if (placed !== null) takeOff(placed);
  placed = null;
}

function place(life: Life): void {
  if (placed !== null) takeOff(placed);
  else remember();
  placed = life;
  for (const [key, property] of ownOf(life))
    if (property === undefined) Reflect.deleteProperty(globalThis, key);
    else defineProperty(globalThis, key, property);
}

/** Where a process looks for `name`, it finds what `give` gives. */
export function giveGlobal(name: string, give: (life: Life) => unknown): void {
  let outside: unknown = Reflect.get(globalThis, name);
  given.add(name);
  Object.defineProperty(globalThis, name, {
    configurable: true,
    get: () => {
      const life = current();
      return life === null ? outside : give(life);
    },
    set: (other: unknown) => {
      if (current() === null) outside = other;
      else Object.defineProperty(globalThis, name, { value: other, writable: true, configurable: true });
    },
  });
}

export function simulateGlobals(): void {
  // A program may define what nobody could take off again.
  for (const owner of [Object, Reflect]) {
    const define = owner.defineProperty;
    const defineRemovable = (target: object, key: PropertyKey, property: PropertyDescriptor): unknown => {
      if (target === realProcess) claimProcessProperty(key);
      if (target !== globalThis || current() === null) return define(target, key, property);
      defined.add(key);
      return define(target, key, { ...property, configurable: propertyOf(key)?.configurable ?? true });
    };
    Reflect.set(owner, 'defineProperty', Object.defineProperties(defineRemovable, Object.getOwnPropertyDescriptors(define)));
  }
  onSwitch((life) => {
    if (life === null) {
      // The simulated world itself stands on the usual ones.
      if (placed !== null && !areAsBefore(values)) takeOffGlobals();
    } else if (life !== placed) place(life);
  });
}
