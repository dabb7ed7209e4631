import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { Redis } from 'ioredis';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Simulation } from '../../search/simulate-program.ts';
import { connectTo, withCluster } from '../../testing/clusters.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());

const act = (sim: Simulation, name: string, node: string, options = {}): (() => void) =>
  sim.begin({ fault: 'action', name, node, options });
const connectRedis = (url: string): Redis => new Redis(url).on('error', () => undefined);
const errorOf = (reply: Promise<unknown>): Promise<unknown> => reply.catch((error) => error.message.split(' ')[0]);
const TIMES = { detectMs: 1000, endpointMs: 5000, rejoinMs: 2000 };
const COUNT = 'SELECT count(*)::int FROM t';

describe('PostgreSQL', () => {
  it('a replica is read-only, and stale while its stream stalls or its replay is paused', async () => {
    const seen = await withCluster({ replicas: { postgres: 1 } }, async (sim, { sql }) => {
      await sql('CREATE TABLE t (id int)');
      await sim.sleep(100);
      const replica = await connectTo(sim.url('postgres-replica'));
      const answers = [await replica('INSERT INTO t VALUES (0)')];
      for (const lag of ['replica-lag', 'replay-lag']) {
        const end = act(sim, lag, 'postgres');
        await sim.sleep(10);
        await sql('INSERT INTO t VALUES (1)');
        await sim.sleep(5000);
        answers.push([await replica(COUNT), await replica('SELECT pg_last_wal_receive_lsn() > pg_last_wal_replay_lsn()')]);
        end();
        await sim.sleep(1500);
      }
      return [...answers, await replica(COUNT)];
    });
    expect(seen).toEqual(['25006', [0, false], [1, true], 2]);
  });

  it.each([
    ['NOTIFY a', []],
    ['SET synchronous_commit = off; INSERT INTO t VALUES (1)', [['postgres-1', 3]]],
  ])('a replica need not catch up with commits that the primary lost in a crash: %s', async (statement, crashes) => {
    const seen = await withCluster({ replicas: { postgres: 1 }, seeds: 1 }, async (sim, { sql, failovers = [] }) => {
      await sql('CREATE TABLE t (id int)');
      await sim.sleep(50);
      for (let i = 0; i < 3; i++) await sql(statement);
      sim.kill('postgres-1');
      await sim.sleep(100);
      sim.start('postgres-1');
      await sim.sleep(5000);
      act(sim, 'switchover', 'postgres', TIMES);
      await sim.sleep(7000);
      return { rows: await sql('SELECT id FROM t'), lost: failovers.map(({ to, lostWrites }) => [to, lostWrites]) };
    });
    expect(seen).toEqual({ rows: [], lost: [...crashes, ['postgres-2', 0]] });
  });

  it('a fail-over loses what no replica has, and the endpoint leads to the old primary until it moves', async () => {
    const seen = await withCluster({ replicas: { postgres: 2 } }, async (sim, { sql, failovers = [] }) => {
      await sql('CREATE TABLE t (id int)');
      await sim.sleep(100);
      act(sim, 'replica-lag', 'postgres-2');
      await sim.sleep(10);
      await sql('INSERT INTO t VALUES (1)');
      await sim.sleep(100);
      const endLag = act(sim, 'replica-lag', 'postgres-3');
      await sim.sleep(10);
      for (const statement of [
        'INSERT INTO t VALUES (2)',
        'BEGIN',
        'INSERT INTO t VALUES (3)',
        'ROLLBACK',
        COUNT,
        'DELETE FROM t WHERE id = 1',
      ])
        await sql(statement);
      act(sim, 'failover', 'postgres', TIMES);
      await sim.sleep(4000);
      endLag();
      const early = await connectTo(sim.url('postgres'));
      await sim.sleep(4000);
      await sql('INSERT INTO t VALUES (4)');
      await sim.sleep(100);
      return [failovers, await early('INSERT INTO t VALUES (5)'), await early('SELECT array_agg(id ORDER BY id) FROM t')];
    });
    const failover = { database: 'postgres', kind: 'failover', from: 'postgres-1', to: 'postgres-3', lostWrites: 2 };
    expect(seen).toEqual([[expect.objectContaining(failover)], '25006', [1, 4]]);
  });

  it.each([
    [false, 'ok', 1],
    [true, 'connection lost', 0],
  ])('in a split brain with synchronous: %s, a commit on the old primary gets "%s"', async (synchronous, answer, lostWrites) => {
    const seen = await withCluster({ replicas: { postgres: { synchronous } } }, async (sim, { sql, failovers = [] }) => {
      await sql('CREATE TABLE t (id int)');
      const old = await connectTo(sim.url('postgres'));
      await sim.sleep(100);
      act(sim, 'split-brain', 'postgres', TIMES);
      await sim.sleep(2000);
      const outcome = await old('INSERT INTO t VALUES (1)');
      await sim.sleep(6000);
      return [String(outcome).replace('ECONNRESET', 'connection lost'), failovers[0]?.lostWrites, await sql(COUNT)];
    });
    expect(seen).toEqual([answer, lostWrites, [{ count: 0 }]]);
  });

  it('a commit that the replica had received and not applied is not lost', async () => {
    const servers = { postgres: { settings: { recovery_min_apply_delay: '5s' } } };
    const seen = await withCluster({ replicas: { postgres: { synchronous: true } }, servers }, async (sim, { sql, failovers = [] }) => {
      await sql('CREATE TABLE t AS SELECT 1');
      act(sim, 'failover', 'postgres', TIMES);
      await sim.sleep(7000);
      return [failovers[0]?.lostWrites, await sql(COUNT)];
    });
    expect(seen).toEqual([0, [{ count: 1 }]]);
  });

  it('a server has the settings and the databases of `servers`, and so has its replica', async () => {
    const servers = { postgres: { settings: { default_transaction_isolation: 'repeatable read' }, databases: ['shop', 'billing'] } };
    const seen = await withCluster({ replicas: { postgres: 1 }, servers }, async (sim, { sql }) => {
      const replica = await connectTo(sim.url('postgres-replica'));
      const name = 'SELECT current_database() AS name';
      return [
        await sql(name),
        await sql(name, [], { database: 'billing' }),
        await replica(name),
        await replica('SHOW transaction_isolation'),
      ];
    });
    expect(seen).toEqual([[{ name: 'shop' }], [{ name: 'billing' }], 'shop', 'repeatable read']);
  });
});

