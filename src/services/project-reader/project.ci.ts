/** It changes the working directory, and so it needs its own process. */
import { afterEach, expect, it } from 'vitest';
import { type Project, readProject } from './project.ts';
import { enterProject, leaveProject } from './testing.ts';

afterEach(leaveProject);

function projectWith(...args: Parameters<typeof enterProject>): Project {
  enterProject(...args);
  return readProject();
}

it('init finds the services, databases, migrations and variables of a project', () => {
  const scripts = {
    start: 'node scripts/banner.js && NODE_ENV=production npm run serve',
    serve: 'node -r ./tracing.js dist/api',
    'start:worker': 'tsx src/jobs.ts',
  };
  const files = [
    'scripts/banner.js',
    'tracing.js',
    'dist/api.js',
    'src/api.ts',
    'src/jobs.ts',
    ['prisma/migrations/1/migration.sql', 'SELECT 1'] as const,
  ];
  const project = projectWith({ scripts, dependencies: { pg: '8', bullmq: '6', kafkajs: '2' } }, files);
  expect(project).toMatchObject({
    service: { entry: 'src/api.ts', env: { NODE_ENV: 'production' } },
    worker: { entry: 'src/jobs.ts' },
    databases: ['postgres', 'redis'],
    schemas: [{ path: 'prisma/migrations' }],
    unsupported: ['kafkajs'],
  });
});

it('init takes the usual file of a project whose start script names none', () => {
  expect(projectWith({ scripts: { start: 'nest start' } }, ['src/main.ts'])).toMatchObject({
    service: { entry: 'src/main.ts', note: expect.stringContaining('`nest start`') },
    databases: [],
  });
});

it('init takes no configuration file for a service or a worker', () => {
  const scripts = { start: 'pm2 start ecosystem.config.js', worker: 'graphile-worker -C src/jobs.js' };
  const project = projectWith({ scripts }, ['ecosystem.config.js', 'src/jobs.js', 'server.js']);
  expect(project).toMatchObject({ service: { entry: 'server.js' }, worker: null });
});

it.each([
  ['node --import ./instrument.js --env-file=.env server.js serve', ['--import', './instrument.js', '--env-file', '.env'], ['serve'], []],
  ['node -r ./dist/tracing.js -r dotenv/config .', ['--require', './src/tracing.ts', '--require', 'dotenv/config'], [], []],
  ["cross-env NODE_OPTIONS='--import dd-trace/init' node server", ['--import', 'dd-trace/init'], [], []],
  ['dotenv -e a -e b -- node server.js', ['--env-file-if-exists', 'b', '--env-file-if-exists', 'a'], [], []],
  ['npm run serve -- --fast', [], ['--fast'], []],
  ['node --import tsx --inspect server.js | pino-pretty', [], [], ['`pino-pretty`', '`--import tsx`', '`--inspect`']],
  ['(cd client && npm run build) && node server.js', [], [], ['`cd client`', '`npm run build`']],
  ['(tsc && node server.js) > out.log # the API', [], [], ['`tsc`', 'the arguments `> out.log`']],
  ['yarn serve --port 80', [], ['--port', '80'], []],
  ['pnpm exec node --import ./instrument.js server.js', ['--import', './instrument.js'], [], []],
  ['dotenv -c -- npx -y tsx@4 server.js', ['--env-file-if-exists', '.env', '--env-file-if-exists', '.env.local'], [], []],
  ['tsc && KEY=$SECRET node server.js -v $MORE', [], ['-v'], ['`tsc`', 'the variable KEY', 'the arguments `$MORE`']],
])('init keeps the start command, and lists what it leaves out: %s', (start, execArgv, args, dropped) => {
  const manifest = { main: 'server.js', scripts: { start, serve: 'node server.js' } };
  const { service } = projectWith(manifest, ['server.js', 'instrument.js', 'src/tracing.ts']);
  expect(service).toEqual({ entry: 'server.js', folder: '.', env: {}, execArgv, args, dropped });
});

const MEMBERS = [
  ['apps/admin/package.json', { name: 'admin', scripts: { start: 'next start' } }],
  ['apps/api/package.json', { name: '@shop/api', scripts: { start: 'node -r ./trace.js main.js' }, dependencies: { '@shop/db': '*' } }],
  ['apps/mail-worker/package.json', { name: 'mail', scripts: { start: 'node main.js' }, dependencies: { bullmq: '6' } }],
  ['packages/db/package.json', { name: '@shop/db', dependencies: { pg: '8' } }],
  ...['apps/api/main.js', 'apps/api/trace.js', 'apps/mail-worker/main.js', ['packages/db/migrations/1.sql', 'SELECT 1'] as const],
] as const;
const OLD = ['apps/old/package.json', { scripts: { start: 'next start' } }] as const;
const PATTERNS = ['apps/*', 'packages/*'];

it.each([
  ['npm run start -w apps/api', { workspaces: PATTERNS }],
  ['npm start --workspace=@shop/api', { workspaces: PATTERNS }],
  ['pnpm --filter api start', {}],
  ['yarn workspace @shop/api run start', { workspaces: { packages: PATTERNS } }],
  ['cd apps/api && npm start', { workspaces: PATTERNS }],
  ['turbo run start', {}],
  [undefined, { workspaces: PATTERNS }],
])('init finds the service, its worker and the databases of its libraries in a workspace that starts with %s', (start, fields) => {
  const ofPnpm =
    'workspaces' in fields ? [] : [['pnpm-workspace.yaml', "packages:\n  - 'apps/*'\n  - packages/**\n  - '!**/old'\n"] as const];
  expect(projectWith({ ...fields, scripts: { start } }, [...MEMBERS, ...ofPnpm, ...(ofPnpm.length === 0 ? [] : [OLD])])).toMatchObject({
    service: { entry: 'apps/api/main.js', folder: 'apps/api', execArgv: ['--require', './trace.js'] },
    worker: { entry: 'apps/mail-worker/main.js' },
    others: ['apps/admin'],
    databases: ['postgres', 'redis'],
    schemas: [{ path: 'packages/db/migrations' }],
  });
});

