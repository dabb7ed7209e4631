/** A PostgreSQL primary that serves the watcher, while its clients give up on locks or are rejected. */
import { writeFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findTruth, watchedSystem } from '../../src/production/watch/index.ts';
import { missingPrograms, PASSWORD, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';

const PATIENCE = { timeout: 20_000, interval: 500 };

function watch(server: PostgresServer): () => Promise<string> {
  const addresses = [server.address()];
  const { look, close } = watchedSystem(addresses).asking(addresses, { environment: { PGPASSWORD: PASSWORD } });
  onTestFinished(() => close?.());
  return async () => findTruth(await look(10_000)).sentence;
}

describe.skipIf(missingPrograms().length > 0)('watch (needs PostgreSQL)', { timeout: 120_000 }, () => {
  it.for(["UPDATE t SET v = 'b'", 'SELECT FROM t FOR UPDATE'])('timeouts of %s are no progress, but a commit is', async (statement) => {
    const server = await PostgresServer.primary(stageOfTest());
    await server.sql("INSERT INTO t VALUES ('a')");
    const verdict = watch(server);
    let isRunning = true;
    onTestFinished(() => {
      isRunning = false;
    });
    const repeat = async (text: string): Promise<void> => {
      while (isRunning) await server.sql(text).catch(() => null);
    };
    void repeat("UPDATE t SET v = 'c'; SELECT pg_sleep(100)");
    await server.until("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')");
    for (let i = 0; i < 20; i++) void repeat(`SET lock_timeout = ${900 + 50 * i}; ${statement}`);
    await expect.poll(verdict, PATIENCE).toMatch(/no commit ends/);
    await server.sql("INSERT INTO t VALUES ('d')");
    expect(await verdict()).toMatch(/^One truth/);
  });

  it.for([
    ['three sessions that wait for one row on a quiet server', 'SELECT FROM t FOR UPDATE', 3, 'SELECT'],
    ['many writers that wait for a row beside a heartbeat', 'SELECT FROM t FOR UPDATE', 12, 'INSERT INTO heartbeat VALUES (1)'],
    ['many writers that wait for a table beside a heartbeat', 'LOCK t', 12, 'INSERT INTO heartbeat VALUES (1)'],
  ] as const)('%s make the cluster degraded', async ([, lock, writers, beforePoll]) => {
    const server = await PostgresServer.primary(stageOfTest());
    await server.sql("INSERT INTO t VALUES ('a'); CREATE TABLE heartbeat (n int)");
    const verdict = watch(server);
    server.runInBackground(`BEGIN; ${lock}; SELECT pg_sleep(100)`);
    await server.until("EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep')");
    for (let i = 0; i < writers; i++) server.runInBackground("UPDATE t SET v = 'b'");
    await expect.poll(() => server.sql(beforePoll).then(verdict), PATIENCE).toMatch(/^\S+ has writers that keep waiting for a lock/);
  });

  it("a watcher that shares the application's role may be the only role admitted", async () => {
    const server = await PostgresServer.primary(stageOfTest());
    await server.sql('GRANT INSERT ON t TO watcher; GRANT EXECUTE ON FUNCTION pg_hba_file_rules() TO watcher');
    writeFileSync(`${server.data}/pg_hba.conf`, 'host all watcher all md5\n');
    expect(await watch(server)()).toMatch(/^One truth.*is the primary\.$/);
    await server.sql('REVOKE INSERT ON t FROM watcher');
    expect(await watch(server)()).toMatch(/admits nobody but the watcher/);
  });

  it('a primary that admits only the watcher cannot write', async () => {
    const server = await PostgresServer.primary(stageOfTest());
    await server.sql('CREATE ROLE app LOGIN; GRANT EXECUTE ON FUNCTION pg_hba_file_rules() TO watcher');
    for (const [rule, expected] of [
      ['local all app peer', /^One truth/],
      ['host all app ::1/128 md5', /^One truth/],
      ['local all postgres peer', /^Cannot write.*admits nobody but the watcher/],
    ] as const) {
      writeFileSync(`${server.data}/pg_hba.conf`, `${rule}\nhost all watcher all md5\nhost all all all reject\n`);
      expect(await watch(server)(), rule).toMatch(expected);
    }
  });
});
