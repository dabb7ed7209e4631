/**
 * A listening socket. Several processes of a node have it at once if it was passed to them, or if each has asked for `reusePort`.
 * A new connection then goes to any one of them.
 */
import type { Life } from '../process/life.ts';
import type { Connection } from './connection.ts';
import type { Host } from './host.ts';
import { SharedSocket } from './shared-socket.ts';

export interface Peer {
  readonly address: string;
  readonly port: number;
}

/** A handle of one process. */
export interface Acceptor {
  readonly life: Life;
  hasRef(): boolean;
  /** `socket` is present if the connection has waited in the backlog, and holds the data that arrived meanwhile. */
  accept(connection: Connection, peer: Peer, socket?: SharedSocket): void;
}

export interface Binding {
  readonly port: number;
  /** Only the node itself, and the clients of the test, can connect. */
  readonly isLocal: boolean;
  readonly reusesPort: boolean;
}

const reusable = new WeakMap<Host, Map<number, ListeningPort>>();

export class ListeningPort {
  /** Unbinds a Unix socket. */
  onClose: ((removesFile: boolean) => void) | null = null;
  isOpen = false;
  readonly #host: Host;
  readonly #binding: Binding;
  /** The number of handles that have it. */
  #holders = 1;
  #acceptors: readonly Acceptor[] = [];
  readonly #backlog: { readonly connection: Connection; readonly peer: Peer; readonly socket: SharedSocket }[] = [];

  constructor(host: Host, binding: Binding) {
    this.#host = host;
    this.#binding = binding;
  }

  /** For one more handle. */
  share(): this {
    this.#holders++;
    return this;
  }

  /** Returns the socket on which `acceptor` now listens, or null if the port is taken. */
  listen(acceptor: Acceptor): ListeningPort | null {
    const { port, isLocal, reusesPort } = this.#binding;
    const existing = reusesPort ? reusable.get(this.#host)?.get(port) : undefined;
    if (existing?.isOpen === true && existing !== this) return existing.share().listen(acceptor);
    const hasRef = (): boolean => this.#acceptors.some((one) => one.life.parent === null && one.hasRef());
    this.isOpen ||= this.#host.listen(port, (connection, peer) => this.#accept(connection, peer), isLocal, hasRef);
    if (!this.isOpen) return null;
    if (reusesPort) reusable.set(this.#host, (reusable.get(this.#host) ?? new Map()).set(port, this));
    if (!this.#acceptors.includes(acceptor)) this.#acceptors = [...this.#acceptors, acceptor];
    for (const { connection, peer, socket } of this.#backlog.splice(0)) acceptor.accept(connection, peer, socket);
    return this;
  }

  #accept(connection: Connection, peer: Peer): void {
    const [first, second] = this.#acceptors;
    if (first === undefined) {
      const socket = Object.assign(new SharedSocket(), { connection });
      connection.end = socket;
      this.#backlog.push({ connection, peer, socket });
    } else if (second === undefined) first.accept(connection, peer);
    else {
      // The kernel spreads the connections of `reusePort` blindly. Else they go to a process that asks for one.
      const running = this.#acceptors.filter(({ life }) => this.#binding.reusesPort || !life.process.isStopped);
      const candidates = running.length > 0 ? running : this.#acceptors;
      const { root } = first.life;
      const number = root.chooseWorker?.(connection.peer, peer.port) ?? root.random.below(candidates.length);
      candidates[number % candidates.length]?.accept(connection, peer);
    }
  }

  /** One handle is closed. */
  release(acceptor: Acceptor): void {
    this.#acceptors = this.#acceptors.filter((other) => other !== acceptor);
    if (--this.#holders > 0) return;
    if (this.isOpen) this.#host.unlisten(this.#binding.port);
    this.isOpen = false;
    // The file of a Unix socket stays when its process ends without closing it.
    this.onClose?.(acceptor.life.parent === null || acceptor.life.process.ended === null);
    for (const { socket } of this.#backlog.splice(0)) socket.connection?.close(true, false);
  }
}
