/** The line that is chosen for a statement, from the stacks that the preloads note in a real process. */
import { execSync, spawnSync } from 'node:child_process';
import { basename } from 'node:path';
import { buildSync } from 'esbuild-wasm';
import { describe, expect, it, onTestFinished } from 'vitest';
import { writeProject } from '../../../../test/processes/projects.ts';
import { chooseFrames } from '../../experiments/index.ts';
import { Sources } from './sources.ts';

const NODE = `${process.execPath} --no-warnings`;
const PYTHON = '/usr/bin/python3';
const STATEMENTS = ['SELECT 1', 'SELECT 2'];

/** Runs a program that sends the two statements. */
function trace(folder: string, command: string) {
  const sources = new Sources(folder);
  sources.startTracing();
  onTestFinished(() => sources.stopTracing());
  execSync(command, { cwd: folder, env: sources.withScripts({ PATH: process.env.PATH ?? '' }) });
  const frames = chooseFrames(
    STATEMENTS.map((text) => ({
      text: 'hidden',
      shape: text,
      tables: [],
      peer: '',
      role: 'data',
      stack: sources.of(Buffer.from(text)).stack ?? [],
    })),
  );
  return { lines: frames.map((frame) => frame && `${basename(frame.file)}:${frame.line}`), frames, sources };
}

/** A query builder that sends its statement when it is awaited, after a wait for its connection. */
const ORM = {
  'node_modules/orm/index.js': `const db = new (require('node:sqlite').DatabaseSync)(':memory:');
exports.Query = class Query {
  constructor(n) { this.n = n; }
  where() { return this; }
  exec() { return new Promise((resolve) => setImmediate(() => resolve(db.exec('SELECT ' + this.n)))); }
  then(resolve, reject) { return this.exec().then(resolve, reject); }
};`,
};
const SHOP = `const { Query } = require('orm');
(async () => {
  await new Query(1);
  await new Query(2)
    .where()
    .exec();
})();`;

