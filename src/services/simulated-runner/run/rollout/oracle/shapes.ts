/**
 * What all of some JSON values have in common. Code that misreads the other release's data rarely throws: a field that it does not find
 * becomes null, is left out, or is printed as `undefined`.
 */
import type { Json } from '../../../../database-changes/index.ts';

/** By the path of each object: its fields that are never null, each as `name`, and as `name:type` if it has only one type. */
export type Shape = { readonly [path: string]: readonly string[] };

const DEEPEST = 5;
const MOST_ITEMS = 20;
const MOST_FIELDS = 100;
/** Stands among the fields of the root while no value has had a text that JavaScript makes of a missing value. */
const CLEAN = ':clean';
const JUNK = /\b(undefined|NaN|Invalid Date)\b|\[object Object\]/;

const typeOf = (value: Json): string => (Array.isArray(value) ? 'list' : typeof value);

/** Calls `visit` for each object. The value itself is the field `value` of the object at the empty path. */
function walk(value: Json, path: string, depth: number, visit: (path: string, fields: readonly string[]) => void): void {
  if (typeof value !== 'object' || value === null || depth > DEEPEST) return;
  if (Array.isArray(value)) {
    for (const item of value.slice(0, MOST_ITEMS)) walk(item, `${path}[]`, depth + 1, visit);
    return;
  }
  const filled = Object.entries(value).filter(([, field]) => field !== null) as [string, Json][];
  visit(
    path,
    filled.flatMap(([name, field]) => [JSON.stringify(name), `${JSON.stringify(name)}:${typeOf(field)}`]),
  );
  // A larger object is a map, whose keys are values.
  if (filled.length <= MOST_FIELDS) for (const [name, field] of filled) walk(field, `${path}.${name}`, depth + 1, visit);
}

export function shapeOf(values: readonly Json[]): Shape {
  const shape = new Map<string, readonly string[]>();
  for (const value of values) {
    const clean = junkIn(value) === undefined ? [CLEAN] : [];
    walk({ value }, '', 0, (path, own) => {
      const fields = new Set(path === '' ? [...own, ...clean] : own);
      shape.set(path, shape.get(path)?.filter((field) => fields.has(field)) ?? [...fields].slice(0, 2 * MOST_FIELDS));
    });
  }
  return Object.fromEntries(shape);
}

/** What both shapes have. A path that only one of them has seen says nothing about the other release. */
export const commonShape = (a: Shape, b: Shape): Shape =>
  Object.fromEntries(
    Object.entries(a).flatMap(([path, fields]) => {
      const common = Object.hasOwn(b, path) ? fields.filter((field) => b[path]?.includes(field)) : [];
      return common.length === 0 ? [] : [[path, common]];
    }),
  );

const junkIn = (value: Json): string | undefined => JUNK.exec(JSON.stringify(value))?.[0];

/** How the value differs from the shape, such as `lacks items[].price`. Empty if it fits. */
export function defectsOf(value: Json, shape: Shape): readonly string[] {
  const defects = new Set<string>();
  walk({ value }, '', 0, (path, fields) => {
    for (const wanted of Object.hasOwn(shape, path) ? (shape[path] as readonly string[]) : []) {
      if (wanted === CLEAN || fields.includes(wanted)) continue;
      const [, quoted = '""', type] = /^(".*")(?::(\w+))?$/s.exec(wanted) ?? [];
      const place = `${path}.${JSON.parse(quoted)}`.replace(/^\.value\.?/, '') || 'its value';
      if (type === undefined) defects.add(`lacks ${place}`);
      else if (fields.includes(quoted)) defects.add(`has no ${type} as ${place}`);
    }
  });
  const junk = shape['']?.includes(CLEAN) === true ? junkIn(value) : undefined;
  return [...defects, ...(junk === undefined ? [] : [`has the text "${junk}"`])];
}
