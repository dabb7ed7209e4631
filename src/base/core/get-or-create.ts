/** Fills a map on demand. */

interface KeyValueStore<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

/** As `getOrInsertComputed` of a Map or WeakMap, which Node.js 24 lacks. `create` runs if the key has no value yet. */
export function getOrCreate<K, V>(map: KeyValueStore<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key);
  if (value === undefined) {
    value = create();
    map.set(key, value);
  }
  return value;
}
