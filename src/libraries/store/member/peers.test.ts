import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hasOpenssl, makeCertificates } from '../../../../test/support/own-certificates.ts';
import { Random, type Writer } from '../../../base/core/index.ts';
import { Connection, frameKinds } from './connection.ts';
import { MemberFolder } from './folder.ts';
import { helloSchema } from './handshake.ts';
import type { MemberTls } from './index.ts';
import { parsePeerUrl } from './roster.ts';
import { TestCluster, until, write } from './testing.ts';

async function planned(count: number): Promise<TestCluster> {
  const cluster = await TestCluster.plan(count);
  onTestFinished(() => cluster.close());
  return cluster;
}

const connect = (url: string): net.Socket => net.connect(parsePeerUrl(url) as net.TcpNetConnectOpts).on('error', () => {});
const closed = (socket: net.Socket): Promise<unknown> => new Promise((resolve) => socket.resume().on('close', resolve));

/** Completes the handshake as member 9, which member 1 does not know yet. */
function greet(url: string): Connection {
  const connection = new Connection(connect(url), { frame: () => {}, closed: () => {} });
  const hello = { protocol: 1, clusterId: 'c1', origin: 0, from: 9, to: 1, folderId: 5, seenFolderId: 0, seenWrites: 0, snapshot: false };
  connection.send(frameKinds.hello, (w) => helloSchema.write(w, hello));
  connection.send(frameKinds.status, (w) => w.raw(Uint8Array.of(0, 0)));
  return connection;
}

test('a follower that has lost its folder confirms no read', async () => {
  const cluster = await (await planned(2)).startAll();
  const { leader } = cluster.at(1).member;
  // Its periodic check would stop it as well, but later.
  const isLost = vi.spyOn(MemberFolder.prototype, 'isLost').mockResolvedValue(false);
  onTestFinished(() => isLost.mockRestore());
  await Promise.all([cluster.read(1), cluster.read(2)]);
  rmSync(join(cluster.dir(3 - leader), 'member.lock'));
  const read = cluster.read(leader).then(
    () => 'confirmed',
    () => 'failed',
  );
  await Promise.race([read, until(() => cluster.at(3 - leader).failures.length > 0)]);
  await cluster.stop(leader);
  expect(await read).toBe('failed');
});

test('members of two clusters refuse each other, and both say why', async () => {
  const cluster = await planned(3);
  await Promise.all([cluster.start(1), cluster.start(2)]);
  const stranger = await cluster.start(3, { bootstrap: { clusterId: 0xd2n, id: 3, members: cluster.founders, join: false } });
  const saysWhy = (line: string): boolean => /belongs to cluster (c1|d2), and member \d to cluster (c1|d2)/.test(line);
  await until(() => stranger.lines.some(saysWhy) && cluster.at(1).lines.some(saysWhy));
  expect(await write(cluster.at(1).member, 'a')).toBe(1);
  expect([stranger.member.leader, stranger.machine.items, stranger.failures]).toEqual([0, [], []]);
});

test('malformed and oversized bytes end their connection, and the member goes on', async () => {
  const cluster = await (await planned(1)).startAll();
  const { member, lines, failures } = cluster.at(1);
  const random = new Random(1, 'bytes');
  const noise = (length: number): Buffer => Buffer.from(Array.from({ length }, () => random.below(256)));
  for (const bytes of [Buffer.from('GET / HTTP/1.1\r\n\r\n'), noise(5000), Buffer.from([0, 0, 0, 1, 0, 0, 0, 0, 1])]) {
    const socket = connect(member.peerUrl);
    socket.write(bytes);
    await closed(socket);
  }
  const oversized = greet(member.peerUrl);
  oversized.flush();
  oversized.socket.write(Buffer.alloc(8, 0x7f));
  await closed(oversized.socket);
  const truncatedBatch = (w: Writer): void => w.raw(Uint8Array.of(member.term, 1, 1, 50, 0));
  const frames: [number, (w: Writer) => void][] = [
    [frameKinds.proposal, truncatedBatch],
    [frameKinds.raft, (w) => w.raw(noise(40))],
    [frameKinds.adminRequest, (w) => w.raw(Uint8Array.of(1, 1, 99))],
    [200, () => {}],
  ];
  for (const [kind, body] of frames) {
    const connection = greet(member.peerUrl);
    connection.send(kind, body);
    await closed(connection.socket);
  }
  for (const problem of [
    'does not speak the peer protocol',
    'checksum of a frame',
    'a frame of 2139062143 bytes',
    '50 items cannot fit',
    '200 is not a kind',
  ])
    expect(lines.join('\n')).toContain(problem);
  expect([await write(member, 'a'), failures]).toEqual([1, []]);
});

test('a connection queues a bounded amount for a peer that does not read', async () => {
  const sockets: net.Socket[] = [];
  const server = net.createServer({ pauseOnConnect: true }, (socket) => sockets.push(socket)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const connection = new Connection(connect(`http://127.0.0.1:${(server.address() as net.AddressInfo).port}`), {
    frame: () => {},
    closed: () => {},
  });
  const megabyte = new Uint8Array(2 ** 20);
  let accepted = 0;
  for (let i = 0; i < 100; i++) {
    if (connection.send(frameKinds.slice, (w) => w.raw(megabyte))) accepted++;
    await new Promise(setImmediate);
  }
  connection.destroy();
  for (const socket of sockets) socket.destroy();
  server.close();
  expect(accepted).toBeLessThan(60);
});

test.skipIf(!hasOpenssl)(
  'with TLS, members replicate and send snapshots, and refuse a certificate of another authority (needs openssl)',
  async () => {
    const cluster = await planned(3);
    makeCertificates(cluster.root);
    const read = (name: string): Buffer => readFileSync(join(cluster.root, name));
    const tlsOf = (name: string): MemberTls => ({ cert: read(`${name}.pem`), key: read(`${name}.key`), ca: read('ca.pem') });
    const settings = { tls: tlsOf('server'), snapshotAfterBytes: 1000 };
    const [first] = await Promise.all([cluster.start(1, settings), cluster.start(2, settings)]);
    const stranger = await cluster.start(3, { tls: tlsOf('stranger') });
    while ([1, 2].some((id) => cluster.at(id).member.stats.snapshotsWritten < 2)) await write(first.member, 'x'.repeat(300));
    await until(() => first.lines.some((line) => line.includes('refused a peer without a valid certificate')));
    expect([stranger.member.leader, stranger.machine.items]).toEqual([0, []]);
    await cluster.stop(3);
    const { member } = await cluster.start(3, settings);
    expect(await cluster.read(3)).toEqual(await cluster.read(1));
    expect(member.stats.snapshotsReceived).toBeGreaterThan(0);
  },
);
