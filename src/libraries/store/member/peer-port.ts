/** The port on which a machine meets its peers, with or without mutual TLS. */
import net from 'node:net';
import { LightconeError } from '../../../base/core/index.ts';
import type { MemberTls } from './contract.ts';
import type { PeerAddress } from './roster.ts';

const MAX_CONNECTIONS = 256;

export type Connect = (address: PeerAddress) => net.Socket;

export async function connector(credentials: MemberTls | undefined): Promise<Connect> {
  if (credentials === undefined) return (to) => net.connect(to);
  const tls = await import('node:tls');
  const secureContext = tls.createSecureContext(credentials);
  return (to) => tls.connect({ ...to, secureContext, rejectUnauthorized: true });
}

export class PeerPort {
  readonly connect: Connect;
  /** Until the owner sets it, connections are turned away. */
  onConnection: (socket: net.Socket) => void = (socket) => socket.destroy();
  onProblem: (line: string) => void = () => {};
  readonly #server: net.Server;
  /** Includes those in a TLS handshake. */
  readonly #sockets = new Set<net.Socket>();

  /** @throws LC_ENVIRONMENT if the port is taken */
  static async listen(address: PeerAddress, credentials: MemberTls | undefined): Promise<PeerPort> {
    const options = { ...credentials, requestCert: true, rejectUnauthorized: true, handshakeTimeout: 5000 };
    const server = credentials === undefined ? net.createServer() : (await import('node:tls')).createServer(options);
    const port = new PeerPort(server, await connector(credentials), credentials === undefined ? 'connection' : 'secureConnection');
    await new Promise<void>((resolve, reject) => {
      // Later errors are failed accepts, which the peer repeats.
      server.on('error', (error: NodeJS.ErrnoException) => {
        const text = `cannot listen for peers on ${address.host}:${address.port} (${error.code}): choose another address`;
        reject(new LightconeError('LC_ENVIRONMENT', text, { ...address }, error));
      });
      server.listen(address, resolve);
    });
    return port;
  }

  private constructor(server: net.Server, connect: Connect, event: string) {
    this.#server = server;
    this.connect = connect;
    server.maxConnections = MAX_CONNECTIONS;
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('close', () => this.#sockets.delete(socket));
    });
    server.on(event, (socket: net.Socket) => this.onConnection(socket));
    server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: net.Socket) => {
      this.onProblem(`refused a peer without a valid certificate (${error.code ?? error.message})`);
      socket.destroy();
    });
  }

  get number(): number {
    return (this.#server.address() as net.AddressInfo).port;
  }

  close(): void {
    this.onConnection = (socket) => socket.destroy();
    this.onProblem = () => {};
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
