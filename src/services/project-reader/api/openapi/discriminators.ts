/** The Discriminator Object of OpenAPI: a property whose value names the schema that an object follows. */
import { asArray, asObject, asString, type Fields } from '../source/json.ts';

const nameOf = (reference: string): string => (reference.split('/').at(-1) ?? '').replace(/\.(json|ya?ml)$/, '');

/** In Swagger 2, the discriminator is only this name. */
export const discriminatorName = ({ discriminator }: Fields): string => asString(asObject(discriminator).propertyName ?? discriminator);

/** The values of the property, with the references to their schemas. */
export const listMappings = ({ discriminator }: Fields): { readonly value: string; readonly $ref: string }[] =>
  Object.entries(asObject(asObject(discriminator).mapping)).map(([value, target]) => ({
    value,
    $ref: asString(target).includes('/') ? asString(target) : `#/components/schemas/${target}`,
  }));

/** `references` led to the schema, the most specific first. Undefined if the property's own schema has to decide. */
export function discriminatorValue(schema: Fields, references: readonly string[], allowed: unknown): string | undefined {
  const names = references.map(nameOf);
  const mapped = names.flatMap((name) => listMappings(schema).flatMap(({ value, $ref }) => (nameOf($ref) === name ? value : [])));
  return [...mapped, ...names].find((value) => allowed === undefined || asArray(allowed).includes(value));
}
