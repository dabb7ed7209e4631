/**
 * In ZooKeeper's elections, a connection carries the real address of the caller. A server with a larger number closes it
 * and calls back at that address, bypassing every link. This relay stands before a link and replaces the address in the
 * first packet by that of the link back. It does nothing else: the link itself carries out cuts and delays.
 */
import { createConnection, createServer, type Server, type Socket } from 'node:net';
import { type Address, listenOnLoopback } from '../../nemesis/index.ts';
import { hostPort } from '../link-book.ts';

/** The version (negative), the server's number, and the length of the address. */
const HEADER = 8 + 8 + 4;
const MAX_ADDRESS = 4096;

export class ElectionRelay {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #back: Address | null = null;

  /** `link` leads to the election port of the called server. */
  constructor(link: Address) {
    this.#server = createServer((caller) => {
      const called = createConnection({ ...link, noDelay: true });
      let head: Buffer | null = Buffer.alloc(0);
      this.#join(caller, called);
      caller.on('data', (piece: Buffer) => {
        if (head === null) return called.write(piece);
        head = Buffer.concat([head, piece]);
        const rewritten = this.#rewritten(head);
        if (rewritten === null) return;
        head = null;
        called.write(rewritten);
      });
      called.on('data', (piece: Buffer) => caller.write(piece));
    });
  }

  async listen(port: number): Promise<void> {
    await listenOnLoopback(this.#server, { port });
  }

  /** The address at which the called server reaches the caller: the relay of the opposite direction. */
  returnBy(address: Address): void {
    this.#back = address;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #join(one: Socket, other: Socket): void {
    for (const [socket, peer] of [
      [one, other],
      [other, one],
    ] as const) {
      this.#sockets.add(socket);
      socket.on('error', () => {});
      socket.on('close', () => {
        this.#sockets.delete(socket);
        peer.destroy();
      });
    }
  }

  /** null if the packet is incomplete. Any other packet passes unchanged. */
  #rewritten(bytes: Buffer): Buffer | null {
    if (bytes.length < 8) return null;
    if (bytes.readBigInt64BE(0) >= 0n || this.#back === null) return bytes;
    if (bytes.length < HEADER) return null;
    const length = bytes.readInt32BE(16);
    if (length < 0 || length > MAX_ADDRESS) return bytes;
    if (bytes.length < HEADER + length) return null;
    const address = Buffer.from(hostPort(this.#back));
    const head = Buffer.from(bytes.subarray(0, HEADER));
    head.writeInt32BE(address.length, 16);
    return Buffer.concat([head, address, bytes.subarray(HEADER + length)]);
  }
}
