/**
 * Reserves blocks of loopback ports, below the range from which the kernel takes ports for outgoing connections. A run
 * holds a block by listening on its first port. The kernel thus separates concurrent runs, and frees the block when a
 * run dies. Each port is tested before it is given out.
 */
import { createServer, type ListenOptions, type Server } from 'node:net';
import { LightconeError } from '../../base/core/index.ts';
import type { Address, Ports } from './contract.ts';

const FIRST = 10_240;
const LAST = 32_000;
const BLOCK = 64;

export interface LoopbackPorts extends Ports {
  /** Releases the blocks. Other runs may then use the ports. */
  close(): Promise<void>;
}

/** Port 0 stands for any free port. */
export function listenOnLoopback(server: Server, options: ListenOptions): Promise<Address> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host: '127.0.0.1', ...options }, () => {
      const address = server.address();
      resolve({ host: '127.0.0.1', port: typeof address === 'object' && address !== null ? address.port : 0 });
    });
  });
}

/** null if the port is in use. */
function listenOn(port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy());
  return listenOnLoopback(server, { port, exclusive: true }).then(
    () => server.unref(),
    () => null,
  );
}

const closed = (server: Server): Promise<void> => new Promise((resolve) => server.close(() => resolve()));

class BlockPorts implements LoopbackPorts {
  readonly #guards: Server[] = [];
  #next = 0;
  #end = 0;
  #turn: Promise<unknown> = Promise.resolve();

  take(): Promise<number> {
    const taken = this.#turn.then(() => this.#take());
    this.#turn = taken.catch(() => undefined);
    return taken;
  }

  async close(): Promise<void> {
    this.#next = this.#end;
    await Promise.all(this.#guards.splice(0).map(closed));
  }

  async #take(): Promise<number> {
    for (;;) {
      if (this.#next >= this.#end) await this.#claimBlock();
      const port = this.#next++;
      const server = await listenOn(port);
      if (server === null) continue;
      await closed(server);
      return port;
    }
  }

  /** Each process starts at a different place, so that concurrent runs rarely try the same block. */
  async #claimBlock(): Promise<void> {
    const blocks = Math.floor((LAST - FIRST) / BLOCK);
    const start = (process.pid * 37 + this.#guards.length) % blocks;
    for (let i = 0; i < blocks; i++) {
      const first = FIRST + ((start + i) % blocks) * BLOCK;
      const guard = await listenOn(first);
      if (guard === null) continue;
      this.#guards.push(guard);
      this.#next = first + 1;
      this.#end = first + BLOCK;
      return;
    }
    throw new LightconeError('LC_ENVIRONMENT', `no free block of ${BLOCK} ports between ${FIRST} and ${LAST} on 127.0.0.1`);
  }
}

/** The ports of one run. */
export const loopbackPorts = (): LoopbackPorts => new BlockPorts();
