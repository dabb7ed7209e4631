/**
 * Services replace functions of built-in objects, such as `console.log`, `fs.readFile` or a method of a prototype. If these stayed after
 * the run, the real process would call the service's code, with the real disk and network. So they are taken back.
 */
import nodeModule, { syncBuiltinESMExports } from 'node:module';

const { defineProperty, deleteProperty, getOwnPropertyDescriptor, getPrototypeOf, ownKeys } = Reflect;

/** Those that can be loaded without a warning or a side effect. */
const MODULES =
  `assert async_hooks buffer child_process cluster console crypto dgram diagnostics_channel dns dns/promises events fs fs/promises http
  http2 https module net os path perf_hooks querystring readline stream stream/promises string_decoder timers timers/promises tls tty url
  util v8 vm worker_threads zlib`.split(/\s+/);

const isObject = (value: unknown): value is object => typeof value === 'function' || (typeof value === 'object' && value !== null);

/** Objects with state of their own, to which Node.js adds fields. Changed values are not taken back. */
const stateful = (): readonly object[] => [process, process.stdout, process.stderr];

/** Globals, modules, their classes, and the prototypes of all these. */
function findBuiltIns(): readonly object[] {
  const found = new Set<object>();
  const add = (owner: unknown): void => {
    if (!isObject(owner) || found.has(owner)) return;
    found.add(owner);
    add(getPrototypeOf(owner));
    add(getOwnPropertyDescriptor(owner, 'prototype')?.value);
  };
  const isClassName = (name: string): boolean => /^[A-Z][a-z]|^URL|^JSON$/.test(name);
  const globals = Object.getOwnPropertyNames(globalThis).filter(isClassName);
  for (const name of [...globals, 'console', 'crypto', 'performance']) add(Reflect.get(globalThis, name));
  for (const module of [Intl, ...MODULES.map((name) => process.getBuiltinModule(name) as object)]) {
    add(module);
    for (const name of Object.getOwnPropertyNames(module).filter(isClassName)) add(getOwnPropertyDescriptor(module, name)?.value);
  }
  for (const owner of [...stateful(), Reflect.get(nodeModule, '_extensions')]) add(owner);
  // Members with functions of their own, such as `fs.realpathSync.native` and `util.types`.
  for (const owner of [process, ...MODULES.map((name) => process.getBuiltinModule(name) as object)])
    for (const name of Object.keys(owner).filter((key) => !key.startsWith('_'))) {
      const member: unknown = getOwnPropertyDescriptor(owner, name)?.value;
      if (isObject(member) && ownKeys(member).some((key) => hasCode(getOwnPropertyDescriptor(member, key)))) found.add(member);
    }
  return [...found];
}

type Properties = Map<PropertyKey, PropertyDescriptor | undefined>;

let builtIns: readonly object[] | null = null;
/** What the current run restores at its end, by owner. */
let originals: ReadonlyMap<object, Properties> = new Map();
/** A run has begun since `originals` were saved. */
let hasRunBegun = false;

const saveAll = (owners: Iterable<object>): Map<object, Properties> =>
  new Map([...owners].map((owner) => [owner, new Map(ownKeys(owner).map((key) => [key, getOwnPropertyDescriptor(owner, key)]))]));

const hasCode = (property: PropertyDescriptor | undefined): boolean =>
  typeof (property?.value ?? property?.get ?? property?.set) === 'function';

const isSame = (a: PropertyDescriptor | undefined, b: PropertyDescriptor | undefined): boolean =>
  a !== undefined && b !== undefined && Object.is(a.value, b.value) && a.get === b.get && a.set === b.set;

/** It is checked before each run, and most owners are never patched. */
function isUntouched(owner: object, saved: Properties): boolean {
  for (const [key, before] of saved) if (!isSame(before, getOwnPropertyDescriptor(owner, key))) return false;
  return ownKeys(owner).length === saved.size;
}

