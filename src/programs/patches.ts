/**
 * Services replace functions of built-in objects, such as `console.log`, `fs.readFile` or a method of a prototype. If these stayed after
 * the run, the real process would call the service's code, with the real disk and network. So they are taken back.
 */
import nodeModule, { syncBuiltinESMExports } from 'node:module';

const { defineProperty, deleteProperty, getOwnPropertyDescriptor, getPrototypeOf, ownKeys } = Reflect;

/** Those that can be loaded without a warning or a side effect. */
const MODULES =
  `assert async_hooks buffer child_process console crypto dgram diagnostics_channel dns dns/promises events fs fs/promises http
  http2 https module net os path perf_hooks querystring readline stream stream/promises string_decoder timers timers/promises tls tty url
  util v8 vm worker_threads zlib`.split(/\s+/);

const isObject = (value: unknown): value is object => typeof value === 'function' || (typeof value === 'object' && value !== null);

/** Objects with state of their own, to which Node.js adds fields. Only their functions are taken back. */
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
  return [...found];
}

let builtIns: readonly object[] | null = null;

const hasCode = (property: PropertyDescriptor | undefined): boolean =>
  typeof (property?.value ?? property?.get ?? property?.set) === 'function';

const isSame = (a: PropertyDescriptor | undefined, b: PropertyDescriptor | undefined): boolean =>
  a !== undefined && b !== undefined && Object.is(a.value, b.value) && a.get === b.get && a.set === b.set;

/** Returns whether anything was changed. */
function restore(owner: object, saved: ReadonlyMap<PropertyKey, PropertyDescriptor | undefined>): boolean {
  let changed = false;
  for (const key of new Set([...saved.keys(), ...ownKeys(owner)])) {
    const [before, now] = [saved.get(key), getOwnPropertyDescriptor(owner, key)];
    if (isSame(before, now)) continue;
    // An added field may be a package's note that it has patched the object.
    const isAdded = before === undefined && !stateful().includes(owner);
    if (!isAdded && !hasCode(before) && !hasCode(now)) continue;
    changed = (before === undefined ? deleteProperty(owner, key) : defineProperty(owner, key, before)) || changed;
  }
  return changed;
}

/** Runs `work`, and then takes back what it did to the functions of built-in objects. */
export function undoingPatches<T>(work: () => T): T {
  builtIns ??= findBuiltIns();
  const saved = builtIns.map((owner) => ({
    owner,
    properties: new Map(ownKeys(owner).map((key) => [key, getOwnPropertyDescriptor(owner, key)])),
  }));
  try {
    return work();
  } finally {
    if (saved.filter(({ owner, properties }) => restore(owner, properties)).length > 0) syncBuiltinESMExports();
  }
}
