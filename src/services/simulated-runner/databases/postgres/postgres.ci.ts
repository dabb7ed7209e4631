import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { connectPostgres, selectOne, withServer } from '../../testing/real-servers.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());
afterEach(() => void vi.unstubAllEnvs());

const codeOf = (query: Promise<unknown>): Promise<string> =>
  query.then(
    () => 'ok',
    (error: { readonly code: string }) => error.code,
  );

describe('the real PostgreSQL in the simulator', () => {
  it.each([
    ['read committed', 'ok'],
    ['repeatable read', '40001'],
  ])('treats a lost update as its isolation level says: %s', async (level, code) => {
    const seen = await withServer('postgres', async () => {
      const [a, b] = [await connectPostgres(), await connectPostgres()];
      await a.query('create table account as select 0 as balance');
      for (const client of [a, b]) await client.query(`begin isolation level ${level}; select * from account`);
      await a.query('update account set balance = 1; commit');
      return codeOf(b.query('update account set balance = 1; commit'));
    });
    expect(seen).toBe(code);
  });

  it('detects a deadlock, and ends a statement, after timeouts in simulated time', async () => {
    const seen = await withServer('postgres', async () => {
      const [a, b] = [await connectPostgres(), await connectPostgres()];
      await a.query('begin; select pg_advisory_xact_lock(1)');
      await b.query('begin; select pg_advisory_xact_lock(2)');
      const startMs = Date.now();
      const codes = await Promise.all([a, b].map((client, i) => codeOf(client.query(`select pg_advisory_xact_lock(${2 - i})`))));
      const deadlockMs = Date.now();
      await a.query("rollback; set statement_timeout = '2min'");
      codes.sort().push(await codeOf(a.query('select pg_sleep(3600)')));
      return { codes, seconds: [deadlockMs - startMs, Date.now() - deadlockMs].map((ms) => Math.round(ms / 1000)) };
    });
    expect(seen).toEqual({ codes: ['40P01', 'ok', '57014'], seconds: [1, 120] });
  });

  it('delivers a notification, and frees the lock of a connection that closes', async () => {
    const payload = await withServer('postgres', async () => {
      const [a, b] = [await connectPostgres(), await connectPostgres()];
      await a.query('listen jobs');
      const heard = new Promise((resolve) => a.on('notification', (message) => resolve(message.payload)));
      await b.query("select pg_advisory_lock(1); notify jobs, 'new'");
      await Promise.all([a.query('select pg_advisory_lock(1)'), b.end()]);
      return heard;
    });
    expect(payload).toBe('new');
  });

  it('recovers what was committed after a kill, and begins the next seed empty', async () => {
    const scenario: Parameters<typeof withServer>[1] = async (sim) => {
      const before = await connectPostgres();
      await before.query('create table t as select 1 as n; create unlogged table u as select 1');
      await before.query('begin; insert into t values (2)');
      sim.kill('postgres');
      await sim.sleep(100);
      sim.start('postgres');
      await sim.sleep(1000);
      const after = await connectPostgres();
      return [await selectOne(after, 'select array_agg(n) from t'), await selectOne(after, 'select count(*) from u')];
    };
    // Only a recovery from a crash empties an unlogged table.
    expect(await withServer('postgres', scenario, { seeds: 2 })).toEqual([[1], '0']);
  });

  it('takes time, pids and the randomness of extensions from the seed', async () => {
    const drawn = (seed: number): Promise<unknown> => {
      const values = 'random(), gen_random_uuid(), uuid_generate_v4(), uuid_generate_v1(), gen_random_bytes(8)';
      const scenario = async (): Promise<unknown> => {
        const client = await connectPostgres();
        await client.query('create extension "uuid-ossp"; create extension pgcrypto');
        return selectOne(client, `select json_build_array(${values}, clock_timestamp(), pg_backend_pid())`);
      };
      return withServer('postgres', scenario, { seed });
    };
    const [first, other, again] = [await drawn(1), await drawn(2), await drawn(1)] as [unknown[], unknown[], unknown[]];
    expect(again).toEqual(first);
    expect(first[5]).toMatch(/^2030-01-01T/);
    for (let i = 0; i < 5; i++) expect(other[i]).not.toEqual(first[i]);
  });

  it('passes on values that are larger than a socket, also while the server does not read', async () => {
    const lengths = await withServer('postgres', async () => {
      const client = await connectPostgres();
      const { rows } = await client.query('select pg_sleep(0.1), $1::text as large', ['x'.repeat(2_000_000)]);
      return rows.map(({ large }) => large.length);
    });
    expect(lengths).toEqual([2_000_000]);
  });

  it('builds an index with parallel workers, for which the leader spins until they have started', async () => {
    vi.stubEnv('LIGHTCONE_STUCK_SECONDS', '3');
    const scenario = async (): Promise<string[]> => {
      const notices: string[] = [];
      const client = (await connectPostgres()).on('notice', ({ message = '' }) => notices.push(message));
      await client.query('create table t with (parallel_workers = 2) as select generate_series(1, 100) as n');
      await client.query('set client_min_messages = debug1; create index on t (n)');
      return notices;
    };
    expect(await withServer('postgres', scenario, { seeds: 4 })).toContainEqual(expect.stringContaining('2 parallel workers'));
  });

  it('cannot start a program, even if the service ignores the error', async () => {
    const file = join(tmpdir(), `lightcone-started-${process.pid}`);
    const run = withServer('postgres', async () => codeOf((await connectPostgres()).query(`copy (select 1) to program 'touch ${file}'`)));
    await expect(run).rejects.toMatchObject({ code: 'LC_NOT_SIMULATED', message: expect.stringMatching(/another program.*copy \(select/) });
    expect(existsSync(file)).toBe(false);
  });

  it('cannot connect to a server, not even to itself', async () => {
    const sql = "create extension dblink; select dblink_connect('host=/proc/self/cwd user=postgres')";
    await expect(withServer('postgres', async () => codeOf((await connectPostgres()).query(sql)))).rejects.toThrow(
      /^PostgreSQL \S+ uses a connection to another server, which is not simulated/,
    );
  });

  it('gives up on an endless statement, and serves the next run', async () => {
    vi.stubEnv('LIGHTCONE_STUCK_SECONDS', '0.3');
    const endless = withServer('postgres', async () => (await connectPostgres()).query('do $$ begin loop end loop; end $$'), { seed: 7 });
    await expect(endless).rejects.toMatchObject({
      code: 'LC_STUCK',
      message: expect.stringMatching(/in seed 7, so the verdict is unknown.*loop end loop/),
    });
    vi.unstubAllEnvs();
    expect(await withServer('postgres', async () => selectOne(await connectPostgres(), 'select 1'))).toBe(1);
  });

  it('is named with its version when a scenario passes', async () => {
    const write = vi.spyOn(console, 'info').mockImplementation(() => undefined);
    await withServer('postgres', async () => undefined, { seeds: 2 });
    expect(write.mock.calls).toEqual([[expect.stringMatching(/^Lightcone: 2 seeds passed on PostgreSQL \d+\S*$/)]]);
    write.mockRestore();
  });

  it('is named with its version when a scenario fails', async () => {
    await expect(withServer('postgres', () => Promise.reject(new Error('no')))).rejects.toThrow(/Node\.js \S+, PostgreSQL \d+\S*; again/);
  });
});
