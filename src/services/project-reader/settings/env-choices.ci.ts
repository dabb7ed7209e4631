/** It changes the working directory and the user, and so it needs its own process. */
import assert from 'node:assert/strict';
import { chmodSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { readBackend } from '../backends/backend.ts';
import { findUnreadable } from '../files.ts';
import { readProject } from '../project.ts';
import { enterProject, leaveProject } from '../testing.ts';
import { backendFieldsOf, firstBackendDraft } from '../trial/backend-draft.ts';
import { type Draft, fieldsOf, firstDraft } from '../trial/draft.ts';
import { replaceQuotedValues } from '../trial/repairs.ts';
import { unreplacedSettingsOf } from '../trial/runners.ts';
import { findSourceVariables } from './source-variables.ts';

afterEach(leaveProject);

type Files = { readonly [path: string]: string };

/** The paths of `files` begin at the folder `server` of a repository without workspaces. */
function enterServer(files: Files, start = 'node main.js'): void {
  const all = { 'package.json': { scripts: { start }, dependencies: { pg: '8', mongodb: '6' } }, 'main.js': '', ...files };
  enterProject(null, ['.git/HEAD', ...Object.entries(all).map(([path, content]) => [`server/${path}`, content] as const)]);
  process.chdir('server');
}

function readDraft(): Draft {
  const project = readProject();
  return firstDraft(project, project.service ?? assert.fail('no service'), findSourceVariables('.'));
}

function draftWith(files: Files, start?: string): Draft {
  enterServer(files, start);
  return readDraft();
}

const LAYERS = { '.env': 'A=base', '.env.local': 'A=local', '.env.development': 'A=development', '../.env': 'A=root' };

it.each([
  ['node --env-file=.env.local --env-file=.env main.js', ['.env.local', '.env']],
  ['dotenv -e ../.env -e .env node main.js', ['.env', '../.env']],
  ['dotenv -o -e ../.env -e .env -- node main.js', ['../.env', '.env']],
  ['env-cmd -f .env.development node main.js', ['.env.development']],
  ['next start', ['.env', '.env.local']],
])('the definition names the env files of `%s` in their order', (start, preloaded) => {
  expect(draftWith(LAYERS, start).envChoice).toEqual({ preloaded, selfLoaded: [] });
});

it.each([
  ["require('dotenv-flow').config()", 'local'],
  ["require('dotenv').config()", 'base'],
  ["ConfigModule.forRoot({ envFilePath: ['.env.development', '.env'] })", 'development'],
  ["dotenv.config({ path: '.env.' + process.env.NODE_ENV }); dotenv.config()", 'development'],
  ["dotenv.config({ path: join(__dirname, '..', '.env') })", 'root'],
  ["dotenv.config(); dotenv.config({ path: '.env.local', override: true })", 'local'],
])('no preloaded file overrules the loader %s', (code, value) => {
  expect(draftWith({ ...LAYERS, 'main.js': code })).toMatchObject({ envChoice: { preloaded: [] }, fileVariables: { A: value } });
});

it.each([
  [{ '../.env.example': '' }, ['../.env.example']],
  [{ 'main.js': "dotenv.config({ path: 'conf/app.env' })", 'conf/app.env.sample': '' }, ['conf/app.env.sample']],
  [{ 'main.js': "import 'dotenv-flow/config'", '.env.development': '', '.env.example': '' }, ['.env.example', '.env.development']],
])('an example stands in for the file that a fresh clone lacks: %j', (files, preloaded) => {
  expect(draftWith(files).envChoice.preloaded).toEqual(preloaded);
});

it("a value of the root's own .env does not reach the definition through the compose file", () => {
  const compose = 'services: { api: { build: server, env_file: server/.env.example, environment: [DB_USER=$PIN, MODE=fast] } }';
  expect(draftWith({ '../.env': 'PIN=tulip', '.env.example': 'MODE=slow', '../compose.yaml': compose }).env).toEqual({
    DB_USER: 'app',
    MODE: 'fast',
  });
});

it('a project with a configuration file gets its database, and no made-up address', () => {
  const draft = draftWith({ 'config.json': '{ "mongo": { "host": "localhost" } }', 'main.js': 'use(process.env.DB_HOST)' });
  expect([draft.databases, draft.env]).toEqual([['mongodb'], {}]);
});

it('the keys of third parties stay blank', () => {
  expect(draftWith({ '.env.example': 'APPLE_KEY_ID=\nFACEBOOK_APP_SECRET=\nMAILCHIMP_NAME=' }).env).toEqual({});
});

it('a repair replaces only the value that the error quotes', () => {
  const draft = draftWith({ '.env.example': 'LOG_LEVEL=a preencher\nTITLE=preencher aqui' });
  const failure = { code: 'LC_FILE', message: 'Error: unknown level "a preencher".' } as const;
  const repairs = replaceQuotedValues({ draft, failure, project: readProject(), source: findSourceVariables('.') });
  expect(repairs.map((repair) => repair.draft.env)).toEqual([{ LOG_LEVEL: 'info' }]);
});

it.each([
  ['GRANT ALL ON DATABASE shop TO app;', 'POSTGRES_DB=shop, POSTGRES_USER=app', { databases: ['shop'], users: ['app'] }],
  ['CREATE DATABASE shop;\n\\c shop\n', '', { databases: ['shop'] }],
])('the definition creates what the first-start script %j names', (sql, variables, postgres) => {
  const compose = `services: { db: { image: postgres, environment: [${variables}], volumes: ['./first:/docker-entrypoint-initdb.d'] } }`;
  expect(fieldsOf(draftWith({ '../compose.yaml': compose, '../first/1.sql': sql })).servers).toEqual({ postgres });
});

it("without the fence, an overriding loader and an SQLite file count as ways to the user's data", () => {
  const draft = draftWith({
    '../.env': 'DATABASE_URL=postgres://localhost:5432/shop',
    'main.js': "dotenv.config({ path: '../.env', override: true })",
    '../.data/notes': 'SQLite format 3\0'.padEnd(512),
    'other.db': ''.padEnd(512),
  });
  expect(unreplacedSettingsOf(fieldsOf(draft))).toEqual([
    'main.js lets an env file override the replaced addresses',
    '../.data/notes is an SQLite database that the service could change',
  ]);
});

it('a product that only mentions SQLite beside a server is run, with its own defaults', () => {
  enterProject(null, [['index.php', "$drivers = ['sqlite', 'pgsql']; $port = getenv('DB_PORT') ? intval(getenv('DB_PORT')) : null;"]]);
  const backend = readBackend({ command: 'serve' }) ?? assert.fail('no backend');
  expect([backend.embedded, backendFieldsOf(firstBackendDraft(backend)).env]).toEqual([undefined, undefined]);
});

it('the readers skip and name what the user may not read', () => {
  enterServer({ 'db/PG_VERSION': '', 'sql/data/x': '', 'sql/1.sql': 'SELECT 1', '../.env': '', '../.env.example': '' });
  const forbidden = ['db', 'sql/data', '../.env'];
  const isRoot = process.getuid?.() === 0;
  chmodSync('..', 0o755);
  for (const path of forbidden) chmodSync(path, 0);
  if (isRoot) process.seteuid?.(65_534);
  try {
    expect(readDraft()).toMatchObject({ schema: { path: 'sql' }, envChoice: { preloaded: ['../.env.example'] } });
    expect(findUnreadable(['.'])).toEqual(forbidden);
  } finally {
    if (isRoot) process.seteuid?.(0);
    for (const path of forbidden) chmodSync(path, 0o700);
  }
});
