/** What threads do only in the simulator: races from the seed, refusals, TypeScript and addons. */
import { globSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { THREADS } from '../../testing/thread-cases.ts';
import { answersOf, createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

it('the seed decides how the messages of two threads interleave, and each port keeps its order', async () => {
  const start = `${THREADS} const workers = ['a', 'b'].map((workerData) =>
    start(() => parentPort.on('message', () => [1, 2, 3].forEach((n) => send(workerData + n))), { workerData }));`;
  const body = `const seen = [];
    for (const worker of workers) worker.on('message', (text) => seen.push(text)).postMessage(0);
    await sleep(20);
    return seen.join('');`;
  const orders = new Set<string>();
  for (let seed = 1; seed <= 12; seed++) orders.add(String(await answersOf(start, body, { seed })));
  expect(new Set([...orders].map((order) => order[0]))).toEqual(new Set(['a', 'b']));
  expect(new Set([...orders].map((order) => order.replace(/b\d/g, '')))).toEqual(new Set(['a1a2a3']));
});

const LOCKED = `const path = write('a.db', '');
  const open = (options) => new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path, options);
  const hold = () => { new (require('node:sqlite').DatabaseSync)(workerData).exec('BEGIN IMMEDIATE'); parentPort.ref(); send(1); };
  await once(start(hold, { workerData: path }), 'message');`;

it.each([
  [
    'n1/thread-1 uses a blocking wait on shared memory (Atomics.wait)',
    'await run(() => Atomics.wait(workerData.get(1), 0, 0, 60_000), { workerData: new Map([[1, new Int32Array(new SharedArrayBuffer(4))]]) })',
  ],
  [
    'n1 uses the transfer of a ReadableStream',
    'const stream = new ReadableStream(); new MessageChannel().port1.postMessage(stream, [stream])',
  ],
  ['n1 uses Worker.getHeapSnapshot', 'await start(() => {}).getHeapSnapshot()'],
  ['n1 uses moveMessagePortToContext', 'threads.moveMessagePortToContext(new MessageChannel().port1, {})'],
  ['n1/thread-1 uses the option --conditions', "await run(() => {}, { execArgv: ['--conditions=a'] })"],
  ['n1/thread-1 uses the address 127.0.0.9:1', "await run(() => require('node:net').connect(1, '127.0.0.9'))"],
  ['child processes and threads on one node', 'for (;;) start(() => {})'],
  [
    'n1 uses a blocking wait for a lock of SQLite that n1/thread-1 holds',
    `${LOCKED} open({ timeout: 5000 }).prepare('BEGIN IMMEDIATE').run()`,
  ],
])('is refused: %s', async (what, body) => {
  await expect(answersOf(THREADS, body)).rejects.toMatchObject({ code: 'LC_NOT_SIMULATED', message: expect.stringContaining(what) });
});

it("without a busy timeout, SQLite reports another thread's lock", async () => {
  expect(await answersOf(THREADS, `${LOCKED} open({}).exec('BEGIN IMMEDIATE')`)).toEqual(['ERR_SQLITE_ERROR']);
});

it('a synchronous sleep takes no real time', async () => {
  expect(await answersOf('', 'return Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_600_000)')).toEqual(['timed-out']);
});

it('a BroadcastChannel and a lock do not reach another node', async () => {
  const start = `${THREADS} const seen = [];
    new BroadcastChannel('a').onmessage = ({ data }) => seen.push(data);
    start(() => navigator.locks?.request('a', () => new Promise(() => new BroadcastChannel('a').postMessage(process.env.HOSTNAME))) ??
      new BroadcastChannel('a').postMessage(process.env.HOSTNAME));`;
  expect(await answersOf(start, 'return seen;', { nodes: 2 })).toEqual([['n1'], ['n2']]);
});

it('a thread has the time zone of its process', async () => {
  const body = `process.env.TZ = 'Asia/Tokyo'; return once(start(() => send(new Date().getHours()), { env: {} }), 'message');`;
  expect(await answersOf(THREADS, body)).toEqual([[9]]);
});

it.each(['typed.ts', 'typed.js'])('a TypeScript file of the project runs in a thread that names it %s', async (name) => {
  const source = "enum Size { Small = 3 }\nprocess.getBuiltinModule('worker_threads').parentPort!.postMessage(Size.Small);\nexport {};";
  writeFileSync(new URL('typed.ts', folder), source);
  expect(await answersOf(THREADS, `return once(new Worker(new URL('${name}', import.meta.url)), 'message');`)).toEqual([[3]]);
});

it('a native addon runs in a thread', async () => {
  const addons = globSync(fileURLToPath(new URL('../../../../../node_modules/@rolldown/binding-*/*.node', import.meta.url)));
  const body = `const workerData = ${JSON.stringify(addons.find((path) => !path.includes('musl')))};
    return once(start(() => send(require(workerData).parseSync('a.js', 'a').errors), { workerData }), 'message');`;
  expect(await answersOf(THREADS, body)).toEqual([[[]]]);
});
