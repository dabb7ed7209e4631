/** For tests: small programs with child processes, whose results are the same on real Node.js and in the simulator. */

type Cases = { readonly [title: string]: string };

const IMPORTS = `import child_process, { exec, execFile, fork, spawn } from 'node:child_process';
import cluster from 'node:cluster';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect, promisify } from 'node:util';`;

/**
 * A case is the body of an asynchronous function, and its result is what it passes to `log`. `script` writes a function to a file,
 * `watch` logs the events of a child until it is closed, and `attempt` logs a result or an error.
 */
export const CHILDREN = `${IMPORTS}
const logged = [];
const log = (...values) => void logged.push(inspect(values, { depth: 5, breakLength: Infinity, compact: 9 }));
const describe = (error) => [error.name, error.code, error.syscall?.split(' ')[0]];
const attempt = async (work) => { try { log(await work()); } catch (error) { log('thrown', describe(error)); } };
const folder = fs.realpathSync(fs.mkdtempSync(os.tmpdir() + '/children-'));
process.on('exit', () => fs.rmSync(folder, { recursive: true }));
const write = (name, content) => (fs.writeFileSync(folder + '/' + name, content), folder + '/' + name);
let scripts = 0;
const script = (work) => write('child' + ++scripts + '.mjs', ${JSON.stringify(IMPORTS)} + 'await (' + work + ')();');
const watch = (child) => new Promise((resolve) => child
  .on('message', (message) => log('message', message))
  .on('error', (error) => log('error', describe(error)))
  .on('exit', (code, signal) => log('exit', code, signal))
  .on('close', (code, signal) => resolve(log('close', code, signal))));
const run = (work, options) => watch(fork(script(work), { stdio: ['ignore', 'ignore', 'ignore', 'ipc'], ...options }));
const ready = async (work, options) => { const child = fork(script(work), options); await once(child, 'message'); return child; };
const output = (child) => Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
const get = async (port) => await text((await once(http.get({ host: '127.0.0.1', port, agent: false }), 'response'))[0]);
const worker = (work, env, settings) => (cluster.setupPrimary({ exec: script(work), execArgv: [], ...settings }), cluster.fork(env));
const stopWorkers = () => new Promise((resolve) => cluster.disconnect(resolve));
`;

