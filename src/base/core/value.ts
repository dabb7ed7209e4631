/** The values that travel in operations, beliefs and state machines: immutable, comparable, with one canonical encoding. */
export type Value = null | boolean | number | string | Uint8Array | readonly Value[] | { readonly [key: string]: Value };

type Fields = { readonly [key: string]: Value };

/** Structural equality: true if both have the same encoding. -0 equals 0, and NaN equals NaN. Any depth is safe. */
export function equalValues(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object') return Object.is(a, b);
  const pending: Value[] = [a, b];
  while (pending.length > 0) {
    const right = pending.pop() as Value;
    const left = pending.pop() as Value;
    if (left !== right && !equalAtTop(left, right, pending)) return false;
  }
  return true;
}

/** Compares the outermost level, and adds the pairs of children to `pending`. */
function equalAtTop(a: Value, b: Value, pending: Value[]): boolean {
  if (a === null || b === null || typeof a !== 'object' || typeof b !== 'object') return Object.is(a, b);
  if (a instanceof Uint8Array || b instanceof Uint8Array) {
    if (!(a instanceof Uint8Array && b instanceof Uint8Array) || a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
    return true;
  }
  if (Array.isArray(a) || Array.isArray(b)) {
    if (!(Array.isArray(a) && Array.isArray(b)) || a.length !== b.length) return false;
    for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) pending.push(a[i] as Value, b[i] as Value);
    return true;
  }
  const keys = Object.keys(a);
  if (keys.length !== Object.keys(b).length) return false;
  for (const key of keys) {
    if (!Object.hasOwn(b, key)) return false;
    const left = (a as Fields)[key] as Value;
    const right = (b as Fields)[key] as Value;
    if (left !== right) pending.push(left, right);
  }
  return true;
}

/** Sets an own field. A plain assignment to `__proto__` would set the prototype instead. */
export function setField(object: { [key: string]: Value }, key: string, value: Value): void {
  if (key === '__proto__') Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true });
  else object[key] = value;
}