describe('a statement in Node.js', () => {
  function traceBundle(sourcemap: boolean) {
    const folder = writeProject({ ...ORM, 'shop.js': SHOP });
    buildSync({ absWorkingDir: folder, entryPoints: ['shop.js'], outfile: 'bundle.js', bundle: true, platform: 'node', sourcemap });
    return trace(folder, `${NODE} bundle.js`);
  }

  it('has the line that awaits it, although the driver is in the same bundle', () =>
    expect(traceBundle(true).lines).toEqual(['shop.js:3', 'shop.js:4']));

  it('has no line in a bundle without a source map', () => {
    const { lines, sources } = traceBundle(false);
    expect(lines).toEqual([undefined, undefined]);
    expect(sources.unmappedFile).toMatch(/bundle\.js$/);
  });

  it.each([
    ['shop.cjs', `\ufeff/* café 🛒 */ ${SHOP.replaceAll('\n', '\r\n')}`],
    ['shop.mjs', `\ufeff${SHOP.replace("const { Query } = require('orm')", "import { Query } from 'orm'")}`],
    ['shop.cts', `const price: number = 1; ${SHOP}`],
  ])('has its line in %s, whose text Node.js may change as it loads the file', (name, text) =>
    expect(trace(writeProject({ ...ORM, [name]: text }), `${NODE} ${name}`).lines).toEqual([`${name}:3`, `${name}:4`]),
  );

  it.each([
    ['has its line if the wrapper adds no lines', '', ['shop.js:3', 'shop.js:4']],
    ['has no line if the wrapper shifts the lines', '\\n', [undefined, undefined]],
  ])('in a file that a loader such as Jest wraps in a function %s', (_, separator, lines) => {
    const loader = `const filename = require.resolve('../shop.js');
      const text = '(function (require) {${separator}' + require('fs').readFileSync(filename) + '\\n})';
      require('vm').runInThisContext(text, { filename })(require);`;
    const folder = writeProject({ ...ORM, 'shop.js': SHOP, 'node_modules/loader.js': loader });
    expect(trace(folder, `${NODE} node_modules/loader.js`).lines).toEqual(lines);
  });

  it('is quoted from the start of its chain of calls', () => {
    const { frames } = trace(writeProject({ ...ORM, 'shop.js': SHOP }), `${NODE} shop.js`);
    expect(frames[1]).toMatchObject({ line: 4, code: 'await new Query(2).where().exec();' });
  });

  it.each([
    'const { then } = Query.prototype; Query.prototype.then = function (a, b) {\nreturn then.call(this, a, b); };',
    'Query.prototype.then = function (a, b) {\nreturn this.exec().then(a, b); };',
    'const { exec } = Query.prototype; Query.prototype.exec = async function () { await null;\nreturn exec.apply(this); };',
    'const { exec } = Query.prototype; const hook = async (next) => { await null;\nnext(); };\nQuery.prototype.exec = function () { return new Promise((resolve) => hook.call(this, () => resolve(exec.call(this)))); };',
  ])('has no line in the logger or hook %j', (logger) => {
    const folder = writeProject({ ...ORM, 'shop.js': SHOP, 'logger.js': `const { Query } = require('orm'); ${logger}` });
    expect(trace(folder, `${NODE} -r ./logger.js shop.js`).lines).toEqual(['shop.js:3', 'shop.js:4']);
  });

  it.each([
    ['eval', "eval(code + '\\n//# sourceURL=' + __dirname + '/shop.js')"],
    ['a loader', "module._compile(code, __dirname + '/shop.js')"],
  ])('has its source line in code that %s runs from memory', (_, run) => {
    const server = `const code = require('fs').readFileSync('compiled.txt', 'utf8');\n${run};`;
    const folder = writeProject({ ...ORM, 'shop.js': SHOP, 'server.js': server });
    buildSync({ absWorkingDir: folder, entryPoints: ['shop.js'], outfile: 'compiled.txt', banner: { js: '\n\n' }, sourcemap: 'inline' });
    expect(trace(folder, `${NODE} server.js`).lines).toEqual(['shop.js:3', 'shop.js:4']);
  });

  it.each(['require("kit").handle(request)', 'const next = require("kit").handle;\nnext()', 'setTimeout(require("kit").handle)'])(
    'has the line of the handler in a package after %j',
    (mount) => {
      const kit = `const { Query } = require('orm');
const send = (n) => new Query(n).exec();
exports.handle = async () => {
  await send(1);
  await send(2);
};`;
      const server = mount.startsWith('setTimeout') ? 'node_modules/kit/start.js' : 'server.js';
      const folder = writeProject({ ...ORM, 'node_modules/kit/index.js': kit, [server]: `const request = {}; ${mount};` });
      expect(trace(folder, `${NODE} ${server}`).frames).toMatchObject([4, 5].map((line) => ({ file: 'node_modules/kit/index.js', line })));
    },
  );
});

describe('a statement in Python', () => {
  const lacks = (modules: string): boolean => spawnSync(PYTHON, ['-c', `import ${modules}`]).status !== 0;
  const linesOf = (setup: string, send: string) => {
    const shop = `import asyncio, sqlite3
async def buy(db):
    await ${send.replace('SQL', "'SELECT 1'")}
    await ${send.replace('SQL', "'SELECT 2'")}
async def main():
    ${setup}
asyncio.run(main())`;
    return trace(writeProject({ 'shop.py': shop }), `${PYTHON} shop.py`).lines;
  };

  it.skipIf(lacks('asyncio')).each(['asyncio.to_thread(db.execute, SQL)', 'asyncio.create_task(asyncio.to_thread(db.execute, SQL))'])(
    'has the line of %s (needs Python)',
    (send) => expect(linesOf("await buy(sqlite3.connect(':memory:', check_same_thread=False))", send)).toEqual(['shop.py:3', 'shop.py:4']),
  );

  it.skipIf(lacks('sqlalchemy, greenlet, aiosqlite'))('has its line with async SQLAlchemy (needs SQLAlchemy and aiosqlite)', () => {
    const setup = `from sqlalchemy.ext.asyncio import create_async_engine
    engine = create_async_engine('sqlite+aiosqlite://')
    async with engine.connect() as db: await buy(db)
    await engine.dispose()`;
    expect(linesOf(setup, 'db.exec_driver_sql(SQL)')).toEqual(['shop.py:3', 'shop.py:4']);
  });
});
