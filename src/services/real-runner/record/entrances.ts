/** The ports at which the recorder takes connections: on the user's loopback for a browser, or in the fence of a client. */
import { once } from 'node:events';
import { type AddressInfo, createServer, isIPv6, type Server, type Socket } from 'node:net';
import { LightconeError } from '../../../base/core/index.ts';
import { LOOPBACK } from '../fence/machine.ts';
import type { Deployment } from '../run/deployment.ts';
import type { Instance } from '../run/instance.ts';

export interface Ports {
  /** From `--port`. */
  readonly chosen: number | undefined;
  /** Where the project's settings let the service listen. */
  readonly usual: number | undefined;
  /** From `--host`: takes the place of loopback. */
  readonly host?: string | undefined;
}

export class Entrances {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #accept: (socket: Socket) => void;

  constructor(onConnection: (socket: Socket) => void) {
    this.#accept = (socket) => {
      this.#sockets.add(socket.setNoDelay(true).once('close', () => this.#sockets.delete(socket)));
      onConnection(socket);
    };
  }

  /** Resolves with the port, or with the code of the error. */
  async #listenAt(host: string, port: number): Promise<number | string> {
    const server = createServer(this.#accept).listen(port, host);
    this.#servers.push(server);
    return once(server, 'listening').then(
      () => (server.address() as AddressInfo).port,
      (error: NodeJS.ErrnoException) => String(error.code),
    );
  }

  /** A browser tries both addresses of localhost, so neither may lead to another server. */
  async #listen(wanted: number, host: string | undefined): Promise<number | string> {
    if (host !== undefined) return this.#listenAt(host, wanted);
    const port = await this.#listenAt(LOOPBACK, wanted);
    return typeof port === 'number' && (await this.#listenAt('::1', port)) === 'EADDRINUSE' ? 'EADDRINUSE' : port;
  }

  /** Resolves with the address to open. The service's own port is taken too, since its links may name that. Rejects with LC_ENVIRONMENT. */
  async open({ client, fronts }: Deployment, { chosen, usual, host }: Ports): Promise<string> {
    const { endpoint, options } = fronts[0] as Instance;
    const own = endpoint?.port ?? options.port;
    const isFixed = options.definition.port !== undefined || own !== options.port;
    // Without the fence, the service itself has its port.
    const wanted = chosen ?? (isFixed ? (options.isFenced ? own : undefined) : usual);
    if (client !== null && options.isFenced) {
      const ports = [...new Set([wanted ?? own, own])].filter((port) => !client.takenPorts.has(port));
      for (const port of ports) await client.machine.listen(port, this.#accept);
      return `http://localhost:${ports[0]}`;
    }
    const first = await this.#listen(wanted ?? own, host);
    const port = typeof first === 'string' && wanted === undefined ? await this.#listen(0, host) : first;
    if (port === 'EADDRNOTAVAIL' && host !== undefined)
      throw new LightconeError('LC_ENVIRONMENT', `--host ${host} is no address of this machine: use 0.0.0.0 for all of them`, { host });
    if (typeof port === 'string') {
      const advice = port === 'EADDRINUSE' ? 'is in use: stop the server that listens there, or' : `cannot be opened (${port}):`;
      throw new LightconeError('LC_ENVIRONMENT', `port ${wanted} ${advice} name another with --port`, { port: wanted ?? 0 });
    }
    if (wanted !== undefined && wanted !== own && chosen === undefined) await this.#listen(own, host);
    const name = host === undefined || ['0.0.0.0', '::'].includes(host) ? 'localhost' : host;
    return `http://${isIPv6(name) ? `[${name}]` : name}:${port}`;
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
