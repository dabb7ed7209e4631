/** The migration tools of other projects run unchanged as steps of `setup`. It installs them with npm. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { installProject, type Strings, simulateIn } from '../../../../../test/support/npm-project.ts';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';

const [mysql, mongodb] = threadedServers;
const TYPESCRIPT = { typescript: '5.9.3', 'ts-node': '10.9.2' };
const TSCONFIG = JSON.stringify({ compilerOptions: { module: 'commonjs', target: 'es2021', experimentalDecorators: true } });
const SEED = `const client = new (require('pg').Client)(process.env.DATABASE_URL);
client.connect().then(() => client.query('insert into t (n) values (1)')).then(() => client.end());`;

interface Project {
  readonly dependencies: Strings;
  readonly files: Strings;
  readonly scripts?: Strings;
  readonly database?: 'postgres' | 'mysql' | 'mongodb';
}

/** After each of the commands alone, the table `t` must have one row. Returns the lines about the setups. */
function migrate({ dependencies, files, scripts = {}, database = 'postgres' }: Project, ...commands: readonly string[]): readonly string[] {
  const folder = installProject({ pg: '8.23.1', ...dependencies }, {});
  const server = "require('node:http').createServer((_, response) => response.end()).listen(process.env.PORT);";
  const all = { ...files, 'server.js': server, 'seed.js': SEED, 'package.json': JSON.stringify({ scripts, dependencies }) };
  for (const [name, text] of Object.entries(all)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  const rows = database === 'mongodb' ? "mongodb({ find: 't' })" : "sql('select * from t')";
  return commands.flatMap((command) => {
    const program = `export default { entry: './server.js', nodes: 1, databases: ['${database}'], setup: { command: ${JSON.stringify(command)} },
      operations: { ping: ({ url }) => fetch(url) }, check: async ({ sql, mongodb }) => (await ${rows}).length === 1 };`;
    writeFileSync(join(folder, 'program.mjs'), program);
    const { code, out, err } = simulateIn(folder, './program.mjs', '--seeds', '1', '--faults', 'none', '--json');
    expect(code, out + err).toBe(0);
    return (JSON.parse(out) as { readonly setup: readonly string[] }).setup;
  });
}

const drizzleFiles = (dialect: string, schema: string): Strings => ({
  'schema.ts': schema,
  'drizzle.config.ts': `import { defineConfig } from 'drizzle-kit';
    export default defineConfig({ dialect: '${dialect}', schema: './schema.ts', dbCredentials: { url: process.env.DATABASE_URL! } });`,
});

describe('a step of setup runs', { timeout: 900_000 }, () => {
  it('sequelize-cli, with the host, login and TLS of production', () => {
    const development = {
      username: 'app',
      password: 'pw',
      database: 'shop',
      host: 'db.example.com',
      dialect: 'postgres',
      dialectOptions: { ssl: true },
    };
    const files = {
      'config/config.json': JSON.stringify({ development }),
      'migrations/1-t.js': "exports.up = (queries, types) => queries.createTable('t', { n: types.INTEGER });",
      'seeders/1-t.js': "exports.up = (queries) => queries.bulkInsert('t', [{ n: 1 }]);",
    };
    migrate(
      { dependencies: { sequelize: '6.37.8', 'sequelize-cli': '6.6.5' }, files },
      'sequelize-cli db:migrate && npx sequelize db:seed:all',
    );
  });

  it('knex with TypeScript', () => {
    const files = {
      'knexfile.ts': "export default { client: 'pg', connection: process.env.DATABASE_URL };",
      'migrations/1_t.ts': "export const up = (knex: any) => knex.raw('create table t (n int)'); export const down = async () => {};",
      'seeds/t.ts': "export const seed = (knex: any) => knex('t').insert({ n: 1 });",
    };
    migrate({ dependencies: { knex: '3.1.0', ...TYPESCRIPT }, files }, 'knex migrate:latest && knex seed:run');
  });

  it('typeorm behind npm, env-cmd and its wrappers', () => {
    const files = {
      'tsconfig.json': TSCONFIG,
      '.env': 'DATABASE_URL=postgres://app:pw@db.example.com:6543/production',
      'source.ts': `import { DataSource } from 'typeorm';
        export default new DataSource({ type: 'postgres', url: process.env.DATABASE_URL, migrations: [__dirname + '/migrations/*.ts'] });`,
      'migrations/t.ts': "export class T1700000000000 { up(runner: any) { return runner.query('create table t as select 1 as n'); } }",
    };
    const scripts = { typeorm: 'env-cmd ts-node ./node_modules/typeorm/cli.js', migrate: 'npm run typeorm -- -d source.ts migration:run' };
    const project = { dependencies: { typeorm: '1.1.4', ...TYPESCRIPT }, files, scripts };
    migrate(project, 'npm run migrate', 'typeorm-ts-node-commonjs migration:run -d source.ts');
  });

  it.each(['0.31.11', '0.30.6'])('drizzle-kit %s', (version) => {
    const schema = "import { integer, pgTable } from 'drizzle-orm/pg-core'; export const t = pgTable('t', { n: integer('n') });";
    const project = { dependencies: { 'drizzle-kit': version, 'drizzle-orm': '0.44.7' }, files: drizzleFiles('postgresql', schema) };
    migrate(project, 'drizzle-kit push && node seed.js', 'drizzle-kit generate && drizzle-kit migrate && node seed.js');
  });

  it.skipIf(mysql.lacks !== null)('drizzle-kit with a serial column on MariaDB', () => {
    const schema = "import { mysqlTable, serial } from 'drizzle-orm/mysql-core'; export const t = mysqlTable('t', { n: serial('n') });";
    const fill = `const pool = require('mysql2').createPool(process.env.DATABASE_URL);
      pool.query('insert into t values (null)', () => pool.end());`;
    const dependencies = { 'drizzle-kit': '0.31.11', 'drizzle-orm': '0.44.7', mysql2: '3.27.0' };
    const files = { ...drizzleFiles('mysql', schema), 'fill.js': fill };
    migrate({ dependencies, files, database: 'mysql' }, 'drizzle-kit generate && drizzle-kit migrate && node fill.js');
  });

  it('mikro-orm', () => {
    const files = {
      'tsconfig.json': TSCONFIG,
      'src/mikro-orm.config.ts': `import { defineConfig } from '@mikro-orm/postgresql';
        export default defineConfig({ clientUrl: process.env.DATABASE_URL, discovery: { warnWhenNoEntities: false } });`,
      'src/migrations/Migration1.ts': `import { Migration } from '@mikro-orm/migrations';
        export class Migration1 extends Migration { async up() { this.addSql('create table t as select 1 as n'); } }`,
    };
    const packages = Object.fromEntries(['core', 'cli', 'postgresql', 'migrations'].map((name) => [`@mikro-orm/${name}`, '6.5.9']));
    migrate({ dependencies: { ...packages, ...TYPESCRIPT }, files }, 'mikro-orm migration:up');
  });

  it('node-pg-migrate', () => {
    const files = { 'migrations/1700000000000_t.js': "exports.up = (pgm) => pgm.createTable('t', { n: 'integer' });" };
    migrate({ dependencies: { 'node-pg-migrate': '8.0.3' }, files }, 'node-pg-migrate up && node seed.js');
  });

  it.skipIf(mongodb.lacks !== null)('migrate-mongo', () => {
    const files = {
      'migrate-mongo-config.js': "module.exports = { mongodb: { url: process.env.MONGODB_URL }, changelogCollectionName: 'changelog' };",
      'migrations/1-t.js': "exports.up = (db) => db.collection('t').insertOne({ n: 1 });",
    };
    migrate({ dependencies: { 'migrate-mongo': '12.1.3', mongodb: '6.20.0' }, files, database: 'mongodb' }, 'migrate-mongo up');
  });

  it('the commands of prisma', () => {
    const files = {
      'prisma.config.ts': "export default { schema: 'db/schema.prisma', migrations: { path: 'db/steps', seed: 'node seed.js' } };",
      'db/schema.prisma': 'datasource db {\n provider = "postgresql"\n url = env("DATABASE_URL")\n}\nmodel t {\n n Int @id\n}',
      'db/steps/0_init/migration.sql': 'CREATE TABLE t (n int);',
    };
    expect(migrate({ dependencies: {}, files }, 'prisma migrate deploy && prisma db seed', 'npx prisma db push && node seed.js')).toEqual([
      expect.stringContaining('applied 1 migration as Prisma would'),
      expect.stringContaining('created the tables of the schema'),
    ]);
  });
});
