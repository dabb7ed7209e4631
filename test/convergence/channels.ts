/** Every channel as a connection between two replicas, built from the public API only. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect } from '@nats-io/transport-node';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { answerExchange, type Connects, exchange, exchangeOverHttp, replicateOver } from '../../src/libraries/crdt-sync/index.ts';
import { acceptWebSocket, answerHttp, exchangeInFolder, replicateOverNats } from '../../src/libraries/crdt-sync/node.ts';

export interface Connection {
  /** For channels that send nothing unasked: one exchange in both directions. */
  exchange?(): Promise<void>;
  close(): Promise<void> | void;
}

export interface PairChannel {
  /** `edge` names the pair. Folders and subjects keep their content from one connection of a pair to the next. */
  connect(a: Connects, b: Connects, edge: string, onError: (error: unknown) => void): Promise<Connection>;
  close(): Promise<void> | void;
}

const nothing = (): void => {};

export const linksChannel = (): PairChannel => ({
  async connect(a, b, _, onError) {
    let isOpen = true;
    const deliver = (receive: () => void): void =>
      void Promise.resolve()
        .then(() => isOpen && receive())
        .catch(onError);
    const atB = b.connect((bytes) => deliver(() => atA.receive(bytes)), true);
    const atA = a.connect((bytes) => deliver(() => atB.receive(bytes)));
    return {
      close() {
        isOpen = false;
        for (const link of [atA, atB]) link.close();
      },
    };
  },
  close: nothing,
});

export const exchangeChannel = (): PairChannel => ({
  connect: async (a, b) => ({ exchange: () => exchange(a, (question) => answerExchange(b, question)), close: nothing }),
  close: nothing,
});

export const folderChannel = (root: string): PairChannel => {
  const names = new WeakMap<Connects, string>();
  let count = 0;
  return {
    async connect(a, b, edge, onError) {
      const folder = join(root, edge);
      mkdirSync(folder, { recursive: true });
      for (const store of [a, b]) if (!names.has(store)) names.set(store, `replica-${++count}`);
      return {
        async exchange() {
          for (const store of [a, b, a]) (await exchangeInFolder(folder, store, names.get(store) as string)).forEach(onError);
        },
        close: nothing,
      };
    },
    close: nothing,
  };
};

/** One server for all replicas. The path of a request selects the replica that answers. */
export async function serverChannel(protocol: 'http' | 'ws'): Promise<PairChannel> {
  const served: { readonly store: Connects; readonly onError: (error: unknown) => void; ended?: Promise<unknown> }[] = [];
  const servedAt = (path = '') => served[Number(path.slice(1))] as (typeof served)[number];
  const server = createServer((request, response) => void answerHttp(servedAt(request.url).store, request, response));
  server.on('upgrade', (request, socket, head) => {
    const entry = servedAt(request.url);
    entry.ended = new Promise((resolve) => socket.once('close', resolve));
    const accepted = acceptWebSocket(request, socket, head);
    if (accepted !== null) replicateOver(accepted, entry.store, entry.onError);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    async connect(a, b, _, onError) {
      const path = `/${served.push({ store: b, onError }) - 1}`;
      const url = `${protocol}://127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
      if (protocol === 'http') return { exchange: () => exchangeOverHttp(url, a), close: nothing };
      const socket = new WebSocket(url);
      const closed = once(socket, 'close');
      replicateOver(socket, a, onError);
      await once(socket, 'open');
      return {
        async close() {
          socket.close();
          await Promise.all([closed, servedAt(path).ended]);
        },
      };
    },
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** A server of its own, with one subject for each pair. */
export async function natsChannel(binary: string, folder: string): Promise<PairChannel> {
  const port = await loopbackPorts().take();
  const server = spawn(binary, ['-js', '-a', '127.0.0.1', '-p', String(port), '-sd', folder], { stdio: 'ignore' });
  const ended = once(server, 'exit');
  const connection = await connect({ servers: `127.0.0.1:${port}`, waitOnFirstConnect: true, reconnectTimeWait: 50 });
  return {
    async connect(a, b, edge, onTrouble) {
      const links = [a, b].map((store) => replicateOverNats(connection, edge, store, { onTrouble }));
      return { close: async () => void (await Promise.all(links.map((link) => link.close()))) };
    },
    async close() {
      await connection.close();
      server.kill();
      await ended;
    },
  };
}