const lives: Cases = {
  'a child ends when it has nothing left to do':
    'await run(() => { setTimeout(() => process.send(1), 5); setInterval(() => {}, 9).unref(); })',
  'a child has its own modules and globals': `globalThis.mark = 'parent';
    await run(() => process.send([typeof globalThis.mark, import.meta.main ?? true]))`,
  'process.exit runs the listeners of exit, and nothing after it': `await run(() => {
      process.on('exit', (code) => process.send(['exit', code]));
      try { process.exit(3); } finally { process.send('after'); } })`,
  'a listener of exit changes the code': "await run(() => { process.on('exit', () => { process.exitCode = 7; }); })",
  'an exit code is one byte': 'await run(() => process.exit(259)); await run(() => { process.exitCode = 4; })',
  'beforeExit can give it more to do': "await run(() => { process.once('beforeExit', () => setTimeout(() => process.send('more'), 1)); })",
  'a child that prints in beforeExit ends': "log(await output(spawn('node', ['-e', 'process.on(`beforeExit`, () => console.log(1))'])))",
  'a child yields to its event loop': `await run(async () => {
      setImmediate(() => process.send('first')); await (await import('node:timers/promises')).scheduler.yield(); process.send('second'); })`,
  'a top-level await that cannot end gives 13': 'await run(() => new Promise(() => {}))',
  'an uncaught error gives 1, and is written to standard error': `for (const work of [
      () => { throw new TypeError('at once'); },
      () => { setTimeout(() => { throw new TypeError('later'); }); },
      () => { Promise.reject(new TypeError('rejected')); },
    ]) { const [, errors, end] = await output(fork(script(work), { silent: true })); log(/^TypeError: .*/m.exec(errors)[0], end); }`,
  'a listener takes an uncaught error': `await run(() => {
      process.on('uncaughtException', (error) => process.send(error.message)); setTimeout(() => { throw new Error('taken'); }); })`,
  'a missing script gives 1': `const [, errors, end] = await output(fork(folder + '/absent.js', { silent: true }));
    log(errors.includes('MODULE_NOT_FOUND'), end)`,
  'a missing working directory is an error of spawn': "await run(() => {}, { cwd: folder + '/absent' })",
  'arguments, options, variables and the working directory': `const file = script(() => process.send([process.argv.slice(2), process.execArgv,
      process.env.A, process.env.HOME, process.env.NODE_CHANNEL_FD, path.basename(process.cwd()).slice(0, 9), globalThis.preloaded]));
    write('preload.cjs', 'globalThis.preloaded = true');
    await watch(fork(file, ['a b', '--c'], { execArgv: ['-r', './preload.cjs'], env: { A: 'x=y' }, cwd: folder }))`,
  'a CommonJS script is found without its extension, and is the main module': `write('job.js', 'process.send(require.main === module)');
    await watch(fork('job', { cwd: folder }))`,
  'the ids of processes, and the name of the host': `const child = fork(script(() => process.send([process.pid, process.ppid, os.hostname()])));
    const [[pid, ppid, name]] = await once(child, 'message');
    log(pid === child.pid, pid !== process.pid, ppid === process.pid, name === os.hostname()); await once(child, 'close')`,
  'a grandchild outlives its parent': `const last = script(async () => { await sleep(300); console.log('grandchild'); });
    const first = script(() => { spawn(process.execPath, [process.argv[2]], { stdio: 'inherit' }).unref(); console.log('child'); });
    const child = spawn(process.execPath, [first, last]); child.on('exit', () => log('exit')); log(await output(child))`,
  'the uptime of a child begins with it': `await sleep(1500);
    await run(() => process.send([process.uptime() < os.uptime(), Math.abs(performance.timeOrigin + performance.now() - Date.now()) < 500,
      performance.timeOrigin >= Number(process.env.NOW) - 500]), { env: { NOW: Date.now() } })`,
  'a child gets the options that its parent has assigned': `process.execArgv = ['--expose-gc'];
    await run(() => process.send([process.execArgv, typeof gc]))`,
  'an uncaught error is written without its own inspector': `const child = fork(script(() => {
      throw Object.assign(new Error('plain'), { [inspect.custom]: () => 'inspected' + process.pid }); }), { silent: true });
    log(/inspected\\d/.test((await output(child))[1]))`,
  'children that fail do not slow another down': `for (let i = 0; i < 9; i++) await promisify(execFile)('node', ['-e', 'process.exit(1)']).catch(() => {});
    await attempt(() => promisify(execFile)('node', ['-p', '1'], { timeout: 1200 }))`,
  'a child shares the files of its parent': `const file = write('shared', 'parent');
    await run(() => fs.appendFileSync(process.env.FILE, ' child'), { env: { FILE: file } }); log(fs.readFileSync(file, 'utf8'))`,
};

