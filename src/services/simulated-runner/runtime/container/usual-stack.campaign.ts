/** Next.js, Sentry, OpenTelemetry and Directus start with their real commands, and repeat. It installs them with npm (about 2 GB). */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { command } from '../../../../../test/support/installed-package.ts';
import { root } from '../../../../../tools/modules.ts';

type Files = { readonly [path: string]: string };

const QUIET = { NEXT_TELEMETRY_DISABLED: '1', NEXT_IGNORE_INCORRECT_LOCKFILE: '1', LIGHTCONE_SHRINK_SECONDS: '1' };
const source = (path: string): string => JSON.stringify(join(root, 'src', path));

/** Prints the hash of one run, and its violation. */
const HASH = `import { inTurn, searchedProgram } from ${source('services/simulated-runner/index.ts')};
import { simulate } from ${source('simulator/index.ts')};
import definition from './program.mjs';
const { program, subject, plan } = searchedProgram(definition, 'program.mjs', new URL(import.meta.url));
const { hash, violation } = await inTurn(() => simulate(subject, plan(2, program.nodes, program.faults)));
console.log(hash, violation?.invariant);`;

function succeed(folder: string, program: string, ...args: readonly string[]): string {
  const { code, out, err } = command(program, args, folder, QUIET);
  expect(code, out + err).toBe(0);
  return out;
}

function install(manifest: object, files: Files): string {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-stack-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [path, text] of Object.entries({
    ...files,
    'hash.mjs': HASH,
    'package.json': JSON.stringify({ type: 'module', ...manifest }),
  })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  succeed(folder, 'npm', 'install', '--ignore-scripts', '--legacy-peer-deps', '--no-audit', '--no-fund');
  return folder;
}

/** The command repeats a seed in its own process. Two more processes have to agree on another. */
function expectPassThatRepeats(folder: string, seeds = 3): void {
  const out = succeed(folder, process.execPath, join(root, 'bin/lightcone.js'), 'simulate', './program.mjs', '--seeds', String(seeds));
  expect(out).toMatch(/^PASS/m);
  const [one, other] = [1, 2].map(() => succeed(folder, process.execPath, 'hash.mjs'));
  expect([one, other]).toEqual([expect.stringMatching(/^\w+ undefined\n$/), one]);
}

const POOL = `import pg from 'pg';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const vote = () => pool.query('INSERT INTO votes DEFAULT VALUES');`;

const EXPRESS = `${POOL}
import express from 'express';
express().post('/votes', async (_, response) => response.json((await vote()).rowCount)).listen(process.env.PORT);`;

/** `start` and `more` are fields of the service and of the program. `check` has further assertions. */
const voting = (start: string, more = '', check = ''): Files => ({
  'schema.sql': 'CREATE TABLE votes (id serial)',
  'program.mjs': `import assert from 'node:assert/strict';
export default {
  services: { api: { ${start}, nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  faults: ['kill', 'delay'],
  ${more}
  operations: { vote: ({ url }) => fetch(url + '/votes', { method: 'POST' }) },
  async check({ sql, history, hosts, eventually }) {
    assert.ok((await sql('SELECT id FROM votes')).length >= history.filter(({ ok }) => ok).length);
    ${check}
  },
};`,
});

it('the standalone server of Next.js starts and repeats', () => {
  const folder = install(
    { dependencies: { next: '16.5.3', react: '19.3.1', 'react-dom': '19.3.1', pg: '8.23.1' } },
    {
      'next.config.js': "export default { output: 'standalone', outputFileTracingRoot: import.meta.dirname };",
      'app/votes/route.js': `${POOL}\nexport const POST = async () => Response.json((await vote()).rowCount);`,
      ...voting("entry: './.next/standalone/server.js'"),
    },
  );
  succeed(folder, process.execPath, 'node_modules/next/dist/bin/next', 'build');
  expectPassThatRepeats(folder);
});

