/** The reference page of plans, generated from their schema and from the advice. */
import { type JsonSchema, schemaFields } from '../../verdicts/scenario/index.ts';
import { adviceFor, dataKinds, limitsOf, models } from './kinds-of-data.ts';
import { systemNames } from './plan.ts';
import { planSchema } from './plan-schema.ts';

const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [row(head), `|${'---|'.repeat(head.length)}`, ...rows.map(row)].join('\n');

export function planReference(): string {
  const { properties = {} } = planSchema;
  const items = (schema: JsonSchema | undefined): JsonSchema => schema?.items ?? schema?.oneOf?.find((one) => one.items)?.items ?? {};
  const part = (name: string, schema: JsonSchema | undefined): string => `### \`${name}\`\n\n${schemaFields(schema ?? {})}`;
  return `${[
    '# Plans',
    '[`plan FILE`](../guides/planning.md) reads YAML 1.2 or JSON, with the schema [plan.schema.json](plan.schema.json). `npm run docs` generates this page.',
    schemaFields(planSchema),
    part('nodes[i]', items(properties.nodes)),
    ...systemNames.map((name) => part(name, properties[name])),
    part('roundTrips[i]', items(properties.roundTrips)),
    part('needs', properties.needs),
    part('up', properties.up),
    part('data[i]', items(properties.data)),
    part('practices', properties.practices),
    '## Kinds of data',
    '`plan` prints the reason for each recommendation, and why it does not choose the next model.',
    table(
      ['`kind`', 'examples', 'recommended'],
      dataKinds.map((kind) => [`\`${kind}\``, adviceFor(kind).examples, adviceFor(kind).model]),
    ),
    '## What each model costs',
    table(
      ['model', 'a write waits for', 'a read waits for', 'in a partition, else', 'messages to plan for'],
      models.map((model) => [model, limitsOf[model].write, limitsOf[model].read, limitsOf[model].trade, limitsOf[model].extra]),
    ),
  ].join('\n\n')}\n`;
}
