/** The store beside etcd in one run: three members each, the same client, alternating rounds. CPU is that of all three servers. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { ErrorStatus, methods } from '../src/libraries/store/messages/index.ts';
import { RawClient } from '../src/libraries/store/server/testing.ts';
import { ownEtcd } from '../test/support/own-etcd.ts';
import { OwnStore } from '../test/support/own-store.ts';
import { root } from '../tools/modules.ts';
import { type Figure, median, NO_SLOWER, type Side, type Timing } from './measure.ts';

export const name = 'store';
export const needsBuild = true;

const CLIENTS = 64;
const KEYS = 10_000;
const OPERATIONS = 30_000;
const ROUNDS = 3;
const VALUE = 'v'.repeat(256);
const ELECTION_TIMEOUT_MS = 1000;

interface Cluster {
  readonly endpoints: readonly string[];
  readonly processes: readonly ChildProcess[];
}

interface Connection {
  send(key: string): Promise<unknown>;
  close(): void;
}

function jsonPutter(url: string): Connection {
  const agent = new Agent({ keepAlive: true });
  const send = (key: string) =>
    new Promise((resolve, reject) => {
      request(`${url}/v3/kv/put`, { method: 'POST', agent }, (response) =>
        response.resume().on('end', response.statusCode === 200 ? resolve : reject),
      )
        .on('error', reject)
        .end(JSON.stringify({ key: btoa(key), value: btoa(VALUE) }));
    });
  return { send, close: () => agent.destroy() };
}

function overGrpc(send: (client: RawClient, key: string) => Promise<unknown>): (url: string) => Connection {
  return (url) => {
    const client = new RawClient(url);
    return { send: (key) => send(client, key), close: () => client.close() };
  };
}

const kinds = [
  { label: 'gRPC put', bar: '<= 0.8', connect: overGrpc((client, key) => client.call(methods.put, { key, value: VALUE })) },
  { label: 'gRPC linearizable get', bar: '<= 0.8', connect: overGrpc((client, key) => client.call(methods.range, { key })) },
  { label: 'JSON put', bar: '<= 0.6', connect: jsonPutter },
];

function sumOver({ processes }: Cluster, file: string, read: (text: string) => number): number {
  return processes.reduce((sum, { pid }) => sum + read(readFileSync(`/proc/${pid}/${file}`, 'utf8')), 0);
}

/** User and system time, in ticks of 10 ms. */
const cpuUs = (cluster: Cluster): number =>
  sumOver(cluster, 'stat', (text) =>
    text
      .replace(/.*\) /, '')
      .split(' ')
      .slice(11, 13)
      .reduce((sum, ticks) => sum + Number(ticks) * 10_000, 0),
  );

const residentMb = (cluster: Cluster): number => sumOver(cluster, 'status', (text) => Number(/VmRSS:\s*(\d+)/.exec(text)?.[1]) / 1024) / 3;

async function round(cluster: Cluster, connect: (url: string) => Connection) {
  const latencies: number[] = [];
  const [cpuBefore, startMs] = [cpuUs(cluster), performance.now()];
  let started = 0;
  const work = async (_: unknown, client: number): Promise<void> => {
    const connection = connect(cluster.endpoints[client % 3] as string);
    while (started < OPERATIONS) {
      const sentMs = performance.now();
      await connection.send(`key/${started++ % KEYS}`);
      latencies.push(performance.now() - sentMs);
    }
    connection.close();
  };
  await Promise.all(Array.from({ length: CLIENTS }, work));
  const perSecond = (1000 * OPERATIONS) / (performance.now() - startMs);
  latencies.sort((a, b) => a - b);
  const at = (share: number): number => latencies[Math.floor(share * OPERATIONS)] as number;
  return { cpuUs: (cpuUs(cluster) - cpuBefore) / OPERATIONS, perSecond, p50: at(0.5), p99: at(0.99) };
}

