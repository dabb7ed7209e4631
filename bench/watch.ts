/**
 * What `lightcone watch` costs: itself, with 40 clusters of five members that answer as etcd or PostgreSQL does, and a real
 * etcd that it watches. CPU time is counted by the kernel, so other work on the machine matters little. To measure etcd without
 * the watch, the watch is stopped by a signal, and later goes on where it was.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loopbackPorts, managedProcesses, programPath } from '../src/clusters/nemesis/index.ts';
import type { ConsensusHealth } from '../src/production/watch/index.ts';
import { nodes, serving, startEtcd, url } from './etcd.ts';
import { type Figure, median, NO_SLOWER, type Timing } from './measure.ts';
import { PASSWORD, postgresStandIn } from './postgres-stand-in.ts';

export const name = 'watch';
export const needsBuild = true;
export const rounds = 1;

const CLUSTERS = 40;
const MEMBERS = 5;
/** As many bytes as etcd's metrics have. */
const METRICS_BYTES = 147_000;
/** After this, what a start leaves behind is cleared away. */
const WARM_MS = 12_000;
const MEASURED_MS = 20_000;
/** A look a second: whole seconds have equally many. */
const CPU_TURN_MS = 3000;
const CPU_PAIRS = 5;
/** A watch that goes on looks at once, and only then once a second. */
const SETTLE_MS = 300;
/** The kernel counts in hundredths of a second. */
const TICK_SECONDS = 0.01;

/** CPU seconds of a process so far. */
function cpuOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * TICK_SECONDS;
}

const megabytesOf = (pid: number): number => Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) / 1024;

async function shareOf(pids: readonly number[], forMs: number): Promise<number> {
  const used = (): number => pids.reduce((sum, pid) => sum + cpuOf(pid), 0);
  const [before, start] = [used(), performance.now()];
  await sleep(forMs);
  return (100 * (used() - before)) / ((performance.now() - start) / 1000);
}

/** As long as the numbers of real members. */
const idOf = (member: number): bigint => 0xa6c0_5ed5_9497_2300n + BigInt(member);

async function member(cluster: number, own: number, servers: Server[]): Promise<string> {
  const peers = Array.from({ length: MEMBERS }, (_, i) => i + 1).filter((other) => other !== own);
  const [id, ...remote] = [own, ...peers].map((each) => idOf(each).toString(16));
  const active = remote.map((other) => `etcd_network_active_peers{Local="${id}",Remote="${other}"} 1\n`).join('');
  const metrics = `${'# HELP etcd_something and what it means\n'.repeat(METRICS_BYTES / 40)}${active}`;
  const status = JSON.stringify({
    header: { cluster_id: `${cluster}`, member_id: `${idOf(own)}` },
    leader: `${idOf(1)}`,
    raftTerm: '2',
    raftAppliedIndex: '9',
  });
  const server = createServer((request, response) => response.end(request.url === '/metrics' ? metrics : status));
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The command as the package has it: from the sources, it needs more memory for their types. */
const PACKAGED = `import(${JSON.stringify(new URL('../dist/cli/shell/process-io.js', import.meta.url).href)}).then(({ main }) => main(process.argv.slice(1)))`;

/** Does the work once the watch sees one truth and has settled. */
async function watching<T>(words: readonly string[], work: (watch: ChildProcess & { readonly pid: number }) => Promise<T>): Promise<T> {
  const child = spawn(process.execPath, ['--eval', PACKAGED, 'watch', ...words], {
    stdio: ['ignore', 'pipe', 'ignore'],
    env: { ...process.env, PGPASSWORD: PASSWORD },
  });
  const ended = new Promise<string>((resolve) => child.once('close', () => resolve('nothing')));
  try {
    const said = await Promise.race([ended, new Promise<string>((resolve) => child.stdout.on('data', (piece) => resolve(String(piece))))]);
    if (!said.includes('One truth')) throw new Error(`the watch does not see one truth: ${said}`);
    await sleep(WARM_MS);
    return await work(child as typeof child & { readonly pid: number });
  } finally {
    child.kill('SIGCONT');
    child.kill('SIGINT');
    await ended;
  }
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}

/** Reads the events that the status page reads, with the history of one cluster. */
const openPage = (port: number): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    get(`http://127.0.0.1:${port}/events?minutes=60&history=c1`, (response) =>
      response.statusCode === 200 ? resolve(response.resume()) : reject(new Error(`the page has status ${response.statusCode}`)),
    ).on('error', reject);
  });

interface Cost {
  readonly cpu: Timing;
  readonly memory: Figure;
}

