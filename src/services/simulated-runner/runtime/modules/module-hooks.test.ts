import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { answersOf, createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

function write(files: { readonly [name: string]: string }): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(new URL('.', new URL(name, folder)), { recursive: true });
    writeFileSync(new URL(name, folder), text);
  }
}

write({ 'a.mjs': "export default 'a';", 'b.mjs': "export default 'b';", 'c.cjs': "module.exports = 'c';" });

const START = "import { createRequire, register, registerHooks } from 'node:module'; const require = createRequire(import.meta.url);";

it.each([
  ['resolves an import', "resolve: (name, context, next) => next(name.replace('a.mjs', 'b.mjs'), context)", ['b', 'c']],
  [
    'changes the source of an import and of a require',
    "load(url, context, next) { const found = next(url, context); return { ...found, source: String(found.source).replace(/'(.)'/, '\"$1!\"') }; }",
    ['a!', 'c!'],
  ],
])('a synchronous hook %s, for its own process only', async (_, hook, changed) => {
  const start = `${START} if (process.env.HOSTNAME === 'n2') registerHooks({ ${hook} });`;
  const answers = await answersOf(start, "return [(await import('./a.mjs')).default, require('./c.cjs')];", { nodes: 3 });
  expect(answers).toEqual([['a', 'c'], changed, ['a', 'c']]);
});

it('a condition that a hook adds does not reach another process', async () => {
  const exports = { special: './special.mjs', default: './usual.mjs' };
  write({
    'node_modules/both/package.json': JSON.stringify({ exports }),
    'node_modules/both/special.mjs': "export default 'special';",
    'node_modules/both/usual.mjs': "export default 'usual';",
  });
  const hook = "resolve: (name, context, next) => next(name, { ...context, conditions: [...context.conditions, 'special'] })";
  const start = `${START} if (process.env.HOSTNAME === 'n2') registerHooks({ ${hook} });`;
  expect(await answersOf(start, "return (await import('both')).default;", { nodes: 3 })).toEqual(['usual', 'special', 'usual']);
});

it('the hook that was registered last runs first, and a deregistered one does not run', async () => {
  const start = `${START} const order = [];
    const hooks = [1, 2, 3].map((n) => registerHooks({ resolve: (name, context, next) => order.push(n) && next(name, context) }));
    hooks[1].deregister();`;
  expect(await answersOf(start, "await import('./a.mjs'); return order;")).toEqual([[3, 1]]);
});

const withAsyncHook = (name: string, source: string): Promise<readonly unknown[]> => {
  write({ [name]: source });
  return answersOf(`${START} register('./${name}', import.meta.url);`, "return (await import('./a.mjs')).default;");
};

it('an asynchronous hook that changes nothing is accepted', async () => {
  const hooks = `export const resolve = async (name, context, next) => next(name, context);
    export const load = async (url, context, next) => ({ ...(await next(url, context)) });`;
  expect(await withAsyncHook('passes.mjs', hooks)).toEqual(['a']);
});

it.each([
  ['redirects', "export const resolve = (name, context, next) => next(name.replace('a.mjs', 'b.mjs'), context);"],
  ['rewrites', "export const load = async (url, context, next) => ({ ...(await next(url, context)), source: 'export default 1' });"],
  ['forbids', "export const load = () => { throw new Error('no'); };"],
])('an asynchronous hook that %s a module is refused', async (name, hooks) => {
  // Node.js 22 passes the hook's own file to it first.
  const changed = process.version.startsWith('v22.') ? `(a|${name})` : 'a';
  await expect(withAsyncHook(`${name}.mjs`, hooks)).rejects.toThrow(
    new RegExp(`n1 uses an asynchronous module hook .* that changes \\S*/${changed}\\.mjs`),
  );
});

it('the asynchronous hook of known instrumentation is not loaded, and acknowledges its messages', async () => {
  const start = `${START} const { port1, port2 } = new MessageChannel();
    register('import-in-the-middle/hook.mjs', import.meta.url, { data: { addHookMessagePort: port2 }, transferList: [port2] });`;
  expect(await answersOf(start, "port1.postMessage(['pg']); return new Promise((done) => port1.on('message', done));")).toEqual(['ack']);
});
