/**
 * What changed between two values of JSON, as JSON: `[new]` in place of what is replaced, and an object of the fields or
 * places that differ in place of what is kept. Looks at a cluster differ by a few numbers.
 */
export type Json = null | boolean | number | string | readonly Json[] | { readonly [field: string]: Json };

type Fields = { readonly [field: string]: Json };

const isFields = (value: Json): value is Fields => typeof value === 'object' && value !== null;

/** Undefined if nothing changed. */
export function difference(before: Json, after: Json): Json | undefined {
  if (before === after) return undefined;
  if (!isFields(before) || !isFields(after) || Array.isArray(before) !== Array.isArray(after)) return [after];
  const names = Object.keys(after);
  if (names.length !== Object.keys(before).length || names.some((name) => !Object.hasOwn(before, name))) return [after];
  const changes = names.flatMap((name) => {
    const change = difference(before[name] as Json, after[name] as Json);
    return change === undefined ? [] : [[name, change] as const];
  });
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}

/** The value after the change. */
export function changed(before: Json, change: Json): Json {
  if (Array.isArray(change)) return change[0] as Json;
  const fields = before as Fields;
  const parts = Object.entries(change as Fields).map(([name, part]) => [name, changed(fields[name] as Json, part)] as const);
  if (Array.isArray(before)) return Object.assign([...before], Object.fromEntries(parts));
  return { ...fields, ...Object.fromEntries(parts) };
}
