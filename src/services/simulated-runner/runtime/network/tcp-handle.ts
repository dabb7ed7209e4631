/**
 * What libuv's TCP handle is to `node:net`, on a simulated host. All that stands above (`net`, `http`, `fetch`, frameworks) is
 * the real code and does not notice. Nothing here is ever full: there is no back-pressure.
 */
import net from 'node:net';
import type { NodeId } from '../../../../base/core/index.ts';
import { deny, noteInput, noteOperation } from '../container/denials.ts';
import { bindUnixSocket, portOfUnixSocket } from '../container/unix-sockets.ts';
import { current, type Handle, type Life, perLife, refuse } from '../process/life.ts';
import { binding, hiddenSymbol, type StreamWrap, type Uv } from '../process/node-internals.ts';
import { processTableOf } from '../process/process-table.ts';
import type { Connection } from './connection.ts';
import { currentFlow, type Flow, inFlow, leftBehind, writtenTo } from './flows.ts';
import { addressOf, type Destination, type Host, isLocal } from './host.ts';
import { type Acceptor, ListeningPort, type Peer } from './listening-port.ts';
import type { ClientAdapter } from './routes.ts';
import { type Holder, SharedSocket } from './shared-socket.ts';
import { joinChunks } from './write-chunks.ts';

/** Node's own objects for one request to a handle. */
interface HandleRequest {
  oncomplete(status: number, ...more: readonly unknown[]): void;
}
type Address = { address?: string; port?: number; family?: string };

/** The default of Linux (`tcp_keepalive_time`). */
const KEEP_ALIVE_SECONDS = 7200;
const UV_TCP_REUSEPORT = 2;

/** The host of each main process: set when it begins. */
const hosts = new WeakMap<Life, Host>();
export const placeOn = (life: Life, host: Host): void => void hosts.set(life, host);
export const hostOf = (life: Life): Host => hosts.get(life.root) as Host;

const stream = perLife(() => binding<StreamWrap>('stream_wrap'));
const uv = perLife(() => binding<Uv>('uv'));

const asBuffer = (data: Uint8Array): Buffer => Buffer.from(data.buffer, data.byteOffset, data.length);

export class TcpHandle implements Holder, Acceptor {
  readonly life: Life;
  readonly #host: Host;
  /** Null while only the main process of the node has had the connection. */
  #shared: SharedSocket | null = null;
  #ownConnection: Connection | null = null;
  #connecting: HandleRequest | null = null;
  #bound = '';
  #port = 0;
  #peer: Peer | null = null;
  /** Of a connection that it opened. */
  #name: string | null = null;
  /** The code that opened it, or wrote to it last: an answer goes on with it. */
  #flow: Flow | undefined;
  #listens = false;
  /** `#bound` is then its path. */
  #isUnixSocket = false;
  #listeningPort: ListeningPort | null = null;
  /** What a child process knows of it. */
  #entry: Handle | null = null;
  #closed = false;
  #hasRef = true;
  /** It has said that it has no more to say. */
  #ended = false;
  /** What arrived and was not read: data, the end, or an error. */
  #inbox: (Uint8Array | number)[] = [];
  #flushing = false;
  /** The buffer of `net.connect({ onread })`, into which data is read. */
  #userBuffer: Uint8Array | null = null;
  /** The host that the program asked for, before it was resolved. */
  hostName: string | undefined;
  /** Its server has a route. */
  acceptsTls = false;
  /** How long the callback of `close` waits. An HTTP/2 session sets it; saved runs of other sockets rely on 0. */
  closeDelayUs = 0;
  #adapter: ClientAdapter | undefined;
  /** What waits for the new connection that its adapter has asked for. */
  #unsent: Uint8Array[] | null = null;
  #keepAliveUs: number | null = null;
  // Names that node:net knows.
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  readonly writeQueueSize = 0;
  readonly fd = -1;
  /** False: `http` then parses what the socket gives it, and asks no libuv stream. */
  readonly isStreamBase = false;
  onread: (buffer?: ArrayBufferLike) => Uint8Array | undefined = () => undefined;
  onconnection: ((status: number, client: TcpHandle) => void) | null = null;

  constructor(life: Life) {
    this.life = life;
    this.#host = hostOf(life);
    if (life.parent === null) return;
    this.#entry = { hasRef: () => this.#hasRef && (this.#listens || this.isWaiting), release: () => this.close() };
    life.handles.add(this.#entry);
  }

  get #connection(): Connection | null {
    return this.#shared === null ? this.#ownConnection : this.#shared.connection;
  }

