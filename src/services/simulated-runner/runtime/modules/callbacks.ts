/**
 * Callbacks that a service hands to code which may call them from the real event loop: native addons, the garbage collector,
 * and hooks of the whole process. Such a caller has no async context by which `current()` could recognise the service, so the
 * callback is wrapped, and is dropped unless a simulated process is running.
 */
import asyncHooks from 'node:async_hooks';
import { afterRun } from '../process/after-run.ts';
import { current, isSimulating, type Life } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { callAddon } from './addon-work.ts';

type Callable = (...args: unknown[]) => unknown;

/** One wrapper for each callback, so that it can be unsubscribed. */
const wrappers = new WeakMap<object, Callable>();

function confined(callback: unknown): unknown {
  if (typeof callback !== 'function') return callback;
  const wrapper =
    wrappers.get(callback) ??
    new Proxy(callback as Callable, { apply: (target, self, args) => (isSimulating() ? Reflect.apply(target, self, args) : undefined) });
  wrappers.set(callback, wrapper).set(wrapper, wrapper);
  return wrapper;
}

/** Also confines the functions in an object of options, such as `{ onDone }`. */
function confinedArgument(argument: unknown): unknown {
  if (typeof argument !== 'object' || argument === null || Object.getPrototypeOf(argument) !== Object.prototype) return confined(argument);
  const fields = Object.getOwnPropertyDescriptors(argument);
  const callbacks = Object.values(fields).filter(({ value }) => typeof value === 'function');
  for (const field of callbacks) field.value = confined(field.value);
  return callbacks.length === 0 ? argument : Object.create(Object.prototype, fields);
}

const confinedArguments = (args: unknown[]): unknown[] => (current() === null ? args : args.map(confinedArgument));

/** The functions and objects of addons that were visited, and what stands in their place. */
const guards = new WeakMap<object, object>();

/** Returns the exports of an addon, with functions, classes and methods that confine the callbacks which they are given. */
export function guardAddon(exported: unknown, file: string, names: readonly string[] = []): unknown {
  if (typeof exported !== 'function' && (typeof exported !== 'object' || exported === null || ArrayBuffer.isView(exported)))
    return exported;
  const known = guards.get(exported);
  if (known !== undefined) return known;
  const guard: object =
    typeof exported === 'function'
      ? new Proxy(exported as Callable, {
          apply: (target, self, args) => callAddon({ file, names }, args, () => Reflect.apply(target, self, confinedArguments(args))),
          construct: (target, args, made) => Reflect.construct(target, confinedArguments(args), made === guard ? target : made) as object,
        })
      : exported;
  guards.set(exported, guard).set(guard, guard);
  const fields = Object.getOwnPropertyDescriptors(exported);
  let hasFixedFunction = false;
  for (const [name, field] of Object.entries(fields)) {
    const guarded = guardAddon(field.value, file, [...names, name]);
    if (guarded === field.value) continue;
    field.value = guarded;
    if (!Reflect.defineProperty(exported, name, field)) hasFixedFunction = true;
  }
  // N-API defines properties as read-only by default. A plain object can be copied instead.
  if (!hasFixedFunction || Object.getPrototypeOf(exported) !== Object.prototype || Object.hasOwn(exported, 'constructor')) return guard;
  const copy = Object.create(Object.prototype, fields) as object;
  guards.set(exported, copy).set(copy, copy);
  return copy;
}

/** Async hooks hear only their own process. Node.js also takes those that an object inherits, such as the methods of its class. */
function ownHooks(life: Life, hooks: unknown): unknown {
  if (typeof hooks !== 'object' || hooks === null) return hooks;
  const own = (hook: unknown): unknown =>
    typeof hook !== 'function' ? hook : (...args: unknown[]) => current() === life && Reflect.apply(hook, hooks, args);
  const names = ['init', 'before', 'after', 'destroy', 'promiseResolve'];
  return Object.create(hooks, Object.fromEntries(names.map((name) => [name, { value: own(Reflect.get(hooks, name)) }])));
}

export function confineCallbacks(): void {
  whileSimulated(asyncHooks, 'createHook', (life, [hooks], _self, original) => {
    const hook = original(ownHooks(life, hooks)) as asyncHooks.AsyncHook;
    afterRun(() => hook.disable());
    return hook;
  });
  whileSimulated(globalThis, 'FinalizationRegistry', (_life, args, _self, original) => original(...args.map(confinedArgument)));
}
