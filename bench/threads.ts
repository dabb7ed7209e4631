/**
 * A seed on MariaDB or MongoDB, beside the same work in real time: the server starts on existing files with the same settings, both
 * instances of the service start, and they get as many requests as the seed sent. Only the seed has faults and idle time.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { MongoClient } from 'mongodb';
import mysql from 'mysql2/promise';
import { loopbackPorts } from '../src/clusters/nemesis/index.ts';
import type { OperationsDefinition } from '../src/services/definition/index.ts';
import { inTurn, searchedProgram } from '../src/services/simulated-runner/index.ts';
import { installedServer } from '../src/services/simulated-runner/testing.ts';
import { simulate } from '../src/simulator/index.ts';
import { threadedServers } from '../test/support/threaded-servers.ts';
import { cpuMs } from './cpu-of-family.ts';
import type { Figure } from './measure.ts';

export const name = 'threads';

/** One cycle of the faults' themes. */
const SEEDS = 18;
const POLL_MS = 50;
const MOST_POLLS = 1200;

const ports = loopbackPorts();

type Database = keyof typeof servers;

const exampleFile = (database: string, file: string): URL => new URL(`../examples/${database}/lost-update/${file}`, import.meta.url);

const servers = {
  mysql: {
    args: ['--bind-address=127.0.0.1', `--user=${userInfo().username}`],
    url: (port: number): string => `mysql://root@127.0.0.1:${port}/test`,
    async initialise(uri: string): Promise<void> {
      const client = await mysql.createConnection({ uri, multipleStatements: true });
      await client.query(readFileSync(exampleFile('mysql', 'schema.sql'), 'utf8')).finally(() => client.end());
    },
  },
  mongodb: {
    args: ['--bind_ip=127.0.0.1'],
    url: (port: number): string => `mongodb://127.0.0.1:${port}/test?directConnection=true`,
    async initialise(url: string): Promise<void> {
      const client = new MongoClient(url);
      await client
        .db('admin')
        .command({ replSetInitiate: {} })
        .finally(() => client.close());
    },
  },
};

async function retry(work: () => Promise<void>): Promise<void> {
  for (let polls = 0; polls < MOST_POLLS; polls++) {
    if (
      await work().then(
        () => true,
        () => false,
      )
    )
      return;
    await sleep(POLL_MS);
  }
  await work();
}

async function deposit(port: number): Promise<void> {
  const { ok, status } = await fetch(`http://127.0.0.1:${port}/deposit/1`, { method: 'POST' });
  if (!ok) throw new Error(`the service answered ${status}`);
}

/** Returns what runs that many requests on new processes, and tells the CPU time. Its first call also creates the database. */
async function realRunner(database: Database, folder: string): Promise<(requests: number) => Promise<number>> {
  const [port, ...servicePorts] = [await ports.take(), await ports.take(), await ports.take()];
  const { binary, args, writeFirstFiles } = installedServer(database);
  const { args: listening, url, initialise } = servers[database];
  const serverArgs = [...args.filter((arg) => !/^--(skip-networking|bind_ip)/.test(arg)), ...listening, `--port=${port}`];
  const entry = fileURLToPath(exampleFile(database, 'server.js'));
  const env = { FIXED: 'yes', [`${database.toUpperCase()}_URL`]: url(port) };
  // Those of MongoDB name a simulated host.
  if (database === 'mysql') writeFirstFiles(folder);
  let initialised: Promise<void> | undefined;
  return async (requests) => {
    const before = cpuMs();
    const children: readonly ChildProcess[] = [
      spawn(binary, serverArgs, { cwd: folder, stdio: 'ignore' }),
      ...servicePorts.map((each) => spawn(process.execPath, [entry], { env: { ...env, PORT: String(each) }, stdio: 'ignore' })),
    ];
    try {
      initialised ??= retry(() => initialise(url(port)));
      await initialised;
      for (let i = 0; i < requests; i++) await retry(() => deposit(servicePorts[i % 2] as number));
      return cpuMs() - before;
    } finally {
      for (const child of children.toReversed()) if (child.kill()) await once(child, 'exit');
    }
  };
}

async function compare(database: Database, folder: string): Promise<Figure> {
  const url = exampleFile(database, 'fixed.ts');
  const { default: definition } = (await import(url.href)) as { readonly default: OperationsDefinition };
  const { subject, plan, program } = searchedProgram(definition, database, url);
  const runReally = await realRunner(database, folder);
  let [simulatedMs, realMs] = [0, 0];
  for (let seed = 0; seed <= SEEDS; seed++) {
    const before = cpuMs();
    const drawn = await inTurn(() => plan?.(seed, program.nodes, program.faults));
    if (drawn === undefined) throw new Error(`${url} has no operations`);
    const { invoked } = await inTurn(() => simulate(subject, drawn));
    simulatedMs += cpuMs() - before;
    realMs += await runReally(invoked);
    // The first round includes the setup, and compiles the modules.
    if (seed === 0) [simulatedMs, realMs] = [0, 0];
  }
  return {
    metric: `a seed of lost-update on ${subject.engines?.[database]}`,
    value: Math.round((100 * simulatedMs) / realMs) / 100,
    unit: 'times the CPU time in real time',
    bar: '<= 3',
    note: `${Math.round(simulatedMs / SEEDS)} ms and ${Math.round(realMs / SEEDS)} ms, means of ${SEEDS} seeds; both include the start of the server and of two instances`,
  };
}

export async function run(): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const { database, env } of threadedServers) {
    Object.assign(process.env, env);
    const folder = mkdtempSync(join(tmpdir(), 'lightcone-threads-'));
    figures.push(await compare(database, folder).finally(() => rmSync(folder, { recursive: true, force: true })));
  }
  await ports.close();
  return figures;
}
