/** The definition that `init program` writes for a service with databases. Its operation and its check are examples to replace. */
import type { Project } from './project.ts';

const SQL_CHECK = `  async check({ history, sql }) {
    const [{ count }] = await sql('SELECT count(*)::int FROM orders');`;
const REDIS_CHECK = `  async check({ history, redis }) {
    const count = await redis('SCARD', 'orders');`;

/** `relative` gives the address of a project's file from the definition. */
export function operationsDefinition(
  service: string,
  { worker, env, databases, setup }: Project,
  relative: (path: string) => string,
): string {
  const file = (path: string): string => `new URL('${relative(path)}', import.meta.url)`;
  const variables = Object.entries(env).map(([name, value]) => ` ${name}: '${value}'`);
  return `/** Lightcone runs these services on simulated networks, under faults: npx lightcone simulate ./lightcone/program.mjs */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: {
    // It listens on process.env.PORT. If it has a fixed port, add it: \`port: 3000\`.
    api: { entry: ${file(service)}, nodes: 2 },${worker === null || worker === service ? '' : `\n    worker: { entry: ${file(worker)}, nodes: 2 },`}
  },
  databases: [${databases.map((name) => `'${name}'`).join(', ')}],
  ${setup === null ? "// Your schema or migrations: setup: new URL('../schema.sql', import.meta.url)," : `setup: ${file(setup)},`}
  // DATABASE_URL and REDIS_URL are set. Whatever else the services read from their environment stands here.
  env: {${variables.join()}${variables.length === 0 ? '' : ' '}},
  // Third-party APIs: hosts: { 'https://payments.example': (request) => Response.json({}) },

  // Replace this with what your clients do. The operations of one round run at the same time.
  operations: {
    order: ({ url, round }) => fetch(\`\${url}/orders/\${round}\`, { method: 'POST' }),
  },
  // Replace this with what must hold after the faults have healed. Wait for background work with \`eventually\`.
${databases.includes('postgres') ? SQL_CHECK : REDIS_CHECK}
    const rounds = new Set(history.map(({ round }) => round)).size;
    assert.ok(count <= rounds, \`\${rounds} different orders were placed, but there are \${count}\`);
  },
});
`;
}
