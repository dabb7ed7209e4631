/** Connections that would stay open without exchanging anything. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { AddWinsSet, Replication } from '../crdt/index.ts';
import { keepReplicating, replicateOver, SavedReplica, type SocketLike, type Storage } from './index.ts';
import { acceptWebSocket } from './node.ts';

const until = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 120_000, interval: 5 });

function replica(name: string) {
  const data = new AddWinsSet<string>(name);
  const link = new Replication(data, { name });
  link.publish(data.add(name));
  return { data, link };
}

/** Returns a function that opens a socket to the server. */
async function serve(upgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => unknown) {
  const server = createServer().on('upgrade', upgrade);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return vi.fn(() => new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`));
}

function useFakeIntervals(): void {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
}

it('an accepted socket keeps the messages that arrive before replicateOver', async () => {
  const [device, server] = [replica('device'), replica('server')];
  const open = await serve(async (request, socket, head) => {
    const accepted = acceptWebSocket(request, socket, head) as SocketLike;
    await once(socket, 'data');
    replicateOver(accepted, server.link);
  });
  onTestFinished(keepReplicating(open, device.link));
  await until(() => expect([device.data.size, server.data.size]).toEqual([2, 2]));
});

it('a device repeats its greeting for a socket of another package that lost it', async () => {
  const [device, server] = [replica('device'), replica('server')];
  const open = await serve((request, socket, head) =>
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (webSocket) =>
      webSocket.once('message', () => replicateOver(webSocket, server.link)),
    ),
  );
  onTestFinished(keepReplicating(open, device.link));
  await until(() => expect([device.data.size, server.data.size]).toEqual([2, 2]));
  expect(open).toHaveBeenCalledTimes(1);
});

it('closing a replica closes its sockets, and ends keepReplicating', async () => {
  const nothing = async (): Promise<void> => {};
  const storage: Storage = {
    name: 'none',
    read: async () => ({ records: [], isWhole: true }),
    append: nothing,
    replace: nothing,
    close: nothing,
  };
  const openSet = () => SavedReplica.open(storage, (name) => new AddWinsSet<string>(name));
  let server = await openSet();
  const device = await openSet();
  await device.publish(device.data.add('milk'));
  const open = await serve((request, socket, head) => replicateOver(acceptWebSocket(request, socket, head) as SocketLike, server));
  const online: boolean[] = [];
  onTestFinished(keepReplicating(open, device, { mostMs: 1, onOnline: (isOnline) => online.push(isOnline) }));
  await until(() => expect(server.data.size).toBe(1));
  await server.close();
  server = await openSet();
  await until(() => expect(server.data.size).toBe(1));
  await device.close();
  await until(() => expect(online).toEqual([true, false, true, false]));
  await new Promise((resolve) => setTimeout(resolve, 10));
  expect(open).toHaveBeenCalledTimes(2);
});

it('a device keeps an idle connection whose server answers pings, and replaces one that is half open', async () => {
  const [device, server] = [replica('device'), replica('server')];
  const sockets: Duplex[] = [];
  const open = await serve((request, socket, head) => {
    sockets.push(socket);
    replicateOver(acceptWebSocket(request, socket, head) as SocketLike, server.link);
  });
  useFakeIntervals();
  onTestFinished(keepReplicating(open, device.link, { mostMs: 1 }));
  await until(() => expect([device.data.size, server.data.size]).toEqual([2, 2]));
  for (let i = 0; i < 6; i++) {
    vi.advanceTimersByTime(15_000);
    await once(open.mock.results[0]?.value as WebSocket, 'message');
  }
  expect(open).toHaveBeenCalledTimes(1);
  const [dead] = sockets as [Duplex];
  const destroy = dead.destroy.bind(dead);
  onTestFinished(() => void destroy());
  // Nothing of the server reaches the device any more, not even the end of the connection.
  dead.cork();
  Object.assign(dead, { uncork: () => {}, destroy: () => dead });
  server.link.publish(server.data.add('news'));
  vi.advanceTimersByTime(60_000);
  await until(() => expect(device.data.has('news')).toBe(true));
});

it('a server of an earlier release is neither pinged nor given up', async () => {
  const [device, server] = [replica('device'), replica('server')];
  const open = await serve((request, socket, head) =>
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (webSocket) => {
      const link = server.link.connect((bytes) => webSocket.send(bytes));
      webSocket.on('message', (bytes: Buffer) => link.receive(bytes));
    }),
  );
  useFakeIntervals();
  onTestFinished(keepReplicating(open, device.link));
  await until(() => expect([device.data.size, server.data.size]).toEqual([2, 2]));
  const socket = open.mock.results[0]?.value as WebSocket;
  const send = vi.spyOn(socket, 'send');
  vi.advanceTimersByTime(600_000);
  expect([send.mock.calls, socket.readyState]).toEqual([[], WebSocket.OPEN]);
});

it('a state beyond maxBytes is reported on both sides, and then sent in pieces', async () => {
  const [device, server] = [replica('device'), replica('server')];
  for (let i = 0; i < 30; i++) device.link.publish(device.data.add(`${i}`.padEnd(1000)));
  const [onError, onRefused] = [vi.fn(), vi.fn()];
  const open = await serve((request, socket, head) =>
    replicateOver(acceptWebSocket(request, socket, head, { maxBytes: 20_000, onError }) as SocketLike, server.link),
  );
  onTestFinished(keepReplicating(open, device.link, { mostMs: 1, onRefused }));
  await until(() => expect(server.data.size).toBe(32));
  for (const report of [onError, onRefused]) expect(String(report.mock.calls[0])).toContain('maxBytes');
});

it.each(['up', 'down'])('the pauses stay short while each connection brings a large state further (%s)', async (direction) => {
  const [device, server] = [replica('device'), replica('server')];
  const from = direction === 'up' ? device : server;
  from.link.publish(from.data.add('x'.repeat(150_000)));
  const open = await serve((request, socket, head) =>
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (webSocket) => {
      // One chunk gets through in each direction, and the second one ends the connection.
      let chunks = 0;
      const passes = ({ byteLength }: ArrayBuffer | Uint8Array): boolean => {
        if (byteLength > 10_000 && ++chunks === 2) webSocket.close();
        return chunks < 2;
      };
      const [send, emit] = [webSocket.send.bind(webSocket), webSocket.emit.bind(webSocket)];
      Object.assign(webSocket, {
        send: (bytes: Uint8Array) => passes(bytes) && send(bytes),
        emit: (type: string, ...data: [ArrayBuffer]) => (type !== 'message' || passes(data[0])) && emit(type, ...data),
      });
      replicateOver(webSocket, server.link);
    }),
  );
  const timers = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => timers.mockRestore());
  onTestFinished(keepReplicating(open, device.link));
  await until(() => expect(open.mock.calls.length).toBeGreaterThan(4));
  const pausesMs = timers.mock.calls.flatMap(([{ name }, ms = 0]) => (name === 'reconnect' ? [ms] : []));
  expect(pausesMs[3]).toBeLessThanOrEqual(250);
});
