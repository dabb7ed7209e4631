/**
 * The host that a simulated process runs on: its address, its ports, its connections. Hosts have loopback addresses, so
 * that nothing which ever slipped through to the real network could leave the machine.
 */
import { isIP } from 'node:net';
import type { NodeId } from '../../../../base/core/index.ts';
import type { Life } from '../process/life.ts';
import { Connection, type End, type Name } from './connection.ts';
import { type Addressed, answerTo, answerToStranger, type Kernel, ORPHANED } from './kernel.ts';
import { MAIL_PORT, type Route, Router } from './routes.ts';
import { AFTER_EXIT, NOTHING, type Segment } from './segment.ts';

/** Takes a connection, and sets its `end`. */
export type Accept = (connection: Connection, peer: { readonly address: string; readonly port: number }) => void;

interface Listener {
  readonly accept: Accept;
  /** Bound to the loopback interface: other nodes are refused, but not the clients of the test. */
  readonly local: boolean;
  hasRef(): boolean;
}

export interface HostOptions {
  /** Absent in runs that earlier releases saved: there a killed process is silent, and keep-alive does nothing. */
  readonly kernel?: Kernel | undefined;
  /** The nodes of stubbed hosts, by `hostname:port`. */
  readonly stubs?: ReadonlyMap<string, NodeId>;
  /** The host names that lead to different nodes over time. */
  readonly endpoints?: ReadonlyMap<string, (life: Life) => NodeId>;
  /** Absent in runs that earlier releases saved. */
  readonly routes?: readonly Route[] | undefined;
}

/** The server behind an address. */
export interface Destination {
  readonly route: Route;
  /** Absent: the address is not the server's own, and leads to the `node` of the route. */
  readonly node?: NodeId;
}

const FIRST_FREE_PORT = 32_768;
/** To the host itself. */
const LOOPBACK_US = 30;

export const addressOf = (id: NodeId): string => `127.77.${id >> 8}.${id & 255}`;

export const isLocal = (address: string): boolean => ['127.0.0.1', '::1', '0.0.0.0', '::', ''].includes(address);

export class Host {
  readonly id: NodeId;
  readonly address: string;
  /** Numbers of the nodes by their names. */
  readonly names: ReadonlyMap<string, NodeId>;
  readonly router: Router;
  readonly #life: Life;
  /** Tells this life from those before. */
  readonly #number: number;
  readonly #send: (to: NodeId, segment: Segment) => void;
  readonly #listeners = new Map<number, Listener>();
  readonly #connections = new Map<string, Connection>();
  /** Connections that were: a late copy of their first piece opens no new one. */
  readonly #past = new Set<string>();
  readonly #options: HostOptions;
  #port = FIRST_FREE_PORT;
  /** The ports on which it listens or once did. */
  readonly #openedPorts = new Set<number>();

