/** Pools of threads and child processes from npm run unchanged in the simulator. The test installs these packages. */
import { expect, it } from 'vitest';
import { installProject, simulateIn } from '../../../../../test/support/npm-project.ts';

const SQUARE =
  "async (n) => { await new Promise((done) => setTimeout(done, 5)); if (n < 0) throw new RangeError('negative'); return n * n; }";
const TASK = "const task = new URL('./task.js', import.meta.url);";

const piscina = {
  name: 'piscina',
  task: `export default ${SQUARE};`,
  pool: `import Piscina from 'piscina';
    const pool = new Piscina({ filename: task.href, maxThreads: 3, idleTimeout: 100 });
    const square = async (n) => {
      await assert.rejects(pool.run(n, { signal: AbortSignal.timeout(2) }), { name: 'AbortError' });
      return pool.run(n);
    };`,
};

/** Each defines `square`, which runs in a thread. */
const pools = [
  { ...piscina, version: '5.4.0' },
  { ...piscina, version: '4.9.4' },
  {
    name: 'tinypool',
    version: '2.2.0',
    task: `export default ${SQUARE};`,
    pool: "import Tinypool from 'tinypool'; const pool = new Tinypool({ filename: task.href }); const square = (n) => pool.run(n);",
  },
  {
    name: 'workerpool',
    version: '10.0.3',
    task: `import workerpool from 'workerpool'; workerpool.worker({ square: ${SQUARE} });`,
    pool: `import workerpool from 'workerpool';
      const pool = workerpool.pool(task.pathname, { maxWorkers: 2 });
      const square = async (n) => pool.exec('square', [n]);`,
  },
  {
    name: 'poolifier',
    version: '5.3.2',
    task: `import { ThreadWorker } from 'poolifier'; export default new ThreadWorker(${SQUARE});`,
    pool: `import { DynamicThreadPool } from 'poolifier';
      const pool = new DynamicThreadPool(1, 3, task.pathname);
      const square = (n) => pool.execute(n);`,
  },
  {
    name: 'threads',
    version: '1.7.0',
    task: `import { expose } from 'threads/worker'; expose(${SQUARE});`,
    pool: `import { Pool, spawn, Worker } from 'threads';
      const pool = Pool(() => spawn(new Worker('./task.js')), 2);
      const square = async (n) => pool.queue((run) => run(n));`,
  },
  {
    name: 'comlink',
    version: '4.4.2',
    task: `import { parentPort } from 'node:worker_threads'; import { expose } from 'comlink'; import endpoint from 'comlink/dist/esm/node-adapter.mjs';
      expose(async (getNumber) => (${SQUARE})(await getNumber()), endpoint(parentPort));`,
    pool: `import { Worker } from 'node:worker_threads'; import { proxy, wrap } from 'comlink'; import endpoint from 'comlink/dist/esm/node-adapter.mjs';
      const remote = wrap(endpoint(new Worker(task)));
      const square = (n) => remote(proxy(() => n));`,
  },
  {
    name: 'bree',
    version: '9.2.9',
    task: `import { parentPort, workerData } from 'node:worker_threads'; parentPort.postMessage(await (${SQUARE})(workerData.n));`,
    pool: `import Bree from 'bree';
      const square = (n) => new Promise((resolve, reject) => new Bree({
        root: false, logger: false, jobs: [{ name: 'square', path: task.pathname, timeout: 10, worker: { workerData: { n } } }],
        workerMessageHandler: ({ message }) => resolve(message), errorHandler: reject,
      }).start());`,
  },
];

const serverWith = (pool: string): string => `import assert from 'node:assert/strict';
import { createServer } from 'node:http';
${TASK}
${pool}
createServer(async (request, response) => {
  await assert.rejects(square(-1), { message: 'negative' });
  response.end(String(await square(Number(request.url.slice(1)))));
}).listen(process.env.PORT);`;

const SQUARES = `import assert from 'node:assert/strict';
export default {
  entry: './server.js', nodes: 1, faults: ['kill', 'pause', 'delay'],
  operations: {
    async square({ url, round }) {
      return Number(await (await fetch(url + '/' + round, { method: 'POST' })).text()) - round * round;
    },
  },
  check: ({ history }) => assert.deepEqual([...new Set(history.filter(({ ok }) => ok).map(({ value }) => value))], [0]),
};`;

it.each(pools)('$name $version returns results and errors from its threads, under faults', ({ name, version, task, pool }) => {
  const folder = installProject({ [name]: version }, { 'server.js': serverWith(pool), 'task.js': task, 'program.mjs': SQUARES });
  const { out, err } = simulateIn(folder, './program.mjs', '--seeds', '5');
  expect(out, out + err).toMatch(/^PASS/m);
});

const queueServer = (useWorkerThreads: boolean): string => `import { createServer } from 'node:http';
import { Queue, Worker } from 'bullmq';
const connection = { host: 'redis' };
const queue = new Queue('totals', { connection, defaultJobOptions: { attempts: 20 } }).on('error', () => {});
const options = { connection, concurrency: 2, useWorkerThreads: ${useWorkerThreads}, lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 50 };
new Worker('totals', new URL('./processor.js', import.meta.url), options).on('error', () => {});
createServer((_, response) => queue.add('add', {}).then(({ id }) => response.end(id), () => response.writeHead(503).end())).listen(process.env.PORT);`;

/** The set is safe. The counter loses an update if two jobs overlap. */
const PROCESSOR = `import Redis from 'ioredis';
const redis = new Redis({ host: 'redis' }).on('error', () => {});
export default async (job) => {
  await job.updateProgress(50);
  const total = Number(await redis.get('total'));
  await new Promise((done) => setTimeout(done, 20));
  await redis.set('total', total + 1);
  return redis.sadd('done', job.id);
};`;

const queueProgram = (check: string): string => `export default {
  entry: './server.js', nodes: 1, databases: ['redis'], settleMs: 15_000, faults: ['kill', 'restart', 'pause', 'delay', 'reset'],
  operations: { add: ({ url }) => fetch(url, { method: 'POST' }) },
  async check({ redis, history }) { const added = history.filter(({ ok }) => ok); ${check} },
};`;

it.each([
  ['threads', true],
  ['child processes', false],
])('the sandboxed processors of BullMQ run in %s: no job is lost under faults, and a race of two jobs is found', (_, useWorkerThreads) => {
  const folder = installProject(
    { bullmq: '6.9.0', ioredis: '6.2.0' },
    {
      'server.js': queueServer(useWorkerThreads),
      'processor.js': PROCESSOR,
      'all-done.mjs': queueProgram(
        "const done = await redis('SMEMBERS', 'done'); return added.every(({ value }) => done.includes(String(value)));",
      ),
      'counted.mjs': queueProgram("return Number(await redis('GET', 'total')) === added.length;"),
    },
  );
  const allDone = simulateIn(folder, './all-done.mjs', '--seeds', '8');
  expect(allDone.out, allDone.out + allDone.err).toMatch(/^PASS/m);
  const counted = simulateIn(folder, './counted.mjs', '--seeds', '3', '--faults', 'none');
  expect(counted.out, counted.out + counted.err).toMatch(/The race: A and B each read .*total/);
});
