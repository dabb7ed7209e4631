/** Turns the schemas of a description into shapes. References may be broken or cyclic. */
import { isObject } from '../../../core/index.ts';
import { asArray, asObject, asString, type Fields, type Json, valueAt } from '../source/json.ts';
import { withExample } from '../source/shapes.ts';
import type { Property, Shape } from '../source/source.ts';
import type { Libraries } from './libraries.ts';

const TYPES = ['string', 'number', 'integer', 'boolean', 'array', 'object', 'file'] as const;
const MAX_DEPTH = 6;
const MAX_REFERENCE_CHAIN = 20;
/** How many schemas one shape may expand. Schemas that refer to each other grow exponentially, and are then read less deeply. */
const MAX_SCHEMAS = 1000;

const asNumber = (value: unknown): number | undefined => (typeof value === 'number' && Number.isFinite(value) ? value : undefined);
const isScalar = (value: unknown): value is Json => ['string', 'number', 'boolean'].includes(typeof value);

/** What a reference such as `#/components/schemas/User` points to in the document. */
export function lookUpPointer(document: Fields, reference: string): unknown {
  if (!reference.startsWith('#')) return undefined;
  const keys = reference.slice(1).split('/').filter(Boolean);
  try {
    const path = keys.map((key) => decodeURIComponent(key).replaceAll('~1', '/').replaceAll('~0', '~'));
    return valueAt(document, path);
  } catch {
    return undefined;
  }
}

/** `exclusive` is a flag up to OpenAPI 3.0, and a number since 3.1. */
function readBound(inclusive: unknown, exclusive: unknown, step: number): number | undefined {
  const bound = asNumber(exclusive) ?? asNumber(inclusive);
  return bound !== undefined && (exclusive === true || typeof exclusive === 'number') ? bound + step : bound;
}

function readType(schema: Fields): Shape['type'] {
  if (schema.format === 'binary' || schema.contentMediaType !== undefined) return schema.type === 'array' ? 'array' : 'file';
  const named = [schema.type].flat().map((type) => asString(type).toLowerCase());
  const type = TYPES.find((candidate) => named.includes(candidate));
  if (type !== undefined) return type;
  if (schema.properties !== undefined) return 'object';
  return schema.items === undefined ? 'unknown' : 'array';
}

export class SchemaReader {
  /** The references that lead nowhere. */
  readonly unresolved = new Set<string>();
  readonly #document: Fields;
  readonly #libraries: Libraries;
  #budget = 0;
  #maxDepth = MAX_DEPTH;

  constructor(document: Fields, libraries: Libraries) {
    this.#document = document;
    this.#libraries = libraries;
  }

  /** Follows `$ref`, and keeps the fields beside it. */
  resolve(value: unknown): Fields {
    let resolved = asObject(value);
    for (let count = 0; typeof resolved.$ref === 'string' && count < MAX_REFERENCE_CHAIN; count++) {
      const { $ref, ...siblings } = resolved;
      const target = lookUpPointer(this.#document, $ref as string);
      if (target === undefined) this.unresolved.add($ref as string);
      resolved = { ...asObject(target), ...siblings };
    }
    return resolved;
  }

  read(schema: unknown): Shape {
    for (this.#maxDepth = MAX_DEPTH; ; this.#maxDepth >>= 1) {
      this.#budget = MAX_SCHEMAS;
      const shape = this.#read(schema, []);
      if (this.#budget > 0 || this.#maxDepth === 0) return shape;
    }
  }

  /** Merges `allOf`, and the first alternative that is not null. */
  #merge(value: unknown, depth: number): Fields {
    const schema = this.resolve(value);
    if (depth > MAX_DEPTH || this.#budget-- <= 0) return schema;
    const alternatives = asArray(schema.oneOf ?? schema.anyOf).filter((option) => this.resolve(option).type !== 'null');
    const parts = [...asArray(schema.allOf), ...alternatives.slice(0, 1)].map((part) => this.#merge(part, depth + 1));
    const all = [...parts, schema];
    const properties = new Map<string, unknown>();
    for (const [name, property] of all.flatMap((part) => Object.entries(asObject(part.properties))))
      properties.set(name, properties.has(name) ? { ...this.resolve(properties.get(name)), ...this.resolve(property) } : property);
    return {
      ...Object.fromEntries(all.flatMap((part) => Object.entries(part))),
      ...(all.some((part) => isObject(part.properties)) && { properties: Object.fromEntries(properties) }),
      required: all.flatMap((part) => asArray(part.required)),
    };
  }

  #readProperties(schema: Fields, ancestors: readonly unknown[]): Property[] {
    return Object.entries(asObject(schema.properties)).flatMap(([name, value]) => {
      const { readOnly, required } = this.resolve(value);
      if (readOnly === true || this.#budget <= 0) return [];
      return { name, shape: this.#read(value, ancestors), required: required === true || asArray(schema.required).includes(name) };
    });
  }

  #read(value: unknown, ancestors: readonly unknown[]): Shape {
    const identity = asObject(value).$ref ?? value;
    if (ancestors.includes(identity) || this.#budget <= 0) return { type: 'object' };
    const schema = this.#merge(value, 0);
    const type = readType(schema);
    const choices = (schema.const === undefined ? asArray(schema.enum) : [schema.const]).filter(isScalar);
    const pattern = asString(schema.pattern) || undefined;
    const shape: Shape = {
      type,
      format: asString(schema.format) || undefined,
      choices: choices.length > 0 ? choices : undefined,
      pattern,
      patternSample: pattern === undefined ? undefined : this.#libraries.sampleOfPattern(pattern),
      min: readBound(schema.minimum, schema.exclusiveMinimum, 1) ?? asNumber(schema.minLength) ?? asNumber(schema.minItems),
      max: readBound(schema.maximum, schema.exclusiveMaximum, -1) ?? asNumber(schema.maxLength) ?? asNumber(schema.maxItems),
      properties:
        type === 'object' && ancestors.length <= this.#maxDepth ? this.#readProperties(schema, [...ancestors, identity]) : undefined,
      items: type === 'array' && ancestors.length <= this.#maxDepth ? this.#read(schema.items, [...ancestors, identity]) : undefined,
    };
    return withExample(shape, schema.example ?? asArray(schema.examples)[0] ?? schema.default);
  }
}
