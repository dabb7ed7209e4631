/** It changes the working directory, and so it needs its own process. */
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { namesIn } from '../../base/node/optional-files.ts';
import { enterProject, leaveProject } from '../../services/project-reader/testing.ts';
import { whyNoFence } from '../../services/real-runner/index.ts';
import { run } from '../shell/main.ts';
import { commandIn, recordingIo } from '../testing.ts';
import { Checkpoint } from './checkpoint.ts';

const SECRET = 'wq7Lk2-real-Secret-9';
const SERVER = `console.log('the key is', process.env.API_KEY);
require('node:http').createServer(({ url, method }, response) => {
  response.writeHead(method !== 'POST' ? 404 : url.startsWith('/orders') ? 200 : 400).end(JSON.stringify({ message: process.env.API_KEY }));
}).listen(4000);`;
const describeRoutes = (paths: readonly string[]) => ({
  openapi: '3.1.0',
  paths: Object.fromEntries(paths.map((path) => [path, { post: {} }])),
});
const ALL_STEPS = ['start 1', 'start 2', 'the generated operations'];

let cache = '';
beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), 'lightcone-checkpoint-'));
  vi.stubEnv('XDG_CACHE_HOME', cache);
  enterProject({ scripts: { start: 'node server.js' } }, [
    ['server.js', SERVER],
    ['.env', `API_KEY=${SECRET}`],
    ['openapi.json', describeRoutes(['/orders', '/refunds'])],
    'node_modules/.prisma/client.js',
  ]);
});
afterEach(() => {
  leaveProject();
  vi.unstubAllEnvs();
  rmSync(cache, { recursive: true });
});

function savedFiles(): string[] {
  const folder = join(cache, 'lightcone/results');
  return namesIn(folder).flatMap((name) => (name.startsWith('init-') ? join(folder, name) : []));
}

/** `interruptAt` is the trial run during which Ctrl-C is pressed. */
async function init({ interruptAt = '', flags = [] as string[], environment = {} } = {}) {
  const io = recordingIo(environment);
  const steps: string[] = [];
  const progress = (text: string): void => {
    steps.push(text.replace('trial run: ', ''));
    if (steps.at(-1) === interruptAt) io.interrupt();
  };
  return { code: await run(['init', 'program', ...flags], { ...io, progress }), steps, out: io.outText() };
}

function takeFiles(): string[] {
  const texts = readdirSync('lightcone').map((name) => readFileSync(join('lightcone', name), 'utf8'));
  rmSync('lightcone', { recursive: true });
  return texts;
}

it('after Ctrl-C the same command makes only the remaining trial runs, writes the same files, and has stored no readable secret', async () => {
  const whole = await init();
  const files = takeFiles();
  expect(whole.steps).toEqual(ALL_STEPS);
  expect((await init({ interruptAt: 'start 2' })).code).toBe(130);
  expect(savedFiles().map((path) => readFileSync(path).includes(SECRET))).toEqual([false]);
  writeFileSync('service.log', 'a log is no change');
  expect(await init()).toEqual({ ...whole, steps: ['the generated operations'] });
  expect([takeFiles(), savedFiles()]).toEqual([files, []]);
});

it.each<[string, () => unknown]>([
  ['an edited source', () => appendFileSync('server.js', '\n')],
  ['a new file', () => writeFileSync('settings.json', '{}')],
  ['a package that was generated again', () => appendFileSync('node_modules/.prisma/client.js', '\n')],
  ['another flag', () => ({ flags: ['--openapi', 'openapi.json'] })],
  ['another variable', () => ({ environment: { LOGIN: 'admin' } })],
  ['a checkpoint that was cut off', () => truncateSync(savedFiles()[0] as string, 200)],
  ['LIGHTCONE_CACHE=off', () => void vi.stubEnv('LIGHTCONE_CACHE', 'off')],
])('%s makes an interrupted command start over', async (_, change) => {
  await init({ interruptAt: 'start 2' });
  expect(savedFiles()).toHaveLength(1);
  expect(await init(Object(change()))).toMatchObject({ code: 0, steps: ALL_STEPS });
});

it('on real processes, a run that Ctrl-C has cut off is made again, and the run before it is not', async () => {
  writeFileSync('server.js', SERVER.replace('4000', 'process.env.PORT'));
  const flags = ['--command', `exec '${process.execPath}' server.js`, ...(whyNoFence() === null ? [] : ['--no-fence'])];
  await init({ flags });
  const files = takeFiles();
  expect((await init({ flags, interruptAt: 'the generated operations' })).code).toBe(130);
  expect((await init({ flags })).steps.filter((step) => ALL_STEPS.includes(step))).toEqual(['the generated operations']);
  expect(takeFiles()).toEqual(files);
}, 120_000);

it('a checkpoint keeps no run that names a file outside the project, and none for more than a day', () => {
  const open = (): Checkpoint => new Checkpoint({ folders: ['.'], named: [], outputs: [], environment: {} }, []);
  const trials = [{ entry: '../server.js' }, { entry: '../../other/server.js' }];
  for (const trial of trials) open().save(trial, 'result');
  expect(trials.map((trial) => open().load(trial))).toEqual(['result', undefined]);
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 25 * 3_600_000);
  onTestFinished(() => clock.mockRestore());
  expect(open().size).toBe(0);
});

it.each(['SIGTERM', 'SIGKILL'] as const)('a command that gets %s in a trial run keeps the run before it', async (signal) => {
  // Only the second start gets requests. It loops until the log is gone.
  writeFileSync('hang.log', '');
  writeFileSync('server.js', SERVER.replace('=> {', "=> { if (require('node:fs').existsSync(__dirname + '/hang.log')) for (;;);"));
  const { started, lightcone } = commandIn(process.cwd());
  const command = started('init program');
  onTestFinished(() => void command.child.kill('SIGKILL'));
  await vi.waitUntil(() => savedFiles().length > 0, { timeout: 100_000 });
  command.child.kill(signal);
  await command.ended;
  rmSync('hang.log');
  expect(await lightcone('init program')).toMatchObject({ code: 0, err: expect.stringContaining('with 1 finished trial run.') });
  const resumed = takeFiles();
  await lightcone('init program');
  expect(resumed).toEqual(takeFiles());
});

it('init takes nothing from a start whose compiler was interrupted', async () => {
  leaveProject();
  enterProject({ scripts: { start: 'ts-node server.ts' } }, [
    ['server.ts', `const mark = (_: unknown) => undefined;\n@mark\nclass Shop {}\n${SERVER}`],
    ['tsconfig.json', { compilerOptions: { module: 'commonjs', experimentalDecorators: true, emitDecoratorMetadata: true } }],
    ['node_modules/typescript/package.json', { version: '5.9.0', bin: { tsc: 'tsc.js' } }],
    ['node_modules/typescript/tsc.js', "process.kill(process.pid, 'SIGINT');"],
  ]);
  expect(await init()).toEqual({ code: 130, steps: ['start 1'], out: '' });
});