const messages: Cases = {
  'messages arrive in order, and wait for a listener': `const child = fork(script(async () => {
      await sleep(20); const seen = [];
      process.on('message', (one) => seen.push(one) === 50 && process.send(seen.join(), () => process.disconnect())); }));
    for (let i = 0; i < 50; i++) child.send(i);
    await watch(child)`,
  'JSON and the advanced serialization': `for (const serialization of ['json', 'advanced'])
      await run(() => process.send({ date: new Date(0), map: new Map([[1, 2]]), bytes: Buffer.from('a'), none: undefined }), { serialization })`,
  'a large message': `const child = fork(script(() => process.once('message', (one) => process.send(one.length))));
    child.send('é'.repeat(1_000_000)); await watch(child)`,
  'bad messages throw': `const child = await ready(() => { process.on('message', () => {}); process.send(0); });
    for (const args of [[], [Symbol()], [{ a: 1n }], ['x', {}]]) await attempt(() => child.send(...args));
    child.disconnect(); await once(child, 'exit')`,
  'either side disconnects': `const child = await ready(() => { process.on('disconnect', () => console.log(process.connected)); process.send(0); },
      { silent: true });
    child.disconnect(); log(child.connected, await text(child.stdout));
    const other = fork(script(() => process.disconnect())); await once(other, 'disconnect'); log(other.connected, other.channel)`,
  'a message to a child that has ended is an error': `const child = fork(script(() => {})); await once(child, 'close');
    child.on('error', (error) => log(describe(error)));
    log(child.send('late'), child.kill(), child.exitCode); child.disconnect();
    log(describe(await new Promise((resolve) => child.send('late', resolve))))`,
  'without ipc there is no process.send': "log(await output(spawn('node', ['-p', '[typeof process.send, process.connected]'])))",
  'a listening server is passed to a child': `const server = net.createServer().listen(0, '127.0.0.1'); await once(server, 'listening');
    const { port } = server.address();
    const child = fork(script(() => process.once('message', (_, passed) => {
      passed.on('connection', (socket) => { socket.end('child'); passed.close(); }); process.send(passed.address().port); })));
    child.send('server', server); const [own] = await once(child, 'message'); server.close();
    log(own === port, await text(net.connect(port, '127.0.0.1'))); await once(child, 'exit');
    await attempt(() => text(net.connect(port, '127.0.0.1')))`,
  'a connection is passed to a child with its unread data': `const child = await ready(() => {
      process.once('message', (_, socket) => socket.once('data', (data) => socket.end('got ' + data))); process.send(0); });
    const server = net.createServer({ pauseOnConnect: true }, (socket) => setTimeout(() => child.send('socket', socket), 20)).listen(0);
    await once(server, 'listening');
    const client = net.connect(server.address().port, '127.0.0.1'); client.write('early'); log(await text(client)); server.close()`,
  'with keepOpen both processes write to a connection': `const child = await ready(() => {
      process.once('message', (_, socket) => socket.write('child ', () => { socket.destroy(); process.send(0); })); process.send(0); });
    const server = net.createServer(async (socket) => {
      child.send('socket', socket, { keepOpen: true }); await once(child, 'message'); socket.end('parent'); }).listen(0);
    await once(server, 'listening'); log(await text(net.connect(server.address().port, '127.0.0.1'))); server.close()`,
};

const streams: Cases = {
  'output and errors are separate, and exact': `log(await output(spawn(process.execPath, [script(() => {
      console.log('%s!', 'a', { b: 1 }); console.error('e'); console.group('g'); console.info('i'); console.table([1]);
      process.stdout.write('6869', 'hex'); fs.writeSync(1, 'sync'); process.stderr.write(Buffer.from('é')); })])))`,
  'standard input as a stream': `const child = spawn('node', [script(() => { process.stdin.pipe(process.stdout); })]);
    child.stdin.write('one '); setTimeout(() => child.stdin.end('two'), 200); log(await output(child))`,
  'a child ends its standard output': `const child = spawn('node', [script(async () => {
      await (await import('node:stream/promises')).pipeline(process.stdin, process.stdout); await sleep(50); console.error('later'); })]);
    child.stdin.end('all'); log(await output(child))`,
  'output that nobody can read gives EPIPE': `const child = await ready(() => { process.send(0);
      process.once('message', () => { process.stdout.once('error', ({ code }) => process.send(code)).write('lost'); }); }, { silent: true });
    child.stdout.destroy(); await sleep(20); child.send(0); await watch(child)`,
  'standard input as a file': `const child = spawn('node', [script(() => console.log(fs.readFileSync(0, 'utf8')))]);
    child.stdin.end('all'); log(await output(child))`,
  'a paused standard input does not keep a child alive': `const child = spawn('node', [script(() => {
      process.stdin.once('data', () => setTimeout(() => process.stdin.pause(), 10)); })]);
    child.stdin.write('x'); log(await output(child))`,
  'the output of one child is the input of another': `const first = spawn('node', ['-p', '6 * 7']);
    const second = spawn('node', [script(async () => console.log('got', await text(process.stdin)))], { stdio: [first.stdout, 'pipe', 'pipe'] });
    log(await output(second))`,
  'files as standard streams': `const [input, out] = [fs.openSync(write('in', 'text'), 'r'), fs.openSync(folder + '/out', 'w')];
    const child = spawn('node', [script(async () => { console.log(await text(process.stdin)); console.error('e'); })], { stdio: [input, out, out] });
    fs.closeSync(input); fs.closeSync(out); await watch(child); log(fs.readFileSync(folder + '/out', 'utf8'))`,
  'code on the command line imports a file of its working directory': `write('own.mjs', 'export default 42');
    await attempt(() => promisify(execFile)('node', ['-e', 'import own from "./own.mjs"; console.log(own)'], { cwd: folder }))`,
  'exec and execFile': `await attempt(() => promisify(exec)('A="x y" node -p "process.env.A + process.argv[1]" \\\\$z'));
    await attempt(() => promisify(execFile)(process.execPath, ['-e', 'console.log(os.EOL.length, typeof require)']));
    log((await promisify(exec)('node --version')).stdout === process.version + '\\n');
    await attempt(() => promisify(execFile)('node', ['--input-type=module', '-e', 'console.log(await 1)']));
    await attempt(() => promisify(execFile)('node', ['-e', 'process.exit(5)']));
    await attempt(() => promisify(execFile)('node', ['--no-such-option', '-e', '1']));
    await attempt(() => promisify(execFile)('node', ['-p', '"x".repeat(99)'], { maxBuffer: 9 }))`,
};

