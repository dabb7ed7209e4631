/** It changes the working directory, and so it needs its own process. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Random } from '../../core/index.ts';
import { initVerb } from './init.ts';
import { operationsDefinition } from './operations-template.ts';
import { type Project, readProject } from './project.ts';
import { splitScript } from './shell-words.ts';
import type { Start } from './start-script.ts';

/** Makes a project the working directory. A file is empty, or a name with its text or its JSON. */
function enterProject(manifest: object, files: readonly (string | readonly [string, unknown])[]): void {
  const [before, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'lightcone-init-'))];
  process.chdir(folder);
  onTestFinished(() => {
    process.chdir(before);
    rmSync(folder, { recursive: true });
  });
  writeFileSync('package.json', JSON.stringify(manifest));
  for (const [file, content] of files.map((one) => (typeof one === 'string' ? ([one, ''] as const) : one))) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
  }
}

function projectWith(...args: Parameters<typeof enterProject>): Project {
  enterProject(...args);
  return readProject();
}

/** What `init program` prints, and the definition that it writes. */
async function init(...given: readonly string[]): Promise<readonly [string, string]> {
  const lines: string[] = [];
  await initVerb.run({ positionals: ['program', ...given] } as never, { out: (line: string) => lines.push(line) } as never);
  return [lines.join('\n'), readFileSync('lightcone/program.mjs', 'utf8')];
}

it('init finds the services, databases, migrations and variables of a project, and writes them into the definition', () => {
  const scripts = {
    start: 'node scripts/banner.js && NODE_ENV=production npm run serve',
    serve: 'node -r ./tracing.js dist/api',
    'start:worker': 'tsx src/jobs.ts',
  };
  const files = ['scripts/banner.js', 'tracing.js', 'dist/api.js', 'src/api.ts', 'src/jobs.ts', 'prisma/migrations/1/migration.sql'];
  const project = projectWith({ scripts, dependencies: { pg: '8', bullmq: '6', kafkajs: '2' } }, files);
  expect(project).toMatchObject({ service: { entry: 'src/api.ts' }, unsupported: ['kafkajs'] });
  const text = operationsDefinition(project.service as Start, project, (path) => `../${path}`);
  expect(text).toContain("worker: { entry: new URL('../src/jobs.ts', import.meta.url), nodes: 2 }");
  expect(text).toContain("databases: ['postgres', 'redis'],\n  setup: new URL('../prisma/migrations', import.meta.url),");
  expect(text).toContain("env: { NODE_ENV: 'production' },");
});

it('init takes the usual file of a project whose start script names none', () => {
  expect(projectWith({ scripts: { start: 'nest start' } }, ['src/main.ts'])).toMatchObject({
    service: { entry: 'src/main.ts', note: expect.stringContaining('`nest start`') },
    databases: [],
  });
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
  expect(project).toMatchObject({ service: { entry: 'server.js' }, worker: null });
});

it.each([
  ['node --import ./instrument.js --env-file=.env server.js serve', ['--import', './instrument.js', '--env-file', '.env'], ['serve'], []],
  ['node -r ./dist/tracing.js -r dotenv/config .', ['--require', './src/tracing.ts', '--require', 'dotenv/config'], [], []],
  ["cross-env NODE_OPTIONS='--import dd-trace/init' node server", ['--import', 'dd-trace/init'], [], []],
  ['dotenv -e a -e b -- node server.js', ['--env-file-if-exists', 'b', '--env-file-if-exists', 'a'], [], []],
  ['npm run serve -- --fast', [], ['--fast'], []],
  ['node --import tsx --inspect server.js | pino-pretty', [], [], ['`pino-pretty`', '`--import tsx`', '`--inspect`']],
  ['tsc && KEY=$SECRET node server.js -v $MORE', [], ['-v'], ['`tsc`', 'the variable KEY', 'the arguments `$MORE`']],
])('init keeps the start command, and lists what it leaves out: %s', (start, execArgv, args, dropped) => {
  const manifest = { main: 'server.js', scripts: { start, serve: 'node server.js' } };
  const { service } = projectWith(manifest, ['server.js', 'instrument.js', 'src/tracing.ts']);
  expect(service).toEqual({ entry: 'server.js', folder: '.', env: {}, execArgv, args, dropped });
});

