/**
 * Nothing leaks in silence. What is not simulated throws with its name and a way out; and where real asynchrony begins
 * in spite of that, Node.js itself reports it (`async_hooks`), and the run ends.
 */
import { AsyncResource, createHook, type HookCallbacks } from 'node:async_hooks';
import nodeCrypto from 'node:crypto';
import nodeModule from 'node:module';
import v8 from 'node:v8';
import { addonBeganWork } from '../modules/addon-work.ts';
import { current, refuse } from './life.ts';
import { binding } from './node-internals.ts';
import { refuseWhileSimulated, whileSimulated } from './replace.ts';

const SWITCH_OFF = 'switch it off by a variable in the `env` of the program';

function refuseModules(): void {
  refuseWhileSimulated(globalThis, ['EventSource'], 'an EventSource', 'use `fetch` or a WebSocket');
  refuseWhileSimulated(nodeCrypto, ['encapsulate'], 'key encapsulation of node:crypto', 'use ECDH in the test');
  refuseWhileSimulated(nodeCrypto, ['generatePrime', 'generatePrimeSync'], 'random primes of node:crypto', 'use fixed ones');
}

/** Hooks of the whole process would outlive the run, and V8 writes its files to the real disk. */
function refuseEngineAccess(): void {
  // A copy, because node:async_hooks uses the original.
  const promiseHooks = { ...v8.promiseHooks };
  refuseWhileSimulated(promiseHooks, Object.keys(promiseHooks), 'a promise hook of node:v8', 'use AsyncLocalStorage');
  Reflect.set(v8, 'promiseHooks', promiseHooks);
  refuseWhileSimulated(
    v8,
    ['writeHeapSnapshot', 'setHeapSnapshotNearHeapLimit', 'setHeapProfileNearHeapLimit'],
    'a heap snapshot',
    SWITCH_OFF,
  );
  refuseWhileSimulated(
    process,
    ['addUncaughtExceptionCaptureCallback'],
    'a further capture callback',
    "use process.on('uncaughtException')",
  );
  for (const name of ['inspector', 'inspector/promises'] as const)
    refuseWhileSimulated(process.getBuiltinModule(name), ['open'], 'the port of a debugger', SWITCH_OFF);
  // Packages call these as they load, and work without them.
  whileSimulated(nodeModule, 'enableCompileCache', () => ({ status: nodeModule.constants.compileCacheStatus.DISABLED }));
  whileSimulated(nodeModule, 'flushCompileCache', () => undefined);
  for (const name of ['takeCoverage', 'stopCoverage']) whileSimulated(v8, name, () => undefined);
}

/** Beginnings that are no real asynchrony: requests to simulated handles, and objects that only have the shape of it. */
const HARMLESS = new Set([
  'FSREQCALLBACK',
  'TCPCONNECTWRAP',
  'PIPECONNECTWRAP',
  'PROCESSWRAP',
  'DNSCHANNEL',
  'WRITEWRAP',
  'SHUTDOWNWRAP',
  'HTTPINCOMINGMESSAGE',
  'HTTPCLIENTREQUEST',
  'BLOBREADER',
  'ZLIB',
  'PROMISE',
]);
/** Synchronous functions of node:crypto make the same objects as the others, which are simulated. */
const CRYPTO = /^(PBKDF2|SCRYPT|DERIVEBITS|ARGON2)REQUEST$/;
/** Timers of `node:http` for slow requests and for the text of its header `Date`. */
const OWN_TIMERS = new Set(['bound checkConnections', 'resetCache']);

interface Resource {
  readonly _onTimeout?: { readonly name: string };
}

/** Something works outside the simulation: what it calls back later runs as nobody's code. */
let escaped = false;

const watcher = createHook.bind(null, {
  // Promises are none of its business, and many.
  ...({ trackPromises: false } as object),
  init(_id: number, type: string, _trigger: number, resource: Resource) {
    const life = current();
    if (life === null || type === 'TickObject' || resource instanceof AsyncResource) return;
    // Addons choose the names of their asynchronous work and of their thread-safe functions.
    if (!(/^[A-Z0-9]+$/.test(type) || type === 'Timeout' || type === 'Immediate')) return addonBeganWork(life, type);
    if (HARMLESS.has(type) || CRYPTO.test(type)) return;
    if (type === 'Timeout' && OWN_TIMERS.has(resource._onTimeout?.name ?? '')) return;
    escaped = true;
    refuse(life.name, `something of Node.js that works outside the simulation (${type})`, SWITCH_OFF);
  },
} as HookCallbacks);

/** Watches for real asynchrony while `work` runs. */
export function watched<T>(work: () => T): T {
  const hook = watcher().enable();
  try {
    return work();
  } finally {
    hook.disable();
  }
}

/**
 * The last line: whatever way was found around the rest, simulated code opens no real connection. Once something escaped,
 * nobody in this process does, since its callbacks cannot be told from other code.
 */
function refuseNetwork(): void {
  const natives = { tcp_wrap: 'TCP', pipe_wrap: 'Pipe', udp_wrap: 'UDP' };
  for (const [module, type] of Object.entries(natives)) {
    const { prototype } = binding<{ readonly [type: string]: { readonly prototype: object } }>(module)[type] as { prototype: object };
    for (const name of ['connect', 'connect6', 'bind', 'bind6', 'listen', 'send', 'send6']) {
      const original: unknown = Reflect.get(prototype, name);
      if (typeof original !== 'function') continue;
      Reflect.set(prototype, name, function (this: unknown, ...args: readonly unknown[]): unknown {
        const life = current();
        if (life === null && !escaped) return Reflect.apply(original, this, args);
        throw refuse(life?.name ?? 'what a simulated program left behind', 'the real network', SWITCH_OFF);
      });
    }
  }
}

export function refuseTheRest(): void {
  refuseModules();
  refuseEngineAccess();
  refuseNetwork();
}