describe('Redis', () => {
  it('a switchover loses nothing, and leaves old connections on a read-only replica', async () => {
    const seen = await withCluster({ replicas: { redis: 1 } }, async (sim, { redis, failovers = [] }) => {
      const old = connectRedis(sim.url('redis'));
      await old.set('a', '1');
      act(sim, 'switchover', 'redis', TIMES);
      await sim.sleep(6000);
      await redis('SET', 'b', '2');
      await sim.sleep(100);
      return [failovers.map(({ to, lostWrites }) => [to, lostWrites]), await errorOf(old.set('c', '3')), await old.mget('a', 'b')];
    });
    expect(seen).toEqual([[['redis-2', 0]], 'READONLY', ['1', '2']]);
  });

  it('after a restart of the primary, the replica with its latest writes is promoted, and a write that no replica has is lost', async () => {
    const seen = await withCluster({ replicas: { redis: 2 } }, async (sim, { redis, failovers = [] }) => {
      for (let i = 0; i < 5; i++) await redis('SET', 'long', 'x'.repeat(100));
      await sim.sleep(100);
      act(sim, 'replica-lag', 'redis-2');
      sim.kill('redis-1');
      await sim.sleep(100);
      sim.start('redis-1');
      await sim.sleep(3000);
      await redis('SET', 'kept', 1);
      await sim.sleep(100);
      act(sim, 'replica-lag', 'redis-3');
      await sim.sleep(10);
      await redis('SET', 'lost', 1);
      act(sim, 'failover', 'redis', TIMES);
      await sim.sleep(7000);
      return [failovers.map(({ to, lostWrites }) => [to, lostWrites]), await redis('MGET', 'kept', 'lost')];
    });
    expect(seen).toEqual([[['redis-3', 1]], ['1', null]]);
  });

  it('real Sentinels promote the replica, and tell clients where the primary is', async () => {
    const seen = await withCluster({ replicas: { redis: { sentinels: 3 } } }, async (sim, { failovers = [] }) => {
      const sentinels = [1, 2, 3].map((n) => ({ host: `redis-sentinel-${n}`, port: 26_379 }));
      const client = new Redis({ sentinels, name: 'mymaster', maxRetriesPerRequest: null }).on('error', () => undefined);
      await client.set('kept', '1');
      await sim.sleep(100);
      const endLag = act(sim, 'replica-lag', 'redis');
      await sim.sleep(10);
      await client.set('lost', '1');
      await client.set('lost', '2', 'NX');
      sim.kill('redis-1');
      endLag();
      await sim.sleep(100);
      const values = await client.mget('kept', 'lost');
      while (failovers.length === 0) await sim.sleep(100);
      return [values, failovers.map(({ kind, to, lostWrites }) => [kind, to, lostWrites])];
    });
    expect(seen).toEqual([['1', null], [['failover', 'redis-2', 1]]]);
  });
});

