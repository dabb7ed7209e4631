/** With MariaDB and MongoDB too, a seed gives the same bytes in every process. */
import { execFile, execFileSync, spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { EXAMPLE_SEEDS } from '../../../../../test/support/level.ts';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

const address = (file: string): string => JSON.stringify(new URL(file, import.meta.url).href);

/** Each asks its server for what could differ between two runs, and lets requests wait for each other. */
const CLIENTS = {
  mysql: `import mysql from '${import.meta.resolve('mysql2/promise')}';
const db = mysql.createPool({ uri: process.env.MYSQL_URL, multipleStatements: true, connectionLimit: 3 });
const ask = (key) => db.query(\`CREATE TABLE IF NOT EXISTS t (k int primary key, v double); CREATE TABLE IF NOT EXISTS log (id serial, v text);
  BEGIN; REPLACE t VALUES (?, rand()); INSERT log (v) VALUES (uuid()); REPLACE t VALUES (?, rand()); COMMIT;
  SELECT *, sysdate(6), connection_id(), uuid_short(), sleep(0.002) FROM t; SELECT * FROM log; SHOW PROCESSLIST\`, [key, 1 - key]);`,
  mongodb: `import { MongoClient, ObjectId } from '${import.meta.resolve('mongodb')}';
const client = new MongoClient(process.env.MONGODB_URL);
const t = client.db().collection('t');
async function ask(key) {
  await t.updateOne({ key }, [{ $set: { at: '$$NOW', time: '$$CLUSTER_TIME', v: { $rand: {} } } }], { upsert: true });
  await client.withSession((session) => session.withTransaction(() => t.updateMany({}, { $inc: { n: 1 } }, { session })));
  await t.aggregate([{ $group: { _id: '$_id', all: { $addToSet: '$v' } } }, { $sample: { size: 2 } }], { batchSize: 1 }).toArray();
  await client.db().listCollections().toArray();
}`,
};

const SERVER = `import { createServer } from 'node:http';
createServer((request, response) => ask(Math.floor(2 * Math.random())).catch(() => (response.statusCode = 500)).then(() => response.end()))
  .listen(process.env.PORT);`;

const RUNS = `import { simulate } from ${address('../../../../simulator/index.ts')};
import { defaultFaults } from ${address('../../../definition/index.ts')};
import { inTurn, searchedProgram } from ${address('../../index.ts')};
const [database, replicas, ...seeds] = process.argv.slice(2);
const definition = { services: { api: { entry: './service.mjs' } }, databases: [database], replicas: JSON.parse(replicas) ?? undefined,
  operations: { ask: ({ url }) => fetch(url) }, check() {}, settleMs: 0 };
const { subject, plan } = searchedProgram(definition, 'runs.mjs', new URL(import.meta.url));
const runs = {};
for (const seed of seeds) {
  const { hash, acknowledged } = await inTurn(() => simulate(subject, plan(Number(seed), 1, defaultFaults)));
  runs[seed] = { hash, acknowledged };
}
console.log(JSON.stringify(runs));`;

type Runs = { readonly [seed: string]: { readonly hash: string; readonly acknowledged: number } };

it('MongoDB gives the same bytes with another mount table and other process ids', ({ skip }) => {
  const [, { env, lacks }] = threadedServers;
  const namespaces = ['--pid', '--fork', '--mount-proc'];
  if (lacks !== null) skip(lacks);
  if (spawnSync('unshare', [...namespaces, 'true']).status !== 0) skip('this user cannot make namespaces');
  writeFileSync(new URL('service.mjs', folder), `${CLIENTS.mongodb}\n${SERVER}`);
  writeFileSync(new URL('runs.mjs', folder), RUNS);
  const command = [process.execPath, fileURLToPath(new URL('runs.mjs', folder)), 'mongodb', 'null', '26', '78'];
  const run = (options: readonly string[]): Runs =>
    JSON.parse(execFileSync('unshare', [...options, ...command], { env: { ...process.env, ...env }, encoding: 'utf8' }));
  const outside = run([]);
  expect(outside[26]?.acknowledged).toBeGreaterThan(2);
  expect(run(namespaces)).toEqual(outside);
});

it.for([
  ...threadedServers.map((server) => ({ ...server, count: EXAMPLE_SEEDS, replicas: null })),
  // The first twelve seeds have each kind of fault of replicas.
  { ...threadedServers[1], title: 'a replica set', count: Math.max(12, EXAMPLE_SEEDS / 10), replicas: { mongodb: 2 } },
])(
  '$count seeds on $title are equal in three processes: backwards, and beside two busy loops with new first files',
  { timeout: 7_200_000 },
  async ({ database, env, lacks, count, replicas }, { skip }) => {
    if (lacks !== null) skip(lacks);
    writeFileSync(new URL('service.mjs', folder), `${CLIENTS[database]}\n${SERVER}`);
    writeFileSync(new URL('runs.mjs', folder), RUNS);
    const seeds = Array.from({ length: count }, (_, i) => String(i + 1));
    const run = async (order: readonly string[], more: NodeJS.ProcessEnv = {}): Promise<Runs> => {
      const args = [fileURLToPath(new URL('runs.mjs', folder)), database, JSON.stringify(replicas), ...order];
      return JSON.parse((await promisify(execFile)(process.execPath, args, { env: { ...process.env, ...env, ...more } })).stdout);
    };
    const first = await run(seeds);
    expect(new Set(Object.values(first).map(({ hash }) => hash)).size).toBe(count);
    expect(Object.values(first).filter(({ acknowledged }) => acknowledged > 2).length).toBeGreaterThan(0.6 * count);
    expect(await run(seeds.toReversed())).toEqual(first);
    const loops = [1, 2].map(() => spawn('nice', [process.execPath, '-e', 'for (;;);'], { timeout: 7_200_000 }));
    onTestFinished(() => void loops.map((loop) => loop.kill()));
    expect(await run(seeds, { XDG_CACHE_HOME: fileURLToPath(new URL('cache', folder)) })).toEqual(first);
  },
);
