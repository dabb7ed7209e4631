/** The databases of a program on real processes: the servers that the simulated ones stand for. */
import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LightconeError } from '../../core/index.ts';
import { type Requirement, type StartContext, systemNamed } from '../../systems/index.ts';
import { type DatabaseName, databases } from '../databases/databases.ts';
import type { CheckedService, DatabaseAddresses } from '../definition/definition.ts';
import { runSqlFiles } from '../definition/setup-sql.ts';
import { HOST, listens } from './listening.ts';

/** How long a database has to start. */
const START_MS = 10_000;
const SETUP_MS = 600_000;

interface RealDatabase {
  readonly requires: readonly Requirement[];
  /** Resolves when it serves on `port`. */
  start(port: number, context: StartContext): Promise<void>;
}

const postgres = systemNamed('postgres');

export const realDatabases: { readonly [name in DatabaseName]: RealDatabase } = {
  redis: {
    requires: [{ binary: 'redis-server', package: 'redis-server' }],
    async start(port, { directory, processes, binary, signal }) {
      const cwd = join(directory, 'redis');
      const logFile = join(cwd, 'server.log');
      await mkdir(cwd, { recursive: true });
      const args = ['--port', String(port), '--bind', HOST, '--save', ''];
      await processes.spawn({ owner: 'redis', command: binary('redis-server'), args, cwd, logFile });
      await listens(port, 'redis does not start', { signal, logFile, endMs: performance.now() + START_MS });
    },
  },
  postgres: {
    requires: postgres.requires,
    async start(port, context) {
      const alone = { ...context, nodes: ['postgres'], settings: {}, ports: { take: async () => port } };
      await (await postgres.start(alone)).ready(START_MS);
    },
  },
};

/** They stand beside the last node: who is cut off from it does not reach them either. */
export async function startDatabases(names: readonly DatabaseName[], context: StartContext): Promise<DatabaseAddresses> {
  const machine = context.nodes.at(-1) as string;
  const started: { [name: string]: DatabaseAddresses[DatabaseName] } = {};
  for (const name of names) {
    const target = { host: HOST, port: await context.ports.take() };
    await realDatabases[name].start(target.port, context);
    const { host, port } = await context.links.open({ from: '*', to: machine, target, service: 'peer' });
    started[name] = { name, host, port, url: databases[name].url(host, port) };
  }
  return started as DatabaseAddresses;
}

/** Runs the `setup` of a program, if it has one. A script gets `env`. Throws LC_FILE. */
export async function setUpDatabases(
  { name, checkedSetup: setup }: CheckedService,
  addresses: DatabaseAddresses,
  env: { readonly [name: string]: string },
  { directory, signal }: StartContext,
): Promise<void> {
  try {
    if (setup?.kind === 'function') await setup.run(addresses);
    else if (setup?.kind === 'sql') await runSqlFiles(setup.files, addresses.postgres.url, await import('pg'));
    else if (setup?.kind === 'module') {
      const options = { cwd: directory, env: { ...process.env, ...env }, signal, timeout: SETUP_MS, maxBuffer: Number.POSITIVE_INFINITY };
      await promisify(execFile)(process.execPath, [fileURLToPath(setup.url)], options);
    }
  } catch (error) {
    signal.throwIfAborted();
    const lines = (error instanceof Error ? error.message : String(error)).split('\n');
    const reason = lines.find((line) => /^\w*error\b/i.test(line)) ?? lines[0];
    throw new LightconeError('LC_FILE', `the \`setup\` of ${name} failed: ${reason}`, {}, error);
  }
}
