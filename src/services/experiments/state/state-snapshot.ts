/** The `state` as `prepare` has left it. */
import { jarOf } from '../client/client.ts';

const isPlain = (value: object): boolean => Array.isArray(value) || [null, Object.prototype].includes(Object.getPrototypeOf(value));

/** The plain objects, arrays, maps and sets that `value` holds, and `value` itself. Instances of other classes are not entered. */
export function containersOf(value: unknown, found = new Set<object>()): ReadonlySet<object> {
  if (typeof value !== 'object' || value === null || found.has(value)) return found;
  if (!(value instanceof Map || value instanceof Set || isPlain(value))) return found;
  found.add(value);
  for (const member of membersOf(value)) containersOf(member, found);
  return found;
}

export function membersOf(container: object): readonly unknown[] {
  if (container instanceof Map || container instanceof Set) return [...container.values()];
  return Object.values(Object.getOwnPropertyDescriptors(container)).map(({ value }) => value);
}

function snapshotOf(container: object): () => void {
  if (container instanceof Map || container instanceof Set) {
    const entries = [...container.entries()];
    return () => {
      container.clear();
      for (const [key, value] of entries) container instanceof Map ? container.set(key, value) : container.add(value);
    };
  }
  const properties = Object.getOwnPropertyDescriptors(container);
  const jar = jarOf(container);
  const cookies = jar?.cookies ?? [];
  return () => {
    for (const key of Reflect.ownKeys(container)) Reflect.deleteProperty(container, key);
    Object.defineProperties(container, properties);
    if (jar !== undefined) jar.cookies = cookies;
  };
}

/**
 * Returns the function that puts `state` back as it is now, or returns false if it cannot. That happens in place, because stubs and
 * closures keep references into it.
 */
export function snapshotState(state: unknown): () => boolean {
  const snapshots = [...containersOf(state)].map(snapshotOf);
  return () => {
    for (const restore of snapshots) restore();
    return snapshots.length > 0 || typeof state !== 'object' || state === null;
  };
}
