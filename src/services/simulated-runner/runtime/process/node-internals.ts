/**
 * The parts of Node.js below its public API that this module stands on, in one place: a new major version is ported by
 * checking these. Nothing is touched on import, so that any Node.js can load the module and be refused in words.
 */
import { LightconeError } from '../../../../base/core/index.ts';

interface Internals {
  binding(name: string): unknown;
  _tickCallback(): void;
  _fatalException(error: unknown, fromPromise: boolean): boolean;
}
const internals = process as unknown as Internals;

/** Runs out all `nextTick`s and microtasks, and throws what one of them threw. Only a macrotask can do that. */
export const drain = (): void => internals._tickCallback();

/**
 * An error that left `drain`, or an event: `uncaughtException` is emitted, and what Node.js knows of calls under way is put
 * in order again.
 */
export const uncaught = (error: unknown): void => void internals._fatalException(error, false);

export const binding = <T>(name: string): T => internals.binding(name) as T;

/** How libuv's streams hand numbers to JavaScript. */
export interface StreamWrap {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kArrayBufferOffset: number;
  readonly kBytesWritten: number;
  readonly kLastWriteWasAsync: number;
}

/** Error numbers by name. */
export type Uv = {
  readonly [name in
    | 'UV_EOF'
    | 'UV_ECONNRESET'
    | 'UV_ECONNREFUSED'
    | 'UV_ETIMEDOUT'
    | 'UV_EADDRINUSE'
    | 'UV_EPIPE'
    | 'UV_ENOTCONN'
    | 'UV_ENOENT'
    | 'UV_ENOTDIR'
    | 'UV_ESRCH'
    | 'UV_EACCES'
    | 'UV_ENETUNREACH'
    | 'UV_EINVAL']: number;
};

/** A symbol that Node.js keeps to itself, by its description. */
export function hiddenSymbol(owner: object, description: string): symbol {
  const found = Object.getOwnPropertySymbols(owner).find((symbol) => symbol.description === description);
  if (found === undefined) throw new LightconeError('LC_RUNTIME', `Node.js ${process.version} has no ${description}: it was not ported`);
  return found;
}
