/** Outside calls and transactions that fail, on real servers. */
import { describe, expect, it } from 'vitest';
import { threadedServers } from '../support/threaded-servers.ts';
import { requireOf, STOCK, service } from './projects.ts';
import { BANK, cannotSkip, searchWithSkipping, verdictOf } from './skipped-services.ts';

const TAKE = 'UPDATE stock SET amount = amount - 1';
const CHARGE = "await bank('charges');";
const searchFor = (fault: string, server: string, definition = {}) =>
  searchWithSkipping(
    { 'server.cjs': server + BANK, 'schema.sql': STOCK },
    { nodes: 1, ...definition },
    { interruptions: [fault], only: 'retry:buy' },
  );

/** Runs the transaction again after any error. */
const inPostgres = (level: string, body: string, after = '') =>
  service(`for (;;) { const client = await pool.connect(); client.on('error', () => {});
  try { await client.query('BEGIN ISOLATION LEVEL ${level}'); ${body} await client.query('COMMIT'); client.release(); break; }
  catch { client.release(true); } } ${after}`);
const WRITE = `await client.query('${TAKE}');`;
const REPEATED = ['retry:buy:bank.example (retried transaction)'];

describe.skipIf(cannotSkip)('a step that fails', { timeout: 240_000 }, () => {
  it.each([
    ['a call in a serializable transaction is repeated', inPostgres('SERIALIZABLE', WRITE + CHARGE), REPEATED],
    ['a call after a serializable transaction is not repeated', inPostgres('SERIALIZABLE', WRITE, CHARGE), []],
    ['at REPEATABLE READ, a call before the write is repeated', inPostgres('REPEATABLE READ', CHARGE + WRITE), REPEATED],
    ['at REPEATABLE READ, a call after the last write is not repeated', inPostgres('REPEATABLE READ', WRITE + CHARGE), []],
  ])('serialization failure: %s', async (_, server, expected) => {
    expect(verdictOf(await searchFor('serialization-failure', server))).toEqual(expected);
  });

  it('a failed COMMIT sent with Flush ends the transaction, so a retry needs no ROLLBACK', async () => {
    // With `rows`, the driver sends Execute and Flush, as pg8000 does. After an error, the application must send Sync itself.
    const server = service(`const client = await pool.connect();
      for (let tries = 0; tries < 2; tries++) try { await client.query('BEGIN ISOLATION LEVEL SERIALIZABLE'); ${WRITE + CHARGE}
        await client.query({ text: 'COMMIT', rows: 1 }); break; } catch { client.connection.sync(); }
      client.release(true);`);
    expect(verdictOf(await searchFor('serialization-failure', server))).toEqual(REPEATED);
  });

  it('a transaction at READ COMMITTED gets no serialization failure, but may lose its connection', async () => {
    const server = inPostgres('READ COMMITTED', CHARGE + WRITE);
    expect((await searchFor('serialization-failure', server)).findings).toEqual([]);
    expect(verdictOf(await searchFor('lost-commit', server))).toEqual(REPEATED);
  });

  it('when an autocommit write loses its connection, a retry that repeats the preceding outside call is reported', async () => {
    const retriesBoth = service(`for (;;) try { ${CHARGE} await sql('${TAKE}'); break; } catch {}`);
    const retriesWrite = service(`${CHARGE} for (;;) try { await sql('${TAKE}'); break; } catch {}`);
    const results = await Promise.all([retriesBoth, retriesWrite].map((server) => searchFor('lost-commit', server)));
    expect(results.map(verdictOf)).toEqual([['retry:buy:bank.example (retry after failure)'], []]);
  });

  const SERVERS = {
    mysql: (body: string, after: string) => `const pool = ${requireOf('mysql2/promise')}.createPool(process.env.DATABASE_URL);
require('node:http').createServer(async (_, response) => { const client = await pool.getConnection();
  for (;;) try { await client.beginTransaction(); ${body} ${WRITE} await client.commit(); break; }
  catch (error) { if (error.code !== 'ER_LOCK_DEADLOCK') throw error; await client.rollback(); }
  client.release(); ${after} response.end(); }).listen(process.env.PORT);`,
    mongodb: (
      body: string,
      after: string,
    ) => `const client = new (${requireOf('mongodb')}.MongoClient)(process.env.MONGODB_URL, { serverApi: '1' });
require('node:http').createServer(async (_, response) => { await client.withSession((session) => session.withTransaction(async () => {
  await client.db().collection('sales').insertOne({ item: 'lamp' }, { session }); ${body} })); ${after} response.end(); }).listen(process.env.PORT);`,
  };

  it.for(threadedServers)('$title fails a transaction so that its client tries again', async ({ database, lacks, env }, { skip }) => {
    if (lacks !== null) skip(lacks);
    Object.assign(process.env, env);
    const definition = { databases: [database], ...(database === 'mongodb' && { setup: undefined }) };
    const results = [SERVERS[database](CHARGE, ''), SERVERS[database]('', CHARGE)].map((server) =>
      searchFor('serialization-failure', server, definition),
    );
    expect((await Promise.all(results)).map(verdictOf)).toEqual([REPEATED, []]);
  });

  it('a notification that is sent twice is listed for review even if another fault loses that notification', async () => {
    const server = service(`if ((await sql('UPDATE stock SET amount = 0 WHERE amount > 0 RETURNING 1')).length > 0)
      await bank('notifications', { signal: AbortSignal.timeout(5000) }).catch(() => bank('notifications'));`);
    const files = { 'server.cjs': server + BANK, 'schema.sql': STOCK };
    const { findings, review = [] } = await searchWithSkipping(files, { nodes: 1 }, { interruptions: ['kill', 'timeout'] });
    const names = [...findings, ...review].map(({ name }) => name).filter((name) => name.startsWith('retry'));
    expect(names).toEqual(['retry:buy:bank.example', 'retry:buy:bank.example:repeated-notification']);
  });

  it('after status 503, an effect that is repeated is a finding, and an effect that is missing goes to review', async () => {
    const repeats = service(`for (;;) try { await sql('${TAKE}'); ${CHARGE} break; } catch { await sleep(30_000 / 10); }`);
    const swallows = service(`await sql('${TAKE}'); await bank('charges').catch(() => {});`);
    const [repeated, missing] = await Promise.all([searchFor('outage', repeats), searchFor('outage', swallows)]);
    expect(verdictOf(repeated)).toEqual(['retry:buy:stock (retry after failure)']);
    expect([missing.findings, missing.review?.map(({ name }) => name)]).toEqual([[], ['retry:buy:bank.example:missing-effect']]);
  });
});
