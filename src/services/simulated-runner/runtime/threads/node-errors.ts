/** Errors of `node:worker_threads`, with the wording of the running Node.js. */
import { requireInternal } from '../process/node-builtins.ts';

type Codes = { readonly [code: string]: new (...args: readonly unknown[]) => Error };

export function nodeError(code: string, ...args: readonly unknown[]): Error {
  const NodeError = requireInternal<{ readonly codes: Codes }>('internal/errors').codes[code] as Codes[string];
  return new NodeError(...args);
}

/** For the errors that Node.js creates in C++. */
export const typeError = (code: string, message: string): Error => Object.assign(new TypeError(message), { code });

export const dataCloneError = (message: string): Error => new DOMException(message, 'DataCloneError');
