/** The reference page of configurations, generated from their schema. */
import { type JsonSchema, schemaFields } from '../../../verdicts/scenario/index.ts';
import { watchSchema } from './schema.ts';

/** A table for each object. Where the names are the user's, what stands below a name is shown. */
function shownParts(name: string, schema: JsonSchema): readonly string[] {
  if (typeof schema.additionalProperties === 'object') return shownParts(`${name}.NAME`, schema.additionalProperties);
  if (schema.type !== 'object') return [];
  const inner = Object.entries(schema.properties ?? {}).flatMap(([field, part]) => shownParts(`${name}.${field}`, part));
  return [`### \`${name}\`\n\n${schemaFields(schema)}`, ...inner];
}

export function watchReference(): string {
  const sections = Object.entries(watchSchema.properties ?? {}).filter(([, { type }]) => type === 'object');
  return `${[
    '# Configuration of watch',
    'What `npx lightcone watch --config FILE` reads: YAML 1.2 or JSON, with the schema [watch.schema.json](watch.schema.json). `npm run docs` generates this page. `npx lightcone watch init` writes a file to begin with ([watching](../guides/watching.md)).',
    schemaFields(watchSchema),
    ...sections.flatMap(([name, schema]) => shownParts(name, schema)),
  ].join('\n\n')}\n`;
}
