import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { threadedServers } from '../../../test/support/threaded-servers.ts';
import { judgeRun, runOnSystem } from '../../clusters/suites/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import { clients, createFolder, folder, store } from '../simulated-runner/testing.ts';
import { programSystem } from './real-nodes.ts';

afterAll(createFolder());

const DRIVERS = {
  mysql: `import mysql from '${import.meta.resolve('mysql2/promise')}';
const pool = mysql.createPool(process.env.MYSQL_URL);
const put = (key, value) => pool.query('INSERT INTO notes VALUES (?, ?) ON DUPLICATE KEY UPDATE v = ?', [key, value, value]);
const get = async (key) => (await pool.query('SELECT v FROM notes WHERE k = ?', [key]))[0][0]?.v;`,
  mongodb: `import { MongoClient } from '${import.meta.resolve('mongodb')}';
const db = new MongoClient(process.env.MONGODB_URL).db();
const { me } = await db.command({ hello: 1 });
if (me !== new URL(process.env.MONGODB_URL).host) throw new Error('the driver is led past the link, to ' + me);
const notes = db.collection('notes');
const put = (_id, v) => notes.replaceOne({ _id }, { v }, { upsert: true });
const get = async (_id) => (await notes.findOne({ _id }))?.v;`,
};
const SERVER = store("if (request.method === 'PUT') await put(request.url, body); else return response.end(await get(request.url));");

it.for(threadedServers)('two nodes that share $title are linearizable', async ({ database, env, lacks }, { skip }) => {
  if (lacks !== null) skip(lacks);
  Object.assign(process.env, env);
  writeFileSync(new URL('server.mjs', folder), `${DRIVERS[database]}\n${SERVER}`);
  writeFileSync(new URL('schema.sql', folder), 'CREATE TABLE notes (k varchar(40) PRIMARY KEY, v text)');
  const definition = {
    ...clients,
    entry: 'server.mjs',
    nodes: 2,
    databases: [database],
    ...(database === 'mysql' && { setup: 'schema.sql' }),
  };
  const system = programSystem(definition, 'program.mjs', folder);
  const timed = system.scenarios.calm?.({ nodes: 2, durationMs: 240_000, seed: 1 }) as Scenario;
  const calm = { ...timed, workload: { ...timed.workload, operations: 150, timeoutMs: 30_000 } };
  const run = await runOnSystem(system, calm, { root: fileURLToPath(folder), signal: new AbortController().signal, settleMs: 0 });
  expect(judgeRun(run, calm, system, { rerun: '' }).verdict).toBe('pass');
});
