/**
 * What Node.js leaves to its threads: compression, slow hashes, some of WebCrypto. Here it is done at once, and answered a little
 * later; answers that are waited for together may come in either order, as from threads.
 */
import nodeCrypto, { KeyObject, type webcrypto } from 'node:crypto';
import { type Life, refuse } from './life.ts';
import { binding } from './node-internals.ts';
import { whileSimulated } from './replace.ts';

type Call = (...args: readonly unknown[]) => unknown;
type Bytes = ArrayBuffer | NodeJS.ArrayBufferView;

const FASTEST_US = 10;
const SLOWEST_US = 100;

const later = (life: Life, work: () => void): unknown => life.schedule(life.random.between(FASTEST_US, SLOWEST_US), work);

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
      later(life, () => Reflect.apply(listeners.get(engine) as Call, engine, []));
    });
  }
}

/** Each has a function that waits. */
function simulateSlowHashes(): void {
  for (const name of ['pbkdf2', 'scrypt', 'hkdf', 'argon2']) {
    const sync = Reflect.get(nodeCrypto, `${name}Sync`) as Call | undefined;
    if (sync === undefined) continue;
    whileSimulated(nodeCrypto, name, (life, args) => {
      const result = sync(...args.slice(0, -1));
      later(life, () => (args.at(-1) as Call)(null, result));
    });
  }
}

const nameOf = (algorithm: unknown): string => String(typeof algorithm === 'string' ? algorithm : Reflect.get(Object(algorithm), 'name'));
/** `SHA-256` is `sha256`. */
const hash = (name: string): string => name.toLowerCase().replace('-', '');
const view = (data: Bytes): Uint8Array =>
  ArrayBuffer.isView(data) ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength) : new Uint8Array(data);

function signature(life: Life, key: webcrypto.CryptoKey, data: Bytes): Buffer {
  const { name, hash: hashed } = key.algorithm as webcrypto.HmacKeyAlgorithm;
  if (name !== 'HMAC') throw refuse(life.name, `WebCrypto (${name})`, 'use the synchronous functions of node:crypto');
  return nodeCrypto.createHmac(hash(hashed.name), KeyObject.from(key)).update(view(data)).digest();
}

/** Hashes, and what tokens are signed with. */
function simulateWebCrypto(): void {
  const { prototype } = SubtleCrypto;
  const answers = (name: string, work: (life: Life, args: readonly unknown[]) => unknown): void =>
    whileSimulated(
      prototype,
      name,
      (life, args) =>
        new Promise((resolve) => {
          const result = work(life, args);
          later(life, () => resolve(result));
        }),
    );
  const buffer = (bytes: Buffer): ArrayBuffer => Uint8Array.from(bytes).buffer;
  answers('digest', (_, [algorithm, data]) =>
    buffer(
      nodeCrypto
        .createHash(hash(nameOf(algorithm)))
        .update(view(data as Bytes))
        .digest(),
    ),
  );
  answers('sign', (life, [, key, data]) => buffer(signature(life, key as webcrypto.CryptoKey, data as Bytes)));
  answers('verify', (life, [, key, given, data]) => {
    const right = signature(life, key as webcrypto.CryptoKey, data as Bytes);
    const found = view(given as Bytes);
    return found.length === right.length && nodeCrypto.timingSafeEqual(found, right);
  });
}

export function simulateThreadPool(): void {
  simulateCompression();
  simulateSlowHashes();
  simulateWebCrypto();
}
