/**
 * What the replicated types accept as names, keys and amounts, and how they keep their payloads apart from the application's
 * objects. A store shares no list or object with a caller: a mutation would reach one replica only.
 */
import { copyBytes, copyValue, decodeValue, encodeValue, LightconeError, type Value } from '../../base/core/index.ts';

/** A value of any type in an error message. */
export function describe(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.slice(0, 100));
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  return Array.isArray(value) ? 'a list' : 'an object';
}

/** Throws LC_VALUE unless other replicas would read the same name. */
export function checkReplicaName(name: unknown): void {
  if (typeof name !== 'string') throw new LightconeError('LC_VALUE', `replica is ${describe(name)}: use a string as its name`, {});
  copyValue(name, 'replica');
}

/** Throws LC_VALUE unless other replicas would read the same key. */
export function checkKey(key: unknown): void {
  if (typeof key === 'object' && key !== null)
    throw new LightconeError('LC_VALUE', `key is ${describe(key)}: use a string, a number, a boolean or null`, {});
  copyValue(key, 'key');
}

/** Replicas accept changes of 64 MiB. The rest is room for the key and the message around it. */
const MAX_VALUE_BYTES = 64 * 1024 * 1024 - 128 * 1024;

/** A copy of a value that the application writes. Throws LC_VALUE if other replicas would alter or refuse it. */
export function copyWritten(value: unknown): Value {
  const copy = copyValue(value, 'value');
  const { length } = encodeValue(copy);
  if (length <= MAX_VALUE_BYTES) return copy;
  throw new LightconeError('LC_VALUE', `value has ${length} bytes, and the limit is ${MAX_VALUE_BYTES}: split it, or store it elsewhere`, {
    length,
  });
}

/**
 * A copy of a payload that equals what other replicas decode. Unlike `copyValue` it accepts NaN and deep nesting, which data of
 * earlier releases may contain. Throws LC_VALUE.
 */
export function adoptPayload<P extends Value>(payload: P): P {
  if (typeof payload === 'boolean') return payload;
  try {
    return copyValue(payload, 'value') as P;
  } catch {
    return decodeValue(encodeValue(payload)) as P;
  }
}

/** Deeper levels are copied through the codec, which needs no call stack. */
const MAX_RECURSION = 100;

/** A copy of a value that was checked when it was stored. */
export function clone<V extends Value>(value: V, depth = 0): V {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > MAX_RECURSION) return decodeValue(encodeValue(value)) as V;
  if (value instanceof Uint8Array) return copyBytes(value) as Value as V;
  if (Array.isArray(value)) return value.map((item: Value) => clone(item, depth + 1)) as Value as V;
  // Spreading defines a field named __proto__ as an own one, so assigning to it does not set the prototype.
  const copy = { ...(value as { readonly [key: string]: Value }) };
  for (const key of Object.keys(copy)) copy[key] = clone(copy[key] as Value, depth + 1);
  return copy as Value as V;
}

/** The sum of integers. Beyond 2^53 it is rounded once, so it does not depend on the order in which a replica received them. */
export function sumOf(integers: readonly number[]): number {
  let sum = 0;
  for (const integer of integers) {
    sum += integer;
    if (!Number.isSafeInteger(sum)) return Number(integers.reduce((exact, next) => exact + BigInt(next), 0n));
  }
  return sum;
}

/** Whether adding `by` has made `total` inexact. A step towards 0 is allowed, so that a total can return from beyond 2^53. */
export const overflows = (total: number, by: number): boolean => !Number.isSafeInteger(total) && Math.sign(by) === Math.sign(total);

/** Throws LC_USAGE. */
export function refuseStep(by: unknown): never {
  const details = { by: typeof by === 'number' ? by : describe(by) };
  throw new LightconeError('LC_USAGE', `a counter takes whole numbers whose sum stays below 2^53, not ${describe(by)}`, details);
}
