/** Single statements that lock the same rows in opposite orders deadlock on the real databases. */
import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { simulate } from '../../../../simulator/index.ts';
import type { OperationContext } from '../../../definition/index.ts';
import { inTurn } from '../../run/simulation.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { searchedProgram } from '../searched-program.ts';
import { compareWithSerialRuns } from './compare.ts';

afterAll(createFolder());

type Database = 'postgres' | 'mysql';

const NAME = 'error:down+up';
const STOCK = 'CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 0), (2, 0), (3, 0), (4, 0);';
const SCHEMAS = {
  postgres: `${STOCK} CREATE FUNCTION reserve(ids int[]) RETURNS void LANGUAGE plpgsql AS $$
    DECLARE each int; BEGIN FOREACH each IN ARRAY ids LOOP UPDATE stock SET n = n + 1 WHERE id = each; END LOOP; END $$;`,
  mysql: STOCK,
};
const POOLS = {
  postgres: `const pool = new (await import('${import.meta.resolve('pg')}')).default.Pool({ connectionString: process.env.DATABASE_URL });
    const connect = () => pool.connect();`,
  mysql: `const pool = (await import('${import.meta.resolve('mysql2/promise')}')).createPool(process.env.DATABASE_URL);
    const connect = () => pool.getConnection();`,
};

/** In a statement, IDS stands for `1,2`, and ROWS for `(1, 1),(2, 1)`. */
const handlerOf = (statements: readonly string[]): string => `
  const ids = request.url.slice(1).split(',');
  const client = await connect();
  try {
    for (const sql of ${JSON.stringify(statements)})
      await client.query(sql.replace('IDS', ids).replace('ROWS', ids.map((id) => '(' + id + ', 1)')));
  } catch (error) {
    await client.query('ROLLBACK');
    throw error;
  } finally {
    client.release();
  }`;

const post = (ids: string) => (context: OperationContext) => fetch(`${context.url}/${ids}`, { method: 'POST' });

async function compare(database: Database, statements: readonly string[], more: object = {}) {
  const setup = new URL(`${database}.sql`, folder);
  writeFileSync(setup, SCHEMAS[database]);
  const services = { api: { entry: writeService(POOLS[database] + serving(handlerOf(statements))) } };
  const operations = { up: post('1,2'), down: post('2,1') };
  const program = searchedProgram({ services, databases: [database], engine: 'real', setup, operations, ...more }, 'test', folder);
  const result = await compareWithSerialRuns(program, { nodes: 1, faults: [], keepGoing: true, only: NAME });
  return { ...result, program, names: result.findings.map(({ name }) => name) };
}

describe('on PostgreSQL', () => {
  const UPSERT = 'INSERT INTO stock VALUES ROWS ON CONFLICT (id) DO UPDATE SET n = stock.n + 1';

  it('two upserts deadlock, and the saved run repeats that', async () => {
    const { findings, names, program } = await compare('postgres', [UPSERT]);
    expect(names).toEqual([NAME]);
    const { summary, failure } = findings[0] as (typeof findings)[number];
    expect(summary).toContain('deadlock');
    const again = await inTurn(() => simulate(program.subject, JSON.parse(JSON.stringify(failure.plan))));
    expect([again.hash, again.violation?.invariant]).toEqual([failure.result.hash, 'error']);
  });

  it('two functions deadlock late in a transaction and in a second request, after rows that only one of them writes', async () => {
    const down = async (context: OperationContext) => {
      await post('4')(context);
      return post('3,2,4,1')(context);
    };
    const statements = ['BEGIN', 'SELECT count(*) FROM stock', 'SELECT reserve(ARRAY[IDS])', 'COMMIT'];
    expect((await compare('postgres', statements, { operations: { up: post('1,2'), down } })).names).toEqual([NAME]);
  });

  it('an earlier lock protects the statements', async () => {
    const statements = ['BEGIN', 'SELECT pg_advisory_xact_lock(1)', UPSERT, 'COMMIT'];
    expect(await compare('postgres', statements)).toMatchObject({ names: [], notTested: [] });
  });

  it('locking reads of several rows are listed as not tested, unless they sort alike', async () => {
    const limitsOf = async (order: string) =>
      (await compare('postgres', ['BEGIN', `SELECT * FROM stock WHERE id IN (IDS) ${order} FOR UPDATE`, UPSERT, 'COMMIT'])).notTested;
    expect(await limitsOf('')).toEqual([expect.stringMatching(/^deadlocks of down\+up .* on stock, .* while it reads them$/)]);
    expect(await limitsOf('ORDER BY id')).toEqual([]);
  });

  it('the stand-in lists the statements as not tested', async () => {
    const { notTested } = await compare('postgres', [UPSERT], { engine: 'stand-in' });
    expect(notTested).toEqual([expect.stringMatching(/^down\+up with single statements .* cannot arrange$/)]);
  });
});

it.skipIf(threadedServers[0].lacks !== null)('two upserts deadlock on MySQL', async () => {
  expect((await compare('mysql', ['INSERT INTO stock VALUES ROWS ON DUPLICATE KEY UPDATE n = n + 1'])).names).toEqual([NAME]);
});

it('the simulator names a statement whose trigger checks, because it cannot delay the commit', async () => {
  const setup = new URL('trigger.sql', folder);
  writeFileSync(
    setup,
    `${STOCK} CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM sum(n) FROM stock; RETURN NEW; END $$;
    CREATE TRIGGER look BEFORE UPDATE ON stock FOR EACH ROW EXECUTE FUNCTION look();`,
  );
  const result = await compare('postgres', ['UPDATE stock SET n = n + 1 WHERE id = IDS'], {
    setup,
    operations: { up: post('1'), down: post('2') },
  });
  expect(result.notTested).toContainEqual(expect.stringMatching(/within one statement at `UPDATE stock.*the simulator cannot/));
});
