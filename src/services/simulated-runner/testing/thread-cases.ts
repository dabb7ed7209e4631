/** For tests: small programs with threads and ports, whose output is the same on real Node.js and in the simulator. */

type Cases = { readonly [title: string]: string };

/** `start` runs a function in a thread, `watch` prints the events of a worker until its exit, and `attempt` prints a result or an error. */
export const THREADS = `import threads, { Worker, MessagePort, receiveMessageOnPort, SHARE_ENV } from 'node:worker_threads';
import { EventEmitter, once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
const log = (...values) => console.log(inspect(values, { depth: 5, breakLength: Infinity, compact: 9 }));
const describe = (error) => (error instanceof Error ? [error.name, error.code, error.message.split('\\n')[0]] : error);
const attempt = async (work) => { try { log(await work()); } catch (error) { log('thrown', describe(error)); } };
const OWN = "const threads = require('node:worker_threads'), { parentPort, workerData } = threads, send = (...args) => parentPort.postMessage(...args);";
const start = (work, options) => new Worker(OWN + '(' + work + ')()', { eval: true, ...options });
const watch = (worker) => new Promise((resolve) => worker
  .on('message', (value) => log('message', value))
  .on('error', (error) => log('error', describe(error)))
  .on('exit', (code) => resolve(log('exit', code))));
const run = (work, options) => watch(start(work, options));
const write = (name, text) => {
  const path = fs.mkdtempSync(os.tmpdir() + '/threads-') + '/' + name;
  process.on('exit', () => fs.rmSync(path.slice(0, -name.length), { recursive: true }));
  fs.writeFileSync(path, text);
  return path;
};
`;

