/** With replicas too, a seed gives the same run in every process. `LIGHTCONE_POSTGRES` and `LIGHTCONE_REDIS` choose other servers. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { EXAMPLE_SEEDS } from '../../../../../test/support/level.ts';
import { createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

const address = (file: string): string => JSON.stringify(new URL(file, import.meta.url).href);

/** It asks the primaries and the replicas for all that could differ between two runs. */
const SERVICE = `import { createServer } from 'node:http';
import Redis from '${import.meta.resolve('ioredis')}';
import pg from '${import.meta.resolve('pg')}';
const { DATABASE_URL, DATABASE_REPLICA_URL, REDIS_URL, REDIS_REPLICA_URL } = process.env;
const ignore = () => undefined;
const [db, dbReplica] = [DATABASE_URL, DATABASE_REPLICA_URL].map((connectionString) =>
  new pg.Pool({ connectionString, max: 2 }).on('error', ignore).on('connect', (client) => client.on('error', ignore)));
const [redis, redisReplica] = [REDIS_URL, REDIS_REPLICA_URL].map((url) => new Redis(url).on('error', ignore));
createServer(async (request, response) => {
  const key = Math.random();
  redis.pipeline().sadd('s', 'a' + key, 'b' + key).spop('s').xadd('x', '*', 'k', 'v').set(key, 1, 'PX', 50).info().exec().catch(ignore);
  redisReplica.pipeline().smembers('s').xrevrange('x', '+', '-', 'COUNT', 1).role().info().exec().catch(ignore);
  const change = 'UPDATE t SET v = random() WHERE k = ' + Math.floor(2 * key) + ' RETURNING ctid, xmin, v, clock_timestamp(), pg_current_wal_lsn()';
  await db.query(change).catch(ignore);
  await dbReplica.query('SELECT ctid, xmin, *, pg_last_wal_replay_lsn(), pg_last_xact_replay_timestamp(), pg_backend_pid() FROM t').catch(ignore);
  response.end();
}).listen(process.env.PORT);`;

const RUNS = `import { simulate } from ${address('../../../../simulator/index.ts')};
import { defaultFaults } from ${address('../../../definition/index.ts')};
import { inTurn, searchedProgram } from ${address('../../index.ts')};
const [replicas, ...seeds] = process.argv.slice(2).map((text) => JSON.parse(text));
const definition = { services: { api: { entry: './service.mjs' } }, setup: './schema.sql', databases: ['postgres', 'redis'], replicas,
  engine: 'real', operations: { ask: ({ url }) => fetch(url) }, check: ({ sql }) => sql('SELECT xmin, * FROM t'), settleMs: 0 };
const { subject, plan } = searchedProgram(definition, 'runs.mjs', new URL(import.meta.url));
const runs = {};
for (const seed of seeds) {
  const { hash, verdict, coverage } = await inTurn(() => simulate(subject, plan(seed, 1, defaultFaults)));
  runs[seed] = { hash, verdict, failedOver: [...coverage.keys()].some((goal) => /^replicas .*failover/.test(goal)) };
}
console.log(JSON.stringify(runs));`;

type Runs = { readonly [seed: string]: { readonly hash: string; readonly verdict: string; readonly failedOver: boolean } };

it.for([
  [EXAMPLE_SEEDS, { postgres: 1, redis: 1 }],
  [12, { postgres: 2, redis: { count: 2, sentinels: 3 } }],
] as const)(
  '%i seeds with %j are equal in three processes, one of which runs them backwards',
  { timeout: 7_200_000 },
  async ([count, replicas]) => {
    writeFileSync(new URL('service.mjs', folder), SERVICE);
    writeFileSync(new URL('schema.sql', folder), 'CREATE TABLE t AS SELECT generate_series(0, 1) AS k, random() AS v');
    writeFileSync(new URL('runs.mjs', folder), RUNS);
    const seeds = Array.from({ length: count }, (_, i) => String(i + 1));
    const run = async (order: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Runs> => {
      const args = [fileURLToPath(new URL('runs.mjs', folder)), JSON.stringify(replicas), ...order];
      return JSON.parse((await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } })).stdout);
    };
    const first = await run(seeds);
    expect(Object.entries(first).filter(([, { verdict }]) => verdict !== 'pass')).toEqual([]);
    expect(new Set(Object.values(first).map(({ hash }) => hash)).size).toBe(count);
    expect(Object.values(first).filter(({ failedOver }) => failedOver).length).toBeGreaterThan(count / 5);
    // With a cluster from another initdb, as on another machine.
    expect(await run(seeds, { XDG_CACHE_HOME: fileURLToPath(new URL('cache', folder)) })).toEqual(first);
    expect(await run(seeds.toReversed())).toEqual(first);
  },
);
