/**
 * The self-test of an untried Node.js: one small simulation for each group of internals that the runtime replaces. It is a script,
 * which `run/node-version` starts in an empty folder. It prints the name of each item as it begins, and ends at the first failure.
 */
import { existsSync, writeFileSync, writeSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { simulateProgram } from '../simulate-program.ts';

const FILES = {
  'counter.cjs': 'let count = 0; exports.next = () => ++count;',
  'counter.mjs': 'let count = 0; export const next = () => ++count;',
  'service.mjs': `
    import { AsyncLocalStorage } from 'node:async_hooks';
    import { pbkdf2, randomUUID } from 'node:crypto';
    import { existsSync, promises as fs, readFile, writeFile } from 'node:fs';
    import { createServer, get } from 'node:http';
    import { createRequire } from 'node:module';
    import { text } from 'node:stream/consumers';
    import { promisify } from 'node:util';
    import { gunzip, gzip } from 'node:zlib';
    const storage = new AsyncLocalStorage();
    const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
    const routes = {
      hello: () => 'hello',
      import: async () => (await import(new URL('counter.mjs', import.meta.url))).next(),
      require: () => createRequire(import.meta.url)('./counter.cjs').next(),
      async clock() {
        const before = [Date.now(), performance.now(), Number(process.hrtime.bigint()) / 1e6];
        await sleep(200_000);
        const after = [Date.now(), performance.now(), Number(process.hrtime.bigint()) / 1e6];
        return after.map((ms, index) => Math.round((ms - before[index]) / 10_000));
      },
      random: () => [Math.random(), randomUUID(), crypto.getRandomValues(new Uint32Array(1))[0], Date.now(), globalThis.Temporal?.Now.instant()],
      write: () => fs.writeFile('written.txt', 'text').then(() => fs.readFile('written.txt', 'utf8')),
      callbacks: () => promisify(writeFile)('written.txt', 'other').then(() => promisify(readFile)('written.txt', 'utf8')),
      exists: () => existsSync('written.txt'),
      async pool() {
        const key = await promisify(pbkdf2)('password', 'salt', 1, 8, 'sha256');
        return [key.length, String(await promisify(gunzip)(await promisify(gzip)('text')))];
      },
      context: () => storage.run('kept', () => sleep(5).then(() => storage.getStore())),
      peer: () => new Promise((resolve) => {
        const request = get(process.env.PEER + '/hello', { signal: AbortSignal.timeout(1000) }, (answer) => resolve(text(answer)));
        request.on('error', () => resolve('unreachable'));
      }),
    };
    createServer(async (request, response) => response.end(JSON.stringify(await routes[request.url.slice(1)]()))).listen(process.env.PORT);`,
};

/** `n1/hello` asks a node. The other steps cause a fault. */
type Step = `${'n1' | 'n2'}/${string}` | 'restart n1' | 'partition';

function answersTo(...steps: readonly Step[]): Promise<readonly unknown[]> {
  const env = (_: unknown, all: readonly { readonly url: string }[]) => ({ PEER: all[1]?.url ?? '' });
  return simulateProgram({ entry: './service.mjs', nodes: 2, env, limitMs: 300_000 }, async (sim) => {
    const answers: unknown[] = [];
    for (const step of steps) {
      if (step === 'partition') {
        sim.partition(['n1'], ['n2']);
      } else if (step === 'restart n1') {
        sim.kill('n1');
        sim.start('n1');
        await sim.sleep(1000);
      } else {
        const response = await fetch(`${sim.url(step.slice(0, 2))}${step.slice(2)}`);
        answers.push(await response.json());
      }
    }
    return answers;
  });
}

function expectEqual(actual: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(actual, expected)) throw new Error(`expected ${JSON.stringify(expected)}, got ${JSON.stringify(actual)}`);
}

const ITEMS: { readonly [name: string]: () => Promise<void> } = {
  'HTTP servers and fetch': async () => expectEqual(await answersTo('n1/hello'), ['hello']),
  'separate ES modules': async () => expectEqual(await answersTo('n1/import', 'n1/import', 'n2/import'), [1, 2, 1]),
  'separate CommonJS modules': async () => expectEqual(await answersTo('n1/require', 'n1/require', 'n2/require'), [1, 2, 1]),
  'timers and clocks': async () => expectEqual(await answersTo('n1/clock'), [[20, 20, 20]]),
  'repeatable randomness': async () => expectEqual(await answersTo('n1/random'), await answersTo('n1/random')),
  'separate disks': async () => {
    const answers = await answersTo('n1/write', 'n1/callbacks', 'n1/exists', 'n2/exists');
    expectEqual({ answers, isOnRealDisk: existsSync('written.txt') }, { answers: ['text', 'other', true, false], isOnRealDisk: false });
  },
  'the thread pool': async () => expectEqual(await answersTo('n1/pool'), [[8, 'text']]),
  AsyncLocalStorage: async () => expectEqual(await answersTo('n1/context'), ['kept']),
  restarts: async () => expectEqual(await answersTo('n1/import', 'restart n1', 'n1/import'), [1, 1]),
  partitions: async () => expectEqual(await answersTo('n1/peer', 'partition', 'n1/peer'), ['"hello"', 'unreachable']),
};

for (const [name, text] of Object.entries(FILES)) writeFileSync(name, text);
for (const [name, run] of Object.entries(ITEMS)) {
  writeSync(1, `${name}\n`);
  try {
    await run();
  } catch (error) {
    writeSync(2, `${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  }
}