it('init works in a member of a workspace, and for a file of one', () => {
  enterProject({ workspaces: PATTERNS }, MEMBERS);
  expect(readProject('apps/api/main.js').service).toMatchObject({ folder: 'apps/api', execArgv: ['--require', './trace.js'] });
  process.chdir('apps/api');
  expect(readProject()).toMatchObject({
    service: { entry: 'main.js' },
    databases: ['postgres'],
    schemas: [{ path: '../../packages/db/migrations' }],
  });
  process.chdir('../admin');
  expect(readProject().service?.entry).toBe('.next/standalone/apps/admin/server.js');
});

const commandsOf = (steps: Project['schemas']): readonly string[] => steps.map((step) => ('path' in step ? step.path : step.command));

it('init takes the scripts that migrate and seed, and none that undo, generate or aim at another database', () => {
  const others = ['migration:generate', 'migration:revert', 'db:migrate:undo', 'migrate:prod', 'seed:create', 'preseed', 'test:seed'];
  const scripts = {
    ...Object.fromEntries(others.map((name) => [name, 'tool'])),
    'migrate:local': 'prisma migrate dev',
    'migrate:inside': 'docker compose exec api npm run migrate',
    'migration:run': 'env-cmd -- typeorm migration:run',
    seed: 'node seed.js',
  };
  const { schemas, seeds } = projectWith({ scripts, dependencies: { pg: '8' } }, []);
  expect([commandsOf(schemas), commandsOf(seeds)]).toEqual([['npm run migration:run'], ['npm run seed']]);
});

it.each([
  [{ knex: '3' }, ['knexfile.js'], ['knex migrate:latest']],
  [{ 'sequelize-cli': '6' }, [], ['sequelize-cli db:migrate']],
  [{ '@adonisjs/lucid': '21' }, [], ['node ace migration:run --force']],
  [
    { prisma: '7' },
    [['prisma/migrations/1/migration.sql', 'SELECT 1'] as const],
    ['prisma migrate deploy', 'prisma db push', 'prisma/migrations'],
  ],
  [
    {},
    [['drizzle.config.ts', "export default { out: './db/steps' }"], ['db/steps/0.sql', 'SELECT 1'] as const],
    ['drizzle-kit migrate', 'drizzle-kit push --force', 'db/steps'],
  ],
] as const)('init knows the migration command of a project without a script: %j', (tools, files, expected) => {
  expect(commandsOf(projectWith({ dependencies: { pg: '8', ...tools } }, files).schemas)).toEqual(expected);
});

it('init finds migrations in the folder into which the start script changes', () => {
  const manifest = { scripts: { start: 'cd server && node main.js' }, dependencies: { pg: '8', knex: '3' } };
  expect(projectWith(manifest, ['server/main.js', 'server/knexfile.js']).schemas).toEqual([
    { command: 'knex migrate:latest', folder: 'server' },
  ]);
});

it.each([
  ['node ./bin/www', 'bin/www', []],
  ['nodemon --exec babel-node src/boot.js', 'src/boot.js', []],
  ['fastify start -w -l info app.js', 'node_modules/fastify-cli/cli.js', ['start', 'app.js']],
])('init understands the start script %s', (start, entry, args) => {
  const files = [['bin/www', '#!/usr/bin/env node\n'], 'src/boot.js', 'app.js', 'node_modules/fastify-cli/cli.js'] as const;
  expect(projectWith({ scripts: { start } }, files).service).toMatchObject({ entry, args });
});

it('init takes the database of Prisma from its schema, and notices a missing driver adapter', () => {
  const schema = 'generator client {\n provider = "prisma-client-js"\n}\ndatasource db {\n provider = "mysql"\n}';
  const project = projectWith({ dependencies: { '@prisma/client': '6' } }, [['prisma/schema.prisma', schema]]);
  expect(project).toMatchObject({ databases: ['mysql'], lacksPrismaAdapter: true });
});

it('init recognises clients by their names, but not their types or mocks', () => {
  const dependencies = { '@fastify/mysql': '5', '@keyv/redis': '4', '@types/pg': '8', 'mongodb-memory-server': '10', openpgp: '6' };
  expect(projectWith({ dependencies }, []).databases).toEqual(['redis', 'mysql']);
});

it.each([
  [
    { 'migration:up': 'node migrate.js up', 'migration:latest': 'node migrate.js latest' },
    {},
    ['npm run migration:latest', 'npm run migration:up'],
  ],
  [{ migrate: 'knex migrate:up --knexfile db.js' }, {}, ['knex migrate:latest --knexfile db.js']],
  [{ 'schema:update': 'kysely-codegen --out-file db.ts' }, {}, []],
  [{ 'schema:update': 'mikro-orm schema:update --run' }, {}, ['npm run schema:update']],
  [{ setup: 'node prepare.js' }, { 'prepare.js': "query('CREATE TABLE t ()')" }, ['npm run setup']],
  [{ setup: 'npm install && cp .env.example .env && node db.js' }, {}, []],
  [{}, { 'schema.sql': '-- to do\n', 'store/schema.sql': 'CREATE TABLE t ()', database: 'a plain file' }, ['store/schema.sql']],
])('init finds what creates the tables with the scripts %j', (scripts, files, expected) => {
  expect(commandsOf(projectWith({ scripts, dependencies: { pg: '8' } }, Object.entries(files)).schemas)).toEqual(expected);
});