  set #connection(connection: Connection | null) {
    if (this.#shared === null) this.#ownConnection = connection;
    else this.#shared.connection = connection;
  }

  // Sharing with other processes.

  get isWaiting(): boolean {
    return this.reading || this.#connecting !== null;
  }

  /** The flow in which the requests of an accepted connection run. */
  get flowOfClient(): Flow | undefined {
    const connection = this.#name === null ? this.#connection : null;
    return connection === null ? undefined : { client: connection.peer };
  }

  #join(socket: SharedSocket): SharedSocket {
    this.#shared = socket;
    socket.add(this);
    return socket;
  }

  /** Gives another process the same socket. */
  duplicateFor(life: Life): TcpHandle {
    if (this.#adapter !== undefined) throw refuse(this.life.name, 'a message with a connection to a database', 'connect in each process');
    const other = new TcpHandle(life);
    [other.#bound, other.#port, other.#peer, other.#name] = [this.#bound, this.#port, this.#peer, this.#name];
    other.#isUnixSocket = this.#isUnixSocket;
    other.#listeningPort = this.#listeningPort?.share() ?? null;
    if (this.#peer === null) return other;
    const connection = this.#connection;
    const { UV_EOF } = uv(this.life);
    const unread = this.#inbox.splice(0).map((what) => (typeof what !== 'number' ? what : what === UV_EOF ? null : 'reset'));
    const socket = this.#shared ?? this.#join(Object.assign(new SharedSocket(), { connection, hasEnded: this.#ended }));
    socket.putBack(unread);
    if (connection !== null) connection.end = socket;
    other.#join(socket);
    return other;
  }

  // Servers.

  bind(address: string, port: number, flags = 0): number {
    this.#bound = address;
    this.#port = port <= 0 ? this.#host.freePort() : port;
    this.#isUnixSocket = port < 0;
    const isLocal = this.#isUnixSocket || ['127.0.0.1', '::1'].includes(address);
    this.#listeningPort = new ListeningPort(this.#host, { port: this.#port, isLocal, reusesPort: (flags & UV_TCP_REUSEPORT) !== 0 });
    return 0;
  }

  bind6(address: string, port: number): number {
    return this.bind(address, port);
  }

  listen(): number {
    const port = this.#listeningPort as ListeningPort;
    if (this.#isUnixSocket && !port.isOpen) {
      const bound = bindUnixSocket(this.life, this.#bound, this.#port);
      if (typeof bound === 'number') return bound;
      port.onClose = bound;
    }
    // Without it, `server.address()` gives the path.
    if (this.#isUnixSocket) Reflect.set(this, 'getsockname', undefined);
    const listening = port.listen(this);
    this.#listeningPort = listening ?? port;
    this.#listens = listening !== null;
    return this.#listens ? 0 : uv(this.life).UV_EADDRINUSE;
  }

  accept(connection: Connection, peer: Peer, waiting?: SharedSocket): void {
    const { life } = this;
    const client = new TcpHandle(life);
    const socket = waiting ?? (processTableOf(life).hasChildren ? Object.assign(new SharedSocket(), { connection }) : null);
    if (socket === null) client.#connection = connection;
    else client.#join(socket);
    client.#peer = peer;
    client.#port = this.#port;
    connection.end = socket ?? client;
    // Node.js runs all requests of a connection as it ran this.
    const flow = { client: connection.peer, acceptedUs: life.nowUs };
    const announce = (): void => inFlow(() => void (this.#closed ? client.reset() : this.onconnection?.(0, client)), flow);
    if (life.parent === null && waiting === undefined) announce();
    else life.post(0, announce);
  }

  // Clients.

  /** Without a port, the address is the path of a Unix socket. */
  connect(request: HandleRequest, address: string, port?: number): number {
    if (port === undefined) {
      const found = portOfUnixSocket(this.life, address);
      const route = found === uv(this.life).UV_ENOENT ? this.#host.router.atSocket(address) : undefined;
      if (route !== undefined) return this.#connectToServer(request, { route }, { address: '127.0.0.1', port: route.port });
      if (found < 0) this.life.diagnostics?.noteFailedConnection(this.life, address);
      return found < 0 ? this.#failLater(request, found) : this.connect(request, '127.0.0.1', found);
    }
    const peer = { address: isLocal(address) ? '127.0.0.1' : address, port };
    const name = this.#host.router.nameOf(address);
    const destination = this.#host.destinationOf(address, port, name ?? this.hostName);
    if (destination !== null) return this.#connectToServer(request, destination, peer);
    const to = this.#host.stubAt(address, port) ?? this.#host.nodeAt(address);
    if (to === null) {
      const instead = this.life.diagnostics?.adviseOnPort(port, name ?? address) ?? `only its nodes can be reached (${this.#nodes()})`;
      const what = name === undefined ? `the address ${address}:${port}` : `the host ${name}`;
      deny(this.life, { what, instead, errorText: `ENETUNREACH ${address}:${port}` });
      return this.#failLater(request, uv(this.life).UV_ENETUNREACH);
    }
    [this.#peer, this.#flow, this.#connecting] = [peer, currentFlow(), request];
    this.#open(to, port);
    return 0;
  }

  #connectToServer(request: HandleRequest, { route, node }: Destination, peer: { address: string; port: number }): number {
    const to = node ?? (route.node === 'localhost' ? this.#host.id : (this.#host.lookUp(route.node) as NodeId));
    [this.#peer, this.#flow, this.#connecting] = [peer, currentFlow(), request];
    this.acceptsTls = true;
    this.#adapter = route.createAdapter?.({
      life: this.life,
      isRouted: node === undefined,
      port: peer.port,
      toServer: (data) => this.#send(data),
      toClient: (data) => this.#deliver(data),
      reconnect: () => this.#reconnect(to, route.port),
    });
    this.#open(to, route.port);
    return 0;
  }

  #open(to: NodeId, port: number): void {
    this.#port = this.#host.freePort();
    this.#name = `${addressOf(this.#host.id)}:${this.#port}`;
    this.life.wiretap?.connects(this, this.#port, to, port);
    if (this.life.parent !== null && this.life.hasExited) return;
    if (this.life.parent !== null && this.#shared === null) this.#join(new SharedSocket());
    this.#connection = this.#host.connect(to, this.#port, port, this.#shared ?? this);
  }

  #reconnect(to: NodeId, port: number): void {
    if (this.#ended) return;
    this.#connection?.close(false, false);
    this.#unsent = [];
    inFlow(() => this.#open(to, port), this.#flow);
  }

  connect6(request: HandleRequest, address: string, port: number): number {
    return this.connect(request, address, port);
  }

  #failLater(request: HandleRequest, status: number): number {
    this.#flow = currentFlow();
    this.#connecting = request;
    this.life.schedule(0, () => this.#connected(status));
    return 0;
  }

  #nodes(): string {
    return [...this.#host.names.keys()].join(', ');
  }

  opened(): void {
    const unsent = this.#unsent;
    if (unsent !== null) {
      this.#unsent = null;
      if (this.#keepAliveUs !== null) this.#host.keepAlive(this.#connection as Connection, this.#keepAliveUs);
      for (const data of unsent) inFlow(() => this.#send(data), this.#flow);
      return;
    }
    // The clients of the test have no names.
    if (![...this.#host.names.values()].includes(this.#host.id)) noteOperation();
    this.#connected(0);
  }

  #connected(status: number): void {
    const request = this.#connecting;
    this.#connecting = null;
    if (!this.#closed) inFlow(() => request?.oncomplete(status, this, request, true, true), this.#flow);
  }

  lost(why: 'refused' | 'reset' | 'timeout'): void {
    const { UV_ECONNREFUSED: refused, UV_ECONNRESET: reset, UV_ETIMEDOUT: timeout } = uv(this.life);
    const status = { refused, reset, timeout }[why];
    this.#connection = null;
    if (this.#connecting !== null && this.#peer?.address === '127.0.0.1' && !this.acceptsTls)
      this.life.diagnostics?.noteFailedConnection(this.life, this.#peer.port);
    if (this.#connecting !== null) this.#connected(status);
    else this.#take(status);
  }

  arrived(data: Uint8Array | null): void {
    noteInput(this.life);
    this.#take(data ?? uv(this.life).UV_EOF);
  }

  // Reading.

  #take(what: Uint8Array | number): void {
    this.life.wiretap?.arrived(this, what);
    if (this.#adapter === undefined || typeof what === 'number') this.#deliver(what);
    else this.#adapter.fromServer(asBuffer(what));
  }

  #deliver(what: Uint8Array | number): void {
    this.#inbox.push(what);
    this.#flush();
  }

  useUserBuffer(buffer: Uint8Array): void {
    this.#userBuffer = buffer;
  }

  readStart(): number {
    this.reading = true;
    this.#shared?.wake();
    if (this.#flushing || this.#inbox.length === 0) return 0;
    this.#flushing = true;
    this.life.schedule(0, () => {
      this.#flushing = false;
      this.#flush();
    });
    return 0;
  }

  readStop(): number {
    this.reading = false;
    return 0;
  }

  /** The HTTP agent of Node.js 24.24 asks before it reuses a connection. */
  hasPendingRead(): boolean {
    return this.#inbox.length > 0;
  }

  #flush(): void {
    const { streamBaseState: state, kReadBytesOrError, kArrayBufferOffset } = stream(this.life);
    while (this.reading && !this.#closed) {
      const what = this.#inbox.shift();
      if (what === undefined) return;
      if (typeof what === 'number') {
        state[kReadBytesOrError] = what;
        this.onread();
      } else if (this.#userBuffer !== null) {
        const piece = what.subarray(0, this.#userBuffer.length);
        if (piece.length < what.length) this.#inbox.unshift(what.subarray(piece.length));
        this.#userBuffer.set(piece);
        this.bytesRead += piece.length;
        state[kReadBytesOrError] = piece.length;
        inFlow(() => {
          // If `buffer` is a function, Node.js returns the one for the next read.
          this.#userBuffer = this.onread() ?? this.#userBuffer;
        }, this.#flow);
      } else {
        this.bytesRead += what.length;
        state[kReadBytesOrError] = what.length;
        state[kArrayBufferOffset] = 0;
        // A service that reads may write there, as WebSockets do: what was sent stays as it is.
        inFlow(() => this.onread(new Uint8Array(what).buffer), this.#flow);
      }
    }
  }

  // Writing.

  writeBuffer(_request: unknown, data: Uint8Array): number {
    return this.#write(Uint8Array.from(data));
  }

  writeUtf8String(_request: unknown, text: string): number {
    return this.#write(Buffer.from(text, 'utf8'));
  }

  writeLatin1String(_request: unknown, text: string): number {
    return this.#write(Buffer.from(text, 'latin1'));
  }

  writeAsciiString(_request: unknown, text: string): number {
    return this.#write(Buffer.from(text, 'latin1'));
  }

  writeUcs2String(_request: unknown, text: string): number {
    return this.#write(Buffer.from(text, 'utf16le'));
  }

  writev(_request: unknown, chunks: readonly (Uint8Array | string)[], allBuffers: boolean): number {
    return this.#write(joinChunks(chunks, allBuffers));
  }

  #write(data: Uint8Array): number {
    const { streamBaseState: state, kBytesWritten, kLastWriteWasAsync } = stream(this.life);
    state[kBytesWritten] = data.length;
    state[kLastWriteWasAsync] = 0;
    if (this.#connection === null) return uv(this.life).UV_EPIPE;
    // `process.exit` only throws here, so a `finally` block may run after it.
    if (this.#entry !== null && this.life.hasExited) return 0;
    this.bytesWritten += data.length;
    if (this.#name !== null) {
      writtenTo(this.#name);
      this.#flow = currentFlow();
    }
    if (this.#adapter === undefined) this.#send(data);
    else this.#adapter.fromClient(asBuffer(data));
    return 0;
  }

  #send(data: Uint8Array): void {
    if (this.#unsent !== null) {
      this.#unsent.push(data);
      return;
    }
    this.life.wiretap?.wrote(this, data);
    this.#connection?.say('data', data);
  }

  shutdown(request: HandleRequest): number {
    if (!this.#ended && this.#shared?.hasEnded !== true) this.#connection?.say('end');
    this.#ended = true;
    if (this.#shared !== null) this.#shared.hasEnded = true;
    if (this.#name !== null) leftBehind(this.#name);
    this.life.schedule(0, () => request.oncomplete(0));
    return 0;
  }

  // The end.

  close(done?: () => void): void {
    if (!this.#closed) {
      this.#closed = true;
      if (this.#name !== null) leftBehind(this.#name);
      if (this.#entry !== null) this.life.handles.delete(this.#entry);
      this.#listeningPort?.release(this);
      // As on Linux, closing without having read everything resets the connection.
      const hasUnread = this.#inbox.some((what) => typeof what !== 'number');
      if (this.#shared === null) this.#connection?.close(hasUnread, this.#ended);
      else this.#shared.remove(this, hasUnread);
    }
    if (done !== undefined) this.life.schedule(this.closeDelayUs, () => done.call(this));
  }

  reset(done?: () => void): number {
    this.#connection?.close(true, this.#ended);
    this.#connection = null;
    this.close(done);
    return 0;
  }

  getsockname(out: Address): number {
    const address = this.#bound === '' ? addressOf(this.#host.id) : this.#bound;
    Object.assign(out, { address, family: address.includes(':') ? 'IPv6' : 'IPv4', port: this.#port });
    return 0;
  }

  getpeername(out: Address): number {
    if (this.#peer === null) return uv(this.life).UV_ENOTCONN;
    Object.assign(out, { ...this.#peer, family: 'IPv4' });
    return 0;
  }

  setKeepAlive(enable: boolean, seconds = 0): number {
    const idleUs = (seconds > 0 ? seconds : KEEP_ALIVE_SECONDS) * 1_000_000;
    this.#keepAliveUs = enable ? idleUs : null;
    if (this.#connection !== null) this.#host.keepAlive(this.#connection, this.#keepAliveUs);
    return 0;
  }

  ref(): void {
    this.#hasRef = true;
  }

  unref(): void {
    this.#hasRef = false;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  // What makes no difference here.

  asyncReset(): void {}
  getProviderType(): number {
    return 0;
  }
  getAsyncContextFrameForDebuggingOnly(): void {}
  getAsyncId(): number {
    return 0;
  }
  setNoDelay(): number {
    return 0;
  }
  /** A descriptor would be one of the real process. */
  open(): number {
    throw refuse(this.life.name, 'a socket on a file descriptor', 'listen on a port');
  }
  setTypeOfService(): number {
    return 0;
  }
  getTypeOfService(): number {
    return 0;
  }
  fchmod(): number {
    return 0;
  }
  setBlocking(): number {
    return 0;
  }
  setSimultaneousAccepts(): number {
    return 0;
  }
}

type SocketLike = { _handle: unknown; destroyed: boolean } & { [symbol: symbol]: (handle: TcpHandle) => void };
type ServerLike = { _handle: unknown };

/** The arguments of `connect` are `(port, host)`, `(options)`, or from `net.connect` a list that begins with the options. */
function targetIn([first, second]: readonly unknown[]): { readonly host?: unknown; readonly port?: unknown } {
  const options: unknown = Array.isArray(first) ? first[0] : first;
  return typeof options === 'object' && options !== null ? options : { port: first, host: second };
}

/** `node:net` gets a simulated handle where a simulated process opens a socket. */
export function simulateTcp(): void {
  const { prototype } = binding<{ readonly TCP: { readonly prototype: object } }>('tcp_wrap').TCP;
  Object.setPrototypeOf(TcpHandle.prototype, prototype);
  const reinitialize = hiddenSymbol(net.Socket.prototype, 'kReinitializeHandle');
  const { connect } = net.Socket.prototype;
  const connectAnywhere = function (this: SocketLike, ...args: readonly unknown[]): unknown {
    const life = current();
    if (life !== null && (this._handle === null || this.destroyed)) {
      if (this.destroyed) this._handle = null;
      (this[reinitialize] as (handle: TcpHandle) => void)(new TcpHandle(life));
    }
    if (life === null || !(this._handle instanceof TcpHandle)) return Reflect.apply(connect, this, args);
    const { host, port } = targetIn(args);
    const router = hosts.get(life.root)?.router;
    this._handle.hostName = typeof host === 'string' ? host : undefined;
    if (router !== undefined) router.connectingPort = Number(port);
    try {
      return Reflect.apply(connect, this, args);
    } finally {
      if (router !== undefined) router.connectingPort = null;
    }
  };
  Reflect.set(net.Socket.prototype, 'connect', connectAnywhere);
  const listen = Reflect.get(net.Server.prototype, '_listen2') as (...args: readonly unknown[]) => void;
  const listenAnywhere = function (this: ServerLike, address: string | null, port: number, ...rest: readonly unknown[]): void {
    const life = current();
    if (life !== null && !this._handle) {
      const handle = new TcpHandle(life);
      if (typeof port !== 'number') handle.open();
      // Node.js gives the path of a Unix socket as the address, with the port -1.
      handle.bind(address ?? '::', port, rest[3] as number | undefined);
      this._handle = handle;
    }
    Reflect.apply(listen, this, [address, port, ...rest]);
  };
  Reflect.set(net.Server.prototype, '_listen2', listenAnywhere);
}
