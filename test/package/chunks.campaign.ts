/** What depends on the paths of the simulator's own files works from the chunks in `dist` as it does from the sources. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { environment } from '../support/installed-package.ts';

const folder = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-chunks-')));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const SOURCES = join(root, 'bin', 'lightcone.js');
const CHUNKS = join(root, 'bench', 'built-command.js');

function write(files: { readonly [path: string]: string }): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

function node(...args: readonly string[]): { readonly status: number | null; readonly text: string } {
  const env = { ...environment, NO_COLOR: '1', LIGHTCONE_SHRINK_SECONDS: '3600' };
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8', env });
  // Lines of progress and durations depend on the machine.
  return { status, text: (stdout + stderr.replace(/^(?!LC_| {2}).*\n/gm, '')).replace(/\bin\s+[\d.]+\s+m?s\b/g, '').replace(/\s+/g, ' ') };
}

const server = (handle: string, start = ''): string => `import { createServer } from 'node:http';
${start}
createServer((request, response) => { ${handle} }).listen(process.env.PORT);`;

const program = (entry: string, fields: string): string => `import assert from 'node:assert';
import { createClient, defineProgram } from 'lightcone/programs';
export default defineProgram({ services: { api: { entry: './${entry}', nodes: 1 } },
${fields} });`;

it('a run with stack traces in its answers has the same hash and the same report', () => {
  write({
    'traces.mts': server("setTimeout(() => response.setHeader('set-cookie', 'a=1').end(new Error('here' as string).stack), 1);"),
    'traces.mjs': program(
      'traces.mts',
      `operations: { read: async ({ url }) => assert.fail(await (await createClient().get(url)).text()) }, check() {}`,
    ),
  });
  const simulate = (command: string) => {
    rmSync(join(folder, 'run.json'), { force: true });
    const report = node(command, 'simulate', './traces.mjs', '--seed', '1', '--save', 'run.json');
    return { ...report, saved: readFileSync(join(folder, 'run.json'), 'utf8') };
  };
  const fromChunks = simulate(CHUNKS);
  expect(fromChunks).toMatchObject({ status: 1, text: expect.stringContaining('Error: here at ./traces.mts:3:') });
  expect(fromChunks).toEqual(simulate(SOURCES));
});

it.each([
  [
    "an error in the simulator's client has the line of the user's call",
    "async () => { await createClient().get('no url'); }",
    /client\.mjs:4/,
  ],
  ['an error without a line of the user has no line of the simulator', 'JSON.parse', /is not valid JSON|Cannot convert/],
])('%s', (_, check, expected) => {
  write({
    'plain.mjs': server('response.end()'),
    'client.mjs': program('plain.mjs', `operations: { read: ({ url }) => fetch(url) }, check: ${check}`),
  });
  const simulate = (command: string) => node(command, 'simulate', './client.mjs', '--seed', '1');
  const fromChunks = simulate(CHUNKS);
  expect(fromChunks.text).toMatch(expected);
  expect(fromChunks).toEqual(simulate(SOURCES));
});

it("threads run the seeds, and the report names the line of a service's timer", () => {
  write({
    'timer.mjs': server('response.end()', "setInterval(() => fetch('https://jobs.example/').catch(() => {}), 4 * 86_400_000);"),
    'timers.mjs': program(
      'timer.mjs',
      "hosts: { 'https://jobs.example': () => new Response() }, operations: { read: ({ url }) => fetch(url) }, check() {}",
    ),
  });
  const simulate = (command: string) => node(command, 'simulate', './timers.mjs', '--seeds', '14', '--parallel', '2');
  const fromChunks = simulate(CHUNKS);
  expect(fromChunks).toMatchObject({ status: 0, text: expect.stringContaining('timer.mjs:2') });
  expect(fromChunks).toEqual(simulate(SOURCES));
});

it("a refusal names the service's package", () => {
  write({
    'node_modules/caller/index.js': "exports.call = () => require('node:crypto').generatePrimeSync(8);",
    'refused.mjs': "import { call } from 'caller'; call();",
    'refusal.mjs': `const { simulateProgram } = await import(process.argv[2]);
      await simulateProgram({ entry: './refused.mjs', nodes: 1 }, async () => {}).catch((error) => console.log(error.message));`,
  });
  expect(node('refusal.mjs', join(root, 'dist', 'api', 'programs.js')).text).toContain('(called by the package caller)');
});

it('the self-test of Node.js passes', () => {
  expect(node(join(root, 'dist', 'services', 'simulated-runner', 'search', 'self-test', 'main.js')).status).toBe(0);
});

it('the command starts the members of a store in their own processes', () => {
  const { status, text } = node(CHUNKS, 'check', 'lightcone', '--time', '3s');
  expect([status, text]).toEqual([0, expect.stringContaining('PASS')]);
});
