/**
 * Detects whether the values of a Jepsen history are `[key value]` (jepsen.independent). EDN and JSON write such a pair
 * like any other vector. Invocations whose own value has a known form decide: a read has no value, and a cas has two.
 */
import type { Value } from '../../base/core/index.ts';

/** Operations that are invoked without a value. */
const asking = new Set(['read', 'get', 'read-init', 'dequeue', 'pop', 'extract-min', 'drain', 'acquire', 'release', 'generate']);

/** What one invocation shows: keyed, not keyed, or null for neither. */
export function tellsKeyed(f: string, value: Value): boolean | null {
  if (!Array.isArray(value)) return false;
  const pair = value as readonly Value[];
  // A cas of a history without keys has two values: the third is the key.
  if (f === 'cas' && pair.length === 3) return true;
  if (pair.length !== 2) return false;
  const [, inner] = pair as readonly [Value, Value];
  if (asking.has(f)) return inner === null ? true : null;
  if (f === 'cas') return Array.isArray(inner) && inner.length === 2;
  // Adya's G2: [key [a b]], of which one is nothing.
  if (f === 'insert') return Array.isArray(inner) && inner.length === 2 && inner.includes(null);
  return null;
}
