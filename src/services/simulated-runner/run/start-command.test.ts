import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { afterAll, expect, it } from 'vitest';
import { answersOf, createFolder, folder } from '../testing.ts';

afterAll(createFolder());

const files = {
  'package.json': '{}',
  'first.cjs': "(globalThis.order ??= []).push('first ' + process.env.A);",
  'second.mjs': "await new Promise((done) => setTimeout(done, 5)); order.push('second');",
  'node_modules/tracer/package.json': '{ "exports": { "./init": { "import": "./init.mjs" } } }',
  'node_modules/tracer/init.mjs': "order.push('tracer');",
  '.env': 'A=env\nB=env\nPORT=1',
  '.env.local': 'B=local',
  '.env.example': ['\uFEFFA=example', 'PORT=1', 'URL=http://$'.concat('{A}:$', '{PORT}/$', '{ABSENT:-home}')].join('\r\n'),
  'sub folder/first.cjs': "globalThis.order = ['in the folder'];",
};
for (const [name, text] of Object.entries(files)) {
  mkdirSync(new URL('.', new URL(name, folder)), { recursive: true });
  writeFileSync(new URL(name, folder), text);
}

it('env files, preloads and arguments apply in the order of node, in the folder of the package', async () => {
  const envFiles = ['--env-file=.env', '--env-file', '.env.local', '--env-file-if-exists=.absent'];
  const execArgv = ['--import', 'tracer/init', '--import=tsx', '-r', './first.cjs', '--max-old-space-size=512', ...envFiles];
  const start = { execArgv, args: ['serve', '--fast'], env: { NODE_OPTIONS: '--import "./second.mjs"' } };
  const body = 'return [order, process.env.B, process.argv.slice(2), process.execArgv, process.cwd()];';
  expect(await answersOf("order.push('entry');", body, start)).toEqual([
    [['first env', 'second', 'tracer', 'entry'], 'local', start.args, execArgv, realpathSync(folder)],
  ]);
});

it('a service gets the variables of `envFile`, and finds that file as its .env', async () => {
  const body = "return [process.env.URL, process.getBuiltinModule('fs').readFileSync('.env', 'utf8').includes('A=example')];";
  expect(await answersOf('', body, { envFile: new URL('.env.example', folder) })).toEqual([['http://example:8080/home', true]]);
});

it('preloads are found from `cwd`', async () => {
  expect(await answersOf('', 'return order;', { cwd: new URL('sub folder', folder), execArgv: ['--require', './first.cjs'] })).toEqual([
    ['in the folder'],
  ]);
});

it('options of node and V8 are accepted in all their spellings', async () => {
  const ofV8 = ['--max_old_space_size=512', '--stack-size=2000', '--no-opt', '--noexpose-gc', '-expose-gc'];
  const execArgv = [...ofV8, '--no-warnings', '--inspect=0', '--prof', '--cpu-prof', '--cpu-prof-dir=profiles'];
  const start = { execArgv, env: { NODE_OPTIONS: '--enable-source-maps --harmony' } };
  expect(await answersOf('', 'return process.execArgv;', start)).toEqual([execArgv]);
});

const NO_OPTION = `which is not an option of node ${process.version}`;

it.each([
  [{ envFile: '.absent' }, 'LC_FILE', '`envFile` .absent is not a file'],
  [{ execArgv: ['--conditions', 'worker'] }, 'LC_NOT_SIMULATED', 'n1 uses the option --conditions of node'],
  [{ env: { NODE_OPTIONS: '--unhandled-rejections=warn' } }, 'LC_NOT_SIMULATED', 'the option --unhandled-rejections of node'],
  [{ execArgv: ['--import', './absent.mjs'] }, 'LC_FILE', 'cannot be started: Error: Cannot find module'],
  [{ execArgv: ['--env-file=.absent'] }, 'LC_FILE', "cannot be started: Error: ENOENT: no such file or directory, open '"],
  [{ execArgv: ['--import ./a.js'] }, 'LC_USAGE', '`execArgv` must be options of node with their values'],
  [{ execArgv: ['--import'] }, 'LC_USAGE', 'not "--import"'],
  [{ execArgv: ['server.js'] }, 'LC_USAGE', 'not "server.js"'],
  [{ execArgv: ['--requier=./a.js'] }, 'LC_USAGE', `\`execArgv\` has "--requier=./a.js", ${NO_OPTION}: did you mean --require?`],
  [{ execArgv: ['--no-title'] }, 'LC_USAGE', `has "--no-title", ${NO_OPTION}`],
  [{ env: { NODE_OPTIONS: '--no-warnings --imprt=./a.js' } }, 'LC_USAGE', `NODE_OPTIONS of n1 has "--imprt=./a.js", ${NO_OPTION}`],
  [{ args: 'serve' as never }, 'LC_USAGE', '`args` must be a list of strings, one for each word, not "serve"'],
  [{ cwd: 'no such folder' }, 'LC_FILE', '`cwd` no such folder is not a folder'],
])('a start with %j is rejected with %s', async (start, code, text) => {
  await expect(answersOf('', '', start)).rejects.toMatchObject({ code, message: expect.stringContaining(text) });
});
