/**
 * The link proxy: what it costs etcd (three nodes; peers and clients through it, against the same without), what it adds to
 * a round trip of one byte, how much it carries, and how soon a cut is in force on every link. Etcd is measured in short
 * turns, with and without, so that both meet the same noise; medians. Needs `etcd` on PATH.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Address, type Links, loopbackPorts, managedProcesses, programPath, proxyLinks } from '../src/clusters/nemesis/index.ts';
import { type Load, load, loopback, nodes, type Place, serving, startEtcd, url } from './etcd.ts';
import { type Figure, median, NO_SLOWER, type Timing } from './measure.ts';

export const name = 'links';

async function leaderFirst(addresses: readonly Address[]): Promise<Address[]> {
  const leads = await Promise.all(
    addresses.map(async (address) => {
      const answer = await fetch(`${url(address)}/v3/maintenance/status`, { method: 'POST', body: '{}' });
      const { header, leader } = (await answer.json()) as { header: { member_id: string }; leader: string };
      return header.member_id === leader;
    }),
  );
  return [...addresses.filter((_, i) => leads[i]), ...addresses.filter((_, i) => !leads[i])];
}

async function etcdFigures(links: Links, place: Place): Promise<Figure[]> {
  if (programPath('etcd') === null) return [];
  const clusters = [await startEtcd('direct', null, place), await startEtcd('through', links, place)];
  await Promise.all(clusters.map(serving));
  // A follower sends what it is asked on to the leader: one client asks the leader in both clusters, many ask all nodes.
  const [direct, through] = (await Promise.all(clusters.map(leaderFirst))) as [Address[], Address[]];
  const figures: Figure[] = [];
  for (const clients of [1, 32]) {
    const without: Load[] = [];
    const withProxy: Load[] = [];
    for (let turn = 0; turn < 12; turn++) {
      if (turn % 2 === 0) without.push(await load(direct, clients, 1000));
      withProxy.push(await load(through, clients, 1000));
      if (turn % 2 === 1) without.push(await load(direct, clients, 1000));
    }
    const rate = (loads: readonly Load[]): number => median(loads.map(({ perSecond }) => perSecond));
    const p50 = (loads: readonly Load[]): number => median(loads.map((one) => one.p50));
    const note = `${rate(without).toFixed(0)} puts/s direct, ${rate(withProxy).toFixed(0)} through; p50 ${p50(without).toFixed(2)} and ${p50(withProxy).toFixed(2)} ms`;
    const share = (100 * rate(withProxy)) / rate(without);
    if (clients === 1) {
      figures.push({
        metric: 'etcd, 1 client: p50 of a put',
        value: p50(withProxy) / p50(without),
        unit: 'times that without the proxy',
        bar: '<= 1.28',
        note,
      });
    } else {
      figures.push({
        metric: `etcd, ${clients} clients: puts through the proxy`,
        value: share,
        unit: '% of the plain speed',
        bar: '>= 85',
        note,
      });
    }
  }
  for (const node of nodes) await Promise.all([place.processes.kill(node), place.processes.kill(`direct-${node}`)]);
  return figures;
}

async function echoServer(): Promise<Server> {
  const server = createServer({ noDelay: true }, (socket) => socket.on('error', () => {}).pipe(socket));
  await new Promise<void>((resolve) => server.listen({ host: '127.0.0.1', port: 0 }, resolve));
  return server;
}

async function roundTrips(address: Address, count: number): Promise<number> {
  const socket = connect({ ...address, noDelay: true });
  const times: number[] = [];
  for (let i = 0; i < count; i++) {
    const start = performance.now();
    socket.write('x');
    await new Promise((resolve) => socket.once('data', resolve));
    times.push(performance.now() - start);
  }
  socket.destroy();
  return median(times);
}

/** MB/s there and back again. */
async function stream(address: Address, megabytes: number): Promise<number> {
  const socket = connect({ ...address, noDelay: true });
  const chunk = Buffer.alloc(1 << 16);
  const start = performance.now();
  let received = 0;
  const done = new Promise<void>((resolve) => {
    socket.on('data', (data: Buffer) => {
      received += data.length;
      if (received >= megabytes << 20) resolve();
    });
  });
  for (let sent = 0; sent < megabytes << 20; sent += chunk.length) {
    if (!socket.write(chunk)) await new Promise((resolve) => socket.once('drain', resolve));
  }
  await done;
  socket.destroy();
  return (megabytes * 1000) / (performance.now() - start);
}

async function rawFigures(links: Links): Promise<Figure[]> {
  const server = await echoServer();
  const target = loopback((server.address() as { port: number }).port);
  const through = await links.open({ from: 'a', to: 'b', target });
  const added: number[] = [];
  const carried: number[] = [];
  for (let turn = 0; turn < 9; turn++) {
    const direct = await roundTrips(target, 500);
    added.push((await roundTrips(through, 500)) - direct);
    carried.push(await stream(through, 64));
  }
  server.close();
  return [
    { metric: 'one byte there and back: p50 added', value: median(added), unit: 'ms' },
    { metric: 'one connection, both directions at once', value: median(carried), unit: 'MB/s', note: 'an echo of 64 MB' },
  ];
}

/** A five-node cluster, one node cut off: from the order until all 20 links answer probes as they should. */
async function cuts(links: Links): Promise<{ readonly inForce: Timing; readonly wrong: Figure }> {
  const names = ['c1', 'c2', 'c3', 'c4', 'c5'];
  const pairs = names.flatMap((from) => names.filter((to) => to !== from).map((to) => [from, to] as const));
  const isCut = ([from, to]: readonly [string, string]): boolean => from === 'c1' || to === 'c1';
  const inForce: number[] = [];
  let wrong = 0;
  for (let turn = 0; turn < 50; turn++) {
    const before = await Promise.all(pairs.map(([from, to]) => links.probe(from, to, 2000)));
    const start = performance.now();
    await Promise.all(pairs.filter(isCut).map(([from, to]) => links.set(from, to, { cut: true })));
    inForce.push(performance.now() - start);
    const after = await Promise.all(pairs.map((pair) => links.probe(...pair, isCut(pair) ? 50 : 2000)));
    wrong += pairs.filter((pair, i) => before[i] !== true || after[i] === isCut(pair)).length;
    await links.heal();
  }
  const note = '5 nodes, one cut off, 8 of 20 links; 50 turns';
  return {
    inForce: {
      metric: 'a cut is in force on every link, worst',
      value: Math.max(...inForce),
      unit: 'ms',
      bar: NO_SLOWER,
      resolution: 10,
      note,
    },
    wrong: {
      metric: 'links that a probe found otherwise',
      value: wrong,
      unit: 'links',
      bar: '= 0',
      note: '1,000 probes before, 1,000 during',
    },
  };
}

async function withLinks<T>(work: (links: Links, place: Place) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'lightcone-bench-links-'));
  const ports = loopbackPorts();
  const processes = managedProcesses({ directory });
  const links = await proxyLinks({ processes });
  try {
    return await work(links, { directory, ports, processes });
  } finally {
    await processes.stopAll(0);
    await Promise.all([links.close(), ports.close()]);
    rmSync(directory, { recursive: true, force: true });
  }
}

export const timings = (): Promise<Timing[]> => withLinks(async (links) => [(await cuts(links)).inForce]);

export const run = (): Promise<Figure[]> =>
  withLinks(async (links, place) => [...(await etcdFigures(links, place)), ...(await rawFigures(links)), (await cuts(links)).wrong]);
