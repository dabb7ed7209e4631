/**
 * What clients of HTTP share in a process, each simulated process has for itself: pools of connections, and `fetch`.
 * `fetch` is Node's own (undici), run once more so that it holds on to nothing that garbage collection would decide about.
 */
import http from 'node:http';
import https from 'node:https';
import { createRequire } from 'node:module';
import vm from 'node:vm';
import { giveGlobal } from '../process/globals.ts';
import { current, perLife } from '../process/life.ts';
import { binding } from '../process/node-internals.ts';
import { whileSimulated } from '../process/replace.ts';
import { simulateTls } from './tls.ts';

function simulateAgent(Agent: typeof http.Agent, owners: readonly { readonly globalAgent: http.Agent }[]): void {
  const agentOf = perLife(() => new Agent({ keepAlive: true, scheduling: 'lifo', timeout: 5000 }));
  for (const owner of owners) {
    let real = owner.globalAgent;
    Object.defineProperty(owner, 'globalAgent', {
      configurable: true,
      enumerable: true,
      get: () => {
        const life = current();
        return life === null ? real : agentOf(life);
      },
      set: (agent: http.Agent) => {
        if (current() === null) real = agent;
      },
    });
  }
}

class StrongRef {
  readonly #value: unknown;
  constructor(value: unknown) {
    this.#value = value;
  }
  deref(): unknown {
    return this.#value;
  }
}

class NoRegistry {
  register(): void {}
  unregister(): void {}
}

export interface Wasm {
  readonly Module: new (code: unknown) => object;
  readonly Instance: new (module: unknown, imports: unknown) => object;
}

/** Compiled at once instead of in a thread. */
function promptWasm(): Wasm & { compile(code: unknown): Promise<object>; instantiate(module: unknown, imports: unknown): Promise<object> } {
  const { Module, Instance } = Reflect.get(globalThis, 'WebAssembly') as Wasm;
  return {
    Module,
    Instance,
    compile: async (code) => new Module(code),
    instantiate: async (module, imports) => new Instance(module, imports),
  };
}

interface Undici {
  fetch(input: unknown, init: object): Promise<unknown>;
  getGlobalDispatcher(): object;
  readonly [name: string]: unknown;
}

/** Where undici keeps the pool of connections that everybody uses. */
const [place, ...otherPlaces] = [1, 2].map((version) => Symbol.for(`undici.globalDispatcher.${version}`)) as [symbol, symbol];

/** The helper by which undici's bundler redefines the `name` of every closure, in each request again. Only classes keep that. */
const NAMES_FUNCTIONS = /^(var __name = \(target, value\) =>)/m;

/** Makes one more copy of it. */
function undiciLoader(): () => Undici {
  const source = binding<{ readonly [path: string]: string }>('natives')['internal/deps/undici/undici'] as string;
  const names = ['exports', 'require', 'module', 'WeakRef', 'FinalizationRegistry', 'WebAssembly'];
  const run = vm.compileFunction(source.replace(NAMES_FUNCTIONS, '$1 value[0] === value[0].toLowerCase() ? target :'), names, {
    filename: 'node:undici',
  });
  return () => {
    const module = { exports: {} };
    run(module.exports, createRequire(import.meta.url), module, StrongRef, NoRegistry, promptWasm());
    return module.exports as Undici;
  };
}

/** The events of message ports come from Node's own undici, and are instances of the copy's `MessageEvent` too. */
function acceptingEventsOf(PortEvent: typeof MessageEvent, copy: Undici): Undici {
  function hasInstance(this: { readonly prototype: object }, value: object): boolean {
    return Object.prototype.isPrototypeOf.call(this.prototype, value) || (this === copy.MessageEvent && value instanceof PortEvent);
  }
  Object.defineProperty(copy.MessageEvent, Symbol.hasInstance, { value: hasInstance, configurable: true });
  return copy;
}

function simulateFetch(): void {
  const load = undiciLoader();
  // With a pool of its own, which the real world does not get to see.
  const before = [place, ...otherPlaces].map((symbol) => [symbol, Reflect.get(globalThis, symbol)] as const);
  for (const [symbol] of before) Reflect.set(globalThis, symbol, undefined);
  const undici = load();
  const Agent = undici.getGlobalDispatcher().constructor as new (options: object) => object;
  for (const [symbol, pool] of before) Reflect.set(globalThis, symbol, pool);
  // Its own time-outs are minutes long, and kept in a list of all processes.
  const dispatcherOf = perLife(() => new Agent({ headersTimeout: 0, bodyTimeout: 0, connectTimeout: 0 }));
  // A copy of undici that a program brings along puts its own there, as in the real world.
  whileSimulated(globalThis, 'fetch', (life, [input, init]) =>
    undici.fetch(input, { dispatcher: Reflect.get(globalThis, place) ?? dispatcherOf(life), ...(init as object) }),
  );
  for (const name of ['Request', 'Response', 'Headers', 'FormData']) giveGlobal(name, () => undici[name]);
  // WebSockets draw random numbers in advance: who opens one gets a copy for itself.
  const PortEvent = globalThis.MessageEvent;
  const copyOf = perLife(() => acceptingEventsOf(PortEvent, load()));
  for (const name of ['WebSocket', 'CloseEvent', 'MessageEvent']) giveGlobal(name, (life) => copyOf(life)[name]);
}

/** Forms send files as streams. The real one of a Blob waits for the real event loop. */
function simulateBlobs(): void {
  whileSimulated(Blob.prototype, 'stream', (_life, _args, self) => {
    const pull = async (controller: ReadableByteStreamController): Promise<void> => {
      const data = new Uint8Array(await (self as Blob).arrayBuffer());
      if (data.length > 0) controller.enqueue(data);
      controller.close();
      (controller.byobRequest as { respond(length: number): void } | null | undefined)?.respond(0);
    };
    return new ReadableStream({ type: 'bytes', pull });
  });
}

export function simulateHttpClients(): void {
  simulateBlobs();
  // `http.request` looks its agent up in the module that defines it.
  simulateAgent(http.Agent, [createRequire(import.meta.url)('node:_http_agent') as typeof http, http]);
  simulateAgent(https.Agent, [https]);
  simulateTls();
  simulateFetch();
}
