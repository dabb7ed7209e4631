/** The size of values, for flow control. */
import type { Value } from '../core/index.ts';

/** Levels that are followed by recursion, which allocates nothing. Deeper values wait in a list. */
const MAX_RECURSION = 32;

/** The approximate size of an encoded value in bytes. Any depth is safe. */
export function valueBytes(value: Value): number {
  const deeper: Value[] = [];
  let bytes = bytesWithin(value, MAX_RECURSION, deeper);
  while (deeper.length > 0) bytes += bytesWithin(deeper.pop() as Value, MAX_RECURSION, deeper);
  return bytes;
}

function bytesWithin(item: Value, levels: number, deeper: Value[]): number {
  if (typeof item === 'number') return 8;
  if (typeof item === 'string') return item.length + 2;
  if (item === null || typeof item !== 'object') return 1;
  if (item instanceof Uint8Array) return item.length + 2;
  if (levels === 0) {
    deeper.push(item);
    return 0;
  }
  let bytes = 2;
  if (Array.isArray(item)) for (const inner of item) bytes += bytesWithin(inner as Value, levels - 1, deeper);
  else
    for (const key in item)
      bytes += key.length + 2 + bytesWithin((item as { readonly [key: string]: Value })[key] as Value, levels - 1, deeper);
  return bytes;
}