/** Returns whether anything was changed. */
function restore(owner: object, saved: Properties): boolean {
  if (isUntouched(owner, saved)) return false;
  let changed = false;
  for (const key of [...saved.keys(), ...ownKeys(owner).filter((name) => !saved.has(name))]) {
    const [before, now] = [saved.get(key), getOwnPropertyDescriptor(owner, key)];
    if (isSame(before, now)) continue;
    // An added field may be a package's note that it has patched the object.
    const isAdded = before === undefined && !stateful().includes(owner);
    if (!isAdded && !hasCode(before) && !hasCode(now)) continue;
    changed = (before === undefined ? deleteProperty(owner, key) : defineProperty(owner, key, before)) || changed;
  }
  return changed;
}

function restoreAll(): void {
  const wasPatched = [...originals].filter(([owner, properties]) => restore(owner, properties)).length > 0;
  // A note that stayed would keep the service from patching again in the next run.
  for (const owner of wasPatched ? stateful() : [])
    for (const key of ownKeys(owner)) if (originals.get(owner)?.has(key) === false) deleteProperty(owner, key);
  // Also without a change here: an export may hold a patch that `own-patches.ts` has taken off.
  syncBuiltinESMExports();
}

/** By default, a defined property can never be taken back. On built-in objects it is made configurable. */
function removable(owner: object, key: PropertyKey, property: PropertyDescriptor): PropertyDescriptor {
  if (!originals.has(owner) || !isObject(property) || getOwnPropertyDescriptor(owner, key)?.configurable === false) return property;
  return Object.create(property, { configurable: { value: true } }) as PropertyDescriptor;
}

/** Returns the function that ends it. */
function keepDefinitionsRemovable(): () => void {
  const real = { one: Object.defineProperty, many: Object.defineProperties, reflected: Reflect.defineProperty };
  const place = ({ one, many, reflected }: typeof real): void => {
    Reflect.set(Object, 'defineProperty', one);
    Reflect.set(Object, 'defineProperties', many);
    Reflect.set(Reflect, 'defineProperty', reflected);
  };
  type One = [object, PropertyKey, PropertyDescriptor];
  const apply = (define: (...args: One) => unknown, _: unknown, [owner, key, property]: One): unknown =>
    define(owner, key, removable(owner, key, property));
  const applyMany = (define: typeof real.many, _: unknown, [owner, all]: [object, PropertyDescriptorMap]): unknown => {
    if (!originals.has(owner)) return define(owner, all);
    const properties = { ...all };
    for (const key of ownKeys(properties)) properties[key] = removable(owner, key, properties[key] as PropertyDescriptor);
    return define(owner, properties);
  };
  place({
    one: new Proxy<typeof real.one>(real.one, { apply }),
    many: new Proxy(real.many, { apply: applyMany }),
    reflected: new Proxy<typeof real.reflected>(real.reflected, { apply }),
  });
  return () => place(real);
}

/** Runs `work`, whose patches stay after the run. */
export function keepingPatches(work: () => void): void {
  const before = saveAll(originals.keys());
  work();
  for (const [owner, properties] of saveAll(originals.keys()))
    for (const [key, now] of properties) if (!isSame(before.get(owner)?.get(key), now)) originals.get(owner)?.set(key, now);
}

/** Call it when a run begins. Several runs may share one `undoingPatches`, as while a failure is shrunk. */
export function undoPatchesOfEarlierRun(): void {
  if (hasRunBegun) restoreAll();
  hasRunBegun = true;
}

/** Runs `work`, and then takes back what it did to the functions of built-in objects. */
export function undoingPatches<T>(work: () => T): T {
  builtIns ??= findBuiltIns();
  const endDefinitions = keepDefinitionsRemovable();
  originals = saveAll(builtIns);
  hasRunBegun = false;
  try {
    return work();
  } finally {
    restoreAll();
    originals = new Map();
    endDefinitions();
  }
}