const workers: Cases = {
  'a worker comes online, answers and exits': `
    process.on('worker', (worker) => log('worker', worker instanceof Worker, worker instanceof EventEmitter));
    const worker = start(() => parentPort.once('message', (value) => send([value, workerData, threads.isMainThread, threads.threadId > 0])), { workerData: new Map([[1, 2n]]) });
    worker.on('online', () => worker.postMessage(new Date(5)));
    await watch(worker);
    log(worker.threadId, worker.resourceLimits, await worker.terminate(), worker.postMessage(1), threads.isMainThread, threads.parentPort);`,
  'a thread has its own globals and modules, and the id of its process': `
    globalThis.counter = 1;
    await run(() => send([typeof counter, process.pid === workerData]), { workerData: process.pid });`,
  'a subclass of Worker keeps its fields and methods': `
    class Pooled extends Worker { #calls = 0; postMessage(value) { super.postMessage([++this.#calls, value]); } }
    const worker = new Pooled(OWN + "parentPort.once('message', send)", { eval: true });
    worker.postMessage('a');
    log(worker instanceof Pooled, worker instanceof Worker);
    await watch(worker);`,
  'the entry is a path, a URL or a data: URL': `
    const commonJs = write('a.cjs', OWN + 'send([require.main === module, process.argv.slice(2), process.argv[1] === __filename])');
    await watch(new Worker(commonJs, { argv: [1, 'b'] }));
    const source = "const { parentPort } = await import('node:worker_threads'); parentPort.postMessage(process.argv.length);";
    await watch(new Worker(new URL('file://' + write('b.mjs', source))));
    await watch(new Worker(new URL('data:text/javascript,' + encodeURIComponent(source))));
    await watch(new Worker('/no/such/file.js'));`,
  'evaluated code is a script or a module': `
    await run(() => send([__filename, __dirname, typeof module.exports, process.argv.slice(1)]), { argv: ['x'] });
    await run(async () => send(typeof (await import('node:path')).join));
    await watch(new Worker("import { parentPort } from 'node:worker_threads'; parentPort.postMessage(await 1)", { eval: true }));
    await watch(new Worker('const a = ;', { eval: true, execArgv: ['--input-type=commonjs'] }));`,
  'bad arguments of Worker are errors': `
    const code = (options) => ['', { eval: true, ...options }];
    for (const args of [[], [5], ['worker.js'], ['file:///a.js'], [new URL('https://example.test')], [new URL('file:///a'), { eval: true }],
      code({ argv: 'a' }), code({ execArgv: 'a' }), code({ env: 5 }), code({ name: 5 }), code({ workerData: Symbol('a') }),
      code({ execArgv: ['--no-such-option'] }), code({ execArgv: ['--title=a'] }), code({ execArgv: ['--max-old-space-size=100'] })])
      await attempt(() => new Worker(...args));
    await attempt(() => Worker('./a.js'));`,
  'the environment is copied, given or shared': `
    process.env.COLOR = 'red';
    const change = () => { send([process.env.COLOR, process.env.SIZE]); process.env.COLOR = 'blue'; };
    for (const env of [undefined, { SIZE: 5 }, SHARE_ENV]) { await run(change, { env }); log(process.env.COLOR); }
    await run(() => send(Object.keys(process.env)), { env: { A: 1 } });`,
  'execArgv has preloads': `
    const preload = write('preload.cjs', 'globalThis.preloaded = true');
    await run(() => send([preloaded, process.execArgv.length]), { execArgv: ['--require', preload] });`,
  'environment data is copied at the start of a thread': `
    threads.setEnvironmentData('a', { n: 1 });
    threads.setEnvironmentData('b', 2);
    threads.setEnvironmentData('b');
    const worker = start(() => send(['a', 'b', 'c'].map(threads.getEnvironmentData)));
    threads.setEnvironmentData('c', 3);
    await watch(worker);`,
  'a thread knows its name and limits': `
    const resourceLimits = { maxOldGenerationSizeMb: 64, maxYoungGenerationSizeMb: 8, codeRangeSizeMb: 16, stackSizeMb: 2 };
    await run(() => send([threads.threadName, threads.resourceLimits]), { name: ' resize ', resourceLimits });
    log(threads.resourceLimits, threads.threadName);`,
  'an uncaught error reaches the parent with its fields': `
    const worker = start(() => { throw Object.assign(new RangeError('too far', { cause: new Error('why') }), { code: 'FAR', extra: [1] }); });
    worker.on('error', (error) => log(error instanceof RangeError, error.extra, error.cause.message, error.stack.split('\\n').includes('RangeError: too far')));
    await watch(worker);
    await run(() => setTimeout(() => { throw { plain: 1 }; }));
    await run(() => { throw 5; });
    await run(async () => { await null; throw new TypeError('rejected'); });
    await run(() => { process.on('uncaughtException', ({ message }) => send(message)); setImmediate(() => { throw new Error('caught'); }); });`,
  'an error without a listener is uncaught in the parent': `
    process.on('uncaughtException', (error) => log('uncaught', describe(error)));
    start(() => { throw new Error('nobody listens'); });`,
  'process.exit ends only the thread': `
    await run(() => { process.on('exit', (code) => send(code)); setInterval(() => {}, 5); process.exit(7); send('too late'); });
    await run(() => { try { process.exit(2); } catch { send('caught'); } });
    await run(() => { process.exitCode = 3; process.once('beforeExit', () => setTimeout(send, 1, 'once more')); });
    await run(() => process.on('exit', () => { process.exitCode = 9; }));
    await watch(new Worker(new URL('data:text/javascript,await new Promise(() => {})'), { stderr: true }));`,
  'a thread cannot change its process': `
    await run(() => {
      for (const call of [() => process.chdir('/'), () => process.abort(), () => process.umask(0), () => process.setuid(1)])
        try { call(); } catch ({ code, message }) { send([code, message]); }
      send([typeof process.umask(), process.cwd() === workerData]);
    }, { workerData: process.cwd() });`,
  'a signal reaches only the main thread': `
    process.on('SIGUSR2', () => log('main'));
    const worker = start(() => { process.on('SIGUSR2', () => send('thread')); process.kill(process.pid, 'SIGUSR2'); setTimeout(() => {}, 100); });
    await watch(worker);`,
  'terminate ends a thread without its exit listeners': `
    const worker = start(() => { process.on('exit', () => send('exit listener')); setInterval(() => {}, 5); send('ready'); });
    await once(worker, 'message');
    const watched = watch(worker);
    log(await Promise.all([worker.terminate(), worker.terminate(), watched]));`,
  'a nested worker ends with its parent': `
    const { port1, port2 } = new MessageChannel();
    const worker = start(() => new threads.Worker("const port = require('node:worker_threads').workerData; port.on('message', () => {}).postMessage('inner')",
      { eval: true, workerData, transferList: [workerData] }), { workerData: port2, transferList: [port2] });
    log(await once(port1, 'message'));
    port1.ref();
    await Promise.all([once(port1, 'close'), worker.terminate()]);
    log('closed');`,
  'an unreferenced worker does not keep its process alive': `
    start(() => setInterval(() => {}, 5)).on('exit', () => log('never')).unref();
    const again = start(() => setTimeout(() => {}, 20)).on('exit', (code) => log('exit', code));
    again.unref();
    again.ref();`,
  'a listener for messages keeps the parent of an unreferenced worker alive': `
    const worker = start(() => { setTimeout(send, 20, 'late'); setInterval(() => {}, 5); });
    worker.unref();
    worker.once('message', log);`,
  'the parent can take the standard streams': `
    const worker = start(() => { console.error('%d errors', 0); process.stdin.on('data', (data) => process.stdout.write(String(data).toUpperCase())); },
      { stdin: true, stdout: true, stderr: true });
    worker.stdin.write('ab');
    worker.stdin.end('c');
    log(await Promise.all([worker.stdout, worker.stderr].map(async (stream) => (await stream.toArray()).join(''))));
    await run(async () => send(await process.stdin.toArray()));`,
  'the output of a thread goes where that of its process goes': `
    const worker = start(() => { console.log('%s', 'a', { b: 1 }); new threads.Worker('console.log("nested")', { eval: true }); });
    const seen = [];
    worker.stdout.on('data', (data) => seen.push(data));
    await once(worker.stdout, 'end');
    log(seen.join(''));`,
  'a thread forks a process, whose own threads have no channel to it': `
    const inner = "require('node:worker_threads').parentPort.postMessage([typeof process.send, process.connected])";
    const child = OWN + 'new threads.Worker(' + JSON.stringify(inner) + ", { eval: true }).on('message', (value) => process.send(value));";
    await run(() => require('node:child_process').fork(workerData).on('message', (value) => send([value, threads.isMainThread])), { workerData: write('child.cjs', child) });`,
  'messages have the async context of their worker': `
    const storage = new (await import('node:async_hooks')).AsyncLocalStorage();
    const worker = storage.run('creator', () => start(() => send(1)));
    for (const name of ['message', 'exit']) worker.on(name, () => log(name, storage.getStore()));`,
  'postMessageToThread reaches any thread': `
    process.removeAllListeners('warning');
    const worker = start(() => { parentPort.ref(); process.on('workerMessage', (value, source) => { if (value === 'fail') throw new Error(); send([value, source]); }); send('ready'); });
    await once(worker, 'message');
    const answer = once(worker, 'message');
    await attempt(() => threads.postMessageToThread(worker.threadId, 'hello'));
    log(await answer);
    for (const [id, value] of [[worker.threadId, 'fail'], [0, 1], [99, 1]]) await attempt(() => threads.postMessageToThread(id, value));
    await worker.terminate();`,
  'threads share the disk and open files': `
    const path = write('shared.txt', 'a');
    const fd = fs.openSync(path, 'a');
    await run(() => require('node:fs').writeSync(workerData, 'b'), { workerData: fd });
    log(fs.readFileSync(path, 'utf8'));`,
  'the callbacks of a thread run in that thread': `
    const server = (await import('node:net')).createServer((socket) => socket.end('hello')).listen(0, '127.0.0.1').unref();
    await once(server, 'listening');
    await run(async () => {
      const { promisify } = require('node:util');
      for (const work of [
        () => require('node:fs/promises').open(workerData.path, 'r+').then((file) => file.sync().then(() => file.close())),
        () => require('node:fs').createReadStream(workerData.path).toArray(),
        () => promisify(require('node:zlib').gzip)('a'),
        () => crypto.subtle.digest('SHA-256', new Uint8Array(1)),
        () => require('node:dns/promises').lookup('localhost'),
        () => require('node:net').connect(workerData.port, '127.0.0.1').toArray(),
      ]) await work().then(() => send(threads.isMainThread));
    }, { workerData: { path: write('a.txt', 'a'), port: server.address().port } });`,
  'a thread serves HTTP': `
    const worker = start(() => { const server = require('node:http').createServer((_, response) => response.end('from the thread')).listen(0, '127.0.0.1', () => send(server.address().port)); });
    const [port] = await once(worker, 'message');
    const get = async () => (await fetch('http://127.0.0.1:' + port, { headers: { connection: 'close' } })).text();
    await attempt(get);
    await worker.terminate();
    await attempt(get);`,
  'a thread has its own connection to SQLite': `
    process.removeAllListeners('warning');
    const path = write('a.db', '');
    const database = new (await import('node:sqlite')).DatabaseSync(path);
    database.exec('CREATE TABLE t (n); INSERT INTO t VALUES (1)');
    const insert = () => { const own = new (require('node:sqlite').DatabaseSync)(workerData); own.exec('BEGIN; INSERT INTO t VALUES (2); COMMIT; BEGIN; INSERT INTO t VALUES (3)'); };
    await run(insert, { workerData: path, stderr: true });
    database.exec('INSERT INTO t VALUES (4)');
    log(database.prepare('SELECT n FROM t').all().map(({ n }) => n));`,
};

