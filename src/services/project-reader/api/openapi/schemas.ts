/** Turns the schemas of a description into shapes. References may be broken or cyclic. */
import { isObject } from '../../../../base/core/index.ts';
import { asArray, asObject, asString, type Fields, type Json, valueAt } from '../source/json.ts';
import { withExample } from '../source/shapes.ts';
import type { Property, Shape } from '../source/source.ts';
import { discriminatorName, discriminatorValue, listMappings } from './discriminators.ts';
import type { Libraries } from './libraries.ts';
import { Omissions } from './omissions.ts';

const TYPES = ['string', 'number', 'integer', 'boolean', 'array', 'object', 'file'] as const;
const MAX_DEPTH = 6;
const MAX_REFERENCE_CHAIN = 20;
/** How many schemas one shape may expand. Schemas that refer to each other grow exponentially, and are then read less deeply. */
const MAX_SCHEMAS = 1000;
/** Generated values may break these rules. */
const UNSUPPORTED_KEYWORDS = [
  'not',
  'if',
  'contains',
  'dependencies',
  'dependentRequired',
  'dependentSchemas',
  'patternProperties',
  'minProperties',
  '$dynamicRef',
];

interface MergedSchema {
  readonly schema: Fields;
  /** The references to its parts, the most specific first. */
  readonly references: readonly string[];
}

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
  return (schema.items ?? schema.prefixItems) === undefined ? 'unknown' : 'array';
}

export class SchemaReader {
  /** The references that lead nowhere. */
  readonly unresolved = new Set<string>();
  readonly omissions = new Omissions();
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

  /** The example of a parameter or a media type. */
  readExample(holder: Fields): unknown {
    return holder.example ?? this.resolve(Object.values(asObject(holder.examples))[0]).value;
  }

  read(schema: unknown): Shape {
    for (this.#maxDepth = MAX_DEPTH; ; this.#maxDepth >>= 1) {
      this.#budget = MAX_SCHEMAS;
      const shape = this.#read(schema, []);
      if (this.#budget > 0 || this.#maxDepth === 0) return shape;
    }
  }

  /** The first alternative that is not null. None for a base schema that is reached from one of its alternatives. */
  #chooseAlternative(schema: Fields, visited: readonly unknown[]): readonly unknown[] {
    const mapped = listMappings(schema).flatMap(({ $ref }) => (lookUpPointer(this.#document, $ref) === undefined ? [] : { $ref }));
    const options = asArray(schema.oneOf ?? schema.anyOf ?? mapped).filter((option) => this.resolve(option).type !== 'null');
    return options.some((option) => visited.includes(asObject(option).$ref ?? option)) ? [] : options.slice(0, 1);
  }

  /** Merges `allOf` and one alternative. */
  #merge(value: unknown, outer: readonly unknown[]): MergedSchema {
    const schema = this.resolve(value);
    const { $ref } = asObject(value);
    const own = { schema, references: typeof $ref === 'string' ? [$ref] : [] };
    if (outer.length > MAX_DEPTH || this.#budget-- <= 0) return own;
    const visited = [...outer, $ref ?? value];
    const bases = asArray(schema.allOf).map((part) => this.#merge(part, visited));
    const chosen = this.#chooseAlternative(schema, visited).map((part) => this.#merge(part, visited));
    // A subtype refines the schema that has the discriminator.
    const all = [...bases, ...(schema.discriminator === undefined ? [...chosen, own] : [own, ...chosen])].map((part) => part.schema);
    const properties = new Map<string, unknown>();
    for (const [name, property] of all.flatMap((part) => Object.entries(asObject(part.properties))))
      properties.set(name, properties.has(name) ? { ...this.resolve(properties.get(name)), ...this.resolve(property) } : property);
    const merged = {
      ...Object.fromEntries(all.flatMap((part) => Object.entries(part))),
      ...(all.some((part) => isObject(part.properties)) && { properties: Object.fromEntries(properties) }),
      required: all.flatMap((part) => asArray(part.required)),
    };
    return { schema: merged, references: [...chosen, own, ...bases].flatMap(({ references }) => references) };
  }

  #readProperties({ schema, references }: MergedSchema, ancestors: readonly unknown[]): Property[] {
    const discriminator = discriminatorName(schema);
    const properties = { ...(discriminator !== '' && { [discriminator]: { type: 'string' } }), ...asObject(schema.properties) };
    return Object.entries(properties).flatMap(([name, value]) => {
      const { readOnly, required } = this.resolve(value);
      if ((readOnly === true && name !== discriminator) || this.#budget <= 0) return [];
      const shape = this.#read(value, ancestors);
      if (name !== discriminator) return { name, shape, required: required === true || asArray(schema.required).includes(name) };
      const choice = discriminatorValue(schema, references, shape.choices);
      return { name, shape: choice === undefined ? shape : { type: 'string', choices: [choice] }, required: true };
    });
  }

  #read(value: unknown, ancestors: readonly unknown[]): Shape {
    const identity = asObject(value).$ref ?? value;
    if (ancestors.includes(identity) || this.#budget <= 0) return { type: 'object' };
    const merged = this.#merge(value, []);
    const { schema } = merged;
    for (const keyword of UNSUPPORTED_KEYWORDS) if (keyword in schema) this.omissions.add(`the schema keyword \`${keyword}\``);
    const multipleOf = Math.abs(asNumber(schema.multipleOf) ?? 0) || undefined;
    // With `multipleOf`, a bound is later rounded to the next multiple.
    const step = multipleOf === undefined ? 1 : multipleOf / 1000;
    const tuple = asArray(schema.prefixItems ?? schema.items);
    const inner = ancestors.length <= this.#maxDepth ? [...ancestors, identity] : null;
    const type = readType(schema);
    const choices = (schema.const === undefined ? asArray(schema.enum) : [schema.const]).filter(isScalar);
    const pattern = asString(schema.pattern) || undefined;
    const shape: Shape = {
      type,
      format: asString(schema.contentMediaType ?? schema.format) || undefined,
      choices: choices.length > 0 ? choices : undefined,
      pattern,
      patternSample: pattern === undefined ? undefined : this.#libraries.sampleOfPattern(pattern),
      min: readBound(schema.minimum, schema.exclusiveMinimum, step) ?? asNumber(schema.minLength) ?? asNumber(schema.minItems),
      max: readBound(schema.maximum, schema.exclusiveMaximum, -step) ?? asNumber(schema.maxLength) ?? asNumber(schema.maxItems),
      multipleOf,
      properties: type === 'object' && inner !== null ? this.#readProperties(merged, inner) : undefined,
      items: type === 'array' && inner !== null ? this.#read(schema.items, inner) : undefined,
      prefixItems: tuple.length > 0 && inner !== null ? tuple.map((item) => this.#read(item, inner)) : undefined,
    };
    return withExample(shape, schema.example ?? asArray(schema.examples)[0] ?? schema.default);
  }
}