async function compare(ours: Cluster, theirs: Cluster): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const { label, bar, connect } of kinds) {
    const rounds = [];
    for (let at = 0; at <= ROUNDS; at++) rounds.push([await round(ours, connect), await round(theirs, connect)] as const);
    const measured = rounds.slice(1);
    const describe = (side: 0 | 1): string => {
      const of = (field: 'cpuUs' | 'perSecond' | 'p50' | 'p99'): number => median(measured.map((pair) => pair[side][field]));
      return `${of('cpuUs').toFixed(0)} µs, ${of('perSecond').toFixed(0)}/s, p50 ${of('p50').toFixed(1)} ms, p99 ${of('p99').toFixed(1)} ms`;
    };
    const value = median(measured.map(([a, b]) => a.cpuUs / b.cpuUs));
    figures.push({
      metric: `${label}, ${CLIENTS} connections: CPU beside etcd`,
      value,
      unit: 'x',
      bar,
      note: `${describe(0)}; etcd: ${describe(1)}`,
    });
  }
  return [
    ...figures,
    {
      metric: 'memory of a member after these runs',
      value: residentMb(ours),
      unit: 'MB',
      note: `etcd: ${residentMb(theirs).toFixed(0)} MB`,
    },
  ];
}

async function failOver(store: OwnStore): Promise<Figure> {
  const times: number[] = [];
  for (let at = 0; at < 9; at++) {
    const leader = await store.leader();
    const startMs = performance.now();
    await store.kill(leader);
    while ((await store.clients[(leader + 1) % 3]?.try(methods.put, { key: 'a' })) instanceof ErrorStatus) await sleep(5);
    times.push((performance.now() - startMs) / ELECTION_TIMEOUT_MS);
    store.startMember(leader);
  }
  return {
    metric: 'from `kill -9` of the leader to the next write',
    value: median(times),
    unit: 'election timeouts',
    bar: '<= 2',
    note: 'median of 9',
  };
}

/** Of the built package, as users run it. */
export async function timings(side: Side): Promise<Timing[]> {
  const folder = mkdtempSync(join(side.folder, 'up-'));
  const built = (path: string): string => JSON.stringify(pathToFileURL(join(root, 'dist', path)).href);
  const inProcess = `const { startStore } = await import(${built('api/store.js')});
    await fetch('data:,'); const start = performance.now(); const store = await startStore();
    const { ok } = await fetch(store.endpoints[0] + '/v3/kv/put', { method: 'POST', body: '{"key":"YQ=="}' });
    console.log(ok && performance.now() - start); await store.close();`;
  const [ofUp, ofStartStore] = [[], []] as [number[], number[]];
  for (let at = 0; at < 3; at++) {
    ofStartStore.push(Number(execFileSync(process.execPath, ['--input-type=module', '-e', inProcess])));
    const command = `import(${built('cli/shell/process-io.js')}).then((cli) => cli.main(process.argv.slice(1)))`;
    const startMs = performance.now();
    const up = spawn(process.execPath, ['-e', command, 'up', '--port', '0', '--dir', join(folder, `up${at}`)]);
    let said = '';
    while (!/http:\S+/.test(said)) said += await once(up.stdout, 'data');
    const client = new RawClient(/http:\S+/.exec(said)?.[0] as string);
    await client.call(methods.put, { key: 'a' });
    ofUp.push(performance.now() - startMs);
    client.close();
    up.kill();
    await once(up, 'exit');
  }
  return [
    { metric: 'first write after `lightcone up`, three members', value: median(ofUp), unit: 'ms', bar: NO_SLOWER, note: 'median of 3' },
    {
      metric: 'first write after `startStore()`',
      value: median(ofStartStore),
      unit: 'ms',
      bar: NO_SLOWER,
      resolution: 50,
      note: 'median of 3 new processes',
    },
  ];
}

export async function run(): Promise<Figure[]> {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-bench-store-'));
  mkdirSync(join(folder, 'etcd'));
  const store = await OwnStore.start(join(folder, 'store'), { electionTimeoutMs: ELECTION_TIMEOUT_MS });
  const etcd = await ownEtcd(join(folder, 'etcd'));
  try {
    const costs = await compare(store, { endpoints: etcd.addresses.split(','), processes: etcd.processes });
    const snapshots = /snapshots_written_total (\d+)/.exec(await (await fetch(`${store.endpoints[0]}/metrics`)).text())?.[1];
    const note = `beside etcd ${(await etcd.ask('maintenance/status', {})).version}; ${KEYS} keys of 256 B, median of ${ROUNDS} rounds of ${OPERATIONS}`;
    return [
      ...costs,
      { metric: 'snapshots that a member wrote during these runs', value: Number(snapshots), unit: 'snapshots', bar: '>= 1', note },
      await failOver(store),
    ];
  } finally {
    await Promise.all([store.end(), etcd.end()]);
    rmSync(folder, { recursive: true, force: true });
  }
}
