/**
 * What Node.js leaves to its threads: compression and slow hashes. Here it is done at once, and answered a little
 * later; answers that are waited for together may come in either order, as from threads.
 */
import nodeCrypto from 'node:crypto';
import type { Life } from './life.ts';
import { binding } from './node-internals.ts';
import { whileSimulated } from './replace.ts';

type Call = (...args: readonly unknown[]) => unknown;

const FASTEST_US = 10;
const SLOWEST_US = 100;

export const afterThreadWork = (life: Life, work: () => void): unknown => life.schedule(life.random.between(FASTEST_US, SLOWEST_US), work);

function simulateCompression(): void {
  const engines = binding<{ readonly [name: string]: { readonly prototype?: object } }>('zlib');
  const listeners = new WeakMap<object, Call>();
  for (const { prototype } of Object.values(engines)) {
    if (typeof prototype !== 'object' || !('writeSync' in prototype)) continue;
    const { init, writeSync } = prototype as { readonly init: Call; readonly writeSync: Call };
    Reflect.set(prototype, 'init', function (this: object, ...args: readonly unknown[]): unknown {
      listeners.set(this, args.find((arg) => typeof arg === 'function') as Call);
      return Reflect.apply(init, this, args);
    });
    whileSimulated(prototype, 'write', (life, args, self) => {
      const engine = self as object;
      Reflect.apply(writeSync, engine, args);
      afterThreadWork(life, () => Reflect.apply(listeners.get(engine) as Call, engine, []));
    });
  }
}

const MOST_REMEMBERED_HASHES = 1000;
const LONGEST_REMEMBERED_INPUT = 4000;

/** Runs of one program hash the same passwords again and again, and each hash takes a tenth of a second by design. */
function remembering(hash: Call): Call {
  const known = new Map<string, Buffer>();
  return (...args) => {
    const isPlain = (arg: unknown): boolean =>
      typeof arg !== 'object' || Buffer.isBuffer(arg) || Object.getPrototypeOf(arg ?? {}) === Object.prototype;
    const key = args.every(isPlain)
      ? args.map((arg) => (Buffer.isBuffer(arg) ? `<${arg.toString('hex')}>` : JSON.stringify(arg))).join()
      : '';
    if (key === '' || key.length > LONGEST_REMEMBERED_INPUT) return hash(...args);
    if (known.size >= MOST_REMEMBERED_HASHES) known.clear();
    if (!known.has(key)) known.set(key, hash(...args) as Buffer);
    // Not from the pool, as the original.
    return Buffer.from(Uint8Array.from(known.get(key) as Buffer).buffer);
  };
}

/** Each has a function that waits. */
function simulateSlowHashes(): void {
  for (const name of ['pbkdf2', 'scrypt', 'hkdf', 'argon2']) {
    const original = Reflect.get(nodeCrypto, `${name}Sync`) as Call | undefined;
    if (original === undefined) continue;
    const sync = name === 'pbkdf2' || name === 'scrypt' ? remembering(original) : original;
    whileSimulated(nodeCrypto, `${name}Sync`, (_, args) => sync(...args));
    whileSimulated(nodeCrypto, name, (life, args) => {
      const result = sync(...args.slice(0, -1));
      afterThreadWork(life, () => (args.at(-1) as Call)(null, result));
    });
  }
}

export function simulateThreadPool(): void {
  simulateCompression();
  simulateSlowHashes();
}