const ports: Cases = {
  'ports have their classes': `
    const channel = new MessageChannel();
    const { port1 } = channel;
    log(channel instanceof MessageChannel, channel instanceof threads.MessageChannel, port1 instanceof MessagePort, port1 instanceof EventTarget, port1 instanceof EventEmitter);
    await attempt(() => new MessagePort());
    await attempt(() => MessageChannel());`,
  'a listener references a port': `
    const { port1 } = new MessageChannel();
    const states = [port1.hasRef()];
    for (const change of [() => port1.on('message', log), () => port1.unref(), () => port1.ref(), () => port1.off('message', log),
      () => { port1.onmessage = log; }, () => { port1.onmessage = null; }]) { change(); states.push(port1.hasRef()); }
    log(states.join());`,
  'messages wait for a listener, and close comes after them': `
    const { port1, port2 } = new MessageChannel();
    for (const n of [1, 2, 3]) port1.postMessage(n);
    port1.close(() => log('sender closed'));
    port1.postMessage(4);
    port2.on('close', () => log('receiver closed'));
    await sleep(20);
    log(receiveMessageOnPort(port2));
    port2.addEventListener('message', (event) => log(event.type, event.data, event.ports, event.target === port2, event instanceof MessageEvent));`,
  'a port that is closed gets no more messages': `
    const { port1, port2 } = new MessageChannel();
    port2.on('message', log).on('close', () => log('closed', port2.hasRef()));
    port1.postMessage(1);
    port2.close();`,
  'ports are transferred at any depth, with their waiting messages': `
    const [a, b] = [new MessageChannel(), new MessageChannel()];
    a.port1.postMessage('early');
    const worker = start(() => parentPort.addEventListener('message', ({ data, ports }) => {
      const port = data.list[0].get('port');
      port.once('message', (value) => ports[1].postMessage([value, port === ports[0], port === data.again, port instanceof MessagePort]));
    }, { once: true }));
    worker.postMessage({ list: [new Map([['port', a.port2]])], again: a.port2 }, [a.port2, b.port2]);
    log(await once(b.port1, 'message'));`,
  'two workers talk over a channel of their parent': `
    const { port1, port2 } = new MessageChannel();
    start(() => { for (let n = 0; n < 50; n++) workerData.postMessage(n); }, { workerData: port1, transferList: [port1] });
    await run(() => { const seen = []; workerData.on('message', (n) => seen.push(n)).on('close', () => send(seen.join())); }, { workerData: port2, transferList: [port2] });`,
  'a transferred port is closed for its sender': `
    const { port1, port2 } = new MessageChannel();
    port2.on('close', () => log('old port closed'));
    const { port } = structuredClone({ port: port2 }, { transfer: [port2] });
    port2.postMessage('lost');
    port.postMessage('kept');
    log(port === port2, receiveMessageOnPort(port1), receiveMessageOnPort(port1));
    await attempt(() => structuredClone(port2, { transfer: [port2] }));
    await sleep(10);`,
  'bad messages and transfer lists are errors': `
    const { port1, port2 } = new MessageChannel();
    const other = new MessageChannel().port1;
    const [buffer, marked] = [new ArrayBuffer(1), new ArrayBuffer(1)];
    threads.markAsUntransferable(marked);
    for (const args of [[], [Symbol('a')], [other], [1, [port1]], [1, [other, other]], [1, [buffer, buffer]], [1, [{}]], [1, [null]], [1, 5], [1, { transfer: 5 }],
      [marked, [marked]], [Symbol('b'), [other, buffer]]]) await attempt(() => port1.postMessage(...args));
    await attempt(() => receiveMessageOnPort({}));
    port1.postMessage(other, { transfer: new Set([other]) });
    log(buffer.byteLength, threads.isMarkedAsUntransferable(marked), receiveMessageOnPort(port2).message instanceof MessagePort);`,
  'an ArrayBuffer is moved, and a Buffer arrives as a Uint8Array': `
    const bytes = Uint8Array.of(1, 2);
    const worker = start(() => send([workerData, Buffer.alloc(1)]), { workerData: bytes, transferList: [bytes.buffer] });
    log(bytes.length);
    await watch(worker);`,
  'a BroadcastChannel reaches the other channels of its name in all threads': `
    const [channel, other] = [new BroadcastChannel('a'), new BroadcastChannel('b').unref()];
    other.onmessage = () => log('wrong channel');
    start(() => { const own = new BroadcastChannel('a'); own.onmessage = ({ data }) => { own.postMessage(data + 1); own.close(); }; send('ready'); })
      .on('message', () => channel.postMessage(1));
    const [{ data }] = await once(channel, 'message');
    channel.close();
    log(data, channel, channel.name, channel instanceof BroadcastChannel, channel instanceof EventTarget);
    await attempt(() => channel.postMessage(1));
    await attempt(() => other.postMessage());
    await attempt(() => new BroadcastChannel());`,
};

