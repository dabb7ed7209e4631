import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { checkedOperations } from '../../definition/index.ts';
import type { Launch, Place } from '../../real-runner/index.ts';
import { describeProductionEngine } from './production-engine.ts';
import { type RealProgramOptions, realProgramOf } from './real-program.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-real-program-')));
afterAll(() => rmSync(root, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

const operations = { buy: () => undefined };

function translate(fields: object, files: { readonly [path: string]: string } = {}, options: RealProgramOptions = {}) {
  const folder = mkdtempSync(join(root, 'shop-'));
  for (const [path, text] of Object.entries({ 'lightcone/program.mjs': '', ...files })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return {
    folder,
    ...realProgramOf({ operations, ...fields }, 'program.mjs', pathToFileURL(join(folder, 'lightcone/program.mjs')), options),
  };
}

function environmentOf(launch: unknown, isFenced = true) {
  const self = { name: 'n1', host: 'n1', port: 8080, url: 'http://n1:8080', folder: '/data' };
  const postgres = { name: 'postgres', host: '127.0.0.1', port: 40_001, url: 'postgres://postgres@127.0.0.1:40001/shop' } as const;
  const place: Place = { self, all: [self], databases: { postgres }, mail: { host: '127.0.0.1', port: 40_005 }, isFenced };
  return (launch as Launch).environment(place);
}

describe('the services of a real program', () => {
  it('runs a command twice by default, in the parent of the folder `lightcone`', () => {
    const { folder, services } = translate({ command: 'bin/rails server' });
    const command = { file: 'sh', args: ['-c', 'bin/rails server'], cwd: folder };
    expect(services).toMatchObject([{ name: 'default', instances: ['n1', 'n2'], port: undefined, command }]);
  });

  it('gives --nodes to the first service that listens, and one instance to the others', () => {
    const services = {
      jobs: { command: 'celery', port: null },
      api: { entry: '../api.js', execArgv: ['--no-warnings'], args: ['serve'], port: 3000 },
    };
    const program = translate({ services }, { 'api.js': '' }, { nodes: 3 });
    expect(program.services).toMatchObject([
      { name: 'jobs', instances: ['jobs-1'], port: null },
      {
        instances: ['api-1', 'api-2', 'api-3'],
        port: 3000,
        command: { file: process.execPath, args: ['--no-warnings', join(program.folder, 'api.js'), 'serve'] },
      },
    ]);
  });

  it('runs one instance of a service with a fixed port without the fence, and says so', () => {
    const { services, notTested } = translate({ command: 'serve', port: 3000 }, {}, { isFenced: false });
    expect([services[0]?.instances, notTested]).toEqual([['n1'], [expect.stringContaining('its fixed `port` 3000 allows only one')]]);
  });

  it("runs TypeScript with the project's tsx", () => {
    const { folder, services } = translate({ entry: '../api.ts' }, { 'api.ts': 'enum A {}', 'node_modules/tsx/index.js': '' });
    expect(services[0]?.command.args.slice(0, 2)).toEqual(['--import', pathToFileURL(join(folder, 'node_modules/tsx/index.js')).href]);
  });

  it('finds the address of a replica in an `env` function, and accepts `replicas` of mysql', () => {
    const env = () => ({ DB_REPLICA_URL: 'mysql://db/shop' });
    const routesOf = (more: object) => translate({ command: 'serve', databases: ['mysql'], ...more }).databases[0]?.replica;
    expect(routesOf({})).toBeUndefined();
    expect(routesOf({ env })).toMatchObject({ variables: ['DB_REPLICA_URL'] });
    expect(routesOf({ replicas: { mysql: 2 } })).toMatchObject({ count: 2, hosts: ['mysql-replica', 'mysql-2', 'mysql-3'] });
  });

  it('lists what only the simulator does as not tested', () => {
    const { notTested } = translate({
      command: 'serve',
      databases: ['postgres'],
      replicas: { postgres: 1 },
      check() {},
      upgradeFrom: 'main',
    });
    expect(notTested.map((line) => line.split('`')[1])).toEqual(['check', 'upgradeFrom', 'replicas']);
  });

  it.each<[object, RealProgramOptions, string]>([
    [{ command: ['rails'] }, {}, '`command` must be a line for the shell'],
    [{ command: 'serve', entry: '../api.ts' }, {}, '`command` and `entry` do not go together'],
    [{ services: { api: { command: 'serve', args: ['x'] } } }, {}, '`services.api.command` and `args` do not go together'],
    [{ command: 'serve', services: { api: { command: 'serve' } } }, {}, 'has no `command` of its own'],
    [{ command: 'serve', compare: false }, {}, 'use `lightcone simulate`'],
    [{ entry: '../api.ts' }, {}, 'install tsx in the project'],
    [{ services: { a: { command: 'a', port: 80 }, b: { command: 'b', port: 80 } } }, { isFenced: false }, 'cannot both have `port` 80'],
    [{ command: 'serve' }, { databaseUrls: ['mysql://u:p@db'] }, 'does not have mysql'],
    [{ command: 'serve', databases: ['redis'] }, { databaseUrls: ['redis://a', 'redis://b'] }, 'names two redis servers'],
    [{ command: 'serve' }, { databaseUrls: ['localhost:5432'] }, 'takes a URL that begins with postgres://'],
  ])('refuses %j with %j', (fields, options, sentence) => {
    expect(() => translate(fields, { 'api.ts': 'enum A {}' }, options)).toThrow(sentence);
  });

  it.each([{ command: 'serve' }, { services: { api: { command: 'serve' } } }])('the simulator refuses %j, and names check', (fields) => {
    expect(() => checkedOperations({ operations, ...fields }, 'program.mjs', pathToFileURL(root))).toThrow('`lightcone check program.mjs`');
  });
});

describe('the environment of a real process', () => {
  it("takes the developer's variables, then the env file, then Lightcone's, then the definition's", () => {
    for (const name of ['OWN', 'FILE', 'HTTPS_PROXY', 'PGSERVICE', 'MYSQL_PWD', 'LIGHTCONE_SEED']) vi.stubEnv(name, 'developer');
    const fields = { command: 'serve', databases: ['postgres'], envFile: '../.env', env: { WORKERS: 2, HOSTNAME: 'defined' } };
    const { services } = translate(fields, { '.env': 'FILE=file\nPORT=1\nDATABASE_URL=postgres://real/x' });
    const environment = environmentOf(services[0]);
    expect(environment).toMatchObject({
      OWN: 'developer',
      FILE: 'file',
      PORT: '8080',
      WORKERS: '2',
      HOSTNAME: 'defined',
      PIDFILE: '/data/server.pid',
    });
    expect(environment).toMatchObject({ DATABASE_URL: 'postgres://postgres@127.0.0.1:40001/shop', PGPORT: '40001', PGDATABASE: 'shop' });
    expect(Object.keys(environment).filter((name) => /^(HTTPS_PROXY|PGSERVICE|MYSQL_PWD|LIGHTCONE_SEED)$/.test(name))).toEqual([]);
  });

  it("gives a setup step the first service's variables and the project's tools", () => {
    const setup = [{ command: 'knex migrate:latest', env: { STEP: 1 } }, '../seed.js'];
    const fields = { services: { api: { entry: '../seed.js', execArgv: ['--env-file=.env'], env: { OWN: 'api' } } }, setup };
    const program = translate(fields, { 'node_modules/.bin/knex': '', 'seed.js': '', '.env': '' });
    const { PATH, STEP, OWN } = environmentOf(program.setup[0]);
    expect([PATH?.split(':')[0], STEP, OWN]).toEqual([join(program.folder, 'node_modules/.bin'), '1', 'api']);
    expect(program.setup[1]).toMatchObject({ command: { args: ['--env-file=.env', join(program.folder, 'seed.js')] } });
  });

  const files = {
    '.env': 'DB_HOST=real.example\nDB_PORT=5433\nREDIS_URL=redis://localhost:6380\nOTHER=1',
    'compose.yml': 'services:\n  db:\n    image: postgres:16\n    ports: ["5434:5432"]',
    'config/database.yml': 'a:\n  url: postgres://app:hunter2@db.example:5435/shop?sslmode=require\nb:\n  host: /opt/sockets\n  port: 8080',
  };
  const fields = { command: 'serve', databases: ['postgres'], servers: { postgres: { addresses: ['db:5436'], databases: ['shop'] } } };

  it("within the fence, leads the ports and sockets of the project's settings to the temporary server", () => {
    const { databases, services, unreplaced } = translate(fields, files);
    expect(databases).toMatchObject([
      { names: ['shop'], needsTls: true, socketPaths: [expect.stringContaining('/opt/sockets/.s.PGSQL.')] },
    ]);
    expect(databases[0]?.ports.toSorted()).toEqual([5433, 5434, 5435, 5436]);
    expect([environmentOf(services[0]).DB_HOST, unreplaced]).toEqual([undefined, []]);
  });

  it('passes on the replica set and the passwords that a driver of MongoDB checks', () => {
    const env = 'MONGO_URI=mongodb://app:p%40ss@db/shop?replicaSet=main\nMONGO_PASSWORD=other';
    const { databases } = translate({ command: 'serve', databases: ['mongodb'] }, { '.env': env });
    expect(databases).toMatchObject([{ replicaSet: 'main', passwords: ['p@ss', 'other'] }]);
  });

  it('without the fence, replaces the addresses of env files, and names the settings that it cannot replace', () => {
    const { services, unreplaced } = translate(fields, files, { isFenced: false });
    const { DB_HOST, DB_PORT, REDIS_URL, OTHER } = environmentOf(services[0], false);
    expect([DB_HOST, DB_PORT, REDIS_URL, OTHER]).toEqual([
      '127.0.0.1',
      '40001',
      'redis://no-redis-server-in-lightcone.invalid:1',
      undefined,
    ]);
    expect(unreplaced.map((line) => line.replace(/.*config\//, ''))).toEqual([
      'database.yml:2 names db.example:5435',
      'database.yml:4 names /opt/sockets',
    ]);
  });
});

describe('a program on SQLite', () => {
  it("does not run its setup on the developer's file without the fence", () => {
    const [fields, files] = [{ command: 'serve', setup: { command: 'reset' } }, { 'shop.db': 'SQLite format 3\0'.padEnd(8192) }];
    expect(() => translate(fields, files, { isFenced: false })).toThrow(/could empty your SQLite database .*shop.db/);
  });

  it('gets one instance, unless it has `nodes` or a server for its data', () => {
    const onSqlite = (fields: object) => translate({ command: 'serve', ...fields }).forSqlite?.().services[0]?.instances;
    expect([{}, { databases: ['redis'] }, { nodes: 2 }, { databases: ['mysql'] }].map(onSqlite)).toEqual([
      ['n1'],
      ['n1'],
      undefined,
      undefined,
    ]);
  });

  it.each([
    ['config/database.yml', 'development:\n  adapter: sqlite3\nproduction:\n\n  adapter: mysql2', 'MySQL'],
    ['config/database.yml', 'production:\n  adapter: sqlite3\n  # adapter: mysql2\nlegacy:\n  adapter: mysql2', undefined],
    ['shop/settings/production.py', "{'ENGINE': 'django.db.backends.mysql'}", 'MySQL'],
    ['shop/settings.py', 'dj_database_url.config()', 'PostgreSQL'],
    ['shop/settings.py', "{'ENGINE': 'django.db.backends.sqlite3'}", undefined],
    ['.env.production', 'DB_CONNECTION=pgsql', 'PostgreSQL'],
    ['compose.yml', 'services:\n  db:\n    image: mariadb:11', 'MySQL'],
    ['knexfile.js', "  production: {\n    client: 'pg',\n  }", 'PostgreSQL'],
    ['config/database.php', "'mysql' => ['driver' => 'mysql', 'url' => env('DATABASE_URL')]", undefined],
  ])('whose %s has %j names %s for production', (path, text, engine) => {
    const [line] = describeProductionEngine(translate({ command: 'serve' }, { [path]: text, 'requirements.txt': 'psycopg' }));
    expect(line?.split(',')[0]).toBe(engine);
  });
});
