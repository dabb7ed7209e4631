/**
 * Links between the members of a group: short messages as datagrams, longer ones over a connection of their own, on one
 * port. A message that cannot be sent is lost, as on any network.
 */
import { createSocket, type Socket as Datagrams } from 'node:dgram';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { checkFields, LightconeError, type NodeId, type OptionFields, type Schema } from '../../base/core/index.ts';
import { type Address, addressOf, nodeAt, reaches } from './address.ts';
import { PacketForm, type Refusal } from './packet.ts';

/** What passes every network in one piece. */
const MOST_DATAGRAM_BYTES = 1200;
const MOST_MESSAGE_BYTES = 4_000_000;
/** Many members may speak at once, after a common start for example. */
const BUFFER_BYTES = 1_048_576;
const MOST_CONNECTIONS = 256;
const CONNECTION_MS = 5000;

/** A member answers a connection whose message it refuses with one byte: the place of the reason in this list. */
const EXPLAINED: readonly Refusal[] = ['wrong key', 'another group', 'another version'];

/** `closed`: nothing listens there. `silent`: something accepts the connection, and gives no reason for a refusal. */
export type ProbeResult = Refusal | 'closed' | 'unreachable' | 'silent';

export interface LinkOptions<M> extends Address {
  readonly schema: Schema<M>;
  readonly group: string;
  /** Null: members need none. */
  readonly key: string | null;
  /** For trials: the share of the messages that are not sent. */
  readonly lossPercent?: number;
  /** The members that a message speaks of. It is refused if one of them cannot be reached from here. */
  named?(message: M): readonly NodeId[];
  receive(from: NodeId, message: M): void;
}

const LINK_FIELDS: OptionFields<LinkOptions<unknown>> = {
  host: 'refuse',
  port: 'refuse',
  schema: 'refuse',
  group: 'refuse',
  key: 'refuse',
  lossPercent: 'warn',
  named: 'refuse',
  receive: 'refuse',
};

export class Links<M> {
  readonly id: NodeId;
  /** The number of messages that were refused, by reason. */
  readonly refused = new Map<Refusal, number>();
  readonly #form: PacketForm<M>;
  readonly #datagrams: Datagrams;
  readonly #server: Server;
  readonly #connections = new Set<Socket>();
  readonly #lossPercent: number;
  readonly #named: (message: M) => readonly NodeId[];
  readonly #receive: (from: NodeId, message: M) => void;

  private constructor(
    port: number,
    datagrams: Datagrams,
    server: Server,
    { host, schema, group, key, lossPercent = 0, named = () => [], receive }: LinkOptions<M>,
  ) {
    this.id = nodeAt({ host, port });
    this.#form = new PacketForm(schema, group, key);
    this.#named = named;
    this.#receive = receive;
    this.#datagrams = datagrams;
    this.#server = server;
    this.#lossPercent = lossPercent;
    datagrams.on('message', (packet) => {
      if (packet.length > MOST_DATAGRAM_BYTES) this.#refuse('too long');
      else this.#take(packet);
    });
    datagrams.on('error', () => undefined);
    // A failed accept loses one message.
    server.on('error', () => undefined);
    server.on('connection', (socket) => this.#read(socket));
  }

  /** `port` 0: any free one. @throws LC_ENVIRONMENT if it is taken */
  static async open<M>(options: LinkOptions<M>): Promise<Links<M>> {
    checkFields('Links.open', options, LINK_FIELDS);
    const { host, port } = options;
    const server = createServer({ allowHalfOpen: false });
    server.maxConnections = MOST_CONNECTIONS;
    const datagrams = createSocket({ type: 'udp4', recvBufferSize: BUFFER_BYTES });
    try {
      await new Promise<void>((done, failed) => server.once('error', failed).listen(port, host, done));
      const bound = (server.address() as AddressInfo).port;
      await new Promise<void>((done, failed) => datagrams.once('error', failed).bind(bound, host, done));
      return new Links(bound, datagrams, server, options);
    } catch (error) {
      server.close();
      datagrams.close();
      const { code = 'unknown' } = error as NodeJS.ErrnoException;
      // Another program has the same port for datagrams alone.
      if (code === 'EADDRINUSE' && port === 0) return Links.open(options);
      const advice = code === 'EADDRNOTAVAIL' ? 'give an address of this machine' : 'choose another port';
      throw new LightconeError(
        'LC_ENVIRONMENT',
        `a member cannot listen on ${host}:${port} (${code}): ${advice}`,
        { host, port, code },
        error,
      );
    }
  }

  send(to: NodeId, message: M): void {
    if (!this.#server.listening || !reaches(this.id, to) || Math.random() * 100 < this.#lossPercent) return;
    const packet = this.#form.write(this.id, message);
    const { host, port } = addressOf(to);
    if (packet.length <= MOST_DATAGRAM_BYTES) {
      // A member that is gone, or a full buffer: the message is lost.
      this.#datagrams.send(packet, port, host, () => undefined);
      return;
    }
    const socket = connect({ host, port, timeout: CONNECTION_MS });
    this.#track(socket);
    socket.resume().end(packet);
  }

  /** @internal Sends a message over a connection, to find out why a member does not answer. */
  probe(to: NodeId, message: M): Promise<ProbeResult> {
    const socket = connect({ ...addressOf(to), timeout: CONNECTION_MS });
    this.#track(socket);
    let result: ProbeResult = 'unreachable';
    socket.once('connect', () => {
      result = 'silent';
    });
    socket.once('data', (answer: Buffer) => {
      if (answer.length === 1) result = EXPLAINED[answer.readUInt8()] ?? result;
      socket.destroy();
    });
    socket.once('error', ({ code }: NodeJS.ErrnoException) => {
      if (code === 'ECONNREFUSED') result = 'closed';
    });
    socket.end(this.#form.write(this.id, message));
    return new Promise((resolve) => socket.once('close', () => resolve(result)));
  }

  #track(socket: Socket): void {
    this.#connections.add(socket);
    socket.on('error', () => undefined);
    socket.on('timeout', () => socket.destroy());
    socket.on('close', () => this.#connections.delete(socket));
  }

  #read(socket: Socket): void {
    this.#track(socket);
    socket.setTimeout(CONNECTION_MS);
    const pieces: Buffer[] = [];
    let length = 0;
    socket.on('data', (piece) => {
      length += piece.length;
      if (length <= MOST_MESSAGE_BYTES) pieces.push(piece);
      else {
        this.#refuse('too long');
        socket.destroy();
      }
    });
    socket.on('end', () => {
      const refusal = length > 0 ? this.#take(Buffer.concat(pieces)) : undefined;
      if (refusal !== undefined && EXPLAINED.includes(refusal)) socket.end(Uint8Array.of(EXPLAINED.indexOf(refusal)));
    });
  }

  /** Returns why the packet could not be read. */
  #take(packet: Buffer): Refusal | undefined {
    const read = this.#form.read(packet);
    if (typeof read === 'string') this.#refuse(read);
    else if ([read.from, ...this.#named(read.message)].every((id) => reaches(this.id, id))) this.#receive(read.from, read.message);
    else this.#refuse('address out of reach');
    return typeof read === 'string' ? read : undefined;
  }

  #refuse(why: Refusal): void {
    this.refused.set(why, (this.refused.get(why) ?? 0) + 1);
  }

  async close(): Promise<void> {
    for (const socket of this.#connections) socket.destroy();
    await Promise.all([
      new Promise<void>((done) => this.#datagrams.close(done)),
      new Promise<void>((done) => this.#server.close(() => done())),
    ]);
  }
}