it('a service with Sentry as its preload repeats, and its module hook traces the queries', () => {
  const folder = install(
    { dependencies: { '@sentry/node': '11.27.0', express: '5.3.0', pg: '8.23.1' } },
    {
      'sentry.js': "import { init } from '@sentry/node';\ninit({ dsn: 'https://public@errors.example/7', tracesSampleRate: 1 });",
      'api.js': EXPRESS,
      ...voting(
        "entry: './api.js', execArgv: ['--import', './sentry.js']",
        "hosts: { 'https://errors.example': () => Response.json({}) },",
        "await eventually(() => hosts['https://errors.example'].some(({ body }) => body.includes('INSERT INTO votes')));",
      ),
    },
  );
  expectPassThatRepeats(folder);
});

it('a service with OpenTelemetry in NODE_OPTIONS repeats, and exports the spans of requests and queries', () => {
  const packages = {
    '@opentelemetry/api': '1.10.0',
    '@opentelemetry/auto-instrumentations-node': '0.82.0',
    express: '5.3.0',
    pg: '8.23.1',
  };
  const env = {
    NODE_OPTIONS:
      '--experimental-loader=@opentelemetry/instrumentation/hook.mjs --require @opentelemetry/auto-instrumentations-node/register',
    OTEL_EXPORTER_OTLP_ENDPOINT: 'https://collector.example',
    OTEL_NODE_RESOURCE_DETECTORS: 'env,host,os,process',
  };
  const folder = install(
    { dependencies: packages },
    {
      'api.cjs': EXPRESS.replace(/import (\w+) from ('\w+')/g, 'const $1 = require($2)'),
      ...voting(
        `entry: './api.cjs', env: ${JSON.stringify(env)}`,
        "hosts: { 'https://collector.example': () => new Response('') },",
        "await eventually(() => hosts['https://collector.example'].some(({ body }) => /instrumentation-http/.test(body) && /INSERT INTO votes/.test(body)));",
      ),
    },
  );
  expectPassThatRepeats(folder);
});

it('Directus starts with the real pm2 and isolated-vm, and repeats', () => {
  const folder = install(
    // Directus asks for isolated-vm 5, which does not compile for Node.js 24.
    { dependencies: { '@directus/api': '35.2.0', pg: '8.23.1' }, overrides: { 'isolated-vm': '6.2.0' } },
    {
      'cms.js': "await (await import('@directus/api/server')).startServer();",
      'install.js': "await (await import('@directus/api/cli/commands/bootstrap/index')).default({});",
      'program.mjs': `const headers = { authorization: 'Bearer admin', 'content-type': 'application/json' };
export default {
  services: { cms: { entry: './cms.js' } },
  databases: ['postgres'],
  setup: './install.js',
  faults: ['delay'],
  env: (_self, _all, { postgres }) => ({
    DB_CLIENT: 'pg', DB_CONNECTION_STRING: postgres.url, SECRET: 'x'.repeat(40), SERVE_APP: 'false', TELEMETRY: 'false',
    ADMIN_EMAIL: 'admin@example.com', ADMIN_PASSWORD: 'admin', ADMIN_TOKEN: 'admin', EMAIL_VERIFY_SETUP: 'false',
  }),
  operations: { folder: ({ url, id }) => fetch(url + '/folders', { method: 'POST', headers, body: JSON.stringify({ name: 'f' + id }) }) },
  check: async ({ sql, history }) => (await sql('SELECT id FROM directus_folders')).length >= history.filter(({ ok }) => ok).length,
};`,
    },
  );
  expectPassThatRepeats(folder, 1);
});

it("a service imports `isMainThread` as true in the command's threads, as Datadog's preload needs", () => {
  const folder = install(
    {},
    {
      'api.js': `import { createServer } from 'node:http';
import { isMainThread } from 'node:worker_threads';
if (isMainThread) createServer((_, response) => response.end()).listen(process.env.PORT);`,
      'program.mjs':
        "export default { entry: './api.js', nodes: 1, faults: [], operations: { get: ({ url }) => fetch(url) }, check() {} };",
    },
  );
  expectPassThatRepeats(folder, 1);
});
