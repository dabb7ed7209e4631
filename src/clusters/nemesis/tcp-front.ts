/**
 * A listener that represents a node's service, and the connections through it. A proxy cannot drop a SYN, so a
 * connection over a cut link is accepted and stays silent. It reaches the target once the link from the caller allows
 * it; the link back affects only the answers, because handshakes are not modelled. A proxy cannot refuse a connection
 * either: if the target does not listen, the caller is accepted and then dropped (`patienceMs` of OpenLink).
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Address, OpenLink } from './contract.ts';
import type { Carrier, LinkGate } from './link-gate.ts';
import { listenOnLoopback } from './ports.ts';
import { TcpPipe } from './tcp-pipe.ts';

/** After a cut, the time to detect that a waiting caller has given up, before the target is contacted. */
const SETTLE_MS = 10;
/** The interval between attempts to reach a target that does not listen yet. */
const CALL_AGAIN_MS = 20;
/**
 * A shared buffer for the answers of all targets. Each is copied out at once. Otherwise Node.js allocates 64 KiB for
 * every chunk, however small, which is a tenth of the cost of a hop. (Accepted sockets have no such option.)
 */
const READ_BUFFER = Buffer.allocUnsafeSlow(1 << 16);

export interface GateFinder {
  gate(from: string, to: string): LinkGate;
  /** The source of a connection to a listener that accepts all nodes. */
  sourceOf(socket: Socket): Promise<string>;
}

interface Caller {
  readonly from: string;
  readonly socket: Socket;
}

interface Connection extends Caller {
  readonly upstream: Socket;
}

export class TcpFront {
  readonly link: OpenLink;
  /** The number of connections so far, by source. */
  readonly accepted = new Map<string, number>();
  readonly #gates: GateFinder;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #connections = new Set<Connection>();

  constructor(link: OpenLink, gates: GateFinder) {
    this.link = link;
    this.#gates = gates;
    this.#server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (socket) => void this.#accept(socket));
  }

  listen(): Promise<Address> {
    return listenOnLoopback(this.#server, { port: 0, backlog: 1024 });
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Resets the connections between the two nodes at both ends, and returns their number. */
  reset(one: string, other: string): number {
    const { to } = this.link;
    const from = to === one ? other : to === other ? one : null;
    const met = [...this.#connections].filter((connection) => connection.from === from);
    for (const connection of met) {
      this.#connections.delete(connection);
      for (const socket of [connection.socket, connection.upstream]) {
        socket.resetAndDestroy();
        // By itself that waits until all is written, and a node that stands still reads nothing.
        socket.destroy();
      }
    }
    return met.length;
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    // The 'close' that follows says what is to be done.
    socket.on('error', () => {});
    socket.once('close', () => this.#sockets.delete(socket));
  }

  async #accept(socket: Socket): Promise<void> {
    this.#keep(socket);
    const { to } = this.link;
    const from = this.link.from === '*' ? await this.#gates.sourceOf(socket) : this.link.from;
    if (socket.destroyed) return;
    this.accepted.set(from, (this.accepted.get(from) ?? 0) + 1);
    const there = this.#gates.gate(from, to);
    const back = this.#gates.gate(to, from);
    if (there.cut) await arrival(there, socket);
    if (!socket.destroyed) this.#call({ from, socket }, there, back, performance.now() + (this.link.patienceMs ?? 0));
  }

  /** The caller sees the result of the last attempt, whatever it is. Earlier attempts count only if they succeed. */
  #call(caller: Caller, there: LinkGate, back: LinkGate, lastMs: number): void {
    const { socket } = caller;
    const { host, port } = this.link.target;
    let answers: TcpPipe | null = null;
    const onread = {
      buffer: READ_BUFFER,
      callback: (bytes: number): boolean => answers?.feed(Buffer.from(READ_BUFFER.subarray(0, bytes))) ?? true,
    };
    const upstream = connect({ host, port, allowHalfOpen: true, noDelay: true, onread });
    this.#keep(upstream);
    const join = (): void => {
      if (socket.destroyed) upstream.destroy();
      else answers = this.#join({ ...caller, upstream }, there, back);
    };
    const callAgain = (): void => {
      if (!socket.destroyed) this.#call(caller, there, back, lastMs);
    };
    if (performance.now() >= lastMs) join();
    else {
      upstream.once('connect', join);
      upstream.once('close', () => {
        if (answers === null) setTimeout(callAgain, CALL_AGAIN_MS);
      });
    }
  }

  /** Returns the pipe for the answers. */
  #join(connection: Connection, there: LinkGate, back: LinkGate): TcpPipe {
    const { socket, upstream } = connection;
    this.#connections.add(connection);
    const answers = new TcpPipe(back, upstream, socket);
    const pipes = [new TcpPipe(there, socket, upstream), answers];
    let open = 2;
    const closed = (): void => {
      this.#connections.delete(connection);
      if (--open === 0) for (const pipe of pipes) pipe.close();
    };
    socket.once('close', closed);
    upstream.once('close', closed);
    return answers;
  }
}

/**
 * Resolves when the link lets a waiting connection through. If the caller has given up by then, the connection never
 * arrives. A real cut would have lost its SYN, so its data must not reach the target later.
 */
function arrival(gate: LinkGate, socket: Socket): Promise<void> {
  return new Promise((resolve) => {
    const early: Buffer[] = [];
    const carrier: Carrier = {
      conditionChanged: () => {
        if (gate.cut) return;
        gate.carriers.delete(carrier);
        socket.on('data', gather).on('end', giveUp).resume();
        setTimeout(settled, SETTLE_MS);
      },
    };
    const gather = (chunk: Buffer): void => {
      early.push(chunk);
    };
    const giveUp = (): void => {
      socket.destroy();
    };
    const settled = (): void => {
      socket.off('data', gather).off('end', giveUp);
      socket.pause();
      if (!socket.destroyed && early.length > 0) socket.unshift(Buffer.concat(early));
      resolve();
    };
    socket.once('close', () => {
      gate.carriers.delete(carrier);
      resolve();
    });
    gate.carriers.add(carrier);
  });
}
