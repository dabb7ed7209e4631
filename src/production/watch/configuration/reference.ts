/** The reference page of configurations, generated from their schema. */
import { type JsonSchema, schemaFields } from '../../../verdicts/scenario/index.ts';
import { watchSchema } from './schema.ts';

/** A table for each object. Where the names are the user's, or all fields have one schema, that schema is shown once. */
function shownParts(name: string, schema: JsonSchema): readonly string[] {
  if (typeof schema.additionalProperties === 'object') return shownParts(`${name}.NAME`, schema.additionalProperties);
  if (schema.type !== 'object') return [];
  const [first, ...others] = Object.values(schema.properties ?? {});
  if (first !== undefined && others.length > 0 && others.every((other) => other === first)) return shownParts(`${name}.KIND`, first);
  const inner = Object.entries(schema.properties ?? {}).flatMap(([field, part]) => shownParts(`${name}.${field}`, part));
  return [`### \`${name}\`\n\n${schemaFields(schema)}`, ...inner];
}

export function watchReference(): string {
  const sections = Object.entries(watchSchema.properties ?? {}).filter(([, { type }]) => type === 'object');
  return `${[
    '# Configuration of watch',
    '[`watch --config FILE`](../guides/watching.md) reads YAML 1.2 or JSON, with the schema [watch.schema.json](watch.schema.json). Relative paths start in the folder of that file. `npm run docs` generates this page.',
    schemaFields(watchSchema),
    ...sections.flatMap(([name, schema]) => shownParts(name, schema)),
  ].join('\n\n')}\n`;
}
