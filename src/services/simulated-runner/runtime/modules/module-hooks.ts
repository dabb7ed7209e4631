/**
 * The module hooks that a service registers. Those of `registerHooks` run, for their own process only. Those of `register` are
 * asynchronous and need a thread, so they cannot take part in loading. Known instrumentation and TypeScript loaders are left out.
 * Any other is asked afterwards what it would have done with each module, and the run is refused if that is something else.
 */
import type { EventEmitter } from 'node:events';
import nodeModule, { type LoadHookSync, type RegisterHooksOptions, type ResolveHookSync } from 'node:module';
import { isTypeScriptLoader } from '../../../definition/index.ts';
import { current, type Life, outside, perLife, refuse } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { load } from './load.ts';

type Step = 'resolve' | 'load';
type Result = { readonly url?: string; readonly format?: string | null | undefined; readonly source?: unknown };
type Next = (subject: string, context?: object) => Result;
type AsyncHook = (subject: string, context: object, next: (subject: string) => Promise<Result>) => Promise<Result>;
type AsyncHooks = { readonly [step in Step]?: AsyncHook } & { initialize?(data: unknown): unknown };

interface RegisterOptions {
  readonly parentURL?: string | URL;
  readonly data?: { readonly addHookMessagePort?: EventEmitter & { postMessage(value: unknown): void } };
}

/** They wrap the exports of packages in order to trace calls. */
const INSTRUMENTATION =
  /(^|\/node_modules\/)(import-in-the-middle|@opentelemetry|@sentry|@apm-js-collab|dd-trace|newrelic|elastic-apm-node|@instana)\//;

/** In the order of their registration. The last one is called first. */
const hooksOf = perLife((): RegisterHooksOptions[] => []);

const hookUsers = new WeakSet<Life>();

/** Also after they were deregistered: its modules may still be what the hooks made of them. */
export const hasHadModuleHooks = (life: Life): boolean => hookUsers.has(life);

export const hasModuleHooks = (life: Life): boolean => hooksOf(life).length > 0;

function runHooks(step: Step, subject: string, context: object, next: Next): Result {
  const life = current();
  let chain = next;
  for (const hooks of life === null ? [] : hooksOf(life)) {
    const [hook, inner] = [hooks[step] as ((subject: string, context: object, next: Next) => Result) | undefined, chain];
    if (hook !== undefined) chain = (asked, changes) => hook(asked, Object.assign(context, changes), inner);
  }
  return chain(subject, context);
}

let isDispatching = false;

/** One pair of real hooks serves all processes. It is registered late, so that it comes before those of the simulator. */
function addHooks(life: Life, hooks: RegisterHooksOptions): { deregister(): void } {
  if (!isDispatching) {
    const dispatch = (step: Step) => (subject: string, context: object, next: Next) => runHooks(step, subject, context, next);
    outside(() => nodeModule.registerHooks({ resolve: dispatch('resolve') as ResolveHookSync, load: dispatch('load') as LoadHookSync }));
    isDispatching = true;
  }
  const [all, own] = [hooksOf(life), { ...hooks }];
  all.push(own);
  hookUsers.add(life);
  return { ...own, deregister: () => void (all.includes(own) && all.splice(all.indexOf(own), 1)) };
}

const textOf = (source: unknown): string => (typeof source === 'string' ? source : new TextDecoder().decode(source as Uint8Array));

const isSameResult = (step: Step, used: Result, given: Result): boolean =>
  step === 'resolve'
    ? given.url === used.url
    : given.format === used.format && textOf(given.source ?? used.source ?? '') === textOf(used.source ?? '');

/** Whether the hook would have let the step end as it did. `attempt` returns the result that was used, or throws its error. */
async function agrees(hook: AsyncHook, step: Step, subject: string, context: object, attempt: () => Result): Promise<boolean> {
  const next = async (asked: string): Promise<Result> => {
    if (asked !== subject) throw new Error('the hook asked for another module');
    return { ...attempt() };
  };
  const [used, given] = await Promise.allSettled([next(subject), (async () => hook(subject, context, next))()]);
  if (used.status === 'fulfilled' && given.status === 'fulfilled') return isSameResult(step, used.value, given.value);
  return used.status === 'rejected' && given.status === 'rejected' && used.reason === given.reason;
}

function checkAsyncHooks(life: Life, specifier: string, parentUrl: string | undefined, data: unknown): void {
  const refuseHook = (what: string): Error =>
    refuse(life.name, `an asynchronous module hook (${specifier.slice(0, 80)}) that ${what}`, 'register it with `module.registerHooks`');
  const loading = (load(specifier, parentUrl) as Promise<AsyncHooks>).then(async (hooks) => {
    await hooks.initialize?.(data);
    return hooks;
  });
  const ready = loading.catch((error: unknown): AsyncHooks => {
    refuseHook(`cannot be loaded (${String(error)})`);
    return {};
  });
  const checked = (step: Step) => (subject: string, context: object, next: Next) => {
    const check = async (attempt: () => Result): Promise<void> => {
      const asked = { ...context };
      const hook = (await ready)[step];
      if (hook !== undefined && !(await agrees(hook, step, subject, asked, attempt))) refuseHook(`changes ${subject}`);
    };
    // Asynchronous hooks do not apply to `require`.
    if ((context as { readonly conditions: readonly string[] }).conditions.includes('require')) return next(subject, context);
    try {
      const result = next(subject, context);
      void check(() => result);
      return result;
    } catch (error) {
      void check(() => {
        throw error;
      });
      throw error;
    }
  };
  addHooks(life, { resolve: checked('resolve') as ResolveHookSync, load: checked('load') as LoadHookSync });
}

/** `module.register`, and the option `--loader` of node. */
export function registerAsyncHooks(life: Life, specifier: string, { parentURL, data }: RegisterOptions): void {
  const parentUrl = parentURL === undefined ? undefined : String(parentURL);
  const name = specifier.startsWith('.') ? (URL.parse(specifier, parentUrl)?.href ?? specifier) : specifier;
  if (!INSTRUMENTATION.test(name) && !isTypeScriptLoader(name)) return checkAsyncHooks(life, specifier, parentUrl, data);
  // import-in-the-middle waits until its hook has acknowledged each list of modules.
  const port = data?.addHookMessagePort;
  port?.on('message', () => port.postMessage('ack'));
}

export function simulateModuleHooks(): void {
  whileSimulated(nodeModule, 'registerHooks', (life, [hooks]) => addHooks(life, hooks as RegisterHooksOptions));
  whileSimulated(nodeModule, 'register', (life, [specifier, second, third]) => {
    const options = typeof second === 'string' || second instanceof URL ? { parentURL: second, ...(third as object) } : second;
    registerAsyncHooks(life, String(specifier), options ?? {});
  });
}
