/**
 * Which entries are tombstones. A tombstone hides the other entries of its key, and `add` and `forget` drop what it hides. So an
 * entry must not reach a replica before the removal of a tombstone that it replaced.
 */
import type { Key } from './dot-store.ts';

const TOMBSTONES = new Map<unknown, null | false>([
  ['cart-deletion-wins', null],
  ['remove-wins-set', false],
]);

/** The key of a map or record is a path in JSON, which ends with a type and the key in that type. */
function typeAt(type: string, key: Key): unknown {
  if (type !== 'map' && type !== 'record') return type;
  try {
    return (JSON.parse(String(key)) as readonly unknown[]).at(-2);
  } catch {
    return type;
  }
}

/** The payload of a tombstone at this key of a store of this type. Undefined if the key cannot have one. */
export const tombstoneAt = (type: string, key: Key): null | false | undefined => TOMBSTONES.get(typeAt(type, key));
