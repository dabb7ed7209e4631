/** The tests of this project run without Vite's module runner, so this one starts a Vitest with its defaults. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { createFolder, folder, ownEnvironment, store } from '../../testing.ts';

afterAll(createFolder());

const NAMES = ['setup', 'operation', 'check', 'scenario'];
const TEST = `
import { createRequire } from 'node:module';
import * as known from './known.mjs';
const { checkProgram, simulateProgram } = createRequire(import.meta.url)(${JSON.stringify(fileURLToPath(new URL('../../index.ts', import.meta.url)))});
const service = { entry: './server.mjs', nodes: 1, seeds: 1, faults: [] };
test('a search', () => checkProgram({
  ...service, databases: ['redis'], settleMs: 0,
  async setup({ redis }) {
    expect((await import('in-setup')).default).toBe('setup');
    const socket = (await import('node:net')).connect(redis.port, redis.host);
    await new Promise((resolve) => socket.once('data', resolve).write('PING\\r\\n'));
  },
  operations: { get: async ({ url }) => fetch(url + '/' + (await import('./operation.mjs')).default) },
  check: async ({ history }) => history.every(({ ok }) => ok) && (await import('./check.ts')).default === 'check',
}));
test('a scenario', () => simulateProgram(service, async () => {
  const name = 'scenario';
  expect((await import('./' + name + '.mjs')).default).toBe(name);
  expect((await import('./known.mjs')).state).toBe(known.state);
}));`;

it('under Vitest, `import()` works in a setup, an operation, a check and a scenario', () => {
  mkdirSync(new URL('node_modules/in-setup', folder), { recursive: true });
  const paths = ['node_modules/in-setup/index.js', 'operation.mjs', 'check.ts', 'scenario.mjs'];
  const files = {
    ...Object.fromEntries(paths.map((path, i) => [path, `export default '${NAMES[i]}';`])),
    'node_modules/in-setup/package.json': '{ "type": "module", "main": "index.js" }',
    'package.json': '{ "type": "module" }',
    'known.mjs': 'export const state = {};',
    'server.mjs': store(),
    'imports.test.mjs': TEST,
  };
  for (const [path, text] of Object.entries(files)) writeFileSync(new URL(path, folder), text);
  const vitest = fileURLToPath(new URL('vitest.mjs', import.meta.resolve('vitest/package.json')));
  const { status, stdout, stderr } = spawnSync(process.execPath, [vitest, 'run', '--globals', '--testTimeout=300000'], {
    cwd: folder,
    env: { ...ownEnvironment, PATH: process.env.PATH, HOME: process.env.HOME, NO_COLOR: '1' },
    encoding: 'utf8',
  });
  expect([status, stdout + stderr]).toEqual([0, expect.stringMatching(/Tests +2 passed/)]);
});
