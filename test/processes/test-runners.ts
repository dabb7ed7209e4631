/** `record --run` and `check` of the built package, on tests that use supertest, Fastify and Hono. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { root } from '../../tools/modules.ts';
import { command } from '../support/installed-package.ts';
import { installProject, type Strings } from '../support/npm-project.ts';

export interface TestRunner {
  readonly run: string;
  readonly packages: Strings;
  /** The code that follows the imports of each test file. */
  readonly head: string;
}

const SECRET = 'sk-4f9a2c7e51b3d806';
export const PACKAGES = { express: '5.3.0', fastify: '5.12.10', hono: '5.0.6', pg: '8.23.1', supertest: '7.3.2' };
const LAUNCHER = `import { main } from ${JSON.stringify(join(root, 'dist/cli/shell/process-io.js'))};\nawait main(process.argv.slice(2));`;

/** The large bodies exceed the buffers of streams. */
const REQUESTS = {
  stocks: `const app = express().use(express.text({ limit: '1mb' }));
    app.post('/stocks/:name/take', async (request, response) => response.json(await take(request.body)));
    await supertest(app).post('/stocks/first/take').set('x-key', '${SECRET}').type('text').send(body);`,
  seats: `const app = fastify().post('/seats/:name/take', (request) => take(request.body));
    await app.inject({ method: 'POST', url: '/seats/first/take', headers: { 'content-type': 'text/plain' }, payload: Readable.from([body]) });`,
  rooms: `const app = new Hono().post('/rooms/:name/take', async (c) => c.json(await take(await c.req.text())));
    await app.request('/rooms/first/take', { method: 'POST', body });`,
};
const IMPORTS = {
  pg: 'pg',
  express: 'express',
  supertest: 'supertest',
  fastify: 'fastify',
  '{ Hono }': 'hono',
  '{ Readable }': 'node:stream',
};

const testOf = (table: string, request: string): string => `test('takes one', async () => {
  const [pool, body] = [new pg.Pool(), 'x'.repeat(200000)];
  await pool.query('CREATE TABLE ${table} (id int PRIMARY KEY, amount int); INSERT INTO ${table} VALUES (1, 100)');
  const take = async (given) => {
    if (given !== body) throw new Error('the body is not whole');
    const { rows } = await pool.query('SELECT amount FROM ${table}');
    await pool.query('UPDATE ${table} SET amount = $1', [rows[0].amount - 1]);
    return {};
  };
  ${request}
  await pool.query('DROP TABLE ${table}');
  await pool.end();
});`;

export const VITEST = { packages: { ...PACKAGES, vitest: '5.1.2', vite: '8.3.8' }, head: "import { test, vi } from 'vitest';" };

/** `options` are those of `check`. */
export function expectLostUpdates({ run, packages, head }: TestRunner, ...options: readonly string[]): void {
  const isCommonJs = run.endsWith('.cjs');
  const imports = Object.entries(IMPORTS).map(([name, from]) =>
    isCommonJs ? `const ${name} = require('${from}');` : `import ${name} from '${from}';`,
  );
  const files = Object.entries(REQUESTS).map(([table, request]) => [
    `${table}.test.${isCommonJs ? 'cjs' : 'js'}`,
    `${imports.join('')}${head}\n${testOf(table, request)}`,
  ]);
  const folder = installProject(packages, {
    ...Object.fromEntries(files),
    '.env': `API_KEY=${SECRET}`,
    'launcher.js': LAUNCHER,
    'program.js': "export default { command: 'true', databases: ['postgres'] };",
  });
  const lightcone = (...args: readonly string[]) => command(process.execPath, ['launcher.js', ...args], folder);
  const recorded = lightcone('record', 'program.js', '--run', run);
  expect([recorded.code, recorded.out], recorded.err).toEqual([0, expect.stringContaining('Of 3 requests, 3 succeeded and changed data')]);
  expect(readFileSync(join(folder, 'program.recording.har'), 'utf8')).not.toMatch(new RegExp(`x-key|${SECRET}`));
  const checked = lightcone('check', './program.js', '--json', ...options);
  expect(checked.code, checked.out + checked.err).toBe(1);
  const findings: { name: string; in_test_process: boolean; timeline: { source: string }[] }[] = JSON.parse(checked.out).findings;
  expect(findings.map((each) => [each.name.split(':')[2], each.in_test_process, each.timeline[0]?.source]).sort(), checked.out).toEqual(
    ['rooms', 'seats', 'stocks'].map((table) => [table, true, expect.stringMatching(`^${table}.test.c?js:7$`)]),
  );
}