/** `servers`: the addresses of each cluster. */
async function costOf(what: string, servers: readonly (readonly string[])[], about: string): Promise<Cost> {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-bench-watch-'));
  try {
    const file = join(folder, 'watch.json');
    const clusters = Object.fromEntries(servers.map((own, i) => [`c${i + 1}`, { servers: own }]));
    writeFileSync(file, JSON.stringify({ watch: 1, clusters }));
    const port = await freePort();
    const [share, memory] = await watching(['--config', file, '--http', String(port)], async ({ pid }) => {
      const page = await openPage(port);
      const used = [await shareOf([pid], MEASURED_MS), megabytesOf(pid)] as const;
      page.destroy();
      const health = (await (await fetch(`http://127.0.0.1:${port}/health/consensus`)).json()) as ConsensusHealth;
      const other = Object.values(health.clusters).find(({ state }) => state !== 'one-truth');
      if (other !== undefined) throw new Error(`the watch does not see one truth: ${other.output}`);
      return used;
    });
    const note = `${about}, a look a second, with the status page open, for ${MEASURED_MS / 1000} s`;
    return {
      cpu: { metric: `watching ${what}, of one core`, value: share, unit: '%', bar: NO_SLOWER, note },
      memory: {
        metric: `watching ${what}, memory`,
        value: memory,
        unit: 'MB',
        bar: '<= 200',
        note: `${(WARM_MS + MEASURED_MS) / 1000} s after the first answers`,
      },
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function manyServers(): Promise<Cost> {
  const servers: Server[] = [];
  try {
    const cluster = (id: number): Promise<string[]> => Promise.all(Array.from({ length: MEMBERS }, (_, i) => member(id, i + 1, servers)));
    const clusters = await Promise.all(Array.from({ length: CLUSTERS }, (_, i) => cluster(i + 1)));
    return await costOf('200 servers', clusters, `${CLUSTERS} clusters of ${MEMBERS}`);
  } finally {
    for (const server of servers) server.close();
  }
}

async function manyPostgresServers(): Promise<Cost> {
  const servers: ReturnType<typeof postgresStandIn>[] = [];
  const cluster = async (): Promise<readonly string[]> => {
    const ports: number[] = [];
    while (ports.length < MEMBERS) {
      const server = postgresStandIn(ports.length, ports[0] ?? null, MEMBERS - 1);
      servers.push(server);
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      ports.push((server.address() as AddressInfo).port);
    }
    return ports.map((port) => `postgres://watcher@127.0.0.1:${port}`);
  };
  try {
    const clusters = await Promise.all(Array.from({ length: CLUSTERS }, cluster));
    return await costOf('200 PostgreSQL addresses', clusters, `${CLUSTERS} clusters of ${MEMBERS} stand-ins with SCRAM logins`);
  } finally {
    for (const server of servers) server.close();
  }
}

interface Pair {
  readonly alone: number;
  readonly watched: number;
}

/** One after the other, in an order that changes, so that both meet the same noise. */
async function pairsOf(watch: ChildProcess, count: number, measure: () => Promise<number>): Promise<readonly Pair[]> {
  const turn = async (signal: 'SIGSTOP' | 'SIGCONT'): Promise<number> => {
    watch.kill(signal);
    await sleep(SETTLE_MS);
    return await measure();
  };
  const pairs: Pair[] = [];
  for (let i = 0; i < count; i++) {
    const first = i % 2 === 0 ? await turn('SIGSTOP') : null;
    const watched = await turn('SIGCONT');
    pairs.push({ alone: first ?? (await turn('SIGSTOP')), watched });
  }
  return pairs;
}

async function watchedEtcd(): Promise<Timing> {
  // A tick of each of the four processes is a third of a percent of a turn.
  const share = { metric: 'watching one etcd, of one core', unit: '%', bar: NO_SLOWER, resolution: 1 };
  if (programPath('etcd') === null) return { ...share, value: null, note: 'etcd is not on PATH' };
  const directory = mkdtempSync(join(tmpdir(), 'lightcone-bench-watch-'));
  const [ports, processes] = [loopbackPorts(), managedProcesses({ directory })];
  try {
    const addresses = await startEtcd('direct', null, { directory, ports, processes });
    await serving(addresses);
    const members = nodes.flatMap((node) => processes.of(`direct-${node}`).map(({ pid }) => pid));
    const used = await watching(addresses.map(url), (watch) =>
      pairsOf(watch, CPU_PAIRS, () => shareOf([watch.pid, ...members], CPU_TURN_MS)),
    );
    const turns = (pairs: number, ms: number): string => `median of ${pairs} pairs of turns of ${ms / 1000} s, with and without`;
    return {
      ...share,
      value: median(used.map(({ alone, watched }) => watched - alone)),
      note: `the watch and what three members do for it; ${turns(CPU_PAIRS, CPU_TURN_MS)}`,
    };
  } finally {
    await processes.stopAll(0);
    await ports.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

export const timings = async (): Promise<Timing[]> => [(await manyServers()).cpu, (await manyPostgresServers()).cpu, await watchedEtcd()];

export const run = async (): Promise<Figure[]> => [(await manyServers()).memory, (await manyPostgresServers()).memory];
