/** It changes the working directory, and so it needs its own process. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { operationsDefinition } from './operations-template.ts';
import { type Project, readProject } from './project.ts';

function projectWith(manifest: object, files: readonly string[]): Project {
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'lightcone-init-'))];
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(before);
    rmSync(folder, { recursive: true });
  });
  writeFileSync('package.json', JSON.stringify(manifest));
  for (const file of files) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
  }
  return readProject();
}

it('init finds the services, databases, migrations and variables of a project, and writes them into the definition', () => {
  const scripts = {
    start: 'node scripts/banner.js && NODE_ENV=production npm run serve',
    serve: 'node -r ./tracing.js dist/api',
    'start:worker': 'tsx src/jobs.ts',
  };
  const files = ['scripts/banner.js', 'tracing.js', 'dist/api.js', 'src/api.ts', 'src/jobs.ts', 'prisma/migrations/1/migration.sql'];
  const project = projectWith({ scripts, dependencies: { pg: '8', bullmq: '6', kafkajs: '2' } }, files);
  expect(project).toMatchObject({ service: 'src/api.ts', unsupported: ['kafkajs'] });
  const text = operationsDefinition('src/api.ts', project, (path) => `../${path}`);
  expect(text).toContain("worker: { entry: new URL('../src/jobs.ts', import.meta.url), nodes: 2 }");
  expect(text).toContain("databases: ['postgres', 'redis'],\n  setup: new URL('../prisma/migrations', import.meta.url),");
  expect(text).toContain("env: { NODE_ENV: 'production' },");
});

it('init takes the usual file of a project whose start script names none', () => {
  expect(projectWith({ scripts: { start: 'nest start' } }, ['src/main.ts'])).toMatchObject({ service: 'src/main.ts', databases: [] });
});

it.each([
  ['node --env-file=.env scripts/migrate.js', { setup: 'scripts/migrate.js', migrator: null }],
  ['typeorm migration:run -d dist/db.js', { setup: null, migrator: { tool: 'typeorm', config: 'src/db.ts' } }],
  [
    'ts-node ./node_modules/typeorm/cli.js migration:run --dataSource=src/db.ts',
    { setup: null, migrator: { tool: 'typeorm', config: 'src/db.ts' } },
  ],
  ['knex migrate:latest', { setup: null, migrator: { tool: 'knex', config: 'knexfile.js' } }],
  ['sequelize db:migrate --config src/db.ts', { setup: null, migrator: null }],
])('init takes the file of a migration script as the setup only if the script runs that file: %s', (migrate, expected) => {
  const files = ['scripts/migrate.js', 'src/db.ts', 'knexfile.js', 'node_modules/typeorm/cli.js'];
  expect(projectWith({ scripts: { migrate }, dependencies: { pg: '8' } }, files)).toMatchObject(expected);
});

it('init finds the migrations of Knex without a script', () => {
  const { migrator } = projectWith({ dependencies: { pg: '8', knex: '3' } }, ['knexfile.js', 'migrations/1_create.js']);
  expect(migrator).toEqual({ tool: 'knex', config: 'knexfile.js' });
});

it('init takes no configuration file for a service or a worker', () => {
  const scripts = { start: 'pm2 start ecosystem.config.js', worker: 'graphile-worker -C src/jobs.js' };
  const project = projectWith({ scripts }, ['ecosystem.config.js', 'src/jobs.js', 'server.js']);
  expect(project).toMatchObject({ service: 'server.js', worker: null });
});
