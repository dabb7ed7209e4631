/** The size of values, for flow control. */
import type { Value } from '../core/index.ts';

/** The approximate size of an encoded value in bytes. Any depth is safe. */
export function valueBytes(value: Value): number {
  let bytes = 0;
  const pending: Value[] = [value];
  while (pending.length > 0) {
    const item = pending.pop();
    if (typeof item === 'number') bytes += 8;
    else if (typeof item === 'string' || item instanceof Uint8Array) bytes += item.length + 2;
    else if (item === null || typeof item !== 'object') bytes += 1;
    else if (Array.isArray(item)) {
      bytes += 2;
      for (const inner of item) pending.push(inner as Value);
    } else {
      bytes += 2;
      for (const key in item) {
        bytes += key.length + 2;
        pending.push((item as { readonly [key: string]: Value })[key] as Value);
      }
    }
  }
  return bytes;
}