const signals: Cases = {
  'a signal without a listener ends a child': `for (const signal of [undefined, 'SIGKILL', 'SIGINT', 1]) {
      const child = await ready(() => { process.on('exit', () => process.send('exit')); setInterval(() => {}, 9); process.send(0); });
      log(child.kill(signal), child.killed); await watch(child); log(child.signalCode, child.exitCode); }`,
  'a listener gets the signal, and harmless signals do nothing': `const child = await ready(() => {
      const timer = setInterval(() => {}, 9); process.on('SIGTERM', (...args) => { process.send(args); clearInterval(timer); }); process.send(0); });
    child.kill('SIGWINCH'); child.kill(0); await sleep(20); process.kill(child.pid); await watch(child)`,
  'a child signals itself and its parent': `const heard = once(process, 'SIGUSR2');
    await run(() => { process.kill(process.ppid, 'SIGUSR2'); process.kill(process.pid, 'SIGKILL'); }); log((await heard)[0])`,
  'SIGSTOP and SIGCONT': `const child = await ready(() => { process.once('message', () => process.send('answer')); process.send(0); });
    child.kill('SIGSTOP'); await sleep(50); child.send('question'); const closed = watch(child);
    await sleep(100); log('continues'); child.kill('SIGCONT'); await closed`,
  'bad signals and processes': `const child = fork(script(() => {}));
    await attempt(() => child.kill('SIGNONE')); await attempt(() => process.kill(child.pid, 'SIGNONE')); await attempt(() => process.kill('x'));
    await once(child, 'close'); await attempt(() => process.kill(child.pid, 0))`,
  'a timeout and an AbortSignal end a child': `await run(() => sleep(9999), { timeout: 100, killSignal: 'SIGKILL' });
    await run(() => sleep(9999), { signal: AbortSignal.timeout(100) });
    await promisify(execFile)('node', ['-e', 'setTimeout(() => {}, 9999)'], { timeout: 100 }).catch(({ killed, signal }) => log(killed, signal))`,
  'a process group gets a signal': `const child = spawn('node', [script(() => {
      spawn('node', ['-e', 'console.log(1); setTimeout(() => console.log(2), 5000)'], { stdio: 'inherit' }); })], { detached: true });
    await once(child.stdout, 'readable'); process.kill(-child.pid); log(await output(child))`,
  'a killed child keeps its id until its exit is reported, and leaves its Unix socket': `const child = await ready(() => {
      net.createServer().listen(process.env.SOCKET, () => process.send(0)); }, { env: { SOCKET: folder + '/socket' } });
    child.kill('SIGKILL'); await attempt(() => process.kill(child.pid)); await once(child, 'exit');
    log(fs.existsSync(folder + '/socket')); await attempt(() => text(net.connect(folder + '/socket')))`,
  'the sockets of a killed child are closed': `const child = fork(script(() => {
      const server = net.createServer((socket) => socket.write('hello')).listen(0, () => process.send(server.address().port)); }));
    const [port] = await once(child, 'message'); const socket = net.connect(port, '127.0.0.1'); await once(socket, 'readable');
    child.kill('SIGKILL'); await once(child, 'exit'); log(await text(socket)); await attempt(() => text(net.connect(port, '127.0.0.1')))`,
};

