/** The channels that the contract suite runs on. Each brings together whoever joins. */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { messageBytes } from '../crdt/index.ts';
import type { Connects } from './connects.ts';
import { exchangeOverHttp, replicateOver } from './index.ts';
import { acceptWebSocket, answerHttp, exchangeInFolder, replicateOverNats } from './node.ts';

export interface Channel {
  /** Returns what ends it for this store. */
  join(store: Connects, name: string): Promise<() => Promise<void> | void>;
  /** Lets everybody ask once, where nothing is sent unasked. */
  turn(): Promise<void>;
  /** Puts in what no store has written. */
  damage(): Promise<void>;
  close(): Promise<void> | void;
}

/** A greeting, and a change that is none. */
const bad = [
  messageBytes({ kind: 'hello', name: 'bad', heard: new Map() }),
  messageBytes({ kind: 'change', base: 0, number: 1, atMs: 0, change: Uint8Array.of(1, 2, 3) }),
];

async function listen(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return (server.address() as AddressInfo).port;
}

export async function webSocketChannel(hub: Connects): Promise<Channel> {
  const server = createServer().on('upgrade', (request, socket, head) => {
    const accepted = acceptWebSocket(request, socket, head);
    if (accepted !== null) replicateOver(accepted, hub);
  });
  const url = `ws://127.0.0.1:${await listen(server)}`;
  const sockets: WebSocket[] = [];
  const open = (): WebSocket => {
    const socket = new WebSocket(url);
    sockets.push(socket);
    return socket;
  };
  return {
    async join(store) {
      const socket = open();
      replicateOver(socket, store);
      return () => socket.close();
    },
    async turn() {},
    async damage() {
      const socket = open();
      socket.addEventListener('open', () => {
        for (const message of bad) socket.send(message as Uint8Array<ArrayBuffer>);
      });
      await new Promise((resolve) => socket.addEventListener('close', resolve));
    },
    close() {
      for (const socket of sockets) socket.close();
      server.close();
    },
  };
}

/** Channels on which each store asks for itself. */
const byTurns = (ask: (store: Connects, name: string) => Promise<unknown>): Pick<Channel, 'join' | 'turn'> => {
  const stores = new Map<string, Connects>();
  return {
    async join(store, name) {
      stores.set(name, store);
      return () => void stores.delete(name);
    },
    async turn() {
      for (const [name, store] of stores) await ask(store, name);
    },
  };
};

export async function httpChannel(hub: Connects): Promise<Channel> {
  const server = createServer((request, response) => void answerHttp(hub, request, response));
  const url = `http://127.0.0.1:${await listen(server)}/list`;
  return {
    ...byTurns((store) => exchangeOverHttp(url, store)),
    async damage() {
      const { status } = await fetch(url, { method: 'POST', body: Uint8Array.of(1, 9, 9) });
      if (status !== 422) throw new Error(`damaged changes were answered with ${status}`);
    },
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

export function folderChannel(folder: string): Channel {
  mkdirSync(folder);
  let refused = 0;
  return {
    ...byTurns(async (store, name) => {
      refused += (await exchangeInFolder(folder, store, name)).length;
    }),
    async damage() {
      writeFileSync(join(folder, 'cut.replica'), bad[0] as Uint8Array);
    },
    close() {
      if (refused === 0) throw new Error('nobody was told of the damaged file');
    },
  };
}

/** A server of its own. */
export async function natsChannel(binary: string, port: number, folder: string): Promise<Channel> {
  const server: ChildProcess = spawn(binary, ['-js', '-a', '127.0.0.1', '-p', String(port), '-sd', folder], { stdio: 'ignore' });
  const options = { servers: `127.0.0.1:${port}`, waitOnFirstConnect: true, reconnectTimeWait: 100 };
  const connections: NatsConnection[] = [];
  const open = async (): Promise<NatsConnection> => {
    const connection = await connect(options);
    connections.push(connection);
    return connection;
  };
  const troubles: Error[] = [];
  return {
    async join(store) {
      const link = replicateOverNats(await open(), 'test.list', store, {
        everyMessages: 20,
        onTrouble: (error) => void troubles.push(error),
      });
      return () => link.close();
    },
    async turn() {},
    async damage() {
      (await open()).publish('test.list.nobody', Uint8Array.of(1, 0, 1, 0, 3, 1, 2, 3));
    },
    async close() {
      for (const connection of connections) await connection.close();
      const ended = new Promise((resolve) => server.once('exit', resolve));
      server.kill();
      await ended;
      if (!troubles.some(({ message }) => message.includes('not a change of replicated data')))
        throw new Error('nobody was told of the damaged change');
    },
  };
}
