/** Shapes from examples. */
import { isObject } from '../../../../base/core/index.ts';
import type { Json } from './json.ts';
import type { Property, Shape } from './source.ts';

const MAX_DEPTH = 6;

/** Adds what an example shows to a shape: its values, and the properties that the shape lacks. */
export function withExample(shape: Shape, example: unknown, depth = 0): Shape {
  if (example === undefined || example === null || depth > MAX_DEPTH) return shape;
  if (Array.isArray(example)) {
    if (shape.type !== 'array' && shape.type !== 'unknown') return withExample(shape, example[0], depth + 1);
    if (shape.prefixItems !== undefined)
      return { ...shape, prefixItems: shape.prefixItems.map((item, i) => withExample(item, example[i], depth + 1)) };
    const items = withExample(shape.items ?? { type: 'unknown' }, example[0], depth + 1);
    return { ...shape, type: 'array', items, example: example.length === 0 ? [] : undefined };
  }
  if (isObject(example)) {
    if (shape.type !== 'object' && shape.type !== 'unknown') return shape;
    const known = shape.properties ?? [];
    const added = Object.keys(example)
      .filter((name) => !known.some((property) => property.name === name))
      .map((name): Property => ({ name, shape: { type: 'unknown' }, required: false }));
    const properties = [...known, ...added].map((property) => ({
      ...property,
      shape: withExample(property.shape, Object.hasOwn(example, property.name) ? example[property.name] : undefined, depth + 1),
    }));
    return { ...shape, type: 'object', properties };
  }
  const type = typeof example;
  if (type !== 'string' && type !== 'number' && type !== 'boolean') return shape;
  if (shape.type === 'array') return { ...shape, items: withExample(shape.items ?? { type: 'unknown' }, example, depth + 1) };
  const isOpen = shape.type === 'unknown' || (shape.type === 'object' && (shape.properties ?? []).length === 0);
  return { ...shape, type: isOpen ? type : shape.type, example: example as Json };
}