it.each([[{ pg: '8' }], [{}]])('init writes the start command as source text, with the dependencies %j', async (dependencies) => {
  const start = `prisma migrate deploy && NAME="it's" node --import ./instrument.js server.js "a'b"`;
  enterProject({ scripts: { start }, dependencies }, ['server.js', 'instrument.js']);
  const [printed, definition] = await init();
  expect(printed).toContain('Left out of the start command: `prisma migrate deploy`.');
  expect(definition).toMatch(
    /cwd: new URL\('\.\.\/', import\.meta\.url\),\s+execArgv: \['--import', '\.\/instrument\.js'\],\s+args: \['a\\'b'\],/,
  );
  expect(definition).toContain("{ NAME: 'it\\'s'");
});

const MEMBERS = [
  ['apps/admin/package.json', { name: 'admin', scripts: { start: 'next start' } }],
  ['apps/api/package.json', { name: '@shop/api', scripts: { start: 'node -r ./trace.js main.js' }, dependencies: { '@shop/db': '*' } }],
  ['apps/mail-worker/package.json', { name: 'mail', scripts: { start: 'node main.js' }, dependencies: { bullmq: '6' } }],
  ['packages/db/package.json', { name: '@shop/db', dependencies: { pg: '8' } }],
  ...['apps/api/main.js', 'apps/api/trace.js', 'apps/mail-worker/main.js', 'packages/db/migrations/1.sql'],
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
    setup: 'packages/db/migrations',
  });
});

it('init works in a member of a workspace, and for a file of one', () => {
  enterProject({ workspaces: PATTERNS }, MEMBERS);
  expect(readProject('apps/api/main.js').service).toMatchObject({ folder: 'apps/api', execArgv: ['--require', './trace.js'] });
  process.chdir('apps/api');
  expect(readProject()).toMatchObject({ service: { entry: 'main.js' }, databases: ['postgres'], setup: '../../packages/db/migrations' });
  process.chdir('../admin');
  expect(readProject().service?.entry).toBe('.next/standalone/apps/admin/server.js');
});

it('init names the standalone server of Next.js, and says how to build it', async () => {
  enterProject({ scripts: { start: 'next start' }, dependencies: { next: '16', pg: '8' } }, []);
  const [printed, definition] = await init();
  expect(definition).toContain("entry: new URL('../.next/standalone/server.js', import.meta.url)");
  expect(printed).toContain("Set `output: 'standalone'` in its configuration, and run `next build`.");
});

it.each([
  [{ scripts: { start: 'strapi start' } }, 'the start script runs `strapi start`, which names no file that exists: name the file'],
  [{ dependencies: { pg: '8' } }, 'package.json has no start script: name the file'],
])('init asks for the entry of %j, and writes no example', async (manifest, text) => {
  enterProject(manifest, []);
  await expect(init()).rejects.toThrow(text);
  expect(existsSync('lightcone')).toBe(false);
});

it('a script is split into the words that were quoted (seeds 1 to 200)', () => {
  const quotings = [
    (word: string) => `'${word.replaceAll("'", "'\\''")}'`,
    (word: string) => `"${word.replace(/["\\$]/g, '\\$&')}"`,
    (word: string) => word.replace(/\W/g, '\\$&'),
  ];
  for (let seed = 1; seed <= 200; seed++) {
    const random = new Random(seed, 'script');
    const some = <T>(draw: () => T): T[] => Array.from({ length: random.between(1, 4) }, draw);
    const commands = some(() => some(() => some(() => random.pick([...'a =&|;"\'\\$'])).join('')));
    const script = commands.map((words) => words.map((word) => random.pick(quotings)(word)).join(' ')).join(random.pick([' && ', ';']));
    expect(
      splitScript(script).map(({ words }) => words),
      `seed ${seed}`,
    ).toEqual(commands);
  }
});

it('init keeps an edited file, and says how to start again', async () => {
  enterProject({}, [['lightcone/cart.ts', '// My work.']]);
  await expect(initVerb.run({ positionals: ['exercise', 'cart'] } as never, {} as never)).rejects.toMatchObject({
    code: 'LC_FILE_EXISTS',
    message: expect.stringContaining('move it away and run this command again'),
  });
  expect(readFileSync('lightcone/cart.ts', 'utf8')).toBe('// My work.');
});
