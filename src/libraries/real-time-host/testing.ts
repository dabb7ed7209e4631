/** For tests: a disk that fails. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/** While `run` goes on, no fsync of this process succeeds. */
export async function withFailingDisk<T>(run: () => Promise<T>): Promise<T> {
  const { fsync } = fs;
  const fails = (_file: number, done: (error: Error) => void): void => done(Object.assign(new Error('bad disk'), { code: 'EIO' }));
  fs.fsync = fails as typeof fsync;
  syncBuiltinESMExports();
  try {
    return await run();
  } finally {
    fs.fsync = fsync;
    syncBuiltinESMExports();
  }
}
export { SimulatedDisk } from './testing-disk.ts';

/** `Promise.withResolvers`, which Node.js 20 lacks. */
export function deferred<T = void>(): { readonly promise: Promise<T>; resolve(value: T): void } {
  let resolve: (value: T) => void = () => {};
  const promise = new Promise<T>((settle) => {
    resolve = settle;
  });
  return { promise, resolve };
}
