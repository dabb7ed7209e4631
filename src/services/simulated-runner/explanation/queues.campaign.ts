/** The jobs of real queues get their own letters. It installs the queues with npm. */
import { expect, it } from 'vitest';
import { installProject, simulateIn } from '../../../../test/support/npm-project.ts';

/** Each starts a worker that runs `add`, and defines `enqueue`. */
const queues = [
  {
    name: 'bullmq',
    version: '6.9.0',
    source: `import { Queue, Worker } from 'bullmq';
      const queue = new Queue('totals', { connection: redis });
      new Worker('totals', add, { connection: redis, concurrency: 5 });
      const enqueue = () => queue.add('add', {});`,
  },
  {
    name: 'bull',
    version: '4.16.5',
    source: `import Queue from 'bull';
      const queue = new Queue('totals', { redis });
      queue.process(5, add);
      const enqueue = () => queue.add({});`,
  },
  {
    name: 'bee-queue',
    version: '2.0.0',
    source: `import Queue from 'bee-queue';
      const queue = new Queue('totals', { redis });
      queue.process(5, add);
      const enqueue = () => queue.createJob({}).save();`,
  },
  {
    name: 'pg-boss',
    version: '10.4.2',
    source: `import Boss from 'pg-boss';
      const boss = await new Boss(connectionString).start();
      await boss.createQueue('totals');
      await boss.work('totals', { batchSize: 5, pollingIntervalSeconds: 0.5 }, (jobs) => Promise.all(jobs.map(add)));
      const enqueue = () => boss.send('totals', {});`,
  },
  {
    name: 'graphile-worker',
    version: '0.17.3',
    source: `import { run } from 'graphile-worker';
      const runner = await run({ connectionString, concurrency: 5, taskList: { add } });
      const enqueue = () => runner.addJob('add', {});`,
  },
];

const serverWith = (queue: string): string => `import { createServer } from 'node:http';
import pg from 'pg';
const connectionString = process.env.DATABASE_URL;
const redis = { host: 'redis' };
const pool = new pg.Pool({ connectionString });
async function add() {
  const { rows } = await pool.query('SELECT n FROM totals WHERE id = 1');
  await pool.query('SELECT pg_sleep(0.02)');
  await pool.query('UPDATE totals SET n = $1 WHERE id = 1', [rows[0].n + 1]);
}
${queue}
createServer((_, response) => enqueue().then(() => response.end())).listen(process.env.PORT);`;

const PROGRAM = `export default {
  entry: './server.js', nodes: 1, databases: ['postgres', 'redis'], setup: './schema.sql', settleMs: 2000,
  operations: { add: ({ url }) => fetch(url, { method: 'POST' }) },
  check: async ({ sql, history }) => (await sql('SELECT n FROM totals'))[0].n === history.length,
};`;

it.each(queues)('the explanation names the race between two jobs of one worker of $name', ({ name, version, source }) => {
  const folder = installProject(
    { [name]: version, pg: '8.23.1', ioredis: '6.2.0' },
    { 'server.js': serverWith(source), 'program.mjs': PROGRAM, 'schema.sql': 'CREATE TABLE totals AS SELECT 1 AS id, 0 AS n' },
  );
  const { out, err } = simulateIn(folder, './program.mjs', '--seeds', '3', '--faults', 'none');
  expect(out, err).toContain('The race: A and B each read totals (id = 1)');
  expect(out).toContain(`A: a job of ${name} on n1\n  B: a job of ${name} on n1`);
});