describe('a server of a cluster reaches nothing else', () => {
  it('not a real port', async () => {
    let connections = 0;
    const real = createServer(() => connections++).listen(0, '127.0.0.1');
    onTestFinished(() => void real.close());
    await once(real, 'listening');
    const { port } = real.address() as AddressInfo;
    const dblink = `CREATE EXTENSION dblink; SELECT dblink_connect('hostaddr=127.0.0.1 port=${port}')`;
    const refusal = { code: 'LC_NOT_SIMULATED', message: expect.stringContaining('uses a connection to another server') };
    await expect(withCluster({ replicas: { postgres: 1 } }, (_, { sql }) => sql(dblink))).rejects.toMatchObject(refusal);
    await expect(withCluster({ replicas: { redis: 1 } }, (_, { redis }) => redis('REPLICAOF', '127.0.0.1', port))).rejects.toMatchObject(
      refusal,
    );
    expect(connections).toBe(0);
  });

  it('not a host name', async () => {
    const run = withCluster({ replicas: { redis: 1 } }, (_, { redis }) => redis('REPLICAOF', 'nowhere.invalid', 1));
    await expect(run).rejects.toMatchObject({ code: 'LC_NOT_SIMULATED' });
  });
});

it.each([
  [
    'postgres',
    { max_conections: 20 },
    /does not start \(.*unrecognized configuration parameter "max_conections"\): correct its `settings`/,
  ],
  ['redis', { 'maxmemory-policy': 'never' }, /does not start \('maxmemory-policy "never"': .*\): correct its `settings`/],
])('a setting that %s refuses is named', async (database, settings, message) => {
  const run = withCluster({ servers: { [database]: { settings } } }, (sim) => sim.sleep(1));
  await expect(run).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringMatching(message) });
});

it('a replica starts with a lower `max_connections` than the default, also without a `setup`', async () => {
  const servers = { postgres: { settings: { max_connections: 20 } } };
  const seen = await withCluster({ replicas: { postgres: 1 }, servers }, async (sim) =>
    (await connectTo(sim.url('postgres-replica')))('SHOW max_connections'),
  );
  expect(seen).toBe('20');
});

it('settings under which the primary refuses its replicas are named, with its reason', async () => {
  const run = withCluster({ replicas: { postgres: 1 }, servers: { postgres: { settings: { max_wal_senders: 0 } } } }, (sim) =>
    sim.sleep(1),
  );
  const message =
    /^the replicas of postgres cannot follow their primary, which refuses postgres-2 \(.*exceeds "?max_wal_senders.*\): correct/;
  await expect(run).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringMatching(message) });
});

it('a setup can write to a Redis that demands replicas', async () => {
  const servers = { redis: { settings: { 'min-replicas-to-write': 1 } } };
  const setup = () => connectRedis('redis://redis').set('seeded', 'yes');
  const seen = await withCluster({ replicas: { redis: 1 }, servers, setup }, async (_, { redis }) => [
    await redis('GET', 'seeded'),
    await redis('CONFIG', 'GET', 'min-replicas-to-write'),
  ]);
  expect(seen).toEqual(['yes', ['min-replicas-to-write', '1']]);
});
