/**
 * A server that says what a test tells it to, and how the conversation with each system begins: what a client makes of
 * the answer that follows is what is tested.
 */
import { createServer, type Server, type Socket } from 'node:net';
import type { Address } from '../nemesis/index.ts';
import { etcdClient } from './etcd/client.ts';
import { loopback } from './link-book.ts';
import { natsClient } from './nats/client.ts';
import { postgresClient } from './postgres/client.ts';
import { METHOD, MethodWriter } from './rabbitmq/amqp-frames.ts';
import { rabbitmqClient } from './rabbitmq/client.ts';
import { redisClient } from './redis-sentinel/client.ts';
import type { ClientOptions, SystemClient } from './system.ts';
import { zookeeperClient } from './zookeeper/client.ts';
import { JuteWriter } from './zookeeper/jute.ts';

/** What is said to the next bytes that come; some answers name what was asked. */
export type Piece = Buffer | ((asked: Buffer) => Buffer);

export const said = (piece: Piece, asked: Buffer): Buffer => (typeof piece === 'function' ? piece(asked) : piece);

export class ScriptedServer {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  /** One piece for each time that something comes; then it hangs up. Connections of before get none of it. */
  script: Piece[] = [];

  constructor() {
    this.#server = createServer((socket) => {
      const { script } = this;
      this.#sockets.add(socket);
      socket.on('error', () => {});
      socket.on('close', () => this.#sockets.delete(socket));
      socket.on('data', (asked: Buffer) => {
        const piece = script.shift();
        if (piece === undefined) socket.destroy();
        else socket.write(said(piece, asked));
      });
    });
  }

  async listen(): Promise<Address> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return loopback((this.#server.address() as { port: number }).port);
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }
}

export const http = (body: string, status = 200): Buffer =>
  Buffer.from(`HTTP/1.1 ${status} Said\r\ncontent-type: application/json\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);

export const postgresMessage = (type: string, body: Buffer): Buffer => {
  const head = Buffer.alloc(5);
  head.write(type);
  head.writeInt32BE(4 + body.length, 1);
  return Buffer.concat([head, body]);
};
const ready = postgresMessage('Z', Buffer.from('I'));
export const postgresError = (severity: string, code: string): Buffer =>
  Buffer.concat([postgresMessage('E', Buffer.from(`S${severity}\0V${severity}\0C${code}\0Mwhy\0\0`)), ready]);
/** A statement's answer: rows of one value each, and its tag. */
export function postgresAnswer(tag: string, ...values: readonly string[]): Buffer {
  const rows = values.map((value) => {
    const row = Buffer.alloc(6 + value.length);
    row.writeInt16BE(1, 0);
    row.writeInt32BE(value.length, 2);
    row.write(value, 6);
    return postgresMessage('D', row);
  });
  return Buffer.concat([postgresMessage('T', Buffer.alloc(2)), ...rows, postgresMessage('C', Buffer.from(`${tag}\0`)), ready]);
}

/** To whoever asked last: a client names its inbox in the question. */
export const natsMessage =
  (payload: string, header = ''): Piece =>
  (asked) => {
    const inbox = /_INBOX\.\S+/.exec(asked.toString('latin1'))?.[0];
    if (header === '') return Buffer.from(`MSG ${inbox} 1 ${payload.length}\r\n${payload}\r\n`);
    return Buffer.from(`HMSG ${inbox} 1 ${header.length} ${header.length + payload.length}\r\n${header}${payload}\r\n`);
  };

const amqpOk = (method: number, channel = 1): Buffer => new MethodWriter(method).long(0).long(0).frame(channel);

interface Protocol {
  readonly client: (to: Address, options: ClientOptions) => SystemClient;
  /** All that comes before the answer to the first operation. */
  readonly greeting: readonly Piece[];
}

export const protocols = {
  etcd: { client: (to, options) => etcdClient(to, options, {}), greeting: [] },
  'redis-sentinel': {
    client: (to, options) => redisClient({ sentinel: to, replica: to, server: async () => to }, options, {}),
    greeting: [Buffer.from('*2\r\n$9\r\n127.0.0.1\r\n$4\r\n7000\r\n'), Buffer.from('*3\r\n$6\r\nmaster\r\n:10\r\n*0\r\n')],
  },
  postgres: {
    client: (to, options) => postgresClient([to], options, {}),
    greeting: [Buffer.concat([postgresMessage('R', Buffer.alloc(4)), ready]), postgresAnswer('SHOW', 'off')],
  },
  zookeeper: {
    client: (to, options) => zookeeperClient(to, options, {}),
    greeting: [new JuteWriter().int(0).int(6000).long(9n).bytes(Buffer.alloc(16)).packet()],
  },
  nats: { client: (to, options) => natsClient(to, options), greeting: [Buffer.from('INFO {}\r\nPONG\r\n')] },
  rabbitmq: {
    client: (to, options) => rabbitmqClient(to, options),
    greeting: [
      new MethodWriter(METHOD.start).octet(0).frame(0),
      new MethodWriter(METHOD.tune).short(10).long(131_072).short(60).frame(0),
      amqpOk(METHOD.openOk, 0),
      amqpOk(METHOD.channelOpenOk),
      amqpOk(METHOD.confirmSelectOk),
    ],
  },
} as const satisfies { readonly [system: string]: Protocol };
