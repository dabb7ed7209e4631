/** The definition that `init program` writes for a service with databases. Its operation and its check are examples to replace. */
import type { Project, Start } from '../../project/index.ts';

/** The beginning of `check`, for the first of these that the project has. */
const CHECKS = {
  postgres: `  async check({ history, sql }) {
    const [{ count }] = await sql('SELECT count(*)::int FROM orders');`,
  mysql: `  async check({ history, sql }) {
    const [{ count }] = await sql('SELECT count(*) AS count FROM orders');`,
  mongodb: `  async check({ history, mongodb }) {
    const { length: count } = await mongodb({ find: 'orders' });`,
  redis: `  async check({ history, redis }) {
    const count = await redis('SCARD', 'orders');`,
};
const URL_VARIABLES: { readonly [database: string]: string } = { mysql: 'MYSQL_URL', mongodb: 'MONGODB_URL' };

/** Gives the address of a project's file from the definition. */
type Relative = (path: string) => string;

const literal = (text: string): string => `'${JSON.stringify(text).slice(1, -1).replaceAll("'", "\\'")}'`;

/** As fields of an object, each followed by a comma and a space. */
export const variablesOf = ({ env }: Start): string =>
  Object.entries(env)
    .map(([name, value]) => `${name}: ${literal(value)}, `)
    .join('');

/** The fields that start a service, as source text. */
export function startFields({ entry, folder, execArgv, args }: Start, relative: Relative): readonly string[] {
  const lists = Object.entries({ execArgv, args }).filter(([, words]) => words.length > 0);
  return [
    `entry: new URL('${relative(entry)}', import.meta.url)`,
    ...(folder === '.' && execArgv.length === 0 ? [] : [`cwd: new URL('${relative(folder)}/', import.meta.url)`]),
    ...lists.map(([name, words]) => `${name}: [${words.map(literal).join(', ')}]`),
  ];
}

const environmentOf = (start: Start): string => (variablesOf(start) === '' ? '{}' : `{ ${variablesOf(start).slice(0, -2)} }`);

function serviceLines(name: string, fields: readonly string[]): string {
  const all = [...fields, 'nodes: 2'];
  return fields.length === 1 ? `${name}: { ${all.join(', ')} },` : `${name}: {\n${all.map((field) => `      ${field},\n`).join('')}    },`;
}

export function operationsDefinition(service: Start, { worker, databases, setup }: Project, relative: Relative): string {
  const file = (path: string): string => `new URL('${relative(path)}', import.meta.url)`;
  const ofWorker =
    worker === null ? [] : [...startFields(worker, relative), ...(variablesOf(worker) === '' ? [] : [`env: ${environmentOf(worker)}`])];
  return `/** Lightcone runs these services on simulated networks, under faults: npx lightcone simulate ./lightcone/program.mjs */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: {
    // It listens on process.env.PORT. If it has a fixed port, add it: \`port: 3000\`.
    ${serviceLines('api', startFields(service, relative))}${worker === null ? '' : `\n    ${serviceLines('worker', ofWorker)}`}
  },
  databases: [${databases.map((name) => `'${name}'`).join(', ')}],
  ${setup === null ? "// Your schema or migrations: setup: new URL('../schema.sql', import.meta.url)," : `setup: ${file(setup)},`}
  // ${['DATABASE_URL', ...databases.flatMap((name) => URL_VARIABLES[name] ?? [])].join(', ')} and REDIS_URL are set. Whatever else the services read from their environment stands here.
  env: ${environmentOf(service)},
  // Third-party APIs: hosts: { 'https://payments.example': (request) => Response.json({}) },

  // Replace this with what your clients do. The operations of one round run at the same time.
  operations: {
    order: ({ url, round }) => fetch(\`\${url}/orders/\${round}\`, { method: 'POST' }),
  },
  // Replace this with what must hold after the faults have healed. Wait for background work with \`eventually\`.
${Object.entries(CHECKS).find(([name]) => databases.includes(name))?.[1] ?? CHECKS.redis}
    const rounds = new Set(history.map(({ round }) => round)).size;
    assert.ok(count <= rounds, \`\${rounds} different orders were placed, but there are \${count}\`);
  },
});
`;
}