  constructor(
    id: NodeId,
    names: ReadonlyMap<string, NodeId>,
    life: Life,
    send: (to: NodeId, segment: Segment) => void,
    options: HostOptions = {},
  ) {
    this.#options = options;
    this.id = id;
    this.address = addressOf(id);
    this.names = names;
    this.router = new Router(options.routes);
    this.#life = life;
    this.#number = life.random.u32();
    this.#send = (to, segment) => {
      if (to === id && segment.target !== MAIL_PORT) life.schedule(LOOPBACK_US, () => this.receive(id, segment));
      else send(to, segment);
    };
    options.kernel?.repeatResets(life, send);
  }

  /** The process is gone. Returns the resets of its connections. After an exit, their peers read the end of the stream instead. */
  killed(hasExited = false): readonly Addressed[] {
    const remote = [...this.#connections.values()].filter(({ peer }) => peer !== this.id);
    const data = hasExited ? AFTER_EXIT : NOTHING;
    return this.#options.kernel?.adopt(remote.map(({ peer, resetSegment }) => ({ to: peer, message: { ...resetSegment, data } }))) ?? [];
  }

  /** The connection that this process has opened from that port, unless it is over. */
  connectionFrom(port: number): Connection | undefined {
    return this.#connections.get(`own ${port}`);
  }

  /** The connections that other nodes have opened to this process. */
  get accepted(): readonly Connection[] {
    return [...this.#connections].flatMap(([key, connection]) =>
      key.startsWith('own') || connection.peer === this.id ? [] : [connection],
    );
  }

  keepAlive(connection: Connection, idleUs: number | null): void {
    if (this.#options.kernel !== undefined) connection.keepAlive(idleUs);
  }

  freePort(): number {
    return ++this.#port;
  }

  /** The node to which that host name leads now. */
  lookUp(name: string): NodeId | undefined {
    return this.#options.endpoints?.get(name)?.(this.#life) ?? this.names.get(name);
  }

  /** Whether this is an IP address, `localhost` or a name of the simulation. */
  isKnown(host: string): boolean {
    return host === 'localhost' || host === '' || isIP(host) !== 0 || this.names.has(host) || this.#options.endpoints?.has(host) === true;
  }

  /** The node of that address, or null. */
  nodeAt(address: string): NodeId | null {
    if (isLocal(address)) return this.id;
    for (const id of this.names.values()) if (addressOf(id) === address) return id;
    return null;
  }

  /** The stubbed host of that name or address and port, or null. */
  stubAt(host: string, port: number): NodeId | null {
    return this.#options.stubs?.get(`${host === 'localhost' ? '127.0.0.1' : host}:${port}`) ?? null;
  }

  /** The server with a route that a connection to this name or IP address reaches, or null. `name` is what resolved to `host`. */
  destinationOf(host: string, port: number, name = this.router.nameOf(host) ?? host): Destination | null {
    const { router, names } = this;
    if (router.routes.length === 0 || (this.stubAt(host, port) ?? this.stubAt(name, port)) !== null) return null;
    const own = router.routes.filter((route) => route.port === port);
    const membersOf = (route: Route): readonly string[] => route.members ?? [route.node];
    // A lookup of such a name draws random numbers.
    const endpoint = this.#options.endpoints?.has(host) === true ? own[0] : undefined;
    if (endpoint !== undefined) return { route: endpoint };
    const node = host === 'localhost' ? this.id : (names.get(host) ?? this.nodeAt(host));
    if (node === this.id && this.listensOn(port)) return null;
    const server = own.find((route) => membersOf(route).some((member) => names.get(member) === node));
    if (server !== undefined && node !== null) return { route: server, node };
    // A stubbed host has only the port of its origin.
    const isOtherNode = node !== null && node !== this.id && ![...(this.#options.stubs?.values() ?? [])].includes(node);
    const route = router.named(name, port) ?? router.named(host, port) ?? (isOtherNode ? undefined : router.atUsualPort(port));
    return route === undefined ? null : { route };
  }

  listensOn(port: number | null): boolean {
    return port !== null && this.#listeners.has(port);
  }

  get listeningPorts(): readonly number[] {
    return [...this.#listeners.keys()];
  }

  hasListenedOn(port: number): boolean {
    return this.#openedPorts.has(port);
  }

  get hasStoppedListening(): boolean {
    return this.#listeners.size < this.#openedPorts.size;
  }

  get isIdle(): boolean {
    // Runs that earlier releases saved know no `unref`.
    if (!this.#life.isSupervised) return this.#listeners.size === 0 && this.#connections.size === 0;
    for (const listener of this.#listeners.values()) if (listener.hasRef()) return false;
    for (const connection of this.#connections.values()) if (connection.keepsProcessAlive) return false;
    return true;
  }

  get wasUsed(): boolean {
    return this.#openedPorts.size + this.#connections.size + this.#past.size > 0;
  }

  /** False: the port is taken. */
  listen(port: number, accept: Accept, local: boolean, hasRef = (): boolean => true): boolean {
    if (this.#listeners.has(port)) return false;
    this.#listeners.set(port, { accept, local, hasRef });
    this.#openedPorts.add(port);
    return true;
  }

  unlisten(port: number): void {
    this.#listeners.delete(port);
  }

  connect(to: NodeId, port: number, target: number, end: End): Connection {
    const connection = this.#connection(to, { fromOpener: true, life: this.#number, takenBy: 0, port, target }, `own ${port}`);
    connection.end = end;
    connection.say('open');
    return connection;
  }

  #connection(peer: NodeId, name: Name, key: string): Connection {
    const over = (): void => {
      this.#connections.delete(key);
      this.#past.add(key);
    };
    const connection = new Connection(this.#life, peer, name, this.#send, over);
    this.#connections.set(key, connection);
    return connection;
  }

  receive(from: NodeId, segment: Segment): void {
    const { kind, fromOpener, life, takenBy, port, target, number } = segment;
    const { kernel } = this.#options;
    if (kernel?.acknowledges(from, segment) === true) return;
    // An answer to what an earlier life asked.
    if (!fromOpener && life !== this.#number) {
      const answer = kernel === undefined ? null : answerToStranger(segment);
      if (answer !== null) this.#send(from, answer);
      return;
    }
    if (kind === 'reset' && number === ORPHANED) this.#send(from, answerTo(segment, 'ack'));
    const isOther = fromOpener && takenBy !== 0 && takenBy !== this.#number;
    const key = fromOpener ? `${from} ${life} ${port}` : `own ${port}`;
    const known = this.#connections.get(key);
    if (known !== undefined && !isOther) return known.receive(segment);
    if (kind === 'reset' || kind === 'ack') return;
    const listener = this.#listeners.get(target);
    if (kind === 'open' && !this.#past.has(key) && listener !== undefined && (!listener.local || this.#isBeside(from)))
      return this.#accept(from, segment, key, listener);
    // The last word of a connection that is over here is no error.
    this.#send(from, kind === 'end' && !isOther ? answerTo(segment, 'ack', number) : answerTo(segment, 'reset'));
  }

  /** The clients of the test have no names. They reach a service as if they ran on its machine. */
  #isBeside(from: NodeId): boolean {
    return from === this.id || ![...this.names.values()].includes(from);
  }

  #accept(from: NodeId, segment: Segment, key: string, { accept }: Listener): void {
    const { life, port, target } = segment;
    const connection = this.#connection(from, { fromOpener: false, life, takenBy: this.#number, port, target }, key);
    accept(connection, { address: addressOf(from), port });
    connection.receive(segment);
    connection.say('opened');
  }
}
