/**
 * Functions of Node.js 20 that later versions have removed, and that widespread packages still call as they load (`config`,
 * `jsonwebtoken`). A project that runs on 20 has to be simulated on a later version, so they are put back.
 */
import buffer from 'node:buffer';
import util from 'node:util';

const UTIL = {
  isBoolean: (value: unknown) => typeof value === 'boolean',
  isBuffer: (value: unknown) => Buffer.isBuffer(value),
  isDate: util.types.isDate,
  isError: (value: unknown) => Object.prototype.toString.call(value) === '[object Error]' || value instanceof Error,
  isFunction: (value: unknown) => typeof value === 'function',
  isNull: (value: unknown) => value === null,
  isNullOrUndefined: (value: unknown) => value === null || value === undefined,
  isNumber: (value: unknown) => typeof value === 'number',
  isObject: (value: unknown) => typeof value === 'object' && value !== null,
  isPrimitive: (value: unknown) => Object(value) !== value,
  isRegExp: util.types.isRegExp,
  isString: (value: unknown) => typeof value === 'string',
  isSymbol: (value: unknown) => typeof value === 'symbol',
  isUndefined: (value: unknown) => value === undefined,
};

function SlowBuffer(size: number): Buffer {
  return Buffer.allocUnsafeSlow(size);
}

export function restoreRemovedApis(): void {
  for (const [owner, functions] of [[util, UTIL] as const, [buffer, { SlowBuffer }] as const])
    for (const [name, value] of Object.entries(functions))
      if (!(name in owner)) Object.defineProperty(owner, name, { value, writable: true, configurable: true });
}
