import { mkdirSync, writeFileSync } from 'node:fs';
import { Redis } from 'ioredis';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { connectPostgres, selectOne, withServer } from './lockstep/testing.ts';
import type { SimulateProgramOptions } from './simulate-program.ts';
import { createFolder, folder } from './testing.ts';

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

  it('takes the migrations of a folder in their order, without those that undo them', async () => {
    file('migrations/2_create/migration.sql', '\\restrict abc\ncreate table t (n int);\n-- migrate:down\ndrop table t;');
    file('migrations/10_fill.up.sql', 'insert into t values (1)');
    file('migrations/10_fill.down.sql', 'drop table t');
    expect(await rowsAfter({ setup: new URL('migrations', folder) })).toEqual([1, 9]);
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
    ['schema.sql', 'select 1;\ncreate tabel t ();', /failed: .*schema\.sql:2: syntax error at or near "tabel"$/],
    ['exits.mjs', script("console.error('no table'); process.exit(1)"), /failed: it ended itself with code 1; it printed: no table$/],
    ['code.mjs', script('process.exitCode = 2'), /failed: it set the exit code 2$/],
  ])('reports why it failed: %s', async (name, text, message) => {
    await expect(rowsAfter({ setup: file(name, text) })).rejects.toMatchObject({
      code: 'LC_FILE',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    [{ setup: 'absent.sql' }, '`setup` absent.sql cannot be read: there is no such file'],
    [{ setup: 5 }, '`setup` must be a function, or the path of a module, a .sql file or a folder, not 5'],
    [{ setup: () => 0, databases: [] }, 'the program has no `databases`'],
    [{ engine: 'pglite' }, '`engine` must be real or stand-in, for all databases or by name, not "pglite"'],
  ])('is validated, like the engine: %j', async (options, message) => {
    await expect(rowsAfter(options as Partial<SimulateProgramOptions>)).rejects.toThrow(message);
  });
});
