/** The ports at which the recorder takes connections: on the user's loopback for a browser, or in the fence of a client. */

import { once } from 'node:events';
import { type AddressInfo, createServer, isIPv6, type Server, type Socket } from 'node:net';
import { LightconeError } from '../../../base/core/index.ts';
import { LOOPBACK } from '../fence/machine.ts';
import type { Deployment } from '../run/deployment.ts';
import type { Instance } from '../run/instance.ts';
import { createMovedPort } from './moved-port.ts';

export interface Ports {
  /** From `--port`. */
  readonly chosen: number | undefined;
  /** Where the project's settings let the service listen. */
  readonly usual: number | undefined;
  /** From `--host`: takes the place of loopback. */
  readonly host?: string | undefined;
  /** Present if the developer's server may keep its port. It gets that port if the recorder has taken another. */
  readonly onMoved?: ((own: number) => void) | undefined;
}

const NEARBY_PORTS = 100;

export class Entrances {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #accept: (socket: Socket) => void;
  #moved: { readonly port: number; readonly server: Server } | undefined;

  constructor(onConnection: (socket: Socket) => void) {
    this.#accept = (socket) => {
      this.#sockets.add(socket.setNoDelay(true).once('close', () => this.#sockets.delete(socket)));
      if (this.#moved !== undefined && socket.localPort === this.#moved.port) this.#moved.server.emit('connection', socket);
      else onConnection(socket);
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
    if (typeof port === 'string' || (await this.#listenAt('::1', port)) !== 'EADDRINUSE') return port;
    for (const server of this.#servers.splice(-2)) server.close();
    return 'EADDRINUSE';
  }

  /** Resolves with the address to open. The service's own port is taken too, since its links may name that. Rejects with LC_ENVIRONMENT. */
  async open({ client, fronts }: Deployment, { chosen, usual, host, onMoved }: Ports): Promise<string> {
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
    let first = await this.#listen(wanted ?? own, host);
    // A port with as many digits keeps the length of each link, on which some formats depend.
    for (let step = 1; onMoved !== undefined && chosen === undefined && first === 'EADDRINUSE' && step < NEARBY_PORTS; step++)
      first = await this.#listen(Math.min((wanted ?? own) + step, 65_535), host);
    const mayMove = wanted === undefined || (onMoved !== undefined && chosen === undefined);
    const port = typeof first === 'string' && mayMove ? await this.#listen(0, host) : first;
    if (port === 'EADDRNOTAVAIL' && host !== undefined)
      throw new LightconeError('LC_ENVIRONMENT', `--host ${host} is no address of this machine: use 0.0.0.0 for all of them`, { host });
    if (typeof port === 'string') {
      const advice = port === 'EADDRINUSE' ? 'is in use: stop the server that listens there, or' : `cannot be opened (${port}):`;
      throw new LightconeError('LC_ENVIRONMENT', `port ${wanted} ${advice} name another with --port`, { port: wanted ?? 0 });
    }
    const known = isFixed ? own : (usual ?? own);
    if (onMoved !== undefined && port !== known) {
      this.#moved = { port, server: createMovedPort(known, port, Number(await this.#listenAt(LOOPBACK, 0))) };
      onMoved(known);
    } else if (wanted !== undefined && wanted !== own && chosen === undefined) await this.#listen(own, host);
    const name = host === undefined || ['0.0.0.0', '::'].includes(host) ? 'localhost' : host;
    return `http://${isIPv6(name) ? `[${name}]` : name}:${port}`;
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
