/**
 * Runs the functions of a definition, which stay in Lightcone's own process. While they run, their connections lead only to the
 * program, their files are those of the services, their requests say which call they belong to, and their random numbers
 * are those of that call.
 */

import { AsyncLocalStorage } from 'node:async_hooks';
import childProcess from 'node:child_process';
import crypto from 'node:crypto';
import { subscribe } from 'node:diagnostics_channel';
import { syncBuiltinESMExports } from 'node:module';
import { Socket } from 'node:net';
import type { Random } from '../../../base/core/index.ts';
import { withFilesAt } from '../files/redirect.ts';
import type { Endpoint } from '../program.ts';

export const CALL_HEADER = 'lightcone-call';

export type Destination = Endpoint | { readonly path: string };

export interface UserContext {
  /** Null: nothing of the program is there. */
  route(destination: Destination): Endpoint | null;
  /** The `root` of the session's `PrivateFiles`. */
  readonly filesRoot: string;
  /** The value of `CALL_HEADER` in its requests. */
  readonly callId?: string;
  /** A retry has to draw the same idempotency key. */
  readonly random?: Random;
  /** A process that it starts, or native code that it loads, would be outside the fence. */
  readonly refusesProcesses?: boolean;
}

const contexts = new AsyncLocalStorage<UserContext | undefined>();

export const currentCallId = (): string | undefined => contexts.getStore()?.callId;

/** For what Lightcone does on behalf of the user's code. */
export const asLightcone = <T>(work: () => T): T => contexts.run(undefined, () => withFilesAt('', work));

type Method = (this: unknown, ...args: unknown[]) => unknown;

/** Within the user's code, `replacement` is called in the place of the method. */
function intercept(
  owner: object,
  name: string,
  replacement: (context: UserContext, args: unknown[], original: Method, self: unknown) => unknown,
): void {
  const original = Reflect.get(owner, name) as Method;
  const method: Method = function (...args) {
    const context = contexts.getStore();
    return context === undefined ? original.apply(this, args) : replacement(context, args, original.bind(this), this);
  };
  Object.defineProperties(method, Object.getOwnPropertyDescriptors(original));
  Object.defineProperty(owner, name, { value: method, configurable: true, writable: true });
}

function guardConnections(): void {
  intercept(Socket.prototype, 'connect', ({ route }, given, connect, socket) => {
    // `net.connect` passes its arguments as one array.
    const args = Array.isArray(given[0]) ? (given[0] as unknown[]) : given;
    const [first, second] = args;
    const isPath = typeof first === 'string' && !/^\d+$/.test(first);
    const short = isPath ? { path: first } : { port: first, host: typeof second === 'string' ? second : undefined };
    const options = (typeof first === 'object' ? first : short) as {
      readonly path?: string;
      readonly host?: string;
      readonly port?: unknown;
    };
    const destination = options.path ? { path: options.path } : { host: options.host || 'localhost', port: Number(options.port) };
    const target = route(destination);
    if (target !== null)
      return connect({ ...options, ...target, path: undefined, family: 4 }, ...args.filter((arg) => typeof arg === 'function'));
    const where = 'path' in destination ? destination.path : `${destination.host}:${destination.port}`;
    const error = new Error(`${where} is no service or database of the program, and its functions can reach nothing else`);
    process.nextTick(() => (socket as Socket).destroy(Object.assign(error, { code: 'ENETUNREACH' })));
    return Object.assign(socket as Socket, { connecting: true });
  });
  for (const name of ['spawn', 'spawnSync', 'exec', 'execSync', 'execFile', 'execFileSync', 'fork'])
    intercept(childProcess, name, ({ refusesProcesses }, args, start) => {
      if (refusesProcesses)
        throw new Error('it starts a process, which would be outside the fence; make that a step { command } of its own');
      return start(...args);
    });
  intercept(process, 'dlopen', ({ refusesProcesses }, args, load) => {
    if (refusesProcesses)
      throw new Error('it loads native code, which would be outside the fence; make that a step { command } of its own');
    return load(...args);
  });
}

function labelRequests(): void {
  type Labelled = {
    readonly request: { readonly headersSent?: boolean } & { [name in 'addHeader' | 'setHeader']?: (name: string, value: string) => void };
  };
  for (const channel of ['undici:request:create', 'http.client.request.created'])
    subscribe(channel, (message) => {
      const [{ request }, id] = [message as Labelled, currentCallId()];
      if (id !== undefined && !request.headersSent) (request.addHeader ?? request.setHeader)?.call(request, CALL_HEADER, id);
    });
}

function seedRandomNumbers(): void {
  const seeded = (owner: object, name: string, draw: (random: Random, value: unknown) => unknown): void =>
    intercept(owner, name, ({ random }, args, original) => {
      const value = original(...args);
      return random === undefined || value === undefined ? value : draw(random, value);
    });
  const fill = (random: Random, value: unknown): unknown => {
    const { buffer, byteOffset, byteLength } = value as ArrayBufferView;
    const bytes = new Uint8Array(buffer, byteOffset, byteLength);
    for (let i = 0; i < bytes.length; i++) bytes[i] = random.u32();
    return value;
  };
  const uuid = (random: Random): string => 'xxxxxxxx-xxxx-4xxx-axxx-xxxxxxxxxxxx'.replace(/x/g, () => (random.u32() & 15).toString(16));
  seeded(Math, 'random', (random) => random.u32() / 2 ** 32);
  seeded(crypto, 'randomBytes', fill);
  seeded(crypto, 'randomUUID', uuid);
  seeded(globalThis.crypto, 'getRandomValues', fill);
  seeded(globalThis.crypto, 'randomUUID', uuid);
}

let isInstalled = false;

export function runUserCode<T>(context: UserContext, work: () => T): T {
  if (!isInstalled) {
    isInstalled = true;
    guardConnections();
    labelRequests();
    seedRandomNumbers();
    syncBuiltinESMExports();
  }
  return contexts.run(context, () => withFilesAt(context.filesRoot, work));
}
