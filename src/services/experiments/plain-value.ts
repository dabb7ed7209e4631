/** Turns what the code of a test returns or remembers into JSON. */
import { attempt } from '../../base/node/attempt.ts';
import type { Json } from '../database-changes/index.ts';

function replace(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (value instanceof Map) return Object.fromEntries([...value].map(([key, each]) => [String(key), each]));
  if (value instanceof Set) return Object.fromEntries([...value].map((member) => [String(member), true]));
  return value;
}

/** Null for a value that has no JSON, such as one with a cycle. */
export function plainValue(value: unknown): Json {
  return attempt(() => JSON.parse(JSON.stringify(value, replace) ?? 'null') as Json) ?? null;
}
