/** Callbacks of a service that the real event loop runs never reach the real machine. The addon is that of rolldown, which Vitest installs. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { createFolder, folder, ownEnvironment } from '../../testing.ts';

afterAll(createFolder());

const addons = fileURLToPath(new URL('../../../../../node_modules/@rolldown/binding-*/*.node', import.meta.url));

/** What the service does, and the verdict of its run. */
const routes: { readonly [name: string]: readonly [string, string] } = {
  'synchronous call of an addon': ["if (addon().parseSync('a.js', 'a').errors.length === 0) overwrite()", 'passed'],
  'promise of an addon': ["addon().parse('a.js', 'a').then(overwrite)", 'LC_NOT_SIMULATED'],
  'thread pool': ["crypto.checkPrime(7n, () => { overwrite(); throw new Error('late'); })", 'LC_NOT_SIMULATED'],
  'Atomics.waitAsync': ['Atomics.waitAsync(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1).value.then(overwrite)', 'passed'],
  WebAssembly: [
    'WebAssembly.compile(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)).then(() => setTimeout(overwrite) && overwrite())',
    'passed',
  ],
  finalizer: ['(fs.kept = new FinalizationRegistry(overwrite)).register({}, 1)', 'passed'],
  'diagnostics channel': ["diagnostics.subscribe('test', overwrite)", 'passed'],
  'wrapper of console.log': ['console.log = overwrite', 'passed'],
  'wrapper of a stream': ['process.stdout.write = overwrite', 'passed'],
  'patched prototype': ['String.prototype.big = overwrite', 'passed'],
  'patched module': ['fs.statfsSync = overwrite', 'passed'],
  'module hook': ['modules.registerHooks({ resolve: (name, context, next) => overwrite() ?? next(name, context) })', 'passed'],
  'promise hook': ['v8.promiseHooks.onSettled(overwrite)', 'LC_NOT_SIMULATED'],
  'heap snapshot': ['v8.writeHeapSnapshot(file)', 'LC_NOT_SIMULATED'],
  "debugger's port": ["process.getBuiltinModule('inspector').open(0)", 'LC_NOT_SIMULATED'],
  "debugger's port, by the module of promises": ["process.getBuiltinModule('inspector/promises').open(0)", 'LC_NOT_SIMULATED'],
  'compile cache': ["modules.enableCompileCache(file + ' folder')", 'passed'],
  'async hook of a class': ['hooks.createHook(new (class { before() { if (fs.finished) overwrite(); } })()).enable()', 'passed'],
  'store of a channel': ["diagnostics.channel('test').bindStore(new hooks.AsyncLocalStorage(), overwrite)", 'passed'],
  'function of a function': ['fs.realpathSync.native = overwrite', 'passed'],
  'fixed property': ["Object.defineProperty(Error.prototype, 'toJSON', { value: overwrite })", 'passed'],
  'fixed properties': ['Object.defineProperties(Map.prototype, { toJSON: { value: overwrite } })', 'passed'],
  'patch with a flag': ['if (!process.patched) process.patched = Array.prototype.one = () => 1; [].one()', 'passed'],
  domain: ["const emitter = new EventEmitter(); domain().create().on('error', overwrite).add(emitter); emitter.emit('error', 1)", 'passed'],
  'async hook': ['hooks.createHook({ before: (id) => fs.finished && overwrite() }).enable()', 'passed'],
};

const service = `
import hooks from 'node:async_hooks';
import crypto from 'node:crypto';
import diagnostics from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:http';
import modules, { createRequire } from 'node:module';
import v8 from 'node:v8';
const addon = () => createRequire(import.meta.url)(process.env.ADDON);
const domain = () => createRequire(import.meta.url)('node:domain');
const file = process.env.FILE;
const overwrite = () => fs.writeFileSync(file, 'overwritten');
const routes = { ${Object.entries(routes).map(([name, [code]]) => `${JSON.stringify(name)}() { ${code}; }`)} };
createServer((_, response) => { routes[process.env.ROUTE](); response.end(); }).listen(process.env.PORT);
`;

const runner = `
import diagnostics from 'node:diagnostics_channel';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { simulateProgram } from ${JSON.stringify(new URL('../../index.ts', import.meta.url).href)};
// With --expose-gc, Node.js would use another compile cache, and strip the types of all sources again.
import { garbageCollector } from ${JSON.stringify(new URL('../../run/garbage.ts', import.meta.url).href)};
const paths = fs.globSync(${JSON.stringify(addons)});
const ADDON = paths.find((path) => !path.includes('musl')) ?? paths[0];
const verdicts = {};
for (const ROUTE of ${JSON.stringify(Object.keys(routes))}) {
  const FILE = process.cwd() + '/' + ROUTE;
  fs.writeFileSync(FILE, 'real');
  const program = { entry: new URL('./service.mjs', import.meta.url), nodes: 1, seeds: 2, env: { ROUTE, FILE, ADDON } };
  verdicts[ROUTE] = await simulateProgram(program, async (sim) => void (await fetch(sim.url('n1')))).then(() => 'passed', (error) => error.code ?? error.message);
}
fs.finished = true;
garbageCollector()();
console.log('a'.big(), fs.statfsSync('.'));
diagnostics.channel('test').runStores(1, () => JSON.stringify([new Error(), new Map(), fs.realpathSync.native('.')]));
await sleep(200);
fs.writeFileSync('verdicts.json', JSON.stringify(verdicts));
`;

it('no callback of a service overwrites a real file or ends the real process', () => {
  writeFileSync(new URL('service.mjs', folder), service);
  writeFileSync(new URL('runner.mjs', folder), runner);
  const { status, stderr } = spawnSync(process.execPath, ['runner.mjs'], {
    cwd: folder,
    env: ownEnvironment,
    encoding: 'utf8',
  });
  expect(status, stderr).toBe(0);
  const read = (name: string): string => readFileSync(new URL(name, folder), 'utf8');
  const verdicts = JSON.parse(read('verdicts.json')) as { readonly [name: string]: string };
  const found = Object.keys(routes).map((name) => [name, verdicts[name], read(name)]);
  expect(found).toEqual(Object.entries(routes).map(([name, [, verdict]]) => [name, verdict, 'real']));
  expect(existsSync(new URL('compile cache folder', folder))).toBe(false);
});