const SERVE = '() => { http.createServer((_, answer) => answer.end(String(cluster.worker.id))).listen(0); }';

const clusters: Cases = {
  'the events and states of a worker': `for (const name of ['setup', 'fork', 'online', 'listening', 'disconnect'])
      cluster.on(name, (one) => log(name, one.state));
    const one = worker(${SERVE}); await once(one, 'listening'); log(Object.keys(cluster.workers), cluster.isPrimary, cluster.worker);
    one.disconnect(); log(await once(one, 'exit'), one.exitedAfterDisconnect, one.isDead())`,
  'a worker knows itself': `const one = worker(async () => { const { isPrimary, isWorker } = await import('node:cluster');
      process.send([isPrimary, isWorker, cluster.isMaster, cluster.worker.id, process.env.ROLE, process.env.NODE_UNIQUE_ID, typeof cluster.fork]); },
      { ROLE: 'r' });
    log((await once(cluster, 'message'))[1]); await stopWorkers()`,
  'connections go to the workers in turn': `const [{ port }] = await once(worker(${SERVE}), 'listening'); await once(cluster.fork(), 'listening');
    for (let i = 0; i < 4; i++) log(await get(port)); await stopWorkers(); await attempt(() => get(port))`,
  'with SCHED_NONE the workers share the socket': `cluster.schedulingPolicy = cluster.SCHED_NONE; const first = worker(${SERVE});
    const [{ port }] = await once(first, 'listening'); await once(cluster.fork(), 'listening');
    log(/^[12]$/.test(await get(port))); first.kill(); await once(first, 'exit'); log(await get(port)); await stopWorkers()`,
  'a killed worker is replaced': `const first = worker(${SERVE}); const [{ port }] = await once(first, 'listening');
    await once(cluster.fork(), 'listening'); first.process.kill('SIGKILL'); log(await once(first, 'exit'), first.exitedAfterDisconnect);
    await once(cluster.fork(), 'listening'); log(await get(port), await get(port)); await stopWorkers()`,
  'a worker finishes its request before it disconnects': `const one = worker(() => {
      http.createServer((_, answer) => { process.send(0); setTimeout(() => answer.end('done'), 100); }).listen(0); });
    const [{ port }] = await once(one, 'listening'); const answer = get(port); await once(one, 'message'); one.disconnect();
    log(await Promise.all([answer, once(one, 'exit')]))`,
  'a port that is taken': `const server = net.createServer().listen(0); await once(server, 'listening');
    const one = worker(() => { net.createServer().listen(process.env.TAKEN).on('error', ({ code, syscall }) => process.send([code, syscall])); },
      { TAKEN: server.address().port });
    log((await once(one, 'message'))[0]); server.close(); await stopWorkers()`,
  'workers listen on a Unix socket': `const one = worker(() => { net.createServer((socket) => socket.end('unix')).listen(process.env.SOCKET); },
      { SOCKET: folder + '/socket' });
    await once(one, 'listening'); log(await text(net.connect(folder + '/socket'))); await stopWorkers()`,
  'a worker ends when it disconnects from its primary': `for (const work of [
      () => { setInterval(() => {}, 9); process.disconnect(); }, () => cluster.worker.disconnect(), () => cluster.worker.kill(),
    ]) { const one = worker(work); log(await once(one, 'exit'), one.exitedAfterDisconnect); }`,
  'two processes listen with reusePort': `const listen = async () => {
      const server = net.createServer((socket) => socket.end(process.env.NAME)).listen({ port: Number(process.env.AT), reusePort: true });
      await once(server, 'listening'); process.send(server.address().port); };
    const first = fork(script(listen), { env: { NAME: 'a', AT: 0 } }); const [port] = await once(first, 'message');
    const second = await ready(listen, { env: { NAME: 'b', AT: port } }); const seen = new Set();
    for (let i = 0; i < 40; i++) seen.add(await text(net.connect(port, '127.0.0.1')));
    first.kill(); await once(first, 'exit'); log([...seen].sort(), await text(net.connect(port, '127.0.0.1'))); second.kill()`,
};

export const childCases: Cases = { ...lives, ...messages, ...streams, ...signals, ...clusters };
