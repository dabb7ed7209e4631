/** For tests of `simulate --queue`: a NATS server on the loopback address, checkouts of one project, and workers in them. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, vi } from 'vitest';
import { commandIn, type Started } from '../../src/cli/testing.ts';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { queueAddress } from '../../src/clusters/suites/index.ts';
import { openQueue, type Queue, RESULTS, RUNS, subjectsOf } from '../../src/clusters/suites/testing.ts';

export const natsServer = findBinary({ binary: 'nats-server', paths: ['/usr/sbin'], package: 'nats-server' });
export const WITHOUT_NATS = natsServer === null ? ' (not tested: no nats-server)' : '';

export const SECRET = 'Zq7kW9xLm2RtVb4Hn6Jc8Pd';
/**
 * A program without a database, whose runs are short. On a worker, `AT_FAULT` says what its `check` does once a call has
 * failed, and `GREETING` changes its requests. Its service sends a secret to a stubbed host.
 */
export const GREETER = {
  '.env': `API_KEY=${SECRET}\n`,
  'server.mjs': `import http from 'node:http';
    http.createServer((_, response) => fetch('https://api.example/' + process.env.API_KEY).then(() => response.end(), () => response.end())).listen(process.env.PORT);`,
  'program.mjs': `const { AT_FAULT, GREETING = 'hello' } = process.env;
    export default {
      entry: './server.mjs', execArgv: ['--env-file=.env'], nodes: 1, faults: ['kill'],
      hosts: { 'https://api.example': () => new Response() },
      operations: { greet: ({ url }) => fetch(url + '/' + GREETING) },
      check({ history }) {
        if (history.every(({ ok }) => ok)) return;
        if (AT_FAULT === 'fail') throw new Error('a call failed');
        while (AT_FAULT === 'loop');
      },
    };`,
};

export type Files = { readonly [path: string]: string };

export const eventually = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: 300_000, interval: 50 });

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const gone = new Promise((resolve) => child.once('exit', resolve));
  child.kill('SIGKILL');
  await gone;
}

export class Machines {
  url = '';
  readonly #root = mkdtempSync(join(tmpdir(), 'lightcone-machines-'));
  readonly #commands: ChildProcess[] = [];
  #server: ChildProcess | undefined;
  #port = 0;

  /** `settings` are lines of the server's configuration file. */
  async startServer(settings = ''): Promise<void> {
    this.#port ||= await loopbackPorts().take();
    this.url = `nats://127.0.0.1:${this.#port}`;
    const file = join(this.#root, 'nats.conf');
    writeFileSync(file, `listen: "127.0.0.1:${this.#port}"\njetstream { store_dir: "${join(this.#root, 'store')}" }\n${settings}`);
    this.#server = spawn(natsServer as string, ['-c', file], { stdio: 'ignore' });
    await vi.waitFor(() => this.withQueue(async () => undefined), { timeout: 60_000 });
  }

  async killServer(disk: 'kept' | 'lost'): Promise<void> {
    await kill(this.#server as ChildProcess);
    if (disk === 'lost') rmSync(join(this.#root, 'store'), { recursive: true });
  }

  async withQueue<T>(use: (queue: Queue) => Promise<T>): Promise<T> {
    const queue = await openQueue(queueAddress(this.url), 'test');
    try {
      return await use(queue);
    } finally {
      await queue.connection.close();
    }
  }

  /** The subjects of all stored messages. */
  subjects(): Promise<readonly string[]> {
    return this.withQueue(async ({ manager }) => [
      ...(await subjectsOf(manager, RUNS, 'lightcone.runs.>')).keys(),
      ...(await subjectsOf(manager, RESULTS, 'lightcone.results.>')).keys(),
    ]);
  }

  /** Returns the folder. */
  checkout(name: string, files: Files): string {
    const folder = join(this.#root, name);
    for (const [path, content] of Object.entries({ 'package.json': '{}', ...files })) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), content);
    }
    symlinkSync(fileURLToPath(new URL('../../node_modules', import.meta.url)), join(folder, 'node_modules'));
    return folder;
  }

  start(folder: string, line: string, environment: NodeJS.ProcessEnv = {}): Started {
    const started = commandIn(folder).started(line, { LIGHTCONE_SHRINK_SECONDS: '0', ...environment });
    this.#commands.push(started.child);
    return started;
  }

  worker(folder: string, options = '', environment: NodeJS.ProcessEnv = {}): Started {
    return this.start(folder, `worker --queue ${this.url} --allow-module program.mjs ${options}`.trim(), environment);
  }

  simulate(folder: string, options: string, environment: NodeJS.ProcessEnv = {}): Started {
    return this.start(folder, `simulate ./program.mjs --queue ${this.url} ${options}`, environment);
  }

  /** `kill -9` of the only worker, at a moment at which it holds a task. */
  async killWhileBusy({ child }: Started): Promise<void> {
    const holdsTask = async (): Promise<boolean> => {
      child.kill('SIGSTOP');
      const consumers = await this.withQueue(({ manager }) => manager.consumers.list(RUNS).next());
      const isBusy = consumers.some(({ num_ack_pending }) => num_ack_pending > 0);
      if (!isBusy) child.kill('SIGCONT');
      return isBusy;
    };
    await eventually(holdsTask).toBe(true);
    await kill(child);
  }

  async killCommands(): Promise<void> {
    for (const child of this.#commands.splice(0)) await kill(child);
  }

  async close(): Promise<void> {
    await this.killCommands();
    if (this.#server !== undefined) await kill(this.#server);
    rmSync(this.#root, { recursive: true, force: true });
  }
}
