import diagnostics from 'node:diagnostics_channel';
import { once } from 'node:events';
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { answersOf, createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

const FS = "import fs from 'node:fs'; import { once } from 'node:events'; import net from 'node:net'; const data = process.env.DATA_DIR;";

describe('the working directory', () => {
  it('belongs to one process, and relative paths begin there', async () => {
    for (const node of ['n1', 'n2']) {
      mkdirSync(new URL(node, folder));
      writeFileSync(new URL(`${node}/name`, folder), `of ${node}`);
    }
    const before = process.cwd();
    const start = `${FS} import path from 'node:path'; process.chdir(import.meta.dirname); process.chdir(process.env.HOSTNAME);`;
    const answers = await answersOf(start, "return [path.resolve('.'), await fs.promises.readFile('name', 'utf8')];", { nodes: 2 });
    expect(answers).toEqual(['n1', 'n2'].map((node) => [realpathSync(new URL(node, folder)), `of ${node}`]));
    expect(process.cwd()).toBe(before);
  });

  it.each([
    ['ENOENT', "process.chdir(data + '/absent')"],
    ['ENOTDIR', 'process.chdir(import.meta.filename)'],
    ['x', "process.chdir(data); fs.writeFileSync('a', 'x'); return fs.readFileSync(data + '/a', 'utf8')"],
  ])('gives %s for %s', async (expected, body) => {
    expect(await answersOf(FS, body)).toEqual([expected]);
  });
});

describe('a Unix socket', () => {
  it('of the real machine is not there', async () => {
    const path = fileURLToPath(new URL('real.sock', folder));
    const server = createServer().listen(path);
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    expect(await answersOf(FS, `await once(net.connect(${JSON.stringify(path)}), 'connect');`)).toEqual(['ENOENT']);
  });

  it('connects a process with its own server, and has a file until that closes', async () => {
    const body = `const path = data + '/own.sock';
      const server = net.createServer((socket) => socket.end('hello')).listen(path);
      const [{ code }] = await once(net.createServer().listen(path), 'error');
      const seen = [server.address(), code, String(await once(net.connect(path), 'data')), fs.existsSync(path)];
      server.close();
      return [...seen, fs.existsSync(path)];`;
    expect(await answersOf(FS, body)).toEqual([['/lightcone/data/own.sock', 'EADDRINUSE', 'hello', true, false]]);
  });
});

describe('a diagnostics channel', () => {
  it('tells a subscriber of its own process only, and forgets it after the run', async () => {
    const start = `import diagnostics from 'node:diagnostics_channel';
      const seen = [];
      for (const name of ['undici:request:create', 'own']) diagnostics.subscribe(name, (message) => seen.push(message.node ?? 'fetch'));`;
    const heard: unknown[] = [];
    const listen = (message: unknown): void => void heard.push(message);
    diagnostics.subscribe('own', listen);
    const body = "diagnostics.channel('own').publish({ node: process.env.HOSTNAME }); return seen;";
    expect(await answersOf(start, body, { nodes: 2 })).toEqual([['n1'], ['n2']]);
    diagnostics.unsubscribe('own', listen);
    expect([heard, diagnostics.hasSubscribers('own')]).toEqual([[], false]);
  });

  it('runs the stores of its own process only', async () => {
    const start = `import diagnostics from 'node:diagnostics_channel'; import { AsyncLocalStorage } from 'node:async_hooks';
      const [channel, store] = [diagnostics.tracingChannel('work'), new AsyncLocalStorage()];
      if (process.env.HOSTNAME === 'n1') channel.start.bindStore(store, ({ id }) => id);`;
    const body = 'return [channel.hasSubscribers, channel.traceSync(() => store.getStore() ?? null, { id: 7 })];';
    expect(await answersOf(start, body, { nodes: 2 })).toEqual([
      [true, 7],
      [false, null],
    ]);
  });
});

it('a patch of http.Server or an async hook sees the work of its own process only', async () => {
  const start = `import http from 'node:http'; import { createHook } from 'node:async_hooks';
    const [seen, { emit }] = [new Set(), http.Server.prototype];
    http.Server.prototype.emit = function (...args) { seen.add('emit ' + process.env.HOSTNAME); return emit.apply(this, args); };
    const hook = createHook({ init: () => seen.add('hook ' + process.env.HOSTNAME) }).enable();`;
  expect(await answersOf(start, 'hook.disable(); return [...seen].sort();', { nodes: 2 })).toEqual([
    ['emit n1', 'hook n1'],
    ['emit n2', 'hook n2'],
  ]);
});

it.each([
  [
    'fs.watch reports the changes of its process',
    `const seen = []; const watcher = fs.watch(data, (...event) => seen.push(event.join(' ')));
     await fs.promises.writeFile(data + '/a', 'x'); await fs.promises.unlink(data + '/a'); await new Promise((done) => setTimeout(done, 1));
     watcher.close(); return [...new Set(seen)];`,
    ['rename a', 'change a'],
  ],
  ['fs.watch needs a file', "fs.watch(data + '/absent');", 'ENOENT'],
  [
    'fs.watchFile polls',
    `fs.writeFileSync(data + '/a', 'x'); const watcher = fs.watchFile(data + '/a', { interval: 50 }, () => {});
     fs.writeFileSync(data + '/a', 'xyz'); const [now, before] = await once(watcher, 'change'); fs.unwatchFile(data + '/a');
     return [before.size, now.size];`,
    [1, 3],
  ],
  [
    'a MessageChannel delivers copies, in order, once there is a listener',
    `const { port1, port2 } = new MessageChannel(); const [sent, seen] = [{ n: 1 }, []];
     port1.postMessage(sent); sent.n++; port1.postMessage(sent); port1.close();
     port2.onmessage = ({ data }) => seen.push(data.n); await once(port2, 'close'); return seen;`,
    [1, 2],
  ],
  [
    'a BroadcastChannel reaches the other ports of its name',
    `const [a, b] = [new BroadcastChannel('c'), new BroadcastChannel('c')]; a.postMessage(5);
     return new Promise((done) => b.addEventListener('message', ({ data }) => done(data)));`,
    5,
  ],
  [
    'a datagram to a local agent is lost without an error',
    `const socket = (await import('node:dgram')).createSocket('udp4').unref();
     return new Promise((done) => socket.send('hits:1|c', Number(process.env.PORT), 'localhost', (...result) => done(result)));`,
    [null, 8],
  ],
  [
    'a node has an A record and no other',
    `const resolver = new (await import('node:dns/promises')).Resolver();
     return [await resolver.resolve4('n1'), await resolver.resolve('n1', 'TXT').catch(({ code }) => code)];`,
    [['127.77.0.1'], 'ENODATA'],
  ],
  [
    'WebAssembly is compiled',
    'return Object.keys(await WebAssembly.instantiate(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)));',
    ['module', 'instance'],
  ],
  [
    'the native part of a monitoring agent is not loaded',
    "try { process.dlopen({}, data + '/node_modules/@datadog/pprof/a.node'); } catch ({ message }) { return message; }",
    expect.stringContaining('is not loaded in a simulation'),
  ],
  ['the process is the primary of its cluster', "return (await import('node:cluster')).default.isPrimary;", true],
])('%s', async (_, body, expected) => {
  expect(await answersOf(FS, body)).toEqual([expected]);
});
