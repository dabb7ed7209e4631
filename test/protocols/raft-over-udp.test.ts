/** Raft in real time: three servers with journal files, and a client. They talk over UDP. */
import { createSocket, type Socket } from 'node:dgram';
import { mkdtempSync, rmSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import {
  decodeValue,
  encodeValue,
  type Node,
  NodeHost,
  type NodeId,
  Reader,
  type Reply,
  type Request,
  type Value,
  Writer,
} from '../../src/base/core/index.ts';
import { Client, KeyValue, Replica } from '../../src/base/ordering/index.ts';
import { JournalFile, SystemClock } from '../../src/libraries/real-time-host/index.ts';
import { defaultRaftConfig, type Raft, type RaftMessage, raftProtocol } from '../../src/protocols/raft/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-udp-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const servers = [1, 2, 3];
const CLIENT = 4;
const config = { ...defaultRaftConfig, electionTimeoutUs: 200_000, heartbeatUs: 40_000 };
const ports = new Map<NodeId, number>();

type AnyNode = Node<unknown, unknown, unknown>;

/** A server or a client with its socket and its journal file. */
class Member {
  readonly host: NodeHost<unknown, unknown, unknown>;
  readonly #socket: Socket;
  readonly #journal: JournalFile;

  constructor(id: NodeId, socket: Socket, create: () => AnyNode, answered: (reply: Reply) => void) {
    this.#socket = socket;
    this.#journal = new JournalFile(join(folder, `${id}`), (error) => {
      throw error;
    });
    const send = (to: NodeId, kind: 'message' | 'request' | 'reply', payload: Value): void =>
      socket.send(encodeValue([kind, id, payload]), ports.get(to), '127.0.0.1');
    this.host = new NodeHost(id, {
      create,
      clock: new SystemClock(),
      journal: this.#journal.journal('raft', raftProtocol.record),
      seed: 1,
      send: (to, message) => {
        const w = new Writer();
        raftProtocol.message.write(w, message as RaftMessage);
        send(to, 'message', w.take());
      },
      request: (to, request) => send(to, 'request', request as unknown as Value),
      reply: (to, reply) => (to === 0 ? answered(reply) : send(to, 'reply', reply as unknown as Value)),
    });
    socket.on('message', (bytes) => {
      const [kind, from, payload] = decodeValue(bytes) as [string, NodeId, Value];
      if (kind === 'message') this.host.message(from, raftProtocol.message.read(new Reader(payload as Uint8Array)));
      else if (kind === 'request') this.host.request(from, payload as unknown as Request);
      else this.host.reply(from, payload as unknown as Reply);
    });
    this.host.start();
  }

  /** What was not durable may be lost. */
  kill(): void {
    this.host.crash();
    this.#journal.close();
    this.#socket.close();
  }
}

async function listening(id: NodeId): Promise<Socket> {
  const socket = createSocket('udp4');
  await new Promise<void>((done) => socket.bind(0, '127.0.0.1', done));
  ports.set(id, (socket.address() as AddressInfo).port);
  return socket;
}

test('writes that were acknowledged are there after the leader was killed, and after all were', async () => {
  const replica = (id: NodeId) => (): AnyNode =>
    new Replica(raftProtocol.create(id, servers, config), new KeyValue()) as unknown as AnyNode;
  const nobody = (): void => undefined;
  const running = new Map<NodeId, Member>();
  const start = async (id: NodeId): Promise<void> => void running.set(id, new Member(id, await listening(id), replica(id), nobody));
  for (const id of servers) await start(id);
  const waiting = new Map<number, (reply: Reply) => void>();
  const times = { attemptUs: 100_000, giveUpUs: 60_000_000, backoffUs: 20_000, incarnation: 1, duplicates: true };
  const client = new Member(
    CLIENT,
    await listening(CLIENT),
    () => new Client(CLIENT, { servers, ...times }) as unknown as AnyNode,
    (reply) => waiting.get(reply.id)?.(reply),
  );
  let asked = 0;
  const ask = async (op: Value, mode: Request['mode']): Promise<Reply> => {
    const id = ++asked;
    const answer = new Promise<Reply>((done) => waiting.set(id, done));
    client.host.request(0, { id, session: 0, op, mode });
    return answer;
  };
  const raftOf = (id: NodeId): Raft => ((running.get(id) as Member).host.node as unknown as { readonly ordering: Raft }).ordering;
  const values: unknown[] = [];
  for (const round of [0, 1, 2]) {
    for (let i = 0; i < 10; i++)
      expect(await ask({ f: 'write', key: `${round} ${i}`, value: i }, 'write')).toMatchObject({ outcome: 'ok' });
    const leader = servers.filter((id) => raftOf(id).role === 'leader');
    for (const id of round === 0 ? leader : servers) {
      running.get(id)?.kill();
      await start(id);
    }
  }
  for (const round of [0, 1, 2]) values.push((await ask({ f: 'read', key: `${round} 9` }, 'linearizable')).value);
  expect(values).toEqual([9, 9, 9]);
  for (const each of [...running.values(), client]) each.kill();
});
