/** Randomness of a simulated process: its own seeded stream, wherever Node.js would ask the operating system. */
import nodeCrypto from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { type Life, outside } from './life.ts';
import { requireInternal } from './node-builtins.ts';
import { whileSimulated } from './replace.ts';

type Done = (error: null, value: unknown) => void;

function fill(life: Life, view: ArrayBufferView | ArrayBuffer, from = 0, size = view.byteLength - from, use = `${size} bytes`): unknown {
  const bytes = ArrayBuffer.isView(view) ? new Uint8Array(view.buffer, view.byteOffset + from, size) : new Uint8Array(view, from, size);
  const random = life.requestRandom?.(use) ?? life.random;
  for (let i = 0; i < bytes.length; i++) bytes[i] = random.u32() & 255;
  return view;
}

function uuid(life: Life): string {
  const bytes = fill(life, Buffer.alloc(16), 0, 16, 'uuid') as Buffer;
  bytes[6] = ((bytes[6] as number) & 15) | 64;
  bytes[8] = ((bytes[8] as number) & 63) | 128;
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

/** The value, or its promise to a callback. */
function given(life: Life, value: unknown, done: unknown): unknown {
  if (typeof done !== 'function') return value;
  life.schedule(0, () => (done as Done)(null, value));
  return undefined;
}

/** Node.js loads its matcher for the first pattern, and that draws random numbers as it loads. A later run would not draw them. */
function loadGlobMatcherOutside(): void {
  const users = [
    [fs, 'glob'],
    [fs, 'globSync'],
    [fs.promises, 'glob'],
    [path.posix, 'matchesGlob'],
    [path.win32, 'matchesGlob'],
  ] as const;
  for (const [owner, name] of users)
    whileSimulated(owner, name, (_life, args, _self, original) => {
      outside(() => requireInternal('internal/deps/minimatch/index'));
      return original(...args);
    });
}

export function simulateRandomness(): void {
  loadGlobMatcherOutside();
  whileSimulated(Math, 'random', (life) => life.float());
  whileSimulated(nodeCrypto, 'randomBytes', (life, [size, done]) => given(life, fill(life, Buffer.alloc(Number(size))), done));
  // These deprecated names hold the original function.
  for (const name of ['pseudoRandomBytes', 'prng', 'rng'].filter((alias) => alias in nodeCrypto))
    Object.defineProperty(nodeCrypto, name, { value: nodeCrypto.randomBytes, writable: true, configurable: true });
  whileSimulated(nodeCrypto, 'randomFillSync', (life, [view, from, size]) =>
    fill(life, view as ArrayBufferView, from as number | undefined, size as number | undefined),
  );
  whileSimulated(nodeCrypto, 'randomFill', (life, [view, ...rest]) => {
    const [from, size] = rest.slice(0, -1) as readonly number[];
    return given(life, fill(life, view as ArrayBufferView, from, size), rest.at(-1));
  });
  whileSimulated(nodeCrypto, 'randomInt', (life, args) => {
    const [low, high] = typeof args[1] === 'number' ? [Number(args[0]), args[1]] : [0, Number(args[0])];
    return given(life, low + Math.floor(life.float() * (high - low)), args.at(-1));
  });
  for (const owner of [nodeCrypto, globalThis.crypto]) whileSimulated(owner, 'randomUUID', uuid);
  for (const owner of [nodeCrypto.webcrypto, globalThis.crypto])
    whileSimulated(owner, 'getRandomValues', (life, [view]) => fill(life, view as ArrayBufferView));
}
