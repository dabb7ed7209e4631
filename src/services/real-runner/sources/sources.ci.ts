/** The preloads note the stack of a statement. test/processes/source-lines.campaign.ts has whole searches with real drivers. */
import { execSync } from 'node:child_process';
import { relative, resolve } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { writeProject } from '../../../../test/processes/projects.ts';
import { findBinary } from '../../../clusters/adapters/index.ts';
import { Sources } from './sources.ts';

const lacks = (binary: string): boolean => findBinary({ binary, package: binary }) === null;

function trace(command: string, files: { readonly [name: string]: string }) {
  const folder = writeProject(files);
  const sources = new Sources(folder);
  sources.startTracing();
  onTestFinished(() => sources.stopTracing());
  const output = execSync(`${command} 2>&1`, { cwd: folder, env: sources.withPreload({ PATH: process.env.PATH ?? '' }), encoding: 'utf8' });
  const linesOf = (text: string, port?: number) =>
    sources.of(Buffer.from(text), undefined, port).stack?.map(({ file, line }) => `${relative(folder, resolve(file))}:${line}`);
  return { output, linesOf };
}

describe.skipIf(process.platform !== 'linux' || lacks('cc'))('the C library (needs Linux and a compiler)', () => {
  it.skipIf(lacks('php'))("leaves out Composer's packages, and identifies an unreadable write by its port (needs PHP)", () => {
    const { output, linesOf } = trace('php café.php', {
      'vendor/db.php': '<?php function send($socket) { fwrite($socket, "\\xff\\"secret"); }',
      'café.php': `<?php require 'vendor/db.php'; $address = stream_socket_get_name($server = stream_socket_server('127.0.0.1:0'), false);
send($first = stream_socket_client($address));
send(stream_socket_client($address));
echo explode(':', stream_socket_get_name($first, false))[1];`,
    });
    expect(linesOf('SELECT 1', Number(output))).toEqual(['café.php:2']);
  });

  it.skipIf(lacks('javac'))('maps the classes of a jar to the sources with their package (needs a JDK)', () => {
    const path = 'api/src/main/java/shop/build/Till.java';
    const source = `package shop.build; class Till { static class Inner { Inner(java.net.ServerSocket server) throws Exception {
  new java.net.Socket(server.getInetAddress(), server.getLocalPort()).getOutputStream().write("SELECT 1".getBytes()); } }
  public static void main(String[] args) throws Exception { new Inner(new java.net.ServerSocket(0, 1, java.net.InetAddress.getLoopbackAddress())); } }`;
    const command = `javac -d out ${path} && jar cfe shop.jar shop.build.Till -C out . && java -Xcheck:jni -jar shop.jar`;
    const { output, linesOf } = trace(command, { [path]: source, 'api/target/Till.java': source, 'Socket.java': 'package shop;' });
    expect([output, linesOf('SELECT 1')]).toEqual(['', [`${path}:2`, `${path}:3`]]);
  });

  it("comes after the service's own preload, and does not change where dlopen searches", () => {
    const build = "cc -shared lib/own.c -o lib/own.so && cc main.c -ldl -Wl,--enable-new-dtags,-rpath,'$ORIGIN/lib'";
    const main = '#include <dlfcn.h>\n#include <stdio.h>\nint main() { puts(dlopen("own.so", RTLD_NOW) ? "loaded" : dlerror()); }';
    expect(trace(`${build} && ./a.out`, { 'lib/own.c': '', 'main.c': main }).output).toBe('loaded\n');
    expect(new Sources(writeProject({})).withPreload({ LD_PRELOAD: 'own.so' }).LD_PRELOAD).toMatch(/^own\.so:.*source-lines\.so$/);
  });
});

describe('a traced process', () => {
  it('uses bounded memory in a long asynchronous loop in Node.js', { timeout: 60_000 }, () => {
    const { output, linesOf } = trace(`${process.execPath} --max-old-space-size=40 loop.cjs`, {
      'loop.cjs': `const turn = (left) => setImmediate(() => (left > 0 ? turn(left - 1) : process.stdout.write('SELECT 1')));
turn(100100);`,
    });
    expect([output, linesOf('SELECT 1')?.[0]]).toEqual(['SELECT 1', 'loop.cjs:1']);
  });

  it.each([
    'Object.freeze(Error)',
    "Object.defineProperty(Error, 'prepareStackTrace', { set() { throw new Error('locked'); } })",
    "delete require('async_hooks').executionAsyncResource",
  ])('keeps running after %s', (change) => {
    const script = `${change}; setImmediate(() => process.stdout.write(typeof new Error().stack + Error.stackTraceLimit));`;
    expect(trace(`${process.execPath} main.cjs`, { 'main.cjs': script }).output).toBe('string10');
  });

  it.skipIf(lacks('python3'))('can call sqlite3.connect through a class attribute (needs Python)', () => {
    const script = `import sqlite3
class Store: connect = sqlite3.connect
db = Store().connect(':memory:')
print(type(db), type(db.cursor()))`;
    expect(trace('python3 main.py', { 'main.py': script }).output).toBe("<class 'sqlite3.Connection'> <class 'sqlite3.Cursor'>\n");
  });

  it.skipIf(lacks('python3'))('names the line of asyncio.gather as a caller (needs Python)', () => {
    const { linesOf } = trace('python3 main.py', {
      'main.py': `import asyncio, sqlite3
async def read(): sqlite3.connect(':memory:').execute('SELECT 1')
async def main(): await asyncio.gather(read())
asyncio.run(main())`,
    });
    expect(linesOf('SELECT 1')).toEqual(['main.py:2', 'main.py:3']);
  });

  it.skipIf(lacks('python3'))('submits the unwrapped, picklable function to an InterpreterPoolExecutor (needs Python)', () => {
    const script = `import concurrent.futures, pickle
class InterpreterPoolExecutor(concurrent.futures.ThreadPoolExecutor):
    def _adjust_thread_count(self): print(pickle.loads(pickle.dumps(self._work_queue.get())) is not None)
concurrent.futures._base.Future = dict
InterpreterPoolExecutor().submit(len, '')`;
    expect(trace('python3 main.py', { 'main.py': script }).output).toBe('True\n');
  });
});

describe('a statement of SQLite', () => {
  it.skipIf(lacks('python3'))("has its line with Python's sqlite3 (needs Python)", () => {
    const { output, linesOf } = trace('python3 till.py', {
      'till.py': `import sqlite3; db = sqlite3.connect(':memory:'); db.row_factory = sqlite3.Row
db.execute('SELECT 1')
print(db.cursor().execute('SELECT ? AS n', [2]).fetchone()['n'])`,
    });
    expect([output, linesOf('SELECT 1'), linesOf('SELECT ? AS n')]).toEqual(['2\n', ['till.py:2'], ['till.py:3']]);
  });

  it('has the line that runs it with node:sqlite, and not the line that prepares it', () => {
    const { output, linesOf } = trace(`${process.execPath} --no-warnings till.mjs`, {
      'till.mjs': `import { DatabaseSync } from 'node:sqlite'; const read = new DatabaseSync(':memory:').prepare('SELECT ? AS n');
console.log(read.get(2).n);`,
    });
    expect([output, linesOf('SELECT ? AS n')]).toEqual(['2\n', ['till.mjs:2']]);
  });
});
