import { mkdirSync, writeFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { type SimulateProgramOptions, simulateProgram } from '../search/simulate-program.ts';
import { connectPostgres, selectOne, withServer } from '../testing/real-servers.ts';
import { createFolder, folder } from '../testing.ts';

afterAll(createFolder());
vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);

const connectRedis = (): Redis => new Redis('redis://redis:6379').on('error', () => undefined);

function file(name: string, text: string): URL {
  const url = new URL(name, folder);
  mkdirSync(new URL('.', url), { recursive: true });
  writeFileSync(url, text);
  return url;
}

/** Adds a row to the table of the setup in each of two seeds, and returns the rows of the second. */
const rowsAfter = (options: Partial<SimulateProgramOptions>): Promise<unknown> =>
  withServer(
    'postgres',
    async () => {
      const client = await connectPostgres();
      await client.query('insert into t values (9)');
      return selectOne(client, 'select array_agg(n order by n) from t');
    },
    { seeds: 2, env: (_self, _all, { postgres }) => ({ DATABASE_URL: postgres.url }), ...options },
  );

const script = (ending: string): string => `import pg from '${import.meta.resolve('pg')}';
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.query('select pg_sleep(20); create table t as select 1 as n').then(() => { ${ending} });`;

describe('the setup of a program', () => {
  it.each(['real', 'stand-in'] as const)('runs once, and each seed begins with its result: %s', async (engine) => {
    const setup = vi.fn(async () => (await connectPostgres()).query('create table t as select 1 as n'));
    expect(await rowsAfter({ setup, engine })).toEqual([1, 9]);
    expect(setup).toHaveBeenCalledTimes(1);
    await expect(rowsAfter({ engine })).rejects.toThrow('relation "t" does not exist');
  });

  it('does not draw the ids that a service draws in seed 1', async () => {
    const entry = file(
      'ids.mjs',
      `import pg from '${import.meta.resolve('pg')}';
      await new pg.Pool({ connectionString: process.env.DATABASE_URL })
        .query(\`create table if not exists ids (id uuid); insert into ids values ('\${crypto.randomUUID()}')\`);`,
    );
    const ids = await simulateProgram({ entry, setup: entry, nodes: 1, databases: ['postgres'], seed: 1 }, async (sim, { sql }) => {
      await sim.sleep(1000);
      return sql('select distinct id from ids');
    });
    expect(ids).toHaveLength(2);
  });

  it('takes the migrations of a folder in their order, without those that undo them', async () => {
    file('migrations/2_create/migration.sql', '\\restrict abc\ncreate table t (n int);\n-- migrate:down\ndrop table t;');
    file('migrations/10_fill.up.sql', 'insert into t values (1)');
    file('migrations/10_fill.down.sql', 'drop table t');
    expect(await rowsAfter({ setup: new URL('migrations', folder) })).toEqual([1, 9]);
  });

  it('orders and skips files as Flyway and db-migrate do', async () => {
    file('flyway/V1__create.sql', 'create table t (n int)');
    file('flyway/U1__create.sql', 'drop table t');
    file('flyway/R__fill.sql', 'insert into t values (3)');
    file('flyway/V2-scale-down.sql', 'insert into t values (1)');
    file('flyway/V3-fill-up.sql', 'insert into t values (2)');
    file('flyway/V3-fill-down.sql', 'delete from t');
    expect(await rowsAfter({ setup: new URL('flyway', folder) })).toEqual([1, 2, 3, 9]);
  });

  it.each(['\n', '\r\n'])('takes the output of pg_dump with owners, grants and data, and then the next file: %j', async (newline) => {
    const dump = [
      '\\restrict abc',
      'SET transaction_timeout = 0;',
      "SELECT pg_catalog.set_config('search_path', '', false);",
      'CREATE TABLE public.t (n integer);',
      'ALTER TABLE public.t OWNER TO "Shop Owner";',
      ...[
        'COPY public.t (n) FROM stdin;',
        '1',
        '2',
        '\\.',
        'COPY public.t (n) FROM stdin;',
        '\\.',
        'COPY public.t (n) FROM stdin;',
        '3',
        '\\.',
      ],
      'GRANT SELECT ON TABLE public.t TO app;',
      '\\unrestrict abc',
    ];
    file('dump/1.sql', dump.join(newline));
    file('dump/2.sql', 'insert into t values (4)');
    expect(await rowsAfter({ setup: new URL('dump', folder) })).toEqual([1, 2, 3, 4, 9]);
  });

  it('creates a role although a procedure, a string and a comment have a COMMIT', async () => {
    const procedure = 'create procedure p() language plpgsql as $body$ begin\nCOMMIT;\nend $body$;';
    const text = `create table t (n int); -- it's;commit\nalter table t owner to app;\n${procedure} select '\ncommit'; /*\ncommit */`;
    expect(await rowsAfter({ setup: file('procedure.sql', text) })).toEqual([9]);
  });

  it.each(['', 'process.exit(0)'])('waits for a script that does not await its work: %j', async (ending) => {
    expect(await rowsAfter({ setup: file('migrate.mjs', script(ending)) })).toEqual([1, 9]);
  });

  it('fills Redis, too', async () => {
    const setup = (): Promise<unknown> => connectRedis().set('n', 10);
    expect(await withServer('redis', () => connectRedis().incr('n'), { setup, seeds: 2 })).toBe(11);
    await expect(withServer('redis', async () => 0, { setup, engine: 'stand-in' })).rejects.toThrow('cannot keep what it wrote');
  });

  it.each([
    ['schema.sql', 'select 1;\ncreate tabel t ();', /failed: .*schema\.sql:2: syntax error at or near "tabel"$/m],
    ['data.sql', 'create table t (n int);\nCOPY t (n) FROM stdin;\n1\n\\.\nnonsense', /data\.sql:5: syntax error/],
    ['psql.sql', 'select 1 \\gexec', /psql\.sql:1: syntax error at or near "\\"; commands and variables of psql are not available/],
    ['commit.sql', 'create table t ();\nCOMMIT;\ngrant all on t to app', /role "app" does not exist; create it in an earlier file$/m],
    ['open.sql', 'BEGIN;\ncreate table t (n int);', /open\.sql: it ends within a transaction.*COMMIT/],
    ['config.mjs', 'export default { client: "pg" };', /failed: it connected to no database; it has to run the migrations/],
    [
      'exits.mjs',
      script("console.error('no table'); process.exit(1)"),
      /failed: it ended itself with code 1\nThe end of its log:\n {2}no table$/m,
    ],
    ['code.mjs', script('process.exitCode = 2'), /failed: it set the exit code 2$/m],
  ])('reports why it failed: %s', async (name, text, message) => {
    await expect(rowsAfter({ setup: file(name, text) })).rejects.toMatchObject({
      code: 'LC_FILE',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    [{ setup: 'absent.sql' }, '`setup` absent.sql cannot be read: there is no such file'],
    [{ setup: 5 }, '`setup` must be a function, a { command }, or the path of a module, a .sql file or a folder, not 5'],
    [{ setup: () => 0, databases: [] }, 'it wrote no SQLite database and nothing into DATA_DIR'],
    [{ engine: 'pglite' }, '`engine` must be real or stand-in, for all databases or by name, not "pglite"'],
  ])('is validated, like the engine: %j', async (options, message) => {
    await expect(rowsAfter(options as Partial<SimulateProgramOptions>)).rejects.toThrow(message);
  });
});
