/** A seed gives the same bytes in every process, whatever ran before it. A run's hash covers each byte that was sent, and its time. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { EXAMPLE_SEEDS } from '../../../../../test/support/level.ts';
import { createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

/** Every fourth seed crashes the database and acknowledges little, so a short range ends just before such a seed. */
const SEEDS = Math.max(27, EXAMPLE_SEEDS);
const address = (file: string): string => JSON.stringify(new URL(file, import.meta.url).href);

/** It asks both servers for all that could differ between two runs. */
const SERVICE = `import { createServer } from 'node:http';
import { connect } from 'node:net';
import pg from '${import.meta.resolve('pg')}';
const ignore = () => undefined;
const pool = new pg.Pool({ connectionString: 'postgres://postgres@postgres/postgres', max: 2 });
pool.on('error', ignore).on('connect', (client) => client.on('error', ignore));
const redis = connect(6379, 'redis').on('error', ignore).resume();
const server = createServer(async (request, response) => {
  const key = Math.random();
  redis.write(['SADD s a' + key + ' b' + key, 'SPOP s', 'XADD x * k v', 'SET ' + key + ' 1 PX 50', 'RANDOMKEY', 'TIME', 'INFO', ''].join('\\r\\n'));
  const change = 'UPDATE t SET v = random() WHERE k = ' + Math.floor(2 * key) + ' RETURNING ctid, xmin, v, clock_timestamp(), gen_random_uuid()';
  await pool.query(change + ', pg_backend_pid(), pg_current_wal_lsn(); SELECT pg_sleep(0.005); NOTIFY c').catch(ignore);
  response.end();
}).listen(process.env.PORT);
process.on('SIGTERM', () => server.close(() => pool.end().then(() => process.exit(0))));`;

const RUNS = `import { simulate } from ${address('../../../../simulator/index.ts')};
import { drawProgramPlan, inTurn, simulatedProgram } from ${address('../../index.ts')};
const ask = async (url) => void (await (await fetch(url)).text());
const definition = { entry: './service.mjs', setup: './schema.sql', databases: ['postgres', 'redis'], engine: 'real', model: 'kv', write: ask, read: ask };
const { subject } = simulatedProgram(definition, 'runs.mjs', new URL(import.meta.url));
const hashes = {};
for (const seed of process.argv.slice(2).map(Number)) {
  const plan = drawProgramPlan(subject, seed, 2, ['partition', 'pause', 'kill']);
  const crash = seed % 4 === 0 ? [{ fault: 'kill', node: 'postgres', atMs: 150, forMs: 20 }] : [];
  const short = { ...plan, durationMs: 600, workload: { ...plan.workload, readPpm: 0, thinkMaxUs: 100_000 } };
  const faults = crash.length > 0 ? crash : plan.faults.filter(({ atMs }) => atMs < 500);
  const { hash, acknowledged } = await inTurn(() => simulate(subject, { ...short, faults }));
  hashes[seed] = { hash, acknowledged };
}
console.log(JSON.stringify(hashes));`;

const DEFAULT_RUNS = `import { simulate } from ${address('../../../../simulator/index.ts')};
import { defaultFaults } from ${address('../../../definition/index.ts')};
import { inTurn, searchedProgram } from ${address('../../index.ts')};
const definition = { services: { api: { entry: './service.mjs', nodes: 2 } }, setup: './schema.sql', databases: ['postgres', 'redis'], engine: 'real',
  operations: { ask: ({ url }) => fetch(url) }, check: ({ sql }) => sql('SELECT xmin, * FROM t'), settleMs: 0 };
const { subject, plan } = searchedProgram(definition, 'runs.mjs', new URL(import.meta.url));
const hashes = {};
for (const seed of process.argv.slice(2).map(Number)) {
  const { hash, acknowledged } = await inTurn(() => simulate(subject, plan(seed, 2, defaultFaults)));
  hashes[seed] = { hash, acknowledged };
}
console.log(JSON.stringify(hashes));`;

type Runs = { readonly [seed: string]: { readonly hash: string; readonly acknowledged: number } };

it.for([
  ['partitions and crashes', RUNS],
  ['the default faults', DEFAULT_RUNS],
] as const)(
  `${SEEDS} seeds with %s are equal in three processes, one of which runs them backwards`,
  { timeout: 1_800_000 },
  async ([, runs]) => {
    writeFileSync(new URL('service.mjs', folder), SERVICE);
    writeFileSync(new URL('schema.sql', folder), 'CREATE TABLE t AS SELECT generate_series(0, 1) AS k, random() AS v');
    writeFileSync(new URL('runs.mjs', folder), runs);
    const seeds = Array.from({ length: SEEDS }, (_, i) => String(i + 1));
    const run = async (order: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Runs> => {
      const args = [fileURLToPath(new URL('runs.mjs', folder)), ...order];
      return JSON.parse((await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env } })).stdout);
    };
    const first = await run(seeds);
    expect(new Set(Object.values(first).map(({ hash }) => hash)).size).toBe(SEEDS);
    expect(Object.values(first).filter(({ acknowledged }) => acknowledged > 5).length).toBeGreaterThan(0.8 * SEEDS);
    expect(await run(seeds.toReversed())).toEqual(first);
    // With a cluster from another initdb, as on another machine.
    expect(await run(seeds, { XDG_CACHE_HOME: fileURLToPath(new URL('cache', folder)) })).toEqual(first);
  },
);