const sharedMemory: Cases = {
  'waitAsync ends when another thread notifies': `
    const cells = new Int32Array(new SharedArrayBuffer(8));
    const unrelated = Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(8)), 1, 0, 300).value;
    const waits = [1, 2].map(() => Atomics.waitAsync(cells, 1, 0).value);
    const alive = setInterval(() => {}, 50);
    await run(() => { Atomics.store(workerData, 1, 7); send([Atomics.notify(workerData, 0), Atomics.notify(workerData, 1, 1), Atomics.notify(workerData, 1)]); }, { workerData: cells });
    log(await Promise.all(waits), await unrelated, cells[1]);
    clearInterval(alive);`,
  'a wait that would not block returns at once': `
    const cells = new Int32Array(new SharedArrayBuffer(4));
    log(Atomics.wait(cells, 0, 1), Atomics.wait(cells, 0, 0, 0), Atomics.wait(cells, 0, 0, 2), Atomics.waitAsync(cells, 0, 1), Atomics.waitAsync(cells, 0, 0, 0));
    await attempt(() => Atomics.wait(new Int32Array(1), 0, 0));
    await attempt(() => Atomics.notify(cells, 1));
    await run(() => send(Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2)), { workerData: cells });`,
  'a message can be read as soon as its sender has signalled it': `
    const { port1, port2 } = new MessageChannel();
    const flag = new Int32Array(new SharedArrayBuffer(4));
    const signalled = Atomics.waitAsync(flag, 0, 0).value;
    start(() => { workerData.port.postMessage('result'); Atomics.notify(workerData.flag, 0); setTimeout(() => {}, 100); }, { workerData: { port: port2, flag }, transferList: [port2] });
    log(await signalled, receiveMessageOnPort(port1));`,
  'threads share locks, and the end of a thread releases its own': `
    if (threads.locks === undefined) process.exit();
    const { locks } = navigator;
    const worker = start(() => navigator.locks.request('a', () => new Promise(() => { parentPort.ref(); send('held'); })));
    await once(worker, 'message');
    log(await locks.request('a', { ifAvailable: true }, (lock) => lock));
    await attempt(() => locks.request('a', { signal: AbortSignal.timeout(5) }, log));
    await worker.terminate();
    log(await locks.request('a', { mode: 'shared' }, ({ name, mode }) => locks.request(name, { mode }, async () => (await locks.query()).held.length)));
    const victim = attempt(() => locks.request('b', () => new Promise(() => {})));
    await sleep(5);
    log(await Promise.all([victim, locks.request('b', { steal: true }, () => 'stolen')]));
    await attempt(() => locks.request('-a', log));`,
};

export const threadCases: Cases = { ...workers, ...ports, ...sharedMemory };
